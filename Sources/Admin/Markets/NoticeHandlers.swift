// NoticeHandlers: admin routes for the notice shown to all customers, such as planned maintenance.
//
// Not here: displaying it (CustomerAPI, BinanceAPI, the web interface).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for the notice to customers.
struct NoticeHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{notice}`, which is `{text, begins, ends, stops}` or null.
  func showNotice() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      let notice = model.catalog.directory.notice
      return AdminResponse.at(
        model.appliedIndex, .json { w in w.object { Self.write(notice, to: &$0) } })
    }
  }

  /// Sets the notice from `{text, from?, until, stops?}`. `from` defaults to now, and a null `text`
  /// removes the notice. Responds like `showNotice`.
  func setNotice() throws(AdminRequestError) -> Action {
    let notice = try context.readBody { fields throws(AdminFailure) -> VenueNotice? in
      guard let text = try fields.optionalText("text").map({ PlainText.trimmed($0) }) else {
        return nil
      }
      let begins = try Self.moment("from", &fields, isEnd: false) ?? context.time
      guard let ends = try Self.moment("until", &fields, isEnd: true) else {
        throw fields.missing("until")
      }
      guard ends > max(begins, context.time) else {
        throw fields.invalid("until", "must be in the future and after from")
      }
      let notice = VenueNotice(
        text: text, begins: begins, ends: ends, stops: try fields.optionalFlag("stops") ?? false)
      guard notice.isValid else {
        throw fields.invalid(
          "text", "must have 1 to \(VenueNotice.textMax) bytes and no line breaks")
      }
      return notice
    }
    return context.write(.people(.setNotice(notice))) { _, w in Self.write(notice, to: &w) }
  }

  /// Reads a time. A bare date means the start of that day, or its end if `isEnd` is true.
  private static func moment(
    _ name: String, _ fields: inout AdminFields, isEnd: Bool
  ) throws(AdminFailure) -> Int64? {
    let found: Int64?
    switch fields.value(name) {
    case nil: return nil
    case .string(let typed):
      let text = PlainText.trimmed(typed)
      let isDay = text.utf8.allSatisfy { (0x30...0x39).contains($0) || $0 == UInt8(ascii: "-") }
      found = CivilTime.end(text).map { isDay && !isEnd ? $0 - microsecondsPerDay : $0 }
    case .number(let text): found = Int64(text)
    default: found = nil
    }
    guard let found, found >= 0 else {
      throw fields.invalid(name, "must be a time (UTC) such as 2030-12-31 or 2030-12-31T18:00")
    }
    return found
  }

  private static func write(_ notice: VenueNotice?, to w: inout JSONWriter) {
    w.key("notice")
    if let notice { notice.write(to: &w) } else { w.null() }
  }
}
