// SettingHelpers: helpers for subcommands that show a setting or change a part of it.
//
// The admin API replaces a setting as a whole. A subcommand therefore reads the current value and
// sends it back with the changes. If two operators do so concurrently, the later write wins.
// Not here: the subcommands.

import Support

extension ClusterOptions {
  /// Returns one field of the response to `GET path`.
  ///
  /// - Throws: if the field is missing, because an update based on it would erase the current
  ///   value.
  func read(_ member: String, of path: String) throws -> JSONValue {
    guard let value = try client().send(.get(path))[member] else {
      throw CtlFailure("the response lacks the field '\(member)', so nothing was changed")
    }
    return value
  }

  /// Prints the response to `GET path`, transformed by `shape`.
  func show(current path: String, as shape: (JSONValue) -> JSONValue) throws {
    printing.show(shape(try client().send(.get(path))))
  }
}

extension JSONValue {
  /// Returns an object with the selected fields under new names. Missing fields are null.
  func picking(_ names: KeyValuePairs<String, String>) -> JSONValue {
    .object(names.map { Field($0.key, self[$0.value] ?? .null) })
  }

  /// Writes each of `counts` as a JSON field. A count that is `nil` keeps the value that this object has for it.
  func write(with counts: [(name: String, count: UInt32?)], to w: inout JSONWriter) {
    for (name, count) in counts {
      guard let count = count.map(Int64.init) ?? self[name]?.integer else { continue }
      w.key(dynamic: name)
      w.int(count)
    }
  }

  /// The strings in an array.
  var texts: [String] { elements?.compactMap(\.text) ?? [] }

  /// The integer, if it is from 0 to `Int64.max`.
  var unsigned: UInt64? { integer.flatMap { UInt64(exactly: $0) } }
}
