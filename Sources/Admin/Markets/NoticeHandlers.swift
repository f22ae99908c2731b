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
      let begins = try fields.moment("from", isEnd: false) ?? context.time
      guard let ends = try fields.moment("until", isEnd: true) else {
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
    return context.write(.users(.setNotice(notice))) { _, w in Self.write(notice, to: &w) }
  }

  private static func write(_ notice: VenueNotice?, to w: inout JSONWriter) {
    w.key("notice")
    if let notice { notice.write(to: &w) } else { w.null() }
  }
}
