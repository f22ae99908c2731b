// ProviderIdentity: a user at an OpenID Connect provider, and its hashed and encrypted forms.
//
// Invariant: only the issuer and the subject identify a user. The email address can change or be reassigned, so it
// never selects an account.
// Not here: the commands and rows (Schema's IdentityCommand).

import Market
import Schema
import Support
import Wire

/// The claims of an ID token that Castle uses.
public struct ProviderIdentity: Hashable, Sendable {
  /// The issuer in the form of `ProviderURL.description`.
  public var issuer: String
  public var subject: String
  /// The email address in lower case, or empty.
  public var email = ""
  /// Whether the provider has confirmed that the user controls `email`.
  public var isEmailVerified = false

  init(issuer: String, subject: String) {
    self.issuer = issuer
    self.subject = subject
  }

  /// Takes the email address from an ID token's claims or a UserInfo response, if there is one.
  mutating func readEmail(_ claims: JSONValue) {
    guard let name = claims["email"]?.text.flatMap({ LoginName($0) }) else { return }
    email = name.text
    // Amazon Cognito sends the flag as a string. Entra ID omits it, but can report that it has verified the owner of
    // the address's domain.
    let flag = claims["email_verified"] ?? claims["xms_edov"] ?? .null
    isEmailVerified = [JSONValue.bool(true), .string("true"), .string("1"), .number("1")].contains(
      flag)
  }

  func encode(into w: inout ByteWriter) {
    w.u8(1)
    for text in [issuer, subject, email] { w.text(text) }
    w.bool(isEmailVerified)
  }

  init(decoding r: inout ByteReader) throws(WireError) {
    try r.rowVersion()
    (issuer, subject, email) = (try r.text(), try r.text(), try r.text())
    isEmailVerified = try r.bool()
  }

  /// The hashed text. Login names contain no spaces, so it cannot collide with one.
  fileprivate var name: [UInt8] { Array("openid \(issuer) \(subject)".utf8) }
}

extension Vault {
  /// Returns the identity's hash under the current cluster secret.
  func hash(of identity: ProviderIdentity) -> ShortHash { ShortHash(names.make(identity.name)) }

  /// Returns the stored hash and the owner of a linked identity, even if it was hashed under another cluster secret.
  /// A former customer's identity counts as free.
  package func link(
    of identity: ProviderIdentity, in model: ReadModel
  ) throws -> (hash: ShortHash, owner: IdentityOwner)? {
    for hash in names.all(identity.name).map({ ShortHash($0) }) {
      guard let owner = try model.identityOwner(hash) else { continue }
      let isFormer = model.catalog.directory.user(owner.user)?.isFormerCustomer == true
      if !isFormer || model.catalog.behaviour < Behaviour.releasedNames { return (hash, owner) }
    }
    return nil
  }

  /// Returns the identity that is linked to a customer, or `nil` if there is none.
  public func identity(
    of user: UserID, in model: ReadModel
  ) throws -> (identity: ProviderIdentity, linkedAt: Int64)? {
    guard let details = try model.identityDetails(of: user),
      let seal = PersonalDataCipher(try model.secrets(of: user), self),
      let bytes = seal.box.open(details.sealed)
    else { return nil }
    var reader = ByteReader(bytes)
    return (try ProviderIdentity(decoding: &reader), details.linkedAt)
  }
}

extension NewIdentity {
  /// Prepares an identity for the customer whose key is `seal`.
  package init(
    _ identity: ProviderIdentity, startedAt: Int64, _ seal: PersonalDataCipher, _ vault: Vault
  ) {
    let secret = vault.secrets.named
    var writer = ByteWriter(capacity: 256)
    identity.encode(into: &writer)
    self.init(
      proof: IdentityProof(identity: vault.hash(of: identity), startedAt: startedAt),
      secret: secret, sealed: seal.box.seal(writer.bytes))
  }
}

extension JSONWriter {
  /// Writes the field `openID`: null, or `{issuer, linkedAt}` and, if `isPersonal`, `subject` and `email`.
  public mutating func field(
    openID link: (identity: ProviderIdentity, linkedAt: Int64)?, isPersonal: Bool
  ) {
    key("openID")
    guard let link else { return null() }
    object {
      $0.field("issuer", link.identity.issuer)
      $0.field("linkedAt", link.linkedAt)
      guard isPersonal else { return }
      $0.field("subject", link.identity.subject)
      $0.field("email", link.identity.email)
    }
  }
}
