// Journal: the connector's durable memory of payments, addresses and its position on the chain.
//
// Invariants: any two transactions of one payment share an input, so at most one is mined; a
// payment never forgets a transaction, and never changes its destination once one is signed.
// Not here: the file (JournalFile), the encoding (JournalRecord).

import Disk

/// A withdrawal or sweep, with every transaction that was signed for it.
struct Payment: Equatable {
  var order: PaymentOrder
  /// The original transaction and its replacements, oldest first.
  var versions: [SignedTransaction] = []
  /// The block heights at which the first and the latest version were signed.
  var firstHeight: Int64 = 0
  var latestHeight: Int64 = 0
  /// The transaction that paid it, once it is closed.
  var paidBy: String?

  var inputs: Set<String> { Set(versions.flatMap(\.inputs)) }

  /// Returns whether `transaction` conflicts with every earlier version.
  func canAdd(_ transaction: SignedTransaction) -> Bool {
    versions.allSatisfy {
      $0.id != transaction.id && !Set($0.inputs).isDisjoint(with: transaction.inputs)
    }
  }
}

/// The result of applying the journal's records in order.
struct JournalState {
  private(set) var header: JournalRecord?
  private(set) var exchange: String?
  private(set) var position: ScanPosition?
  private(set) var addresses: Set<String> = []
  private(set) var latestAddress: String?
  /// The deposits that a reorganisation could still remove, by key.
  private(set) var watched: [String: Receipt] = [:]
  private(set) var payments: [String: Payment] = [:]
  private(set) var openIDs: Set<String> = []
  /// The id of the payment that each transaction belongs to.
  private(set) var paymentIDs: [String: String] = [:]
  private(set) var accepted: Set<String> = []
  /// The ids of the payments that return each deposit.
  private var returnIDs: [String: Set<String>] = [:]

  var open: [Payment] { openIDs.sorted().compactMap { payments[$0] } }

  func payment(of transaction: String) -> Payment? {
    paymentIDs[transaction].flatMap { payments[$0] }
  }

  /// Returns a payment that has paid this deposit back, or may still do so.
  func signedReturn(of deposit: String) -> Payment? {
    returnIDs[deposit]?.sorted().compactMap { payments[$0] }.last {
      $0.paidBy != nil || (openIDs.contains($0.order.id) && !$0.versions.isEmpty)
    }
  }

  /// Throws if the record would break an invariant.
  func check(_ record: JournalRecord) throws {
    if case .header = record {
      guard header == nil else { throw CustodyError("the journal already has a header") }
      return
    }
    guard header != nil else { throw CustodyError("the journal has no header") }
    switch record {
    case .opened(let order):
      guard let old = payments[order.id], !old.versions.isEmpty else { return }
      guard old.order.transfer == order.transfer else {
        throw CustodyError(
          "the journal has a different payment with this id, of "
            + "\(Amount.text(old.order.transfer.amount)) to \(old.order.transfer.address); "
            + "reject the withdrawal, and request it again with a new id")
      }
    case .signed(let id, let transaction, _):
      guard openIDs.contains(id), payments[id]?.canAdd(transaction) == true,
        paymentIDs[transaction.id] == nil
      else {
        throw CustodyError("transaction \(transaction.id) could pay '\(id)' a second time")
      }
    case .closed(let id, _):
      guard openIDs.contains(id) else { throw CustodyError("the payment '\(id)' is not open") }
    case .header, .exchange, .position, .addresses, .watched, .unwatched, .accepted: break
    }
  }

  /// Applies a record that has passed `check`.
  mutating func apply(_ record: JournalRecord) {
    switch record {
    case .header: header = record
    case .exchange(let id): exchange = id
    case .position(let new): position = new
    case .addresses(let list):
      addresses.formUnion(list)
      latestAddress = list.last ?? latestAddress
    case .watched(let receipt): watched[receipt.key] = receipt
    case .unwatched(let key): watched[key] = nil
    case .opened(let order):
      payments[order.id, default: Payment(order: order)].order = order
      payments[order.id]?.paidBy = nil
      openIDs.insert(order.id)
      if let deposit = order.returnedDeposit { returnIDs[deposit, default: []].insert(order.id) }
    case .signed(let id, let transaction, let height):
      if payments[id]?.versions.isEmpty == true { payments[id]?.firstHeight = height }
      payments[id]?.versions.append(transaction)
      payments[id]?.latestHeight = height
      paymentIDs[transaction.id] = id
    case .closed(let id, let transaction):
      payments[id]?.paidBy = transaction
      openIDs.remove(id)
    case .accepted(let id): accepted.insert(id)
    }
  }
}

/// The journal of one connector.
final class Journal {
  let path: String
  private let file: JournalFile
  private(set) var state: JournalState

  init(_ path: String, on disk: any Disk = LinuxDisk()) throws {
    var state = JournalState()
    file = try JournalFile(path, on: disk) { json in
      let record = try JournalRecord(json)
      try state.check(record)
      state.apply(record)
    }
    (self.path, self.state) = (path, state)
  }

  /// Makes a record durable, and then applies it.
  func append(_ record: JournalRecord) throws {
    try state.check(record)
    try file.append(record.json)
    state.apply(record)
  }
}
