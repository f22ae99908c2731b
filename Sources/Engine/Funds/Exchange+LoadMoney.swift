// Exchange+LoadMoney: loads networks, address books, deposit addresses and deposits from rows, and
// validates them.
//
// Not here: row encoding (Schema's MoneyRows), withdrawals (Exchange+Load).

import Schema
import Wire

extension Exchange {
  /// Must run after accounts and users are loaded.
  mutating func loadMoney(_ rows: any RowReader) throws {
    try loadTerms(rows)
    try each(rows, RowKind.payee) { exchange, key, value, hash throws(WireError) in
      let payee = try EngineRows.decodePayee(key: key, value: value)
      guard exchange.customer(payee.account) != nil,
        exchange.money.payees.count(payee.account) < Payee.countMax
      else { throw .invalid("payee row") }
      exchange.money.payees.add(
        PayeeEntry(
          number: payee.number, mark: PayeeEntry.mark(payee.network, payee.address, payee.tag),
          usableFrom: payee.usableFrom, hash: hash), to: payee.account)
    }
    try each(rows, RowKind.address) { exchange, key, value, _ throws(WireError) in
      let address = try EngineRows.decodeAddress(key: key, value: value)
      let isOwned = exchange.customer(address.account) != nil
      guard isOwned || address.account == .operator || address.account == .custody,
        exchange.money.addresses.owner(address.network, address.address) == nil,
        !isOwned || exchange.money.addresses.address(of: address.account, address.network) == nil
      else { throw .invalid("address row") }
      exchange.money.addresses.set(address)
    }
    try each(rows, RowKind.withdrawn) { exchange, key, value, _ throws(WireError) in
      let (account, asset, withdrawn) = try EngineRows.decodeWithdrawn(key: key, value: value)
      guard exchange.customer(account) != nil, !withdrawn.hours.isEmpty,
        withdrawn.hours.allSatisfy({ $0.amount <= Amounts.amountMax })
      else { throw .invalid("withdrawn row") }
      exchange.money.withdrawn.set(
        withdrawn, of: WithdrawnTable.Name(account: account, asset: asset))
    }
    try loadDeposits(rows)
    try each(rows, RowKind.reversal) { exchange, key, value, _ throws(WireError) in
      let reversal = try EngineRows.decodeReversal(key: key, value: value)
      guard exchange.customer(reversal.account) != nil,
        exchange.symbols.asset(reversal.asset) != nil
      else { throw .invalid("reversal row") }
      let main = exchange.mainAccount(of: reversal.account)
      exchange.money.reversals.set(reversal, main: main)
    }
  }

  private mutating func loadTerms(_ rows: any RowReader) throws {
    try each(rows, RowKind.network) { exchange, key, value, _ throws(WireError) in
      let network = try EngineRows.decodeNetwork(key: key, value: value)
      guard network.isValid, exchange.symbols.asset(network.asset) != nil else {
        throw .invalid("network row")
      }
      exchange.money.networks.set(network)
    }
    try each(rows, RowKind.allowance) { exchange, key, value, _ throws(WireError) in
      let allowance = try EngineRows.decodeAllowance(key: key, value: value)
      guard (1...Amounts.amountMax).contains(allowance.amount) else {
        throw .invalid("allowance row")
      }
      exchange.money.networks.set(allowance)
    }
    try each(rows, RowKind.holding) { exchange, key, value, _ throws(WireError) in
      exchange.money.networks.set(try EngineRows.decodeHolding(key: key, value: value))
    }
  }

  private mutating func loadDeposits(_ rows: any RowReader) throws {
    try each(rows, RowKind.deposit) { exchange, key, value, _ throws(WireError) in
      let deposit = try EngineRows.decodeDeposit(key: key, value: value)
      guard exchange.customer(deposit.account) != nil,
        exchange.symbols.asset(deposit.asset) != nil,
        (1...Amounts.amountMax).contains(deposit.amount)
      else { throw .invalid("deposit row") }
      let record = FundsRecord(
        account: deposit.account, asset: deposit.asset, amount: deposit.amount)
      switch deposit.state {
      case .pending: break
      case .credited: exchange.funds.add(.deposit, deposit.id, record)
      case .small: exchange.funds.add(.small, deposit.id, record)
      case .gone: throw .invalid("deposit row")
      }
      exchange.money.note(deposit)
    }
  }
}
