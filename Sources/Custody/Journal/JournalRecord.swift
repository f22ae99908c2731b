// JournalRecord: the records of the journal, and their JSON form.
//
// Invariant: type and field names are permanent. A change needs a new `version`.

import Support

/// The purpose of a payment.
struct PaymentOrder: Equatable {
  /// The withdrawal's id. A sweep's id contains a space, which a withdrawal's cannot.
  var id: String
  var transfer: Transfer
  /// The account and fee of a withdrawal, which an operator needs to re-enter it after a restore.
  var account = ""
  var fee: Int64 = 0

  static let sweepPrefix = "sweep "
  var isSweep: Bool { id.hasPrefix(Self.sweepPrefix) }
  /// The payment's name in messages.
  var name: String { isSweep ? id : "withdrawal \(id)" }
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
  /// The journal agrees with the Castle cluster that has this `exchangeId`.
  case exchange(String)
  case position(ScanPosition)
  /// Deposit addresses, written before Castle receives them.
  case addresses([String])
  /// A deposit is watched for a double spend. This precedes its first report.
  case watched(Receipt)
  /// The deposit with this key is deep enough, or was reported as gone.
  case unwatched(String)
  /// A payment is opened or reopened. For a withdrawal, this precedes the claim.
  case opened(PaymentOrder)
  /// A transaction was signed at this block height. This precedes its report and broadcast.
  case signed(id: String, SignedTransaction, height: Int64)
  /// A payment is over. `transaction` is the mined one, or `nil` if nothing was paid.
  case closed(id: String, transaction: String?)
  /// An operator has accepted the finding about this withdrawal or transaction.
  case accepted(String)

  static let version: Int64 = 1

  var json: JSONValue {
    switch self {
    case .header(let asset, let network, let genesis):
      .fields([
        "type": .string("header"), "version": .int(Self.version), "asset": .string(asset),
        "network": .string(network), "genesis": .string(genesis),
      ])
    case .exchange(let id): .fields(["type": .string("exchange"), "id": .string(id)])
    case .position(let position):
      .fields([
        "type": .string("position"), "block": .string(position.tip.hash),
        "height": .int(position.tip.height), "work": .string(position.tip.work),
        "hot": .string(position.hot), "cold": .string(position.cold),
      ])
    case .addresses(let list): .fields(["type": .string("addresses"), "addresses": .strings(list)])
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
    case .signed(let id, let transaction, let height):
      .fields([
        "type": .string("signed"), "id": .string(id), "txId": .string(transaction.id),
        "height": .int(height), "inputs": .strings(transaction.inputs),
        "output": .int(transaction.output), "fee": .amount(transaction.fee),
        "feeRate": .int(transaction.feeRate), "bytes": .string(transaction.bytes),
      ])
    case .closed(let id, let transaction):
      .fields([
        "type": .string("closed"), "id": .string(id),
        "txId": transaction.map { .string($0) } ?? .null,
      ])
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
    case "exchange": self = try .exchange(text("id"))
    case "position":
      let tip = try ChainTip(
        hash: text("block"), height: json.int(at: "height"), work: text("work"))
      self = try .position(ScanPosition(tip: tip, hot: text("hot"), cold: text("cold")))
    case "addresses": self = try .addresses(json.strings(at: "addresses"))
    case "watched": self = try .watched(Receipt(json))
    case "unwatched": self = try .unwatched(text("id"))
    case "opened":
      let transfer = try Transfer(address: text("address"), amount: json.amount(at: "amount"))
      self = try .opened(
        PaymentOrder(
          id: text("id"), transfer: transfer, account: text("account"), fee: json.amount(at: "fee"))
      )
    case "signed":
      let transaction = try SignedTransaction(
        id: text("txId"), bytes: text("bytes"), inputs: json.strings(at: "inputs"),
        output: json.int(at: "output"), fee: json.amount(at: "fee"),
        feeRate: json.int(at: "feeRate"))
      self = try .signed(id: text("id"), transaction, height: json.int(at: "height"))
    case "closed": self = try .closed(id: text("id"), transaction: json["txId"]?.text)
    case "accepted": self = try .accepted(text("id"))
    case let type: throw CustodyError("unknown record type '\(type)'; upgrade excustody")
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
