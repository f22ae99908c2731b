// Setting: what the verbs share that show a setting when nothing is named, and change only what is named.
//
// The admin API replaces the whole of what a path stands for. A verb that changes a part of it reads the whole first
// and sends the rest along; of two operators who do so at the same moment the later one wins.
// Not here: the verbs.

import ArgumentParser
import Gateway

extension ClusterOptions {
  /// A member of what the GET of `path` answers.
  ///
  /// - Throws: if it is not there, because a change that is built on nothing would erase what there is.
  func read(_ member: String, of path: String) throws -> JSONValue {
    guard let value = try client().send(.get(path))[member] else {
      throw CtlFailure("the node did not report \(member), so nothing was changed")
    }
    return value
  }

  /// Shows what the GET of `path` answers, in the form that `shape` gives it.
  func show(now path: String, as shape: (JSONValue) -> JSONValue) throws {
    printing.show(shape(try client().send(.get(path))))
  }
}

extension JSONValue {
  /// An object with some members of this one, each under a new name; null where there is none.
  func picking(_ names: KeyValuePairs<String, String>) -> JSONValue {
    .object(names.map { Field($0.key, self[$0.value] ?? .null) })
  }

  /// Writes counts as members: those that are given, and what this object says of the others.
  func write(with counts: [(name: String, count: UInt32?)], to w: inout JSONWriter) {
    for (name, count) in counts {
      guard let count = count.map(Int64.init) ?? self[name]?.integer else { continue }
      w.key(dynamic: name)
      w.int(count)
    }
  }

  /// The texts of an array.
  var texts: [String] { elements?.compactMap(\.text) ?? [] }
}

/// On or off.
enum Switch: String, ExpressibleByArgument, CaseIterable {
  case on
  case off
}
