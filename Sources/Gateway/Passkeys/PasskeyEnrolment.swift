// PasskeyEnrolment: adds and removes a logged-in user's passkeys, on the client port and on the admin port.
//
// Adding takes two requests. The first consumes a proof and returns a challenge, which only the same session can
// answer. The second stores the passkey, and thereby changes the credentials version that the challenge covers.
// Not here: verifying the password and the existing factor (the callers), the resulting holds (Engine).

import Market
import Schema
import Support
import Wire

/// One request about a user's own passkeys.
package struct PasskeyEnrolment: Sendable {
  /// The body of the second request.
  package struct Registration: Sendable {
    var name: String
    var clientData: String
    var attestation: String

    /// `clientData` and `attestation` are the browser's `clientDataJSON` and `attestationObject` in Base64url.
    package init(name: String, clientData: String, attestation: String) {
      (self.name, self.clientData, self.attestation) = (name, clientData, attestation)
    }
  }

  private let session: Session
  private let request: PasskeyRequest
  private let vault: Vault
  private let steps: UserSteps
  private let device: Device

  package init(
    _ session: Session, _ request: PasskeyRequest, device: Device, _ vault: Vault,
    _ steps: UserSteps
  ) {
    (self.session, self.request, self.device) = (session, request, device)
    (self.vault, self.steps) = (vault, steps)
  }

  /// Returns the relying party, or throws the reason why no passkey can be added. Call it before consuming a code.
  @discardableResult
  package func checkAvailable() throws(UserError) -> RelyingParty {
    guard let party = request.party else { throw .unavailable(.passkeys) }
    return party
  }

  /// Consumes the proof, and responds with WebAuthn's `PublicKeyCredentialCreationOptionsJSON`.
  package func begin(_ proof: Proof) -> Action {
    withUser { user, _, cipher, stored, model in
      let party = try checkAvailable()
      guard user.version == proof.version else { throw UserError.outdated }
      guard stored.count < PasskeyList.countMax else { throw UserError.full() }
      let login = cipher.profile(try model.profile(of: user.id) ?? []).login
      let response = options(party, user, login: login, stored)
      let note = AuditNote(subject: user.id, action: "person.factorSetup", details: "for=passkey")
      return submit(.note(note), proof, cipher) { .respond(response) }
    }
  }

  /// Verifies and stores a new passkey (WebAuthn, section 7.1). Responds with `{number, recoveryCodes?}`; the codes
  /// come with the first second factor.
  package func finish(_ sent: Registration) -> Action {
    withUser { user, old, cipher, stored, model in
      let party = try checkAvailable()
      let (details, data) = try verify(sent, party, user)
      guard !stored.all.contains(where: { $0.details.credentialID == details.credentialID }) else {
        throw UserError.passkey(.registered)
      }
      var secrets = old
      let codes = user.needsCode(at: steps.time) ? nil : RecoveryCodes.generate()
      if let codes { (secrets.factor, secrets.codes) = ([], codes.hashes) }
      var new = NewPasskey(
        isFirstFactor: codes != nil, signCount: data.signCount, sealed: cipher.seal(details))
      new.isUserVerified = data.isUserVerified
      let set = SetCredentials(
        user: user.id, version: user.version, change: .addPasskey(secrets, new), vault)
      let response = Response.json {
        $0.object {
          $0.field("number", model.catalog.restore.userVersion(after: user.version))
          guard let codes else { return }
          $0.key("recoveryCodes")
          $0.array { json in for text in codes.texts { json.string(text) } }
        }
      }
      return submit(.setCredentials(set), Proof(version: user.version, factor: .password), cipher) {
        .respond(response)
      }
    }
  }

  /// Continues with `then` if the user has this passkey and may remove it. Call it before consuming a code.
  package func checkRemoval(
    of number: String, then: @escaping @Sendable (UInt32) throws -> Action
  ) -> Action {
    withUser { _, secrets, _, stored, model in
      guard let found = stored.all.first(where: { String($0.entry.number) == number }) else {
        throw UserError.unknown(.passkey)
      }
      let isLastFactor = stored.count == 1 && secrets.factor.isEmpty
      if isLastFactor, model.catalog.directory.policy.requiresFactor { throw UserError.lastFactor }
      return try then(found.entry.number)
    }
  }

  /// Removes a passkey, and responds with `{}`. The recovery codes go with the last second factor.
  package func remove(_ number: UInt32, _ proof: Proof) -> Action {
    withUser { user, old, cipher, stored, _ in
      var secrets = old
      if stored.count == 1, secrets.factor.isEmpty { secrets.codes = [] }
      let set = SetCredentials(
        user: user.id, version: proof.version, change: .removePasskey(secrets, number: number),
        vault)
      return steps.commit(proven(.setCredentials(set), proof, cipher), as: session.id) { _ in
        .respond(.json { $0.object { _ in } })
      }
    }
  }

  // MARK: Steps

  private var action: [UInt8] { SHA256.of("register \(session.id.value)".utf8) }

  private func withUser(
    _ then:
      @escaping @Sendable (User, UserSecrets, PersonalDataCipher, StoredPasskeys, ReadModel) throws
      -> Action
  ) -> Action {
    steps.readState { model in
      guard let user = model.catalog.directory.user(session.user),
        let secrets = try model.secrets(of: user.id),
        let cipher = PersonalDataCipher(secrets, vault)
      else { throw UserError.outdated }
      let stored = try StoredPasskeys(of: user, model, vault, at: steps.time)
      return try then(user, secrets, cipher, stored, model)
    }
  }

  private func submit(
    _ command: UserCommand, _ proof: Proof, _ cipher: PersonalDataCipher,
    then: @escaping @Sendable () -> Action
  ) -> Action {
    steps.submit(proven(command, proof, cipher), as: session.id) { _, _ in then() }
  }

  private func proven(_ command: UserCommand, _ proof: Proof, _ cipher: PersonalDataCipher)
    -> Command
  {
    .proven(ProvenCommand(proof: proof, command: .users(command), device: cipher.seal(device)))
  }

  private func verify(
    _ sent: Registration, _ party: RelyingParty, _ user: User
  ) throws(UserError) -> (PasskeyDetails, AuthenticatorData) {
    let name = PlainText.trimmed(sent.name)
    guard (1...PasskeyDetails.nameMax).contains(name.utf8.count),
      name.unicodeScalars.allSatisfy({ $0.properties.generalCategory != .control })
    else { throw .input(.passkeyName(bytesMax: PasskeyDetails.nameMax)) }
    guard let clientData = Base64URL.decode(sent.clientData),
      let attestation = Base64URL.decode(sent.attestation)
    else { throw .passkey(.malformed) }
    let data: AuthenticatorData
    do throws(WireError) { data = try AuthenticatorData(attestation: attestation) } catch {
      throw .passkey(error == .invalid("public key") ? .unsupported : .malformed)
    }
    let returned = try party.challenge(type: "webauthn.create", clientData: clientData, data)
    _ = try PasskeyChallenge(returned, for: action, of: user, at: steps.time, vault)
    guard let (id, key) = data.credential else { throw .passkey(.malformed) }
    return (PasskeyDetails(name: name, party: party.id, credentialID: id, key: key), data)
  }

  private func options(
    _ party: RelyingParty, _ user: User, login: String, _ stored: StoredPasskeys
  ) -> Response {
    let challenge = PasskeyChallenge(for: action, of: user, uses: 0, at: steps.time, vault)
    // Authenticators keep one passkey per handle, so exchanges that share a domain must not share handles.
    let handle = SHA256.of("castle passkey \(user.id.value) \(user.createdAt)".utf8)
    return .json(capacity: 1024) { w in
      w.object { w in
        w.field("challenge", Base64URL.encode(challenge.bytes))
        w.key("rp")
        w.object {
          $0.field("id", party.id)
          $0.field("name", party.name)
        }
        w.key("user")
        w.object {
          $0.field("id", Base64URL.encode(handle))
          $0.field("name", login)
          $0.field("displayName", login)
        }
        w.key("pubKeyCredParams")
        w.array { w in
          for algorithm in AuthenticatorData.algorithms {
            w.object {
              $0.field("type", "public-key")
              $0.field("alg", algorithm)
            }
          }
        }
        w.field("timeout", PasskeyChallenge.life / 1000)
        w.field(
          "excludeCredentials", credentials: stored.usable(for: party).map(\.details.credentialID))
        w.key("authenticatorSelection")
        w.object {
          // No login needs a discoverable credential, but Android syncs only those. Others are lost with the phone.
          $0.field("residentKey", "preferred")
          $0.field("userVerification", "preferred")
        }
        w.field("attestation", "none")
      }
    }
  }
}
