// PasskeyChallenge: the value that a passkey signs.
//
// A challenge carries its own MAC, so any node can verify it and none has to store it. The MAC covers the user's
// credentials version and one action. The engine accepts a challenge only while `uses` is current.
// Not here: consuming a challenge (Engine's UserState+Authorisation).

import Schema
import Support
import Wire

/// A challenge for one action of one user.
struct PasskeyChallenge {
  /// The time allowed for responding: five minutes, in microseconds.
  static let life: Int64 = 300_000_000
  private static let nonceBytes = 16
  private static let payloadBytes = 16 + nonceBytes

  /// The value of `PasskeyList.uses` when the challenge was issued.
  let uses: UInt64
  let bytes: [UInt8]

  /// Issues a challenge. `action` is a SHA-256 hash that identifies the action.
  init(for action: [UInt8], of user: User, uses: UInt64, at time: Int64, _ vault: Vault) {
    var w = ByteWriter(capacity: 64)
    w.i64(time + Self.life)
    w.u64(uses)
    w.raw(Random.bytes(Self.nonceBytes))
    self.uses = uses
    bytes = w.bytes + vault.challenges.make(w.bytes, Self.identity(user), action)
  }

  /// Verifies a challenge that a response has returned.
  init(
    _ bytes: [UInt8], for action: [UInt8], of user: User, at time: Int64, _ vault: Vault
  ) throws(UserError) {
    let (payload, code) = (
      Array(bytes.prefix(Self.payloadBytes)), bytes.dropFirst(Self.payloadBytes)
    )
    var r = ByteReader(payload)
    guard code.count == 32,
      vault.challenges.verify(Array(code), payload, Self.identity(user), action),
      let end = try? r.i64(), time < end, let uses = try? r.u64()
    else { throw .passkey(.expired) }
    self.uses = uses
    self.bytes = bytes
  }

  private static func identity(_ user: User) -> [UInt8] {
    var w = ByteWriter(capacity: 12)
    w.u64(user.id.value)
    w.u32(user.version)
    return w.bytes
  }
}
