// PersonalDataCipher: encrypts personal data with a per-user key.
//
// The key is stored encrypted in the user's row. Deleting it makes the data unreadable, even in old
// Raft and audit logs.
// Not here: row layouts (Schema), erasure (Engine).

import Market
import Schema
import Support

/// A user's encryption key.
public struct PersonalDataCipher: Sendable {
  let box: SecretBox

  private init(key: [UInt8]) { box = SecretBox(clusterKey: key) }

  /// Generates a key and returns it with its stored form (`UserSecrets.key`).
  public static func generate(_ vault: Vault) -> (seal: PersonalDataCipher, sealedKey: [UInt8]) {
    let key = Random.bytes(32)
    return (PersonalDataCipher(key: key), vault.personalData.seal(key))
  }

  /// Fails if the user was erased, or the key was encrypted with an unavailable secret.
  public init?(_ secrets: UserSecrets?, _ vault: Vault) {
    guard let secrets, let key = vault.personalData.open(secrets.key), key.count == 32 else {
      return nil
    }
    self.init(key: key)
  }

  public func seal(_ profile: Profile) -> [UInt8] { box.seal(profile.bytes) }
  public func seal(_ device: Device) -> [UInt8] { box.seal(device.bytes) }

  /// Encrypts a customer's label.
  public func seal(text: String) -> [UInt8] { box.seal(Array(text.utf8)) }
  /// Decrypts a label, or returns an empty string on failure.
  public func text(_ sealed: [UInt8]) -> String {
    String(decoding: box.open(sealed) ?? [], as: UTF8.self)
  }

  /// Decrypts a profile. Its fields are empty on failure.
  public func profile(_ sealed: [UInt8]) -> Profile { Profile(box.open(sealed) ?? []) }
  public func device(_ sealed: [UInt8]) -> Device { Device(box.open(sealed) ?? []) }
}

extension PersonalDataCipher {
  /// Returns the login name that the action of an audit record has replaced.
  package func formerLogin(in note: AuditNote) -> String? {
    guard note.replacesLogin, case let name = device(note.sealed).formerLogin, !name.isEmpty else {
      return nil
    }
    return name
  }
}

extension Vault {
  /// Returns a user's profile, or `nil` if the user was erased.
  package func profile(of user: UserID, _ model: ReadModel) throws -> Profile? {
    let cipher = PersonalDataCipher(try model.secrets(of: user), self)
    return try model.profile(of: user).flatMap { cipher?.profile($0) }
  }
}

extension AuditNote {
  package var replacesLogin: Bool { action == "person.name" || action == RecoverUser.action }
}

/// A user's personal details and preferences.
public struct Profile: Hashable, Sendable {
  /// The maximum size of `bytes`: `UserSecrets.profileMax` less the encryption overhead.
  package static let bytesMax = UserSecrets.profileMax - SecretBox.overhead
  /// The login name. For customers this is an email address.
  public var login: String
  /// The display name.
  public var name = ""
  /// The anti-phishing word, chosen by the user and included in emails.
  public var phishingWord = ""
  /// The asset in which values are shown; empty for the exchange's default.
  public var quote = ""
  /// The language of emails; empty for the exchange's default.
  public var language = ""

  public static let nameMax = 60
  public static let phishingWordMax = 30

  public init(login: String, language: String = "") {
    self.login = login
    self.language = language
  }

  package init(_ bytes: [UInt8]) {
    let fields = SealedFields(bytes)
    login = fields["login"]
    name = fields["name"]
    phishingWord = fields["word"]
    quote = fields["quote"]
    language = fields["lang"]
  }

  package var bytes: [UInt8] {
    SealedFields.write([
      ("login", login), ("name", name), ("word", phishingWord), ("quote", quote),
      ("lang", language),
    ])
  }
}

/// The client that opened a session or performed a sensitive action.
public struct Device: Hashable, Sendable {
  public var address: String
  /// The first 80 bytes of the user agent.
  public var program: String
  /// The login name that this action replaced, or empty.
  public var formerLogin = ""
  /// Whether this is the account's first login from the device.
  public var isNew = false

  private static let programMax = 80
  private static let bytesMax = AuditNote.sealedMax - SecretBox.overhead

  public init(address: String, program: String) {
    self.address = String(decoding: address.utf8.prefix(45), as: UTF8.self)
    self.program = String(
      decoding: program.utf8.filter { (0x20..<0x7F).contains($0) }.prefix(Self.programMax),
      as: UTF8.self)
  }

  public init(of request: HTTPRequest) {
    self.init(
      address: request.address.ip?.description ?? "", program: request.browser?.program ?? "")
  }

  package init(_ bytes: [UInt8]) {
    let fields = SealedFields(bytes)
    address = fields["address"]
    program = fields["program"]
    formerLogin = fields["login"]
    isNew = fields["new"] == "yes"
  }

  /// The encoded fields. Escaping can double the user agent, which is shortened if the record would not fit.
  package var bytes: [UInt8] {
    let whole = encoded(program: program)
    let excess = whole.count - Self.bytesMax
    return excess > 0 ? encoded(program: String(program.dropLast(excess))) : whole
  }

  private func encoded(program: String) -> [UInt8] {
    SealedFields.write([
      ("address", address), ("program", program), ("login", formerLogin),
      ("new", isNew ? "yes" : ""),
    ])
  }
}

/// Named strings stored as a JSON object, so that fields can be added compatibly.
private struct SealedFields {
  private let value: JSONValue

  init(_ bytes: [UInt8]) { value = (try? JSONValue.parse(bytes, depthMax: 2)) ?? .null }

  subscript(name: String) -> String { value[name]?.text ?? "" }

  /// Encodes the fields, omitting empty ones.
  static func write(_ fields: [(String, String)]) -> [UInt8] {
    var writer = JSONWriter(capacity: 256)
    writer.object { w in
      for (name, text) in fields where !text.isEmpty {
        w.key(dynamic: name)
        w.string(text)
      }
    }
    return writer.bytes
  }
}
