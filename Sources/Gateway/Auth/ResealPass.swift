// ResealPass: scans encrypted values in batches and re-encrypts them with the current secret.
//
// Email links and device cookies are not stored, so they become invalid when their secret is
// removed.
// Not here: storing the new values (Engine), selecting the secret (ClusterSecrets).

import Market
import Schema
import Wire

/// One batch of keys and users, in id order.
public struct ResealPass: Sendable {
  /// The last key and user scanned. The next batch starts after them.
  public var key: KeyID
  public var user: UserID
  public var isLast = false
  /// The re-encrypted values.
  public var moved = Reseal()
  /// The linked identities that need a new hash.
  public var identities: [IdentityRehash] = []
  /// Keys and users that this node cannot decrypt. They can no longer sign requests or log in.
  public var lostKeys: [KeyID] = []
  public var lostUsers: [UserID] = []

  /// The maximum number of keys, and of users, scanned per batch.
  private static let scannedMax = 512

  /// Scans the batch that follows `key` and `user`.
  public init(
    after key: KeyID, _ user: UserID, in model: ReadModel, _ vault: Vault, _ secrets: SecretBox
  ) throws {
    (self.key, self.user) = (key, user)
    let directory = model.catalog.directory
    for _ in 0..<Self.scannedMax where moved.keys.count < Reseal.countMax {
      guard let next = directory.nextKey(after: self.key) else { break }
      self.key = next.id
      scan(at: next, secrets)
    }
    for _ in 0..<Self.scannedMax where max(moved.logins.count, identities.count) < Reseal.countMax {
      guard let next = directory.nextUser(after: self.user) else { break }
      self.user = next.id
      try scan(at: next, model, vault)
    }
    isLast =
      directory.nextKey(after: self.key) == nil
      && directory.nextUser(after: self.user) == nil
  }

  private mutating func scan(at key: KeyInfo, _ secrets: SecretBox) {
    guard !key.revoked, !key.sealedSecret.isEmpty else { return }
    guard let new = secrets.renewed(key.sealedSecret) else { return lostKeys.append(key.id) }
    if new != key.sealedSecret { moved.keys.append(Reseal.Key(id: key.id, sealedSecret: new)) }
  }

  private mutating func scan(at user: User, _ model: ReadModel, _ vault: Vault) throws {
    guard user.state != .erased, let old = try model.secrets(of: user.id) else { return }
    guard let new = old.renewed(vault), let profile = try model.profile(of: user.id),
      let seal = PersonalDataCipher(old, vault), let name = LoginName(seal.profile(profile).login)
    else { return lostUsers.append(user.id) }
    if let identity = try vault.identity(of: user.id, in: model)?.identity,
      let stored = try vault.link(of: identity, in: model)?.hash, stored != vault.hash(of: identity)
    {
      identities.append(IdentityRehash(old: stored, new: vault.hash(of: identity)))
    }
    let hash = vault.hash(of: name)
    guard new != old || hash != user.name else { return }
    // Another user may have registered the same name during the rotation.
    let others = model.catalog.directory.users(named: hash).filter { $0.id != user.id }
    guard
      user.isFormerCustomer && model.catalog.behaviour >= Behaviour.releasedNames
        || User.holder(among: others, at: model.catalog.behaviour) == nil
    else { return lostUsers.append(user.id) }
    moved.logins.append(
      Reseal.Login(user: user.id, version: user.version, name: hash, secrets: new))
  }
}

extension UserSecrets {
  /// Returns the values re-encrypted with the current secret, or `nil` if any decryption fails.
  package func renewed(_ vault: Vault) -> UserSecrets? {
    guard let key = vault.personalData.renewed(key) else { return nil }
    var new = self
    new.key = key
    if !factor.isEmpty {
      guard let factor = vault.personalData.renewed(factor) else { return nil }
      new.factor = factor
    }
    if !verifier.isEmpty {
      guard let verifier = PasswordVerifier(stored: verifier)?.renewed(vault) else { return nil }
      new.verifier = verifier.stored
    }
    return new
  }
}

// During rotation, a new command either uses the current secret or is rejected.
extension SetCredentials {
  /// Re-encrypts all of the user's secrets, since rotation may have begun after they were read.
  package init(user: UserID, version: UInt32, change: Change, _ vault: Vault) {
    let secret = vault.secrets.named
    func renewed(_ secrets: UserSecrets) -> UserSecrets { secrets.renewed(vault) ?? secrets }
    let change: Change =
      switch change {
      case .password(let secrets): .password(renewed(secrets))
      case .factor(let secrets): .factor(renewed(secrets))
      case .codes(let secrets): .codes(renewed(secrets))
      case .addPasskey(let secrets, let new): .addPasskey(renewed(secrets), new)
      case .removePasskey(let secrets, let number): .removePasskey(renewed(secrets), number: number)
      case .name: preconditionFailure("a name change must read the secret before hashing")
      }
    self.init(user: user, version: version, secret: secret, change: change)
  }
}

extension AddUser {
  /// Creates the command that adds a user, and generates the user's encryption key.
  public static func generate(
    _ name: LoginName, _ owner: Owner, _ state: User.State, _ roles: Roles, level: UInt8,
    password: PasswordVerifier? = nil, language: String = "", _ vault: Vault
  ) -> (add: AddUser, seal: PersonalDataCipher) {
    let secret = vault.secrets.named
    let (seal, key) = PersonalDataCipher.generate(vault)
    let secrets = UserSecrets(verifier: password?.stored ?? [], key: key)
    let add = AddUser(
      owner: owner, state: state, roles: roles, level: level, secret: secret,
      name: vault.hash(of: name), secrets: secrets.renewed(vault) ?? secrets,
      profile: seal.seal(Profile(login: name.text, language: language)))
    return (add, seal)
  }
}
