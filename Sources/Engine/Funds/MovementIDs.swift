// MovementIDs: detects duplicate funds movements using two 64-bit fingerprints, one of the kind and id
// and one of the contents.
//
// The full records are rows, which this path never reads. Fingerprints stay in memory forever,
// because a forgotten id could be booked twice. At the policy's limit, new movements are rejected
// instead of evicting old ones. A fingerprint collision (probability 10^-6 at ten million ids)
// rejects the id as reused and never books it.
// Invariant: each id is added once.
// Not here: rows (State), booking (FundsState+Movements).

import Schema
import Wire

/// The result of looking up a movement's id.
enum MovementLookup {
  case new
  /// The id was booked with the same contents. For a closed withdrawal, carries its final state.
  case same(WithdrawalState?)
  case other
}

struct MovementIDs: ~Copyable {
  // The low three bits of each content fingerprint hold a withdrawal's final state, or 0.
  private var contents = FingerprintMap()
  /// The assets and ids of manual deposits, read as a bank's. Bit 0 marks a shortened id, and bit 1 a likeness.
  private var manualDeposits = FingerprintMap()

  var count: Int { contents.count }

  static func fingerprint(_ kind: FundsKind, _ id: String) -> UInt64 {
    UInt64(
      truncatingIfNeeded: RowHash.chained(key: [kind.rawValue], value: Array(id.utf8)))
  }

  static func fingerprint(of record: FundsRecord) -> UInt64 {
    fingerprint(row: record.row)
  }

  private static func fingerprint(row: [UInt8]) -> UInt64 {
    UInt64(truncatingIfNeeded: RowHash.chained(key: [], value: row)) & ~7
  }

  func find(_ kind: FundsKind, _ id: String, _ record: FundsRecord) -> MovementLookup {
    guard let found = contents[Self.fingerprint(kind, id)] else { return .new }
    guard found & ~7 == Self.fingerprint(of: record) else { return .other }
    return .same(WithdrawalState(rawValue: UInt8(found & 7)))
  }

  func contains(_ kind: FundsKind, _ id: String) -> Bool {
    contents[Self.fingerprint(kind, id)] != nil
  }

  /// Returns a withdrawal's final state, or `nil` if it is open or unknown.
  func finalState(_ id: String) -> WithdrawalState? {
    contents[Self.fingerprint(.request, id)].flatMap { WithdrawalState(rawValue: UInt8($0 & 7)) }
  }

  mutating func add(_ kind: FundsKind, _ id: String, _ record: FundsRecord) {
    contents.set(Self.fingerprint(kind, id), Self.fingerprint(of: record))
  }

  /// Restores the fingerprints of a funds movement whose `record` was decoded from `row`.
  mutating func load(_ kind: FundsKind, _ id: String, _ record: FundsRecord, row: [UInt8]) {
    // Re-encode older row versions, so that equal records have equal fingerprints.
    let row = row.first == FundsRecord.version ? row : record.row
    contents.set(Self.fingerprint(kind, id), Self.fingerprint(row: row))
    if kind == .deposit { addManualDeposit(id, record.asset) }
  }

  mutating func addManualDeposit(_ id: String, _ asset: AssetID) {
    func mark(_ form: String, _ bit: UInt64) {
      let key = Self.fingerprint(bankID: form, asset)
      manualDeposits.set(key, (manualDeposits[key] ?? 0) | bit)
    }
    mark(TransactionID.shortened(bankID: id), 1)
    for form in TransactionID.likenesses(ofBankID: id) { mark(form, 2) }
  }

  /// Returns whether a manual deposit of the asset has this bank transaction id, when both are shortened.
  func hasManualDeposit(bankID id: String, _ asset: AssetID) -> Bool {
    (manualDeposits[Self.fingerprint(bankID: TransactionID.shortened(bankID: id), asset)] ?? 0) & 1
      != 0
  }

  /// Returns whether a manual deposit of the asset has an id that is similar to this one.
  func hasManualDeposit(like id: String, _ asset: AssetID) -> Bool {
    for form in TransactionID.likenesses(ofBankID: id)
    where (manualDeposits[Self.fingerprint(bankID: form, asset)] ?? 0) & 2 != 0 { return true }
    return false
  }

  private static func fingerprint(bankID id: String, _ asset: AssetID) -> UInt64 {
    fingerprint(.deposit, id) ^ UInt64(asset.value)
  }

  /// Records a withdrawal's final state.
  mutating func close(_ id: String, _ state: WithdrawalState) {
    let name = Self.fingerprint(.request, id)
    contents.set(name, (contents[name] ?? 0) | UInt64(state.rawValue))
  }
}

/// The open withdrawals.
struct OpenWithdrawals {
  /// All open withdrawals, in no particular order.
  private(set) var all: [Withdrawal] = []
  private(set) var hashes: [UInt128] = []
  private var indexes: [String: Int] = [:]
  private var counts: [AccountID: Int] = [:]
  private var byAccount = IDsByAccount()

  static let countMax = 1_000_000

  func index(of id: String) -> Int? { indexes[id] }

  func count(_ account: AccountID) -> Int { counts[account] ?? 0 }

  /// Returns the withdrawals of a main account and its sub-accounts, in id order.
  func all(of main: AccountIndex) -> [Withdrawal] {
    byAccount.ids(of: main).compactMap { indexes[$0] }.map { all[$0] }
  }

  mutating func add(_ withdrawal: Withdrawal, of main: AccountIndex, hash: UInt128) {
    byAccount.add(withdrawal.id, of: main)
    indexes[withdrawal.id] = all.count
    counts[withdrawal.account, default: 0] += 1
    all.append(withdrawal)
    hashes.append(hash)
  }

  mutating func replace(_ index: Int, _ withdrawal: Withdrawal, hash: UInt128) {
    all[index] = withdrawal
    hashes[index] = hash
  }

  mutating func remove(_ index: Int) {
    byAccount.remove(all[index].id)
    indexes[all[index].id] = nil
    let count = count(all[index].account) - 1
    counts[all[index].account] = count == 0 ? nil : count
    all.swapAt(index, all.count - 1)
    hashes.swapAt(index, hashes.count - 1)
    all.removeLast()
    hashes.removeLast()
    if index < all.count { indexes[all[index].id] = index }
  }
}
