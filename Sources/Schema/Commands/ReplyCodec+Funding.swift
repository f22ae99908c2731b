// ReplyCodec+Funding: field encodings shared by funding commands, replies and rows.
//
// Layouts are stored and replicated: a change requires a new row or command version.

import Wire

extension ByteWriter {
  /// Writes every field except the asset and name.
  package mutating func network(_ network: Network) {
    let flags = [
      network.takesDeposits, network.takesWithdrawals, network.isDefault, network.needsTag,
    ]
    u8(flags.reversed().reduce(0) { $0 << 1 | ($1 ? 1 : 0) })
    i64(network.fee)
    i64(network.withdrawalMin)
    i64(network.withdrawalMax)
    i64(network.step)
    i64(network.aloneMax)
    i64(network.oneMax)
    u16(network.confirmations)
    i64(network.depositMin)
    text(network.sharedAddress)
    text(network.addressPattern)
    text(network.tagPattern)
  }

  /// Writes every field except the id, which is in the row key.
  package mutating func deposit(_ deposit: Deposit) {
    u64(deposit.account.value)
    u32(deposit.asset.value)
    i64(deposit.amount)
    text(deposit.network)
    text(deposit.address)
    text(deposit.tag)
    text(deposit.transaction)
    u32(deposit.output)
    u32(deposit.confirmations)
    u32(deposit.needed)
    u8(deposit.state.rawValue)
    i64(deposit.seenAt)
    i64(deposit.updatedAt)
  }

  mutating func withdrawalAnswer(_ answer: WithdrawalAnswer) {
    u8(answer.state.rawValue)
    i64(answer.amount)
    i64(answer.fee)
    u8(answer.agreed)
    u8(answer.needed)
    bool(answer.isRepeated)
  }
}

extension ByteReader {
  /// Reads a network name.
  mutating func network() throws(WireError) -> String {
    try text(limit: CommandCodec.Limit.network)
  }

  /// Reads an address, tag, transaction id or note.
  mutating func address() throws(WireError) -> String {
    try text(limit: CommandCodec.Limit.address)
  }

  package mutating func network(of asset: AssetID, name: String) throws(WireError) -> Network {
    var network = Network(asset: asset, name: name)
    let flags = try u8()
    guard flags < 16 else { throw .invalid("network") }
    network.takesDeposits = flags & 1 != 0
    network.takesWithdrawals = flags & 2 != 0
    network.isDefault = flags & 4 != 0
    network.needsTag = flags & 8 != 0
    network.fee = try i64()
    network.withdrawalMin = try i64()
    network.withdrawalMax = try i64()
    network.step = try i64()
    network.aloneMax = try i64()
    network.oneMax = try i64()
    network.confirmations = try u16()
    network.depositMin = try i64()
    network.sharedAddress = try address()
    network.addressPattern = try text(limit: Network.patternMax)
    network.tagPattern = try text(limit: Network.patternMax)
    return network
  }

  package mutating func deposit(id: String) throws(WireError) -> Deposit {
    Deposit(
      id: id, account: AccountID(try u64()), asset: AssetID(try u32()), amount: try i64(),
      network: try network(), address: try address(), tag: try address(),
      transaction: try address(), output: try u32(), confirmations: try u32(), needed: try u32(),
      state: try depositState(), seenAt: try i64(), updatedAt: try i64())
  }

  private mutating func depositState() throws(WireError) -> DepositState {
    guard let state = DepositState(rawValue: try u8()) else { throw .invalid("deposit state") }
    return state
  }

  mutating func withdrawalAnswer() throws(WireError) -> WithdrawalAnswer {
    WithdrawalAnswer(
      state: try withdrawalState(), amount: try i64(), fee: try i64(), agreed: try u8(),
      needed: try u8(), isRepeated: try bool())
  }
}
