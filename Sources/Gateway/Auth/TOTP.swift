// TOTP: authenticator codes for two-factor authentication (2FA, MFA). They are time-based one-time
// passwords (RFC 6238) with six digits, SHA-1 and 30-second steps.
//
// Not here: enforcing single use (Engine), recovery codes (LoginCode).

import COpenSSL
import Support
import Wire

/// A second factor's secret.
public struct TOTP: Hashable, Sendable {
  private static let step: Int64 = 30_000_000
  private static let codes: UInt32 = 1_000_000

  /// The 20-byte secret shared with the user's authenticator app.
  public let secret: [UInt8]

  public init(secret: [UInt8]) { self.secret = secret }

  /// Generates a new secret.
  public static func generate() -> TOTP { TOTP(secret: Random.bytes(20)) }

  /// Returns the code for a time step.
  package func code(of step: Int64) -> UInt32 {
    let message = withUnsafeBytes(of: step.bigEndian) { Array($0) }
    var digest = [UInt8](repeating: 0, count: 20)
    var count: UInt32 = 0
    HMAC(
      EVP_sha1(), secret, Int32(secret.count), message, message.count, &digest, &count)
    let at = Int(digest[19] & 15)
    let number = digest[at..<(at + 4)].reduce(0 as UInt32) { $0 << 8 | UInt32($1) }
    return (number & 0x7FFF_FFFF) % Self.codes
  }

  /// Returns the latest time step that matches `code`, allowing 30 seconds of clock skew around
  /// `time` (microseconds).
  public func step(of code: UInt32, at time: Int64) -> Int64? {
    let now = time / Self.step
    return [now + 1, now, now - 1].first { self.code(of: $0) == code }
  }

  /// The secret in Base32, for manual entry into an app.
  public var text: String { Base32.encode(secret) }

  /// Returns the `otpauth` URI for authenticator apps, usually shown as a QR code.
  public func uri(venue: String, name: String) -> String {
    let venue = percentEncoded(component: venue.utf8, keeping: "@")
    let name = percentEncoded(component: name.utf8, keeping: "@")
    return "otpauth://totp/\(venue):\(name)?secret=\(text)&issuer=\(venue)"
  }
}

/// Base32 (RFC 4648, section 6) without padding.
enum Base32 {
  private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567".utf8)

  static func encode(_ bytes: [UInt8]) -> String {
    var text: [UInt8] = []
    var (bits, count): (UInt32, UInt32) = (0, 0)
    for byte in bytes {
      bits = bits << 8 | UInt32(byte)
      count += 8
      while count >= 5 {
        count -= 5
        text.append(alphabet[Int(bits >> count & 31)])
      }
    }
    if count > 0 { text.append(alphabet[Int(bits << (5 - count) & 31)]) }
    return String(decoding: text, as: UTF8.self)
  }
}
