// Vault: the keys that protect user data, one for each purpose.
//
// All are derived from the cluster secret, so every node has them but no log, snapshot or backup
// contains them. During rotation, values under the old secret remain valid.
// Not here: loading the secret (Node), keys for API secrets (SecretBox).

import Schema
import Support
import Wire

/// The keys for user data. Without a cluster secret there is no vault, and users cannot log in.
public struct Vault: Sendable {
  /// Computes message authentication codes (MACs) for one purpose.
  struct Codes: Sendable {
    private let keys: [HMACKey]
    private let secrets: ClusterSecrets

    fileprivate init(_ secrets: ClusterSecrets, for purpose: String) {
      self.secrets = secrets
      keys = secrets.keys(for: purpose).map(HMACKey.init)
    }

    /// Returns the 32-byte MAC under the current secret.
    func make(_ parts: [UInt8]...) -> [UInt8] {
      keys[secrets.currentIndex].sign(parts.map { $0[...] })
    }

    /// Returns whether `code`, which may be truncated, is a valid MAC of `parts`.
    func verify(_ code: [UInt8], _ parts: [UInt8]...) -> Bool {
      !code.isEmpty
        && keys.contains {
          ConstantTime.equal(code, Array($0.sign(parts.map { $0[...] }).prefix(code.count)))
        }
    }

    /// Returns the MAC under each secret.
    func all(_ parts: [UInt8]...) -> [[UInt8]] { keys.map { $0.sign(parts.map { $0[...] }) } }
  }

  /// Encrypts per-user keys, TOTP secrets and password hashes, so that a stolen backup does not
  /// allow offline guessing.
  package let personalData: SecretBox
  public let secrets: ClusterSecrets
  let names: Codes
  let links: Codes
  let devices: Codes
  /// Authenticates the challenges that passkeys sign.
  let challenges: Codes
  /// Encrypts the cookie of an `OpenIDAttempt`.
  let openID: SecretBox

  public init(_ secrets: ClusterSecrets) {
    self.secrets = secrets
    personalData = SecretBox(secrets, for: "people")
    names = Codes(secrets, for: "names")
    links = Codes(secrets, for: "links")
    devices = Codes(secrets, for: "devices")
    challenges = Codes(secrets, for: "challenges")
    openID = SecretBox(secrets, for: "openid")
  }
}

/// URL-safe Base64 without padding (RFC 4648, section 5).
package enum Base64URL {
  package static func encode(_ bytes: [UInt8]) -> String {
    String(
      decoding: Base64.encode(bytes).utf8.compactMap { byte -> UInt8? in
        switch byte {
        case UInt8(ascii: "+"): UInt8(ascii: "-")
        case UInt8(ascii: "/"): UInt8(ascii: "_")
        case UInt8(ascii: "="): nil
        default: byte
        }
      }, as: UTF8.self)
  }

  package static func decode(_ text: some StringProtocol) -> [UInt8]? {
    var bytes: [UInt8] = []
    for byte in text.utf8 {
      switch byte {
      case UInt8(ascii: "-"): bytes.append(UInt8(ascii: "+"))
      case UInt8(ascii: "_"): bytes.append(UInt8(ascii: "/"))
      case UInt8(ascii: "+"), UInt8(ascii: "/"), UInt8(ascii: "="): return nil
      default: bytes.append(byte)
      }
    }
    return Base64.decode(bytes)
  }
}
