// FundsState+Load: loads movement ids, withdrawals, networks, address books, deposit addresses
// and deposits from rows, and validates them.
//
// Not here: row encoding (Schema's FundsRows).

import Schema
import Wire

extension FundsState {
  /// Loads the funds state from `rows`. Accounts and users must already be loaded.
  mutating func load(
    _ rows: any RowReader, _ symbols: borrowing SymbolTable, _ shared: inout SharedState
  ) throws {
    try loadMovements(rows, symbols, &shared)
    try loadNetworks(rows, symbols, &shared)
    try custody.load(rows, &shared)
    try books.load(rows, &shared)
    try loadCorrections(rows, &shared)
    try shared.each(rows, RowKind.networkFee) { _, key, value, _ throws(WireError) in
      let fee = try EngineRows.decodeNetworkFee(key: key, value: value)
      movements.add(.networkFee, fee.id, fee.record)
    }
    try shared.each(rows, RowKind.payee) { shared, key, value, hash throws(WireError) in
      let payee = try EngineRows.decodePayee(key: key, value: value)
      guard shared.customer(payee.account) != nil,
        payees.count(payee.account) < Payee.countMax
      else { throw .invalid("payee row") }
      payees.add(PayeeEntry(payee, hash: hash), to: payee.account)
    }
    try shared.each(rows, RowKind.address) { shared, key, value, _ throws(WireError) in
      let address = try EngineRows.decodeAddress(key: key, value: value)
      let isOwned = shared.takesDeposits(address.account)
      guard isOwned || [.operator, .custody, .retired].contains(address.account),
        address.address.utf8.count <= CommandCodec.Limit.address,
        addresses.owner(address.network, address.address) == nil,
        !isOwned || addresses.address(of: address.account, address.network) == nil
      else { throw .invalid("address row") }
      addresses.set(address)
    }
    try shared.each(rows, RowKind.withdrawn) { shared, key, value, _ throws(WireError) in
      let (account, asset, withdrawn) = try EngineRows.decodeWithdrawn(key: key, value: value)
      guard shared.customer(account) != nil, !withdrawn.hours.isEmpty,
        withdrawn.hours.allSatisfy({ $0.amount <= Amounts.amountMax })
      else { throw .invalid("withdrawn row") }
      self.withdrawn.set(
        withdrawn, of: WithdrawnTable.Name(account: account, asset: asset))
    }
    try loadDeposits(rows, symbols, &shared)
    try shared.each(rows, RowKind.depositSweep) { _, key, value, _ throws(WireError) in
      guard key == EngineRows.depositSweepKey else { throw .invalid("deposit sweep row") }
      sweep = try EngineRows.decodeDepositSweep(value: value)
    }
    try shared.each(rows, RowKind.reversal) { shared, key, value, _ throws(WireError) in
      let reversal = try EngineRows.decodeReversal(key: key, value: value)
      guard shared.takesDeposits(reversal.account),
        symbols.asset(reversal.asset) != nil
      else { throw .invalid("reversal row") }
      let main = mainAccount(of: reversal.account, shared)
      reversals.set(reversal, main: main)
    }
  }

  private mutating func loadMovements(
    _ rows: any RowReader, _ symbols: borrowing SymbolTable, _ shared: inout SharedState
  ) throws {
    try shared.each(rows, RowKind.funds) { _, key, value, _ throws(WireError) in
      var reader = ByteReader(key)
      try reader.keyStart(RowKind.funds)
      guard let kind = FundsKind(rawValue: try reader.u8()),
        [.deposit, .withdraw, .transfer].contains(kind),
        let id = String(validating: try reader.raw(reader.left), as: UTF8.self)
      else { throw .invalid("funds row") }
      movements.load(kind, id, try FundsRecord(row: value), row: value)
    }
    try shared.each(rows, RowKind.withdrawal) { shared, key, value, hash throws(WireError) in
      let withdrawal = try EngineRows.decodeWithdrawal(key: key, value: value)
      guard shared.accounts.index(of: withdrawal.account) != nil,
        symbols.asset(withdrawal.asset) != nil,
        (1...Amounts.amountMax).contains(withdrawal.amount),
        (0...Amounts.amountMax).contains(withdrawal.fee)
      else { throw .invalid("withdrawal row") }
      movements.add(.request, withdrawal.id, FundsRecord(withdrawal))
      if withdrawal.state.isOpen {
        withdrawals.add(withdrawal, of: mainAccount(of: withdrawal.account, shared), hash: hash)
      } else {
        movements.close(withdrawal.id, withdrawal.state)
        cancelled.add(closed: withdrawal)
      }
    }
  }

  private mutating func loadNetworks(
    _ rows: any RowReader, _ symbols: borrowing SymbolTable, _ shared: inout SharedState
  ) throws {
    try shared.each(rows, RowKind.network) { _, key, value, _ throws(WireError) in
      let network = try EngineRows.decodeNetwork(key: key, value: value)
      guard network.isValid, symbols.asset(network.asset) != nil else {
        throw .invalid("network row")
      }
      networks.set(network)
    }
    try shared.each(rows, RowKind.allowance) { _, key, value, _ throws(WireError) in
      let allowance = try EngineRows.decodeAllowance(key: key, value: value)
      guard (1...Amounts.amountMax).contains(allowance.amount) else {
        throw .invalid("allowance row")
      }
      networks.set(allowance)
    }
    try shared.each(rows, RowKind.holding) { _, key, value, _ throws(WireError) in
      networks.set(try EngineRows.decodeHolding(key: key, value: value))
    }
  }

  private mutating func loadDeposits(
    _ rows: any RowReader, _ symbols: borrowing SymbolTable, _ shared: inout SharedState
  ) throws {
    try shared.each(rows, RowKind.deposit) { shared, key, value, _ throws(WireError) in
      let deposit = try EngineRows.decodeDeposit(key: key, value: value)
      guard shared.takesDeposits(deposit.account),
        symbols.asset(deposit.asset) != nil,
        (1...Amounts.amountMax).contains(deposit.amount)
      else { throw .invalid("deposit row") }
      let record = FundsRecord(
        account: deposit.account, asset: deposit.asset, amount: deposit.amount)
      switch deposit.state {
      case .pending: break
      case .credited: movements.add(.deposit, deposit.id, record)
      case .small: movements.add(.small, deposit.id, record)
      case .returned: movements.add(.returned, deposit.id, record)
      case .gone: throw .invalid("deposit row")
      }
      updateIndexes(deposit, shared)
    }
  }
}

extension SharedState {
  /// Returns whether the account can have deposit addresses and on-chain deposits.
  fileprivate func takesDeposits(_ account: AccountID) -> Bool {
    account == .fees || customer(account) != nil
  }
}
