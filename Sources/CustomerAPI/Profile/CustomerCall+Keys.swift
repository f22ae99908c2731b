// CustomerCall+Keys: lets customers manage their API keys.
//
// Invariants: a secret is shown once; a key without an IP allowlist (whitelist) expires within 30
// days and cannot withdraw, which limits the harm of theft.
// Not here: the limit on key creation (Engine), keys created by operators (Admin).

import Gateway
import Market
import Schema
import Support
import Wire

extension CustomerCall {
  /// The maximum number of active keys.
  private static let activeKeysMax = 30
  private static let keyLength = 64
  private static let daysMax: Int64 = 3650
  private static let unrestrictedDaysMax: Int64 = 30
  private static let day: Int64 = 86_400_000_000

  /// Lists active keys as `{keys: [{apiKey, label, permissions, addresses, until, created}]}`.
  func listKeys(_ caller: AuthenticatedUser) -> Action {
    read(caller) { [time] model, user in
      let keys = model.catalog.directory.keys(of: user.account).filter { $0.isActive(at: time) }
      return .json(capacity: 256 * keys.count + 32) {
        $0.object {
          $0.key("keys")
          $0.array { json in
            for key in keys {
              json.object {
                $0.field("apiKey", key.apiKey)
                Self.write(key.permissions, key.terms, to: &$0)
                $0.field("created", key.createdAt)
              }
            }
          }
        }
      }
    }
  }

  /// Creates an API key: `{label?, permissions?, addresses?, days?, publicKey?, code}` ->
  /// `{apiKey, secretKey, ...}`. Users without a second factor send `password`. With `publicKey`
  /// there is no `secretKey`.
  func createKey(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (permissions, terms, sent) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      let permissions = try Self.permissions(&fields)
      return (permissions, try self.terms(permissions, &fields), try ProofFields(&fields))
    }
    let active = initialCatalog.directory.keys(of: caller.user.account).count {
      $0.isActive(at: time)
    }
    guard active < Self.activeKeysMax else { throw .full() }
    guard caller.user.hasFactor || !initialCatalog.directory.policy.requiresFactor else {
      throw .factor
    }
    // The key would withdraw without any second factor.
    return try prove(sent, caller, needsVerification: permissions.contains(.withdraw)) {
      [self] proof, user, own throws(UserError) in
      let key = Random.alphanumeric(Self.keyLength)
      let secret = terms.kind == .hmac ? Random.alphanumeric(Self.keyLength) : nil
      let create = CreateKey(
        account: user.account, permissions: permissions, apiKey: key,
        sealedSecret: secret.map { secrets.seal(Array($0.utf8)) } ?? [], terms: terms)
      let response = Response.json {
        $0.object {
          $0.field("apiKey", key)
          if let secret { $0.field("secretKey", secret) }
          Self.write(permissions, terms, to: &$0)
        }
      }
      return write(
        proven(.createKey(create), proof, own), caller,
        errors: [.userStateRefused: .state(.keyPending), .limitReached: .full(.keyRate)],
        showing: response
      ) { model, _ in
        model.catalog.directory.key(named: key) != nil
      }
    }
  }

  /// Revokes a key. No code is required, so that a stolen key can be disabled quickly.
  func revokeKey(_ name: String, _ caller: AuthenticatedUser) -> Action {
    write(.revokeKey(RevokeKey(apiKey: String(name.prefix(Self.keyLength)))), caller) { _ in
      Self.done
    }
  }

  // MARK: Terms

  private static let names: [(Permissions, String)] = [
    (.trade, "trade"), (.withdraw, "withdraw"), (.transfer, "transfer"),
  ]

  private static func permissions(
    _ fields: inout CustomerFields
  ) throws(UserError) -> Permissions {
    var permissions: Permissions = []
    for name in try fields.texts("permissions") ?? ["trade"] {
      guard let known = names.first(where: { $0.1 == name }) else {
        throw .input(.keyPermissions)
      }
      permissions.insert(known.0)
    }
    return permissions
  }

  private func terms(
    _ permissions: Permissions, _ fields: inout CustomerFields
  ) throws(UserError) -> KeyTerms {
    var terms = KeyTerms(
      label: try Self.line("label", CommandCodec.Limit.label, &fields) ?? "")
    if let text = try fields.optionalText("publicKey") {
      do throws(PublicKey.ParseError) {
        let key = try PublicKey(text: Array(text.utf8))
        (terms.kind, terms.publicKey) = (key.kind, key.der)
      } catch {
        throw .input(.publicKey(reason: error.reason))
      }
    }
    for text in try fields.texts("addresses") ?? [] {
      guard let range = AddressRange(PlainText.trimmed(text)) else {
        throw .input(.keyAddresses)
      }
      if !terms.addresses.contains(range) { terms.addresses.append(range) }
    }
    guard terms.addresses.count <= KeyTerms.rangesMax else {
      throw .input(.keyAddressCount(KeyTerms.rangesMax))
    }
    let isBound = !terms.addresses.isEmpty
    guard isBound || !permissions.contains(.withdraw) else { throw .input(.keyUnrestricted) }
    let most = isBound ? Self.daysMax : Self.unrestrictedDaysMax
    let days = try fields.integer("days", in: 1...most)
    if let days = days ?? (isBound ? nil : most) { terms.end = time + days * Self.day }
    return terms
  }

  /// Writes a key's `permissions`, `label`, `addresses` and `until` (its expiry in microseconds, or
  /// null).
  private static func write(
    _ permissions: Permissions, _ terms: KeyTerms, to w: inout JSONWriter
  ) {
    w.key("permissions")
    w.array { w in for (one, name) in names where permissions.contains(one) { w.string(name) } }
    w.field("label", terms.label)
    w.key("addresses")
    w.array { w in for range in terms.addresses { w.string(range.description) } }
    w.key("until")
    if terms.end == 0 { w.null() } else { w.int(terms.end) }
  }
}
