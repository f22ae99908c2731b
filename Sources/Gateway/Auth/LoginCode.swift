// LoginCode: a second-factor code, either six digits from an authenticator app or a recovery code.
//
// Recovery codes have 24 characters (120 bits) and cannot be guessed, so a plain hash is enough to
// store them.
// Not here: verifying digits (TOTP), enforcing single use (Engine).

import Schema
import Support
import Wire

/// A normalised code. White space and dashes are ignored, and full-width digits are accepted.
public enum LoginCode: Hashable, Sendable {
  case digits(UInt32)
  /// A recovery code, in upper case.
  case recovery(String)

  static let recoveryLetters = 24

  /// Fails if `typed` is neither kind of code.
  public init?(_ typed: String) {
    var letters: [UInt8] = []
    for scalar in typed.unicodeScalars {
      let scalar = scalar.plain
      if scalar.properties.isWhitespace || scalar.properties.isDash { continue }
      guard scalar.isASCII, letters.count < Self.recoveryLetters else { return nil }
      letters.append(UInt8(scalar.value))
    }
    let text = String(decoding: letters, as: UTF8.self).uppercased()
    switch letters.count {
    case 6:
      guard letters.allSatisfy({ (0x30...0x39).contains($0) }), let number = UInt32(text) else {
        return nil
      }
      self = .digits(number)
    case Self.recoveryLetters:
      // Base32 omits these digits because they resemble letters.
      let letters = text.map { $0 == "0" ? "O" : $0 == "1" ? "I" : $0 == "8" ? "B" : $0 }
      guard letters.allSatisfy({ ("A"..."Z").contains($0) || ("2"..."7").contains($0) }) else {
        return nil
      }
      self = .recovery(String(letters))
    default: return nil
    }
  }
}

/// Single-use codes for a user who has lost the authenticator app.
public struct RecoveryCodes: Sendable {
  /// The codes for display, in groups of four characters.
  public let texts: [String]
  /// The stored form (`UserSecrets.codes`).
  public let hashes: [ShortHash]

  /// Generates a new set of codes.
  public static func generate() -> RecoveryCodes {
    let codes = (0..<UserSecrets.codesMax).map { _ in Base32.encode(Random.bytes(15)) }
    return RecoveryCodes(
      texts: codes.map { code in
        stride(from: 0, to: code.count, by: 4).map { start in
          String(code.dropFirst(start).prefix(4))
        }.joined(separator: "-")
      }, hashes: codes.map(hash))
  }

  /// Returns the index of `code` in `hashes`, or `nil`.
  package static func index(of code: String, in hashes: [ShortHash]) -> UInt8? {
    hashes.firstIndex(of: hash(code)).map { UInt8($0) }
  }

  private static func hash(_ code: String) -> ShortHash {
    ShortHash(SHA256.of(Array("castle recovery \(code)".utf8)))
  }
}
