// CommissionTable: commission rates that override a symbol's own, for one account or for all.
//
// Invariant: dictionaries are never iterated.
// Not here: rows (State), the symbol's own rates (SymbolTable), rates by volume (FeeTiers).

import Schema

struct CommissionTable {
  static let countMax = 1_000_000

  private struct Name: Hashable {
    var account: AccountID
    var symbol: SymbolID
  }

  private var terms: [Name: (commission: Commission, hash: UInt128)] = [:]

  var isEmpty: Bool { terms.isEmpty }
  var count: Int { terms.count }

  func find(_ account: AccountID, _ symbol: SymbolID) -> (commission: Commission, hash: UInt128)? {
    terms[Name(account: account, symbol: symbol)]
  }

  mutating func set(_ entry: AccountCommission, hash: UInt128) {
    terms[Name(account: entry.account, symbol: entry.symbol)] = (entry.commission, hash)
  }

  mutating func remove(_ account: AccountID, _ symbol: SymbolID) {
    terms[Name(account: account, symbol: symbol)] = nil
  }
}

extension Exchange {
  /// Returns the account's rates on the symbol: its own override, else the override for all
  /// accounts, else the symbol's rates. `tier` replaces the standard component of the last two.
  func commission(_ account: AccountID, _ symbol: SymbolIndex, _ tier: FeeTier?) -> Commission {
    let state = symbols.states[symbol]
    if !commissions.isEmpty {
      if let own = commissions.find(account, state.id) { return own.commission }
      if let all = commissions.find(.operator, state.id) { return all.commission.applying(tier) }
    }
    return Commission(standard: CommissionRates(maker: state.makerRate, taker: state.takerRate))
      .applying(tier)
  }

  /// Returns the commission rates for a new order. The order keeps them even if the rates change later.
  @inline(__always)
  func frozenRates(
    _ account: AccountID, _ side: Side, _ symbol: SymbolIndex, _ tier: FeeTier?
  ) -> (maker: Int64, taker: Int64) {
    guard commissions.isEmpty else { return commission(account, symbol, tier).rates(side) }
    if let tier { return (tier.maker, tier.taker) }
    return (symbols.states[symbol].makerRate, symbols.states[symbol].takerRate)
  }

  mutating func setCommission(
    _ set: AccountCommission, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard symbols.index(of: set.symbol) != nil else { throw .symbolUnknown }
    if set.account != .operator {
      guard set.account >= AccountID.firstCustomer, shared.accounts.index(of: set.account) != nil
      else {
        throw .accountUnknown
      }
    }
    let old = commissions.find(set.account, set.symbol)
    if set.commission == .ended, isAt(Behaviour.endedTerms) {
      if let old { end(set, hash: old.hash, &events) }
      return .done
    }
    guard set.commission.isValid else { throw .invalidDefinition }
    if old?.commission == set.commission { return .done }
    guard old != nil || commissions.count < CommissionTable.countMax else {
      throw shared.reached(.commissions)
    }
    let hash = shared.writer.write(
      EngineRows.commissionKey(set.account, set.symbol), EngineRows.row(set.commission),
      replacing: old?.hash ?? 0)
    commissions.set(set, hash: hash)
    events.append(.commissionChanged(set))
    return .done
  }

  /// Removes a commission override and its row, whose hash is `hash`.
  private mutating func end(
    _ entry: AccountCommission, hash: UInt128, _ events: inout EventBatch
  ) {
    shared.writer.delete(EngineRows.commissionKey(entry.account, entry.symbol), hash: hash)
    commissions.remove(entry.account, entry.symbol)
    events.append(.commissionChanged(entry))
  }
}
