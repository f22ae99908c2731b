// LoginName: the normalised name by which a user is looked up.
//
// The replicated state holds only a keyed hash, so a stolen backup does not reveal whether an
// address belongs to a user.
// Not here: the full name, which is encrypted in the profile (PersonalDataCipher).

import Market
import Schema
import Support
import Wire

/// An email address, or a short name such as an operator's.
public struct LoginName: Hashable, Sendable {
  /// The name in lower case, without surrounding white space.
  public let text: String

  /// The longest name, in bytes.
  public static let bytesMax = 254

  /// Fails if `typed` is not a valid name. Names are case-insensitive.
  public init?(_ typed: String) {
    let text = PlainText.trimmed(typed).lowercased()
    guard (1...Self.bytesMax).contains(text.utf8.count),
      text.unicodeScalars.allSatisfy({
        !PlainText.isBlank($0) && $0.value > 0x20 && $0.value != 0x7F
          && !"\"\\".unicodeScalars.contains($0)
      })
    else { return nil }
    self.text = text
  }

  /// Whether the name is an email address that is safe to put in a mail header.
  public var isMailAddress: Bool { MailAddress.isValid(text) }
}

extension Vault {
  /// Returns the `User.name` value for this name.
  public func hash(of name: LoginName) -> ShortHash {
    ShortHash(names.make(Array(name.text.utf8)))
  }

  /// Returns the key under which emails to this name are counted (`UserCommand.bookMail`). Names
  /// contain no spaces, so it cannot collide with a name's hash.
  package func mailSubject(of name: LoginName) -> ShortHash {
    ShortHash(names.make(Array("mail \(name.text)".utf8)))
  }

  /// Returns the users with this name, even if it was hashed under another cluster secret.
  package func users(named name: LoginName, in directory: Directory) -> [User] {
    hashes(of: name).flatMap(directory.users(named:))
  }

  /// Returns the user whom this name denotes.
  public func user(named name: LoginName, in directory: Directory) -> User? {
    User.current(among: users(named: name, in: directory))
  }

  /// Returns the user who keeps another from taking this name.
  package func holder(of name: LoginName, in catalog: Catalog) -> User? {
    User.holder(among: users(named: name, in: catalog.directory), at: catalog.behaviour)
  }

  /// Returns the name's hash under each cluster secret that this node has, and in each Unicode form.
  package func hashes(of name: LoginName) -> [ShortHash] {
    name.text.unicodeForms.flatMap { names.all($0) }.map { ShortHash($0) }
  }
}
