// BooksCommand: the commands for bank statements, payout batches, unassigned items and debts.
//
// Tags are replicated: add new ones, but never renumber.
// Not here: execution (Engine/Books), audit fields (CommandFields+Books).

import Wire

/// A command that keeps the books equal to the banks' and the chains'. Requires `Behaviour.books`.
public enum BooksCommand: Hashable, Sendable {
  /// Stages a part of a job. Part 0 of another job replaces the staged one.
  case stage(JobPart)
  case importStatement(ImportStatement)
  /// Start the staged job that has this subject.
  case approvePayouts(BankName, subject: ShortHash)
  case exportPayouts(BankName, subject: ShortHash)
  /// Lists or updates a transfer that a connector has found, or removes one that is no longer on the chain.
  case report(UnassignedItem, isGone: Bool)
  case settle(Settlement)
  /// Reverses a booking in transit that the bank will never show.
  case undoBooking(AssetID, id: String, amount: Int64, note: String)
  case settleDebt(SettleDebt)
  /// Creates or claims a withdrawal that a connector has paid, and that a restore has lost.
  case repeatPayment(RequestWithdrawal)
  /// Replaces the details of unassigned items, after a change of the cluster secret.
  case reseal([UnassignedItem])

  package static let resealedMax = 32

  var privilege: Privilege {
    switch self {
    case .stage: .prepareBankWork
    case .importStatement, .settle, .undoBooking, .settleDebt: .bookFunds
    case .approvePayouts: .approveWithdrawal
    case .exportPayouts: .exportPayouts
    case .report: .reportUnassigned
    case .repeatPayment: .runConnector
    case .reseal: .operateCluster
    }
  }
}

extension BooksCommand: BinaryCodable {
  private enum Tag: UInt8 {
    case stage = 1
    case importStatement = 2
    case approvePayouts = 3
    case exportPayouts = 4
    case report = 5
    case settle = 6
    case undoBooking = 7
    case settleDebt = 8
    case repeatPayment = 9
    case reseal = 10
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .stage(let part): w.tagged(Tag.stage, part)
    case .importStatement(let body): w.tagged(Tag.importStatement, body)
    case .approvePayouts(let bank, let subject): w.tagged(Tag.approvePayouts, bank, subject)
    case .exportPayouts(let bank, let subject): w.tagged(Tag.exportPayouts, bank, subject)
    case .report(let item, let isGone): w.tagged(Tag.report, item, isGone)
    case .settle(let body): w.tagged(Tag.settle, body)
    case .undoBooking(let asset, let id, let amount, let note):
      w.tagged(Tag.undoBooking, asset, amount)
      for text in [id, note] { w.text(clamping: text) }
    case .settleDebt(let body): w.tagged(Tag.settleDebt, body)
    case .repeatPayment(let body):
      w.tagged(Tag.repeatPayment, UInt8(body.layoutVersion), body)
    case .reseal(let items):
      w.tagged(Tag.reseal)
      w.list(items)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("books command") as Tag {
    case .stage: return try .stage(r.read())
    case .importStatement: return try .importStatement(r.read())
    case .approvePayouts: return try .approvePayouts(r.read(), subject: r.read())
    case .exportPayouts: return try .exportPayouts(r.read(), subject: r.read())
    case .report: return try .report(r.read(), isGone: r.read())
    case .settle: return try .settle(r.read())
    case .undoBooking:
      let (asset, amount): (AssetID, Int64) = try (r.read(), r.read())
      return try .undoBooking(asset, id: r.address(), amount: amount, note: r.address())
    case .settleDebt: return try .settleDebt(r.read())
    case .repeatPayment:
      let version = UInt16(try r.rowVersion(upTo: 2))
      return try .repeatPayment(.decode(&r, version: version))
    case .reseal: return try .reseal(r.list(countMax: resealedMax))
    }
  }
}

/// Starts the import of a statement's new days. It describes only the statement, so that it can wait for approval while
/// the books change. The approver's request stages the steps again.
public struct ImportStatement: Hashable, Sendable {
  /// The account as it is after the import, except that `firstDay` and `opening` are those of the new days.
  package var result: BankAccount
  /// A hash of the new days' lines.
  package var subject: ShortHash
  package var lines: UInt32

  package init(_ result: BankAccount, subject: ShortHash, lines: UInt32) {
    (self.result, self.subject, self.lines) = (result, subject, lines)
  }
}

extension ImportStatement: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(c.field(v?.result), subject: c.field(v?.subject), lines: c.field(v?.lines))
  }
}

/// Settles an unassigned item, or a part of it.
public struct Settlement: Hashable, Sendable {
  package var item: String
  /// The item's amount that the operators have seen. The command is rejected if it has changed.
  package var listed: Int64
  /// The settled part, with the same sign.
  package var amount: Int64
  package var destination: Destination
  package var note = ""

  package init(_ item: UnassignedItem, to destination: Destination) {
    self.init(item: item.id, listed: item.transfer.amount, destination)
  }

  private init(item: String, listed: Int64, _ destination: Destination) {
    (self.item, self.listed, amount, self.destination) = (item, listed, listed, destination)
  }
}

extension Settlement: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var settlement = try Self(
      item: c.text(v?.item, limit: Limit.evidence), listed: c.signedAmount(v?.listed),
      c.field(v?.destination))
    settlement.amount = try c.signedAmount(v?.amount)
    settlement.note = try c.text(v?.note, limit: Limit.address)
    return settlement
  }
}

extension Command {
  package var books: BooksCommand? {
    if case .funds(.books(let command)) = self { command } else { nil }
  }

  package static func books(_ command: BooksCommand) -> Command { .funds(.books(command)) }
}
