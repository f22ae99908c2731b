// ListenKey: an encrypted token for the legacy user data stream, holding an API key id and an
// expiry.
//
// Any node can validate it without stored state, even after a failover.
// Not here: the routes (ListenKeyRoutes), the connection (Node).

import Gateway
import Schema
import Wire

extension StreamKey {
  /// Whether the stream's name has the format of a listen key.
  public var isListenKey: Bool { ListenKey.isName(name) }
}

/// Permission to listen to an account's events.
public struct ListenKey: Equatable, Sendable {
  /// The lifetime in microseconds, equal to that of a connection.
  static let life: Int64 = 24 * 3_600_000_000

  /// The API key that requested it. The listen key is valid only while that key is.
  public var key: KeyID
  /// The expiry in cluster time, in microseconds since 1970.
  public var end: Int64

  init(key: KeyID, end: Int64) {
    self.key = key
    self.end = end
  }

  /// The time at which it was issued.
  public var made: Int64 { end - Self.life }

  private static let mark = UInt8(ascii: "L")

  /// Returns whether `text` has the format of a listen key, without validating it.
  static func isName(_ text: String) -> Bool {
    text.utf8.count == 92
      && text.utf8.allSatisfy { (0x30...0x39).contains($0) || (0x61...0x66).contains($0) }
  }

  /// Decrypts a listen key produced by `text`, or fails.
  public init?(_ text: String, _ secrets: SecretBox) {
    guard Self.isName(text), let sealed = Hex.decode(text.utf8),
      let plain = secrets.open(sealed)
    else { return nil }
    var reader = ByteReader(plain)
    guard (try? reader.u8()) == Self.mark, let key = try? reader.u64(), let end = try? reader.i64(),
      reader.left == 0
    else { return nil }
    self.init(key: KeyID(key), end: end)
  }

  /// Returns the secret stream name: 92 hexadecimal digits.
  func text(_ secrets: SecretBox) -> String {
    var writer = ByteWriter()
    writer.u8(Self.mark)
    writer.u64(key.value)
    writer.i64(end)
    return Hex.encode(secrets.seal(writer.bytes, isKept: false))
  }
}
