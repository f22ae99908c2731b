// JournalState: the connector's payments, addresses, findings and position on the chain, as the journal records them.
//
// Invariants: any two transactions of one payment exclude each other, so at most one is mined; an output pays at most
// one payment; a payment never forgets a transaction, and never changes its destination once one is signed.
// Not here: storing and compacting the records (Journal).

/// A withdrawal, sweep or consolidation, with every transaction that was signed for it.
struct Payment: Equatable {
  var order: PaymentOrder
  /// The ids of the original transaction and its replacements.
  var versions: [String] = []
  /// The transaction that paid it, once it is closed.
  var paidBy: String?
  var closedHeight: Int64 = 0

  var id: String { order.id }
}

/// The result of applying the journal's records in order.
struct JournalState {
  /// The number of ancestors in which `excludes` looks for a conflict.
  private static let lineageMax = 100

  private(set) var header: JournalRecord?
  private(set) var exchange: String?
  private(set) var position: ScanPosition?
  private(set) var addresses: Set<String> = []
  private(set) var latestAddress: String?
  /// The latest change address, and whether a signed transaction has it.
  private(set) var change: (address: String, isUsed: Bool)?
  /// The deposits that a reorganisation could still remove, by key.
  private(set) var watched: [String: Receipt] = [:]
  private(set) var payments: [String: Payment] = [:]
  private(set) var openIDs: Set<String> = []
  private(set) var transactions: [String: SignedTransaction] = [:]
  private(set) var findings: [String: Finding] = [:]
  private(set) var accepted: Set<String> = []
  private(set) var ethereum = EthereumState()
  /// The ids of the payments that return each deposit.
  private var returnIDs: [String: Set<String>] = [:]

  var open: [Payment] { openIDs.sorted().compactMap { payments[$0] } }

  /// The inputs of the open payments.
  var reservedInputs: Set<String> {
    Set(Set(open.flatMap(\.versions)).flatMap { transactions[$0]?.inputs ?? [] })
  }

  func versions(of payment: Payment) -> [SignedTransaction] {
    payment.versions.compactMap { transactions[$0] }
  }

  func payments(of transaction: String) -> [Payment] {
    transactions[transaction]?.outputs.keys.compactMap { payments[$0] } ?? []
  }

  /// Returns the payment whose output this is.
  func payment(of receipt: Receipt) -> Payment? {
    transactions[receipt.transaction]?.outputs.first { $0.value == receipt.output }
      .flatMap { payments[$0.key] }
  }

  /// Returns the outputs of a spend that belong to no payment, in order.
  func unknownTransfers(of spend: Spend) -> [Transfer] {
    let known = transactions[spend.transaction].map { Set($0.outputs.values) } ?? []
    return spend.transfers.filter { !known.contains($0.key) }.sorted { $0.key < $1.key }.map(
      \.value)
  }

  /// Returns a payment that has paid this deposit back, or may still do so.
  func signedReturn(of deposit: String) -> Payment? {
    returnIDs[deposit]?.sorted().compactMap { payments[$0] }.last {
      $0.paidBy != nil || (openIDs.contains($0.id) && !$0.versions.isEmpty)
    }
  }

  func isAccepted(_ kind: Finding.Kind, _ subject: String, _ part: String = "") -> Bool {
    accepted.contains(subject) || accepted.contains(Finding.id(kind, subject, part))
  }

  // MARK: Conflicts

  /// Returns whether no chain can contain both `version` and another transaction with these inputs. That is the case if
  /// the two, or two of their ancestors, spend the same coin.
  func excludes(_ inputs: [String], _ version: SignedTransaction) -> Bool {
    if !Set(inputs).isDisjoint(with: version.inputs) { return true }
    let (own, other) = (spenders(inputs, id: ""), spenders(version.inputs, id: version.id))
    return own.contains { coin, spender in other[coin].map { $0 != spender } ?? false }
  }

  /// Returns the coins that a transaction and its nearest ancestors spend, each with the id of its spender.
  private func spenders(_ inputs: [String], id: String) -> [String: String] {
    var (found, seen): ([String: String], Set<String>) = ([:], [])
    var queue = [(id: id, inputs: inputs)][...]
    while let next = queue.popFirst() {
      for coin in next.inputs {
        found[coin] = next.id
        guard seen.count < Self.lineageMax, let parent = transactions[coin.coinTransaction],
          seen.insert(parent.id).inserted
        else { continue }
        queue.append((parent.id, parent.inputs))
      }
    }
    return found
  }

  // MARK: Records

  /// Throws if a new transaction could be mined together with an earlier version of one of its payments. This is not
  /// repeated when the journal is read, because compaction removes the ancestors that prove a conflict.
  func checkConflicts(_ transaction: SignedTransaction) throws {
    for payment in transaction.outputs.keys.compactMap({ payments[$0] })
    where !versions(of: payment).allSatisfy({ excludes(transaction.inputs, $0) }) {
      throw Self.secondPayment(transaction, payment.id)
    }
  }

  private static func secondPayment(_ transaction: SignedTransaction, _ id: String) -> CustodyError
  {
    CustodyError("transaction \(transaction.id) could pay '\(id)' a second time")
  }

  /// Throws if the record does not fit the earlier ones.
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
    case .signed(let transaction):
      var used = transactions[transaction.id].map { Set($0.outputs.values) } ?? []
      for (id, output) in transaction.outputs {
        guard openIDs.contains(id), payments[id]?.versions.contains(transaction.id) == false,
          used.insert(output).inserted
        else { throw Self.secondPayment(transaction, id) }
      }
    case .closed(let id, _, _):
      guard openIDs.contains(id) else { throw CustodyError("the payment '\(id)' is not open") }
    case .header, .archive, .exchange, .position, .addresses, .change, .watched, .unwatched, .found,
      .resolved, .ethereum, .accepted:
      break
    }
  }

  /// Applies a record that has passed `check`.
  mutating func apply(_ record: JournalRecord) {
    switch record {
    case .header: header = record
    case .archive: break
    case .ethereum(let record): ethereum.apply(record)
    case .exchange(let id): exchange = id
    case .position(let new): position = new
    case .addresses(let list):
      addresses.formUnion(list)
      latestAddress = list.last ?? latestAddress
    case .change(let address): change = (address, false)
    case .watched(let receipt): watched[receipt.key] = receipt
    case .unwatched(let key): watched[key] = nil
    case .opened(let order):
      payments[order.id, default: Payment(order: order)].order = order
      payments[order.id]?.paidBy = nil
      openIDs.insert(order.id)
      if let deposit = order.returnedDeposit { returnIDs[deposit, default: []].insert(order.id) }
    case .signed(let transaction):
      transactions[transaction.id, default: transaction].outputs.merge(transaction.outputs) {
        old, _ in old
      }
      // An archived record has no bytes.
      if !transaction.bytes.isEmpty { transactions[transaction.id]?.bytes = transaction.bytes }
      for id in transaction.outputs.keys { payments[id]?.versions.append(transaction.id) }
      if change?.address == transaction.change { change?.isUsed = true }
    case .closed(let id, let transaction, let height):
      payments[id]?.paidBy = transaction
      payments[id]?.closedHeight = height ?? position?.tip.height ?? 0
      openIDs.remove(id)
    case .found(let finding): findings[finding.id] = finding
    case .resolved(let id): findings[id] = nil
    case .accepted(let id):
      accepted.insert(id)
      findings[id] = nil
    }
  }
}
