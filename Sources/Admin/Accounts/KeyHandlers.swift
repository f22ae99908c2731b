// KeyHandlers: admin routes for API keys.
//
// Invariants: a secret is returned once, on creation, and is stored only in encrypted form. Input
// that may be a private key is never stored or echoed.
// Not here: accounts and their initial HMAC key (AccountHandlers), key permissions (Engine).

import Gateway
import Schema
import Support
import Wire

extension AdminContext {
  private static let letters = 64
  private static let daysMax: Int64 = 36_500
  /// One day in microseconds.
  static let day: Int64 = 86_400_000_000

  /// `{account, permissions?, publicKey?, label?, addresses?, days?, until?}` -> `{accountId,
  /// apiKey, secretKey, permissions, kind, label, addresses, until}`. `secretKey` is omitted if the
  /// caller supplied a public key.
  func createKey() throws(AdminRequestError) -> Action {
    let (name, asked, terms) = try reading { fields throws(AdminFailure) in
      (
        try Self.accountName("account", &fields), try Self.permissions(&fields),
        try readTerms(&fields)
      )
    }
    let account = try account(name)
    let permissions = asked ?? account.permissions
    let (key, drawn) = generateKey()
    let secret = terms.kind == .hmac ? drawn : nil
    let command = CreateKey(
      account: account.id, permissions: permissions, apiKey: key,
      sealedSecret: secret.map { secrets.seal(Array($0.utf8)) } ?? [], terms: terms)
    let members: @Sendable (inout JSONWriter) -> Void = { w in
      w.field("accountId", account.id.value)
      w.field("apiKey", key)
      if let secret { w.field("secretKey", secret) }
      Self.write(permissions, to: &w)
      Self.write(terms, to: &w)
    }
    return write(
      .createKey(command), answer: { _, w in members(&w) }, proposed: { _, w in members(&w) })
  }

  /// `{apiKey}` -> `{apiKey, revoked: true}`.
  func revokeKey() throws(AdminRequestError) -> Action {
    let key = try reading { fields throws(AdminFailure) in try fields.text("apiKey") }
    let most = CommandCodec.Limit.apiKey
    guard (1...most).contains(key.utf8.count) else {
      throw .failure(AdminFailure(400, "apiKey must have 1 to \(most) bytes"))
    }
    return write(.revokeKey(RevokeKey(apiKey: key))) { _, w in
      w.field("apiKey", key)
      w.field("revoked", true)
    }
  }

  func generateKey() -> (key: String, secret: String) {
    (Random.alphanumeric(Self.letters), Random.alphanumeric(Self.letters))
  }

  // MARK: Terms

  private func readTerms(_ fields: inout AdminFields) throws(AdminFailure) -> KeyTerms {
    var terms = KeyTerms()
    if let text = try fields.optionalText("publicKey") {
      do throws(PublicKey.Refusal) {
        let key = try PublicKey(text: Array(text.utf8))
        (terms.kind, terms.publicKey) = (key.kind, key.der)
      } catch {
        throw fields.wrong("publicKey", error.reason)
      }
    }
    terms.label = PlainText.trimmed(try fields.optionalText("label") ?? "")
    terms.addresses = try Self.addresses(&fields)
    terms.end = try end(&fields)
    let most = CommandCodec.Limit.label
    guard terms.isValid else {
      throw fields.wrong("label", "must have at most \(most) bytes, and no line breaks")
    }
    return terms
  }

  static func addresses(_ fields: inout AdminFields) throws(AdminFailure) -> [AddressRange] {
    var ranges: [AddressRange] = []
    for value in try fields.optionalElements("addresses") ?? [] {
      let text = PlainText.trimmed(value.text ?? "")
      guard let range = AddressRange(text) else {
        throw fields.wrong(
          "addresses",
          "contains '\(text.prefix(50))', which is not an IP address or a range such as 10.0.0.0/8")
      }
      if !ranges.contains(range) { ranges.append(range) }
    }
    guard ranges.count <= KeyTerms.rangesMax else {
      throw fields.wrong("addresses", "can have at most \(KeyTerms.rangesMax) ranges")
    }
    return ranges
  }

  /// Reads the expiry time from `days` (relative) or `until` (a date). Returns 0 if neither is
  /// given.
  func end(_ fields: inout AdminFields) throws(AdminFailure) -> Int64 {
    let days = try fields.optionalInteger("days", in: 1...Self.daysMax)
    let until: Int64?
    switch fields.value("until") {
    case nil: return days.map { time + $0 * Self.day } ?? 0
    case .string(let text): until = CivilTime.end(PlainText.trimmed(text))
    // Microseconds, as in responses.
    case .number(let text): until = Int64(text)
    default: until = nil
    }
    guard days == nil else { throw fields.wrong("until", "and days cannot be used together") }
    guard let end = until else {
      throw fields.wrong("until", "must be a date (UTC) such as 2030-12-31 or 2030-12-31T18:00")
    }
    guard end > time else { throw fields.wrong("until", "is in the past") }
    return end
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
