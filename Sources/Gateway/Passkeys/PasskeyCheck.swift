// PasskeyCheck: lets a passkey authorise one request, in place of a code.
//
// A request without a second factor is rejected with a challenge. The client repeats the same request with the signed
// challenge in `X-Castle-Passkey`.
// Invariant: a challenge covers the session, method, path, query and body, so its signature authorises nothing else.
// Not here: registering passkeys (PasskeyEnrolment), counting attempts (the callers).

import Market
import Schema
import Support
import Wire

/// A request that a passkey may authorise.
public struct PasskeyRequest: Sendable {
  let request: HTTPRequest
  /// The request's session, or `.edge` for a login.
  let session: KeyID
  /// The port's relying party; `nil` if passkeys cannot be used there.
  let party: RelyingParty?
  /// Whether a passkey that has ever verified its user must do so for this request. Set it where a touch would
  /// otherwise suffice to release funds, or to obtain another second factor.
  let needsVerification: Bool

  public init(
    _ request: HTTPRequest, session: KeyID, party: RelyingParty?, needsVerification: Bool = false
  ) {
    self.request = request
    self.session = session
    self.party = party
    self.needsVerification = needsVerification
  }

  /// Whether the request carries a passkey's response.
  public var isSigned: Bool { request.browser?.passkey?.isEmpty == false }

  fileprivate var action: [UInt8] {
    let parts = [Array(request.method.utf8), Array(request.path.utf8), request.query, request.body]
    return SHA256.of(Array("request \(session.value) ".utf8) + parts.flatMap { SHA256.of($0) })
  }
}

/// The arguments of `navigator.credentials.get`.
public struct PasskeyOptions: Hashable, Sendable {
  let challenge: [UInt8]
  let party: String
  let credentialIDs: [[UInt8]]
  let requiresVerification: Bool

  /// Writes WebAuthn's `PublicKeyCredentialRequestOptionsJSON`.
  func write(to w: inout JSONWriter) {
    w.object {
      $0.field("challenge", Base64URL.encode(challenge))
      $0.field("rpId", party)
      $0.field("timeout", PasskeyChallenge.life / 1000)
      $0.field("userVerification", requiresVerification ? "required" : "preferred")
      $0.field("allowCredentials", credentials: credentialIDs)
    }
  }
}

/// A request together with its user's passkeys.
public struct PasskeyCheck: Sendable {
  private let request: PasskeyRequest
  private let user: User
  private let vault: Vault
  private let time: Int64
  package let stored: StoredPasskeys

  public init(
    _ request: PasskeyRequest, of user: User, _ model: ReadModel, _ vault: Vault, at time: Int64
  ) throws {
    (self.request, self.user, self.vault, self.time) = (request, user, vault, time)
    stored = try StoredPasskeys(of: user, model, vault, at: time)
  }

  /// The error for a request without a second factor. It includes a challenge if the user has a usable passkey.
  public var missingFactor: UserError {
    guard let party = request.party else { return .code }
    let usable = stored.usable(for: party)
    guard !usable.isEmpty else { return .code }
    let challenge = PasskeyChallenge(
      for: request.action, of: user, uses: stored.uses, at: time, vault)
    // "required" would make the browser exclude a passkey that cannot verify its user.
    let isRequired = request.needsVerification && usable.allSatisfy(\.entry.verifiesUser)
    return .challenge(
      PasskeyOptions(
        challenge: challenge.bytes, party: party.id,
        credentialIDs: usable.map(\.details.credentialID), requiresVerification: isRequired))
  }

  /// Verifies the request's passkey response (WebAuthn, section 7.2).
  ///
  /// - Throws: `missingFactor` if there is none, and `.wrong` for an unknown passkey or a wrong signature.
  func proof() throws(UserError) -> Proof {
    guard request.isSigned, let party = request.party else { throw missingFactor }
    let texts = (request.request.browser?.passkey ?? "").split(separator: ".", maxSplits: 4)
    let parts = texts.compactMap { Base64URL.decode($0) }
    guard texts.count == 4, parts.count == 4, let data = try? AuthenticatorData(parts[1]) else {
      throw .passkey(.malformed)
    }
    let (id, clientData, signature) = (parts[0], parts[2], parts[3])
    let returned = try party.challenge(type: "webauthn.get", clientData: clientData, data)
    let challenge = try PasskeyChallenge(returned, for: request.action, of: user, at: time, vault)
    let found = stored.usable(for: party).first { $0.details.credentialID == id }
    guard let (entry, details) = found,
      ParsedKey(details.key)?.verifies(signature, over: parts[1] + SHA256.of(clientData)) == true
    else { throw .wrong }
    guard challenge.uses == stored.uses else { throw .passkey(.used) }
    guard data.signCount > entry.signCount || entry.signCount == 0 else { throw .passkey(.cloned) }
    // `verifiesUser` changes only together with `uses`, which the engine checks again.
    if request.needsVerification, entry.verifiesUser, !data.isUserVerified {
      throw .passkey(.unverified)
    }
    var proof = PasskeyProof(number: entry.number, uses: challenge.uses, signCount: data.signCount)
    proof.isUserVerified = data.isUserVerified
    return Proof(version: user.version, factor: .passkey(proof))
  }
}
