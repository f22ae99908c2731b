// EngineRows+Accounts: encodes account and API key rows. There can be a million of each, so they
// are also held in memory in this form. They are decoded to authenticate requests, so their codecs
// are handwritten.
//
// Not here: decoding (EngineRows), writing rows (Engine).

import Wire

extension EngineRows {
  // Encodes an account as a row value. A newer row version is written only when its extra fields
  // are needed.
  package static func row(_ info: AccountInfo) -> [UInt8] {
    var w = ByteWriter(capacity: 128)
    w.u8(info.usesDiscount ? 4 : 3)
    w.text(info.name)
    w.u16(info.permissions.rawValue)
    w.write(info.limits)
    w.i64(info.createdAt)
    w.i64(info.tradeGroup.value)
    w.u64(info.parent.value)
    if info.usesDiscount { w.bool(true) }
    return w.bytes
  }

  package static func row(_ info: KeyInfo) -> [UInt8] {
    var w = ByteWriter(capacity: 256)
    let isEnded = info.listensAfter != 0
    w.u8(isEnded ? 3 : info.terms == .plain ? 1 : 2)
    w.u64(info.account.value)
    w.text(info.apiKey)
    w.blob16(info.sealedSecret)
    w.u16(info.permissions.rawValue)
    w.bool(info.revoked)
    w.i64(info.createdAt)
    if isEnded {
      w.i64(info.listensAfter)
      w.bool(info.terms != .plain)
    }
    if info.terms != .plain { w.write(info.terms) }
    return w.bytes
  }
}
