// DepositIndex: finds deposits by network, normalised transaction id and output.
//
// A deposit's id depends on how its first report spelled the transaction id, so it cannot detect a
// duplicate that is spelled differently. The index has no rows and is maintained at every behaviour
// version, so that it covers deposits from before `Behaviour.custodyChecks`, when one transaction could
// create several deposits.
// Invariant: lookups depend only on the set of deposit rows, not on their order, so a node that replayed the log agrees
// with one that loaded rows. Keys are 64 bits of SHA-256; a collision rejects a deposit and never credits one twice.

import Schema
import Wire

struct DepositIndex: ~Copyable {
  /// A deposit in a final state: credited, returned, or below the network's minimum.
  struct Settled {
    var hash: ShortHash
    var account: AccountID
    var amount: Int64
    var asset: AssetID
    /// The confirmations that the network required when it was credited.
    var needed: UInt16
    var isCredited: Bool

    var record: FundsRecord { FundsRecord(account: account, asset: asset, amount: amount) }

    /// The deposit's id, in the same form as `Deposit.id`.
    var id: String {
      Hex.encode((0..<16).map { UInt8(truncatingIfNeeded: hash.bits >> (120 - 8 * $0)) })
    }
  }

  /// Positions in `entries`, by key.
  private var positions = FingerprintMap()
  private var entries: [Settled] = []
  private var pendingIDs: [UInt64: [String]] = [:]
  /// The number of pending, credited and returned deposits per account, asset and transaction.
  private var counts = FingerprintMap()
  private(set) var similar = SimilarDeposits()

  static func key(_ network: String, _ transaction: String, _ output: UInt32) -> UInt64 {
    hash(network, TransactionID.normalised(transaction), output).word
  }

  /// Exact ids have their own keys, because a network's name cannot contain `=`.
  static func key(of deposit: Deposit) -> UInt64 {
    deposit.hasExactID
      ? hash(deposit.network + "=", deposit.transaction, deposit.output).word
      : key(deposit.network, deposit.transaction, deposit.output)
  }

  private static func hash(_ network: String, _ transaction: String, _ output: UInt32) -> ShortHash
  {
    ShortHash(ReportDeposit.hash(network: network, transaction: transaction, output: output))
  }

  /// Returns the settled deposit with this key. If several match, prefers a credited one, then the smallest id.
  func settled(_ key: UInt64) -> Settled? { positions[key].map { entries[Int($0)] } }

  /// Returns the ids of the pending deposits with this key, sorted.
  func pending(_ key: UInt64) -> [String] { pendingIDs[key] ?? [] }

  /// Returns whether the transaction has a deposit for this account and asset that is pending, credited or returned.
  func contains(transaction: String, _ account: AccountID, _ asset: AssetID) -> Bool {
    counts[Self.key(transaction, account, asset)] ?? 0 > 0
  }

  /// Returns whether a pending or credited deposit would have this id if its transaction id were normalised.
  func contains(normalisedID id: String) -> Bool {
    guard id.utf8.count == 32, let key = Hex.number(id.suffix(16)) else { return false }
    return !pending(key).isEmpty || settled(key)?.isCredited == true
  }

  private static func key(_ transaction: String, _ account: AccountID, _ asset: AssetID) -> UInt64 {
    key(String(account.value), transaction, asset.value)
  }

  /// Adds a deposit, or updates it after a change of state.
  mutating func update(_ deposit: Deposit, wasPending: Bool) {
    let isCounted = deposit.state != .gone && deposit.state != .small
    if isCounted != wasPending {
      let name = Self.key(deposit.transaction, deposit.account, deposit.asset)
      let count = counts[name] ?? 0
      counts.set(name, isCounted ? count + 1 : count - 1)
    }
    similar.update(deposit, wasPending: wasPending)
    let key = Self.key(of: deposit)
    var ids = pending(key).filter { $0 != deposit.id }
    if deposit.state == .pending { ids.append(deposit.id) }
    pendingIDs[key] = ids.isEmpty ? nil : ids.sorted()
    guard deposit.state != .pending, deposit.state != .gone else { return }
    let new = Settled(
      hash: Self.hash(deposit.network, deposit.transaction, deposit.output),
      account: deposit.account, amount: deposit.amount, asset: deposit.asset,
      needed: UInt16(clamping: deposit.needed), isCredited: deposit.state == .credited)
    guard let position = positions[key].map({ Int($0) }) else {
      positions.set(key, UInt64(entries.count))
      entries.append(new)
      return
    }
    let old = entries[position]
    if old.isCredited == new.isCredited ? new.hash < old.hash : new.isCredited {
      entries[position] = new
    }
  }
}
