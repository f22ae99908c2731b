// OpenIDAttempt: the state of one visit to the provider, kept in an encrypted cookie.
//
// Nodes store nothing, so any node can continue the attempt. Only the browser that started it has the cookie, which
// prevents login CSRF.
// Not here: single use (Engine), the routes (CustomerAPI).

import Schema
import Support
import Wire

/// One authentication at the provider, before or after its result is verified.
package struct OpenIDAttempt: Sendable {
  /// The time allowed from the start to the login, sign-up or link.
  static let seconds: Int64 = 600

  package let startedAt: Int64
  /// The session that wants to link the identity, or `.edge` for a login.
  package let session: KeyID
  /// The verified identity, or `nil` until the browser has returned.
  package var identity: ProviderIdentity?
  /// When the provider checked the user's credentials, or 0 if it did not report a recent check.
  package var authenticatedAt: Int64 = 0
  /// The source of the state, the nonce and the PKCE verifier.
  private let seed: [UInt8]

  package init(for session: KeyID, at time: Int64) {
    startedAt = time
    self.session = session
    seed = Random.bytes(32)
  }

  /// Decrypts a cookie. Fails if it is forged or expired.
  package init?(_ text: String, _ vault: Vault, at time: Int64) {
    guard let bytes = Base64URL.decode(text).flatMap(vault.openID.open) else { return nil }
    var r = ByteReader(bytes)
    guard let startedAt = try? r.i64(), let session = try? r.u64(), let seed = try? r.raw(32),
      time - startedAt < Self.seconds * 1_000_000
    else { return nil }
    self.startedAt = startedAt
    self.session = KeyID(session)
    self.seed = seed
    identity = try? ProviderIdentity(decoding: &r)
    authenticatedAt = (try? r.i64()) ?? 0
  }

  package func text(_ vault: Vault) -> String {
    var w = ByteWriter(capacity: 256)
    w.i64(startedAt)
    w.u64(session.value)
    w.raw(seed)
    if let identity {
      identity.encode(into: &w)
      w.i64(authenticatedAt)
    }
    return Base64URL.encode(vault.openID.seal(w.bytes, isKept: false))
  }

  var state: String { derived("state") }
  var nonce: String { derived("nonce") }
  var verifier: String { derived("verifier") }
  /// The S256 code challenge (RFC 7636).
  var challenge: String { Base64URL.encode(SHA256.of(verifier.utf8)) }

  /// Returns whether the provider's response belongs to this attempt.
  package func matches(state sent: String) -> Bool {
    ConstantTime.equal(Array(sent.utf8), Array(state.utf8))
  }

  private func derived(_ purpose: String) -> String {
    Base64URL.encode(HMACKey(secret: seed).sign(Array(purpose.utf8)[...]))
  }
}
