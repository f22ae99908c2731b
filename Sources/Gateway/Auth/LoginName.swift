// LoginName: a name as somebody types it, in the one form under which a person is found.
//
// The replicated state holds only a keyed hash of it: who steals a backup cannot ask whose an address is.
// Not here: the name in full, which stands sealed in the profile (PersonSeal).

import Market
import Schema
import Wire

/// A login name: an e-mail address, or a short name such as operators have.
public struct LoginName: Hashable, Sendable {
  /// In lower case, without blanks around it.
  public let text: String

  /// The longest name, in bytes.
  public static let bytesMax = 254

  /// `nil` if it can be nobody's name. Letters are compared without case.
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

  /// Whether mails can be sent to it, and nothing else can be smuggled into one with it.
  public var isMailAddress: Bool {
    let parts = text.split(separator: "@", omittingEmptySubsequences: false)
    guard parts.count == 2, (1...64).contains(parts[0].utf8.count),
      (1...189).contains(parts[1].utf8.count)
    else { return false }
    func isPlain(_ byte: UInt8) -> Bool {
      (0x61...0x7A).contains(byte) || (0x30...0x39).contains(byte) || byte == UInt8(ascii: ".")
        || byte == UInt8(ascii: "-")
    }
    return parts[0].utf8.allSatisfy { isPlain($0) || "_%+".utf8.contains($0) }
      && parts[1].utf8.allSatisfy(isPlain)
  }
}

extension Vault {
  /// What `Person.name` is for this name.
  public func hash(of name: LoginName) -> ShortHash {
    ShortHash(names.make(Array(name.text.utf8)))
  }

  /// Under what mails to this name count (`PeopleCommand.bookMail`). No name has a blank, so it is nobody's.
  func mailSubject(of name: LoginName) -> ShortHash {
    ShortHash(names.make(Array("mail \(name.text)".utf8)))
  }

  /// The person with this name, also where the cluster's secret has changed since it was entered.
  public func person(named name: LoginName, in directory: Directory) -> Person? {
    for hash in hashes(of: name) {
      if let person = directory.person(named: hash) { return person }
    }
    return nil
  }

  /// Returns the name's hash under each cluster secret that this node has.
  func hashes(of name: LoginName) -> [ShortHash] {
    names.all(Array(name.text.utf8)).map { ShortHash($0) }
  }
}
