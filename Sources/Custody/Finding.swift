// Finding: a problem that needs an operator.
//
// Not here: recording, publishing and dismissing findings (ChainConnector+Findings).

/// A problem with one deposit, payment or wallet.
struct Finding: Hashable {
  /// The raw values are stored in the journal and in Castle.
  enum Kind: String {
    /// The hot wallet made a payment that is not in the journal.
    case unknownPayment = "unknown-payment"
    /// A deposit paid an address that belongs to no account. Only the journals of earlier releases have these.
    case noOwner = "no-owner"
    /// The hot wallet paid one of its deposit addresses, but not for a withdrawal in the journal.
    case ownPayment = "own-payment"
    /// Castle was restored, and may have lost the bookings for dismissed findings.
    case restore
    /// A wallet has an entry that the connector cannot read.
    case unreadable
    /// A reorganisation removed a transaction whose fee is booked.
    case staleFee = "stale-fee"
    /// A withdrawal was mined after its `unpaid` finding was dismissed.
    case latePayment = "late-payment"
    /// A withdrawal was not mined after its `undebited` finding was dismissed.
    case neverPaid = "never-paid"
    /// Castle has debited a withdrawal that is not on the chain.
    case unpaid
    /// The chain has, or may get, a payment that Castle has not debited.
    case undebited
    /// A step of a deposit, a network fee or a payment failed, and is repeated.
    case deposit, fee, payment
    /// A transaction that is not in the journal could have paid an open withdrawal.
    case match
    /// The wallets hold less than Castle owes, or lack addresses that Castle has.
    case shortfall, addresses
    /// A withdrawal's nonce is final, but its transaction paid nothing.
    case reverted
    /// A collection, its gas or a sweep was mined, but failed.
    case failedTransfer = "failed-transfer"
    /// A token delivered less than was sent.
    case shortPayment = "short-payment"
    /// An address has tokens that cannot move, or more than the blocks explain.
    case frozen, surplus
    /// One of the exchange's addresses has code.
    case delegated
    /// A part of the connector's work is not being done.
    case failure
  }

  var kind: Kind
  /// The withdrawal id or transaction id that `reconcile --accept` takes.
  var subject: String
  /// Distinguishes findings of one kind about one subject.
  var part = ""
  var text: String
  /// The coins in the wallets that belong to a customer, but that Castle does not count until this is settled.
  var unowed: Units = 0

  /// The name under which an operator dismisses it.
  var id: String { Self.id(kind, subject, part) }

  /// Dismissing a failure would hide that the connector is not working. Castle needs `reverted` to allow the refund.
  var isDismissible: Bool { kind != .failure && kind != .reverted }

  /// Castle lets operators refund a sent withdrawal only while it has a finding with such an id.
  static func allowsRefund(id: String) -> Bool {
    id.hasPrefix("reverted:") || id.hasSuffix(":\(refundable)")
  }

  /// The part of a `payment` finding whose remedy is `refundRemedy`.
  static let refundable = "refundable"
  static let refundRemedy = "see 'Refund a withdrawal' in the manual"

  static func id(_ kind: Kind, _ subject: String, _ part: String = "") -> String {
    [kind.rawValue, subject, part].filter { !$0.isEmpty }.joined(separator: ":").replacing(
      " ", with: "-")
  }
}
