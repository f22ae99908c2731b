// Destination: the ways in which a transfer of a bank or a chain enters the books.
//
// Tags are replicated: add new ones, but never renumber.
// Not here: the rules (Engine's Exchange+Destinations).

import Wire

/// The record that explains a statement line or an unassigned item.
public enum Destination: Hashable, Sendable {
  /// Credits or debits a customer or the fee account.
  case account(AccountID)
  /// Confirms the withdrawals that an outgoing transfer has paid.
  case withdrawals([String])
  /// Takes back the deposit with this id, account and amount.
  case recall(deposit: String, AccountID, amount: Int64)
  /// Replaces a booking in transit, and books any difference to its account.
  case booking(String)
  /// Offsets an unassigned item in the other direction.
  case item(String)
  /// Books a charge of the bank, as a network fee.
  case charge
  /// Pays an incoming transfer back. `holder` is the recipient's name, encrypted with the cluster secret.
  case sender(address: String, tag: String, holder: [UInt8])
  /// Removes a connector's item that is already in the books.
  case dismissed

  package static let withdrawalsMax = 250
}

extension Destination: BinaryCodable {
  private enum Tag: UInt8 {
    case account = 1
    case withdrawals = 2
    case recall = 3
    case booking = 4
    case item = 5
    case charge = 6
    case sender = 7
    case dismissed = 8
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .account(let account): w.tagged(Tag.account, account)
    case .withdrawals(let ids):
      w.tagged(Tag.withdrawals, UInt8(clamping: ids.count))
      for id in ids { w.text(clamping: id) }
    case .recall(let id, let account, let amount):
      w.tagged(Tag.recall, text: id)
      w.write(account)
      w.write(amount)
    case .booking(let id): w.tagged(Tag.booking, text: id)
    case .item(let id): w.tagged(Tag.item, text: id)
    case .charge: w.tagged(Tag.charge)
    case .sender(let address, let tag, let holder):
      w.tagged(Tag.sender, text: address)
      w.text(clamping: tag)
      w.blob16(clamping: holder)
    case .dismissed: w.tagged(Tag.dismissed)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("destination") as Tag {
    case .account: try .account(r.read())
    case .withdrawals:
      try .withdrawals(
        FieldCoder.decode(&r) { c throws(WireError) in
          try c.texts(nil, countMax: withdrawalsMax, limit: Limit.evidence)
        })
    case .recall: try .recall(deposit: r.text(limit: Limit.evidence), r.read(), amount: r.read())
    case .booking: try .booking(r.address())
    case .item: try .item(r.text(limit: Limit.evidence))
    case .charge: .charge
    case .sender:
      try .sender(address: r.address(), tag: r.address(), holder: r.blob16(limit: Payee.labelMax))
    case .dismissed: .dismissed
    }
  }
}
