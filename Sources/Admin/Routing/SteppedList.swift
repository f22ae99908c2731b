// SteppedList: reads and renders a list of the admin API in steps, so that other queries run in between.
//
// Each element has its state at the step that read it.
// Not here: lists that always fit one step (AdminResponse).

import Gateway
import Market
import Support
import Wire

/// The response `{name: [...]}` and its progress.
struct SteppedList<Element, Cursor: Sendable>: Sendable {
  private static var elementsPerStep: Int { 1_000 }

  let name: StaticString
  var cursor: Cursor?
  var limit = Int.max
  /// The number of steps after which the list ends early. Only a list that returns its cursor sets it.
  var stepsMax = Int.max
  /// Returns up to the given number of elements, after a bounded amount of work.
  let read: @Sendable (ReadModel, Cursor?, Int) throws -> ListPage<Element, Cursor>
  /// Writes an element's fields.
  let write: @Sendable (Element, ReadModel, inout JSONWriter) -> Void
  /// Writes the fields after the array.
  var rest: @Sendable (Cursor?, inout JSONWriter) -> Void = { _, _ in }

  var action: Action { .step { try start($0) } }

  /// Runs a step at once. `earlier` is the JSON of each step before it.
  func start(_ model: ReadModel, after earlier: [[UInt8]] = []) throws -> Action {
    let page = try read(model, cursor, min(limit, Self.elementsPerStep))
    var (list, json) = (self, JSONWriter())
    for element in page.items { json.object { write(element, model, &$0) } }
    (list.cursor, list.limit) = (page.next, limit - page.items.count)
    let chunks = earlier + [json.bytes]
    if page.next != nil, list.limit > 0, chunks.count < stepsMax {
      return .step { [list] in try list.start($0, after: chunks) }
    }
    return .respond(isLong: chunks.count > 8) { [next = page.next, index = model.appliedIndex] in
      AdminResponse.object(at: index) { w in
        w.key(name)
        w.array { w in for chunk in chunks where !chunk.isEmpty { w.raw(chunk) } }
        rest(next, &w)
      }
    }
  }
}

extension Action {
  /// Like `reading`, but continues with another action.
  static func step(_ then: @escaping @Sendable (ReadModel) throws -> Action) -> Action {
    .readState(
      then: { (try? then($0)) ?? .respond(AdminResponse.unreadable) },
      failure: .error(ErrorCode.noLeader))
  }
}

extension PageQuery {
  /// Responds with `{name: [...], next}`, after scanning at most ten steps' rows.
  func scan<Element>(
    _ name: StaticString,
    read: @escaping @Sendable (ReadModel, [UInt8]?, Int) throws -> ListPage<Element, [UInt8]>,
    write: @escaping @Sendable (Element, ReadModel, inout JSONWriter) -> Void
  ) -> Action {
    SteppedList(name: name, cursor: after, limit: limit, stepsMax: 10, read: read, write: write) {
      next, w in
      w.field("next", optional: next.map { Hex.encode($0) })
    }.action
  }
}
