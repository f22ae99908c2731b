// SimilarDeposits: finds the deposits to a shared address whose transaction id resembles a bank's id.
//
// A deposit does not record whether its network was a bank's, so the index covers all that have a tag.
// Invariant: lookups depend only on the set of deposit rows, as in `DepositIndex`. A collision of fingerprints holds a
// deposit and never credits one.
// Not here: what makes ids similar (TransactionID), holding a deposit (FundsState+BankTransfers).

import Schema
import Wire

struct SimilarDeposits {
  /// What two deposits must share besides a similar id.
  enum Scope: CaseIterable {
    case network
    case networkAndOutput
    case networkAccountAndAmount
    /// The network, asset and amount of a deposit with output 0, as an operator books it.
    case amountOfFirstOutput
    /// The account and the asset, on any network.
    case account
  }

  /// The smallest id of the credited or returned deposits under each key. Sorted, the ids of the pending ones.
  private var settled: [UInt64: UInt128] = [:]
  private var pending: [UInt64: [UInt128]] = [:]

  /// Returns the id of a pending, credited or returned deposit that is similar to this one.
  func first(like deposit: Deposit, in scopes: [Scope]) -> String? {
    for key in Self.keys(deposit, scopes) {
      guard let id = settled[key] ?? pending[key]?.first else { continue }
      return Hex.encode(UInt64(id >> 64)) + Hex.encode(UInt64(truncatingIfNeeded: id))
    }
    return nil
  }

  mutating func update(_ deposit: Deposit, wasPending: Bool) {
    guard !deposit.tag.isEmpty, !wasPending || deposit.state != .pending,
      let id = UInt128(deposit.id, radix: 16)
    else { return }
    let scopes = Scope.allCases.filter { $0 != .amountOfFirstOutput || deposit.output == 0 }
    for key in Self.keys(deposit, scopes) {
      if wasPending || deposit.state == .pending {
        var ids = pending.removeValue(forKey: key) ?? []
        let at = ids.partitionPoint { $0 < id }
        if !wasPending {
          ids.insert(id, at: at)
        } else if at < ids.count, ids[at] == id {
          ids.remove(at: at)
        }
        if !ids.isEmpty { pending[key] = ids }
      }
      if deposit.state == .credited || deposit.state == .returned {
        settled[key] = min(id, settled[key] ?? id)
      }
    }
  }

  private static func keys(_ deposit: Deposit, _ scopes: [Scope]) -> [UInt64] {
    let forms = TransactionID.likenesses(ofBankID: deposit.transaction)
    let owner = "\(deposit.account.value) \(deposit.asset.value)"
    return scopes.flatMap { scope in
      let shared =
        switch scope {
        case .network: deposit.network
        case .networkAndOutput: "\(deposit.network) \(deposit.output)"
        case .networkAccountAndAmount: "\(deposit.network) \(owner) \(deposit.amount)"
        case .amountOfFirstOutput: "\(deposit.network) \(deposit.asset.value) \(deposit.amount)"
        case .account: " \(owner)"
        }
      return forms.map {
        UInt64(truncatingIfNeeded: RowHash.chained(key: Array(shared.utf8), value: Array($0.utf8)))
      }
    }
  }
}
