// CommandCodec+Funds: encodes and decodes funds commands and stored withdrawals.

import Wire

extension CommandCodec.Limit {
  /// Withdrawal addresses and notes.
  public static let address = 128
  /// Network names.
  public static let network = 20
}

extension CommandCodec {
  static func encode(_ transfer: InternalTransfer, into writer: inout ByteWriter) {
    writer.u64(transfer.from.value)
    writer.u64(transfer.to.value)
    writer.u32(transfer.asset.value)
    writer.i64(transfer.amount)
    writer.text(transfer.id)
  }

  static func transfer(_ r: inout ByteReader) throws(WireError) -> InternalTransfer {
    InternalTransfer(
      from: AccountID(try r.u64()), to: AccountID(try r.u64()), asset: AssetID(try r.u32()),
      amount: try r.i64(), id: try r.text(limit: Limit.evidence))
  }

  static func encode(_ request: RequestWithdrawal, into writer: inout ByteWriter) {
    writer.u64(request.account.value)
    writer.u32(request.asset.value)
    writer.i64(request.amount)
    writer.i64(request.fee)
    writer.text(request.network)
    writer.text(request.address)
    writer.text(request.id)
  }

  static func requestWithdrawal(_ r: inout ByteReader) throws(WireError) -> RequestWithdrawal {
    RequestWithdrawal(
      account: AccountID(try r.u64()), asset: AssetID(try r.u32()), amount: try r.i64(),
      fee: try r.i64(), network: try r.text(limit: Limit.network),
      address: try r.text(limit: Limit.address), id: try r.text(limit: Limit.evidence))
  }

  static func encode(_ move: MoveWithdrawal, into writer: inout ByteWriter) {
    writer.u64(move.account.value)
    writer.text(move.id)
    writer.u8(move.state.rawValue)
    writer.text(move.note)
  }

  static func moveWithdrawal(_ r: inout ByteReader) throws(WireError) -> MoveWithdrawal {
    MoveWithdrawal(
      account: AccountID(try r.u64()), id: try r.text(limit: Limit.evidence),
      state: try r.withdrawalState(), note: try r.text(limit: Limit.address))
  }
}

extension Withdrawal {
  /// Whether the withdrawal uses no field added by `Behaviour.people`, and so keeps the older
  /// encoding.
  package var isPlain: Bool {
    tag.isEmpty && transaction.isEmpty && connector == .nobody && approvers.isEmpty && needed == 1
      && !isCounted
  }
}

extension ByteWriter {
  /// Writes every field except the id, which is in the row key.
  package mutating func withdrawal(_ withdrawal: Withdrawal) {
    u64(withdrawal.account.value)
    u32(withdrawal.asset.value)
    i64(withdrawal.amount)
    i64(withdrawal.fee)
    text(withdrawal.network)
    text(withdrawal.address)
    u8(withdrawal.state.rawValue)
    text(withdrawal.note)
    i64(withdrawal.requestedAt)
    i64(withdrawal.updatedAt)
    if withdrawal.isPlain { return }
    text(withdrawal.tag)
    text(withdrawal.transaction)
    u64(withdrawal.connector.value)
    u8(UInt8(clamping: withdrawal.approvers.count))
    for person in withdrawal.approvers { u64(person.value) }
    u8(withdrawal.needed)
    bool(withdrawal.isCounted)
  }
}

extension ByteReader {
  package mutating func withdrawalState() throws(WireError) -> WithdrawalState {
    guard let state = WithdrawalState(rawValue: try u8()) else {
      throw .invalid("withdrawal state")
    }
    return state
  }

  package mutating func withdrawal(id: String, isPlain: Bool) throws(WireError) -> Withdrawal {
    var withdrawal = Withdrawal(
      id: id, account: AccountID(try u64()), asset: AssetID(try u32()), amount: try i64(),
      fee: try i64(), network: try network(), address: try address(), state: try withdrawalState(),
      note: try address(), requestedAt: try i64(), updatedAt: try i64())
    if isPlain { return withdrawal }
    withdrawal.tag = try address()
    withdrawal.transaction = try address()
    withdrawal.connector = PersonID(try u64())
    for _ in 0..<(try u8()) { withdrawal.approvers.append(PersonID(try u64())) }
    withdrawal.needed = try u8()
    withdrawal.isCounted = try bool()
    guard !withdrawal.isPlain else { throw .invalid("withdrawal") }
    return withdrawal
  }
}
