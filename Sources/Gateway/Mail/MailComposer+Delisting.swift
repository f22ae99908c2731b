// MailComposer+Delisting: emails that announce a scheduled delisting to the customers with open orders in the market.
//
// Invariant: one step reads a bounded number of rows, so a large market does not delay market data.
// Not here: other notifications (MailComposer+Notifications).

import Market
import Schema
import Support

/// The progress of the emails for one audit record.
public struct DelistingMails: Sendable {
  let record: AuditRecord
  fileprivate var cursor: [UInt8]? = []
  fileprivate var notified: Set<UserID> = []

  public var isFinished: Bool { cursor == nil }

  /// Returns `nil` unless the record sets, changes or cancels the time of a delisting.
  public init?(_ record: AuditRecord) {
    guard record.note.action == "symbol.schedule" || record.note.action == "symbol.keep",
      record.note.details.contains(" old.delistsAt=")
    else { return nil }
    self.record = record
  }
}

extension MailComposer {
  /// Returns the emails for the next open orders. A record that a later one has replaced has none.
  public func next(_ mails: inout DelistingMails, _ model: ReadModel) throws -> [Mail] {
    let details = Self.details(of: mails.record.note)
    let time = details["delistsAt"].flatMap { Int64($0) } ?? 0
    guard let cursor = mails.cursor.take(),
      let symbol = details["symbol"].flatMap(model.catalog.symbol(named:)),
      symbol.schedule.delistsAt == time
    else { return [] }
    let page = try model.openOrderPage(nil, symbol.id, from: cursor, limit: 100)
    mails.cursor = page.next
    return try page.orders.compactMap { order in
      guard let user = model.catalog.directory.owner(of: order.account),
        mails.notified.insert(user.id).inserted,
        let (name, profile) = try recipient(user, model)
      else { return nil }
      let messages = translations.messages(in: profile.language)
      let event = messages.text(
        time == 0 ? "mail.delistingCancelled" : "mail.delisting", ["market": symbol.name])
      let facts =
        time == 0 ? [] : [Self.when(time, messages), messages.text("mail.delistingOrders")]
      var mail = notification(
        mails.record, to: name, user, profile, event, (["\(event)."] + facts).map { .text($0) })
      mail.kind = .announcement
      return mail
    }
  }
}
