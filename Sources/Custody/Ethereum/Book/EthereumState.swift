// EthereumState: the finalized balances, and the entries and payments that Castle has not settled yet.
//
// Invariants: a record replaces whole values, so an entry can be read again without changing a balance; an entry
// and the payments with its nonce are settled in one record.
// Not here: the encoding (EthereumRecord).

/// An amount that has moved in a finalized block.
struct Movement: Equatable {
  var asset: String
  /// 0 for ETH. For a token, 1 plus the event's position in its receipt.
  var output: Int64
  var from: EthereumAddress
  var to: EthereumAddress
  var amount: Wei
}

/// The details of a transaction that one of the exchange's addresses has sent.
struct Origin: Equatable {
  var sender: EthereumAddress
  var nonce: Int64
  var fee: Wei
  var hasSucceeded: Bool
  /// The requested transfer, or `nil` for any other call.
  var intent: Intent?
  /// The input, if this is an empty payment to the sender itself.
  var memo: [UInt8]?
  /// Whether it keeps the funds within the exchange. This is stored because `cold-address` can change.
  var isInternal = false
}

/// A finalized transaction that concerns the exchange, or ETH that a contract has sent.
struct ChainEntry: Equatable {
  /// The transaction's hash, or `ADDRESS-N` for ETH from a contract.
  var id: String
  var height: Int64
  var origin: Origin?
  var movements: [Movement] = []

  func key(of movement: Movement) -> String { "\(id):\(movement.output)" }

  /// The amount that has reached the intended recipient.
  var delivered: Wei {
    guard let origin, let intent = origin.intent else { return 0 }
    return movements.filter {
      ($0.asset, $0.from, $0.to) == (intent.asset, origin.sender, intent.to)
    }
    .map(\.amount).sum
  }
}

/// One address's balance of one asset.
struct Balance: Equatable {
  /// The amount that the blocks imply.
  var amount: Wei = 0
  /// The part that the audit did not find. It stays in `amount`, so that its return is not a deposit.
  var missing: Wei = 0
  var isFrozen = false

  var held: Wei { isFrozen ? 0 : max(0, amount - missing) }
}

/// One address at the last block read.
struct ChainAccount: Equatable {
  /// The number of its finalized transactions.
  var nonce: Int64 = 0
  var balances: [String: Balance] = [:]
  /// The `N` of its next deposit `ADDRESS-N`.
  var contractDeposits: Int64 = 0
  var needsAudit = false

  subscript(asset: String) -> Balance {
    get { balances[asset] ?? Balance() }
    set { balances[asset] = newValue == Balance() ? nil : newValue }
  }
}

/// A withdrawal, a sweep or an empty payment of the hot address.
struct NoncePayment: Equatable {
  static let emptyPrefix = "empty payment "

  var order: PaymentOrder
  var asset: String
  var nonce: Int64
  /// The latest block when it got its nonce.
  var since: Int64
  /// The fees of its latest version, or `nil` if it is known only from Castle. Signing again gives the same bytes.
  var offer: GasOffer?

  var id: String { order.id }
  var isEmpty: Bool { id.hasPrefix(Self.emptyPrefix) }
  var isWithdrawal: Bool { !isEmpty && !order.isSweep }
  var name: String { isEmpty ? id : order.name }

  /// Returns whether Castle's withdrawal is this payment, and not another one with its id.
  func pays(_ withdrawal: Withdrawal) -> Bool {
    withdrawal.asset == asset && withdrawal.order.transfer == order.transfer
  }
}

/// The result of applying the journal's Ethereum records in order.
struct EthereumState {
  private static let itemsPerRecord = 500

  /// The last block read.
  private(set) var position: BlockID?
  /// The number of deposit addresses that were issued or skipped.
  private(set) var addressCount = 0
  /// The definitions of all tokens that were ever configured.
  private(set) var tokens: Set<String> = []
  private(set) var accounts: [EthereumAddress: ChainAccount] = [:]
  private(set) var entries: [String: ChainEntry] = [:]
  private(set) var payments: [String: NoncePayment] = [:]
  /// The settled entries and withdrawals that are not archived yet.
  private var history: (entries: [ChainEntry], payments: [NoncePayment]) = ([], [])

  subscript(address: EthereumAddress) -> ChainAccount { accounts[address] ?? ChainAccount() }

  mutating func apply(_ record: EthereumRecord) {
    position = record.position ?? position
    addressCount = max(addressCount, record.addressCount)
    tokens.formUnion(record.tokens)
    for (address, account) in record.accounts {
      accounts[address] = account == ChainAccount() ? nil : account
    }
    for entry in record.entries { entries[entry.id] = entry }
    for payment in record.payments { payments[payment.id] = payment }
    let settled = record.settled.compactMap { entries.removeValue(forKey: $0) }
    let closed = record.closed.compactMap { payments.removeValue(forKey: $0) }
    history.entries += settled
    history.payments += closed.filter(\.isWithdrawal)
  }

  /// Returns the records that restore this state, and those to archive. Reading the latter reopens their entries.
  func records(reopening: Bool) -> (current: [JournalRecord], old: [JournalRecord]) {
    let old =
      Self.chunks(history.entries) { EthereumRecord(entries: $0) }
      + Self.chunks(history.payments) { EthereumRecord(payments: $0) }
    let head = EthereumRecord(
      position: position, addressCount: addressCount, tokens: tokens.sorted())
    // The journal of a Bitcoin-family chain has no Ethereum records.
    var current: [JournalRecord] = head == EthereumRecord() ? [] : [.ethereum(head)]
    current += Self.chunks(accounts.map { ($0.key, $0.value) }) {
      EthereumRecord(accounts: Dictionary(uniqueKeysWithValues: $0))
    }
    current += Self.chunks(Array(entries.values)) { EthereumRecord(entries: $0) }
    current += Self.chunks(Array(payments.values)) { EthereumRecord(payments: $0) }
    return reopening ? (old + current, []) : (current, old)
  }

  private static func chunks<Item>(_ items: [Item], _ record: ([Item]) -> EthereumRecord)
    -> [JournalRecord]
  {
    stride(from: 0, to: items.count, by: itemsPerRecord).map {
      .ethereum(record(Array(items[$0...].prefix(itemsPerRecord))))
    }
  }
}
