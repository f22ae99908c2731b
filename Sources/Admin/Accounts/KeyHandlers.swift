// KeyHandlers: admin routes for API keys, with their permissions, IP allowlists (IP whitelists) and
// expiry.
//
// Invariants: a secret is returned once, on creation, and is stored only in encrypted form. Input
// that may be a private key is never stored or echoed.
// Not here: accounts and their initial HMAC key (AccountHandlers), key permissions (Engine).

import Gateway
import Schema
import Support
import Wire

/// The routes for API keys.
struct KeyHandlers: AdminHandlers {
  let context: AdminContext

  private static let keyLength = 64

  /// Creates an API key: `{account, permissions?, publicKey?, label?, addresses?, days?, until?}`
  /// -> `{accountId, apiKey, secretKey, permissions, kind, label, addresses, until}`. `secretKey`
  /// is omitted if the caller supplied a public key.
  func createKey() throws(AdminRequestError) -> Action {
    let (name, requested, terms) = try context.readBody { fields throws(AdminFailure) in
      (
        try fields.accountName("account"), try fields.permissions(),
        try readTerms(&fields)
      )
    }
    let account = try context.account(name)
    let permissions = requested ?? account.permissions
    let (key, generated) = Self.generateKey()
    let secret = terms.kind == .hmac ? generated : nil
    let command = CreateKey(
      account: account.id, permissions: permissions, apiKey: key,
      sealedSecret: secret.map { context.secrets.seal(Array($0.utf8)) } ?? [], terms: terms)
    let members: @Sendable (inout JSONWriter) -> Void = { w in
      w.field("accountId", account.id.value)
      w.field("apiKey", key)
      if let secret { w.field("secretKey", secret) }
      AccountHandlers.write(permissions, to: &w)
      Self.write(terms, to: &w)
    }
    return context.write(
      .createKey(command), fields: { _, w in members(&w) }, proposed: { _, w in members(&w) })
  }

  /// Revokes an API key: `{apiKey}` -> `{apiKey, revoked: true}`.
  func revokeKey() throws(AdminRequestError) -> Action {
    let key = try context.readBody { fields throws(AdminFailure) in try fields.text("apiKey") }
    let maximum = CommandCodec.Limit.apiKey
    guard (1...maximum).contains(key.utf8.count) else {
      throw .failure(AdminFailure(400, "apiKey must have 1 to \(maximum) bytes"))
    }
    return context.write(.revokeKey(RevokeKey(apiKey: key))) { _, w in
      w.field("apiKey", key)
      w.field("revoked", true)
    }
  }

  static func generateKey() -> (key: String, secret: String) {
    (Random.alphanumeric(keyLength), Random.alphanumeric(keyLength))
  }

  // MARK: Terms

  private func readTerms(_ fields: inout AdminFields) throws(AdminFailure) -> KeyTerms {
    var terms = KeyTerms()
    if let text = try fields.optionalText("publicKey") {
      do throws(PublicKey.ParseError) {
        let key = try PublicKey(text: Array(text.utf8))
        (terms.kind, terms.publicKey) = (key.kind, key.der)
      } catch {
        throw fields.invalid("publicKey", error.reason)
      }
    }
    terms.label = PlainText.trimmed(try fields.optionalText("label") ?? "")
    terms.addresses = try fields.ipAllowlist()
    terms.end = try fields.expiry(now: context.time)
    let maximum = CommandCodec.Limit.label
    guard terms.isValid else {
      throw fields.invalid("label", "must have at most \(maximum) bytes and no line breaks")
    }
    return terms
  }

  /// Writes `kind`, `label`, `addresses` and `until` (microseconds or null).
  static func write(_ terms: KeyTerms, to w: inout JSONWriter) {
    w.field("kind", terms.kind.name)
    w.field("label", terms.label)
    w.key("addresses")
    w.array { w in for range in terms.addresses { w.string(range.description) } }
    w.key("until")
    if terms.end == 0 { w.null() } else { w.int(terms.end) }
  }
}

extension KeyKind {
  fileprivate var name: String {
    switch self {
    case .hmac: "HMAC"
    case .ed25519: "ED25519"
    case .rsa: "RSA"
    }
  }
}
