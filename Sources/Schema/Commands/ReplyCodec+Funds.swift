// ReplyCodec+Funds: the fields of replies to funds commands.
//
// Not here: tags (ReplyCodec).

import Wire

extension ByteWriter {
  /// Writes every field of a deposit except its id.
  mutating func deposit(_ deposit: Deposit) {
    FieldCoder.encode(into: &self) { c throws(WireError) in
      try Deposit.rowLayout(deposit, id: deposit.id, &c)
    }
  }

  mutating func withdrawalResult(_ result: WithdrawalResult) {
    u8(result.state.rawValue)
    i64(result.amount)
    i64(result.fee)
    u8(result.agreed)
    u8(result.needed)
    bool(result.isRepeated)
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

  mutating func deposit(id: String) throws(WireError) -> Deposit {
    try FieldCoder.decode(&self) { c throws(WireError) in try Deposit.rowLayout(nil, id: id, &c) }
  }

  mutating func withdrawalResult() throws(WireError) -> WithdrawalResult {
    WithdrawalResult(
      state: try tag("withdrawal state"), amount: try i64(), fee: try i64(), agreed: try u8(),
      needed: try u8(), isRepeated: try bool())
  }
}
