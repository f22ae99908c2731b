// JournalRecord: the records of the journal, and their JSON form.
//
// Invariant: type and field names are permanent. An older excustody rejects a new type and ignores a new field, so any
// other change needs a new `version`.

import Support

/// The purpose of a payment.
struct PaymentOrder: Equatable {
  /// The withdrawal's id. The id of a sweep or a consolidation contains a space, which a withdrawal's cannot.
  var id: String
  var transfer: Transfer
  /// The account and fee of a withdrawal, which an operator needs to re-enter it after a restore.
  var account = ""
  var fee: Units = 0

  static let sweepPrefix = "sweep "
  static let consolidationPrefix = "consolidation "
  var isSweep: Bool { id.hasPrefix(Self.sweepPrefix) }
  var isConsolidation: Bool { id.hasPrefix(Self.consolidationPrefix) }
  /// Whether the coins stay in the exchange's wallets.
  var isInternal: Bool { isSweep || isConsolidation }
  /// Whether it receives all inputs less the fee, instead of a fixed amount.
  var takesRest: Bool { isInternal && transfer.amount == 0 && transfer != .marker }
  /// The sum that Castle takes from the account.
  var debit: Units { Amount.sum([transfer.amount, fee]) }
  /// The payment's name in messages.
  var name: String { isInternal ? id : "withdrawal \(id)" }
}

/// The chain position up to which the connector has worked.
struct ScanPosition: Equatable {
  var tip: ChainTip
  /// The cursors of the wallets' activity. Empty means the start of the chain.
  var hot = ""
  var cold = ""
}

/// One line of the journal.
enum JournalRecord: Equatable {
  /// The first record, which ties the journal to a chain.
  case header(asset: String, network: String, genesis: String)
  /// The following lines hold only old payments. Start-up skips them.
  case archive(JournalFile.Span)
  /// The journal agrees with the Castle cluster that has this `exchangeId`.
  case exchange(String)
  case position(ScanPosition)
  /// Deposit addresses, written before Castle receives them.
  case addresses([String])
  /// The address for the change of the next transaction.
  case change(String)
  /// A deposit is watched for a double spend. This precedes its first report.
  case watched(Receipt)
  /// The deposit with this key is deep enough, or was reported as gone.
  case unwatched(String)
  /// A payment is opened or reopened. For a withdrawal, this precedes the claim.
  case opened(PaymentOrder)
  /// A transaction was signed for the payments in its `outputs`. This precedes its report and broadcast.
  case signed(SignedTransaction)
  /// A payment is over. `transaction` is the mined one, or `nil` if nothing was paid. Without a height, that of the
  /// latest position applies.
  case closed(id: String, transaction: String?, height: Int64? = nil)
  /// A finding whose cause the connector will not see again.
  case found(Finding)
  /// The finding with this id no longer applies.
  case resolved(String)
  /// An operator has dismissed the finding with this id, or all findings about this withdrawal or transaction.
  case accepted(String)
  case ethereum(EthereumRecord)

  static let version: Int64 = 1

  var json: JSONValue {
    switch self {
    case .header(let asset, let network, let genesis):
      .fields([
        "type": .string("header"), "version": .int(Self.version), "asset": .string(asset),
        "network": .string(network), "genesis": .string(genesis),
      ])
    case .archive(let span):
      .fields([
        "type": .string("archive"), "bytes": .int(Int64(span.bytes)),
        "lines": .int(Int64(span.lines)),
      ])
    case .exchange(let id): .fields(["type": .string("exchange"), "id": .string(id)])
    case .position(let position):
      .fields([
        "type": .string("position"), "block": .string(position.tip.hash),
        "height": .int(position.tip.height), "work": .string(position.tip.work),
        "hot": .string(position.hot), "cold": .string(position.cold),
      ])
    case .addresses(let list): .fields(["type": .string("addresses"), "addresses": .strings(list)])
    case .change(let address): .fields(["type": .string("change"), "address": .string(address)])
    case .watched(let receipt):
      .fields([
        "type": .string("watched"), "txId": .string(receipt.transaction),
        "output": .int(receipt.output), "address": .string(receipt.transfer.address),
        "amount": .amount(receipt.transfer.amount),
      ])
    case .unwatched(let key): .fields(["type": .string("unwatched"), "id": .string(key)])
    case .opened(let order):
      .fields([
        "type": .string("opened"), "id": .string(order.id),
        "address": .string(order.transfer.address), "amount": .amount(order.transfer.amount),
        "account": .string(order.account), "fee": .amount(order.fee),
      ])
    case .signed(let transaction): transaction.json
    case .ethereum(let record): record.json
    case .closed(let id, let transaction, let height):
      .fields([
        "type": .string("closed"), "id": .string(id),
        "txId": transaction.map { .string($0) } ?? .null,
        "height": height.map { .int($0) } ?? .null,
      ])
    case .found(let finding):
      .fields([
        "type": .string("found"), "kind": .string(finding.kind.rawValue),
        "subject": .string(finding.subject),
        "part": .string(finding.part), "text": .string(finding.text),
        "unowed": .amount(finding.unowed),
      ])
    case .resolved(let id): .fields(["type": .string("resolved"), "id": .string(id)])
    case .accepted(let id): .fields(["type": .string("accepted"), "id": .string(id)])
    }
  }

