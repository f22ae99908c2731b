// MailComposer+Orders: the email that tells a customer why orders ended, shrank or stayed open.
//
// Not here: which events count (Market's OrderNotice), combining them and the schedule (OrderMails).

import Market
import Schema

/// One customer's notices of a round.
struct OrderDigest: Sendable {
  static let listedMax = 10

  /// The first notices.
  private(set) var listed: [OrderNotice] = []
  /// The number of further notices.
  private(set) var omitted = 0

  mutating func add(_ notice: OrderNotice) {
    if listed.count < Self.listedMax { listed.append(notice) } else { omitted += 1 }
  }
}

extension MailComposer {
  /// Returns a customer's email of the round that began at `time`, or `nil` if the customer has no address.
  func orders(_ digest: OrderDigest, of id: UserID, round time: Int64, _ model: ReadModel) throws
    -> Mail?
  {
    guard let user = model.catalog.directory.user(id),
      let (name, profile) = try recipient(user, model)
    else { return nil }
    let messages = translations.messages(in: profile.language)
    let event = messages.text("mail.orders")
    var texts = ["\(event)."] + digest.listed.compactMap { Self.text($0, messages, model.catalog) }
    if digest.omitted > 0 {
      texts.append(messages.text("mail.ordersOmitted", ["count": String(digest.omitted)]))
    }
    texts.append(messages.text("mail.ordersPage"))
    let body = texts.map(MailParagraph.text) + [.link("\(site.origin)/#orders")]
    // A digest is empty if all its notices are too old. The outbox then counts the email as lost.
    let end = digest.listed.isEmpty ? time : time + OrderMails.life
    var mail = compose(to: profile, event, body, end: end)
    (mail.to, mail.user, mail.kind) = (name.text, id, .announcement)
    mail.digestName = "orders-\(time)-\(id.value)"
    return mail
  }

  private static func text(
    _ notice: OrderNotice, _ messages: Translations.Messages, _ catalog: Catalog
  ) -> String? {
    guard let symbol = catalog.symbol(notice.symbol), let base = catalog.asset(symbol.base),
      let quote = catalog.asset(symbol.quote)
    else { return nil }
    func decimal(_ units: Int64, _ asset: AssetInfo) -> String {
      CommandFields.decimal(units, scale: Int(asset.scale))
        .replacing(".", with: messages.text("mail.decimalMark"))
    }
    let values = [
      "id": String(notice.order.value), "side": messages.text("side.\(notice.side.text)"),
      "market": "\(base.name)/\(quote.name)", "amount": decimal(notice.quantity, base),
      "filled": decimal(notice.executed, base),
      "price": "\(decimal(notice.price, quote)) \(quote.name)",
    ]
    // The exit of a purchase has no quantity until its entry is filled.
    let head = notice.quantity > 0 ? "mail.order" : "mail.pendingOrder"
    let lines = [head, key(of: notice.cause)].map { messages.text($0, values) }
    return (lines + [when(notice.time, messages)]).joined(separator: "\n")
  }

  /// Returns the message that the site shows for the same cause.
  static func key(of cause: OrderNotice.Cause) -> String {
    switch cause {
    case .ended(.none): "why.unknown"
    case .ended(let reason): "why.\(reason.text)"
    case .selfTrade: "why.selfTrade"
    case .rests: "why.rests"
    case .reduced: "why.reduced"
    }
  }
}