  init(_ json: JSONValue) throws {
    func text(_ name: String) throws -> String { try json.string(at: name) }
    switch try text("type") {
    case "header":
      guard try json.int(at: "version") == Self.version else {
        throw CustodyError("a newer excustody wrote this journal; upgrade excustody")
      }
      self = try .header(asset: text("asset"), network: text("network"), genesis: text("genesis"))
    case "archive":
      self = try .archive(
        .init(
          bytes: Int(json.int(at: "bytes", in: 0..<JSONValue.countLimit)),
          lines: Int(json.smallCount(at: "lines"))))
    case "exchange": self = try .exchange(text("id"))
    case "position":
      let tip = try ChainTip(
        hash: text("block"), height: json.int(at: "height"), work: text("work"))
      self = try .position(ScanPosition(tip: tip, hot: text("hot"), cold: text("cold")))
    case "addresses": self = try .addresses(json.strings(at: "addresses"))
    case "change": self = try .change(text("address"))
    case "watched": self = try .watched(Receipt(json))
    case "unwatched": self = try .unwatched(text("id"))
    case "opened": self = try .opened(PaymentOrder(json))
    case "signed", "batch": self = try .signed(SignedTransaction(json))
    case "closed":
      self = try .closed(
        id: text("id"), transaction: json["txId"]?.text, height: json["height"]?.integer)
    case "found":
      guard let kind = try Finding.Kind(rawValue: text("kind")) else {
        throw CustodyError("unknown kind of finding; upgrade excustody")
      }
      self = try .found(
        Finding(
          kind: kind, subject: text("subject"), part: text("part"), text: text("text"),
          unowed: json["unowed"]?.units ?? 0))
    case "resolved": self = try .resolved(text("id"))
    case "accepted": self = try .accepted(text("id"))
    case "ethereum": self = try .ethereum(EthereumRecord(json))
    case let type: throw CustodyError("unknown record type '\(type)'; upgrade excustody")
    }
  }
}

extension PaymentOrder {
  init(_ json: JSONValue) throws {
    let transfer = try Transfer(
      address: json.string(at: "address"), amount: json.amount(at: "amount"))
    try self.init(
      id: json.string(at: "id"), transfer: transfer, account: json.string(at: "account"),
      fee: json.amount(at: "fee"))
  }
}

extension SignedTransaction {
  fileprivate var json: JSONValue {
    let payments = outputs.sorted { $0.key < $1.key }.map {
      JSONValue.fields(["id": .string($0.key), "output": .int($0.value)])
    }
    return .fields([
      "type": .string("batch"), "txId": .string(id), "height": .int(height),
      "inputs": .strings(inputs),
      "payments": .array(payments), "change": .string(change), "fee": .amount(fee),
      "feeRate": .int(feeRate),
      "bytes": .string(bytes),
    ])
  }

  /// Reads a `batch` record, or a `signed` record of release 0.3, which is itself the only payment.
  fileprivate init(_ json: JSONValue) throws {
    try self.init(
      id: json.string(at: "txId"), bytes: json.string(at: "bytes"),
      inputs: json.strings(at: "inputs"),
      outputs: [:], fee: json.signedAmount(at: "fee"),
      feeRate: json.require(json["feeRate"]?.integer, "feeRate"),
      change: json["change"]?.text ?? "", height: json.int(at: "height"))
    for payment in json["payments"]?.elements ?? [json] {
      outputs[try payment.string(at: "id")] = try payment.int(at: "output")
    }
  }
}

extension Receipt {
  /// Reads a journal record or a deposit in Castle. The result has no confirmations.
  init(_ json: JSONValue) throws {
    let transfer = try Transfer(
      address: json.string(at: "address"), amount: json.amount(at: "amount"))
    try self.init(
      transaction: json.string(at: "txId"), output: json.int(at: "output"), transfer: transfer)
  }
}
