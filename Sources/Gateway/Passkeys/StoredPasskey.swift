// StoredPasskey: a registered passkey, and the encryption of its details.
//
// The details are encrypted with the user's key, so erasure destroys them and secret rotation need not rewrite them.
// Not here: the rows (Schema's Passkey).

import Market
import Schema
import Support
import Wire

/// The details of a passkey.
package struct PasskeyDetails: Hashable, Sendable {
  /// The longest name, in bytes.
  package static let nameMax = 60

  /// The name that the user chose.
  var name: String
  /// The id of the relying party for which it was created.
  var party: String
  var credentialID: [UInt8]
  /// The public key as a SubjectPublicKeyInfo.
  var key: [UInt8]
}

extension PersonalDataCipher {
  func seal(_ passkey: PasskeyDetails) -> [UInt8] {
    var w = ByteWriter(capacity: 256)
    for part in [
      Array(passkey.name.utf8), Array(passkey.party.utf8), passkey.credentialID, passkey.key,
    ] {
      w.blob16(part)
    }
    return box.seal(w.bytes)
  }

  fileprivate func passkey(_ sealed: [UInt8]) throws(WireError) -> PasskeyDetails {
    var r = ByteReader(box.open(sealed) ?? [])
    let limit = NewPasskey.sealedMax
    return try PasskeyDetails(
      name: r.text(limit: limit), party: r.text(limit: limit), credentialID: r.blob16(limit: limit),
      key: r.blob16(limit: limit))
  }
}

/// A user's passkeys. Those that operators have declared lost are left out.
package struct StoredPasskeys: Sendable {
  /// See `PasskeyList.uses`.
  private(set) var uses: UInt64 = 0
  private(set) var all: [(entry: PasskeyList.Entry, details: PasskeyDetails)] = []

  package var count: Int { all.count }

  package init(of user: User, _ model: ReadModel, _ vault: Vault, at time: Int64) throws {
    guard user.needsCode(at: time) else { return }
    let list = try model.passkeyList(of: user.id)
    guard !list.entries.isEmpty else { return }
    guard let cipher = PersonalDataCipher(try model.secrets(of: user.id), vault) else {
      throw UserError.outdated
    }
    uses = list.uses
    all = try list.entries.map {
      ($0, try cipher.passkey(try model.passkey($0.number, of: user.id) ?? []))
    }
  }

  /// Returns the passkeys that browsers can use for this party.
  func usable(for party: RelyingParty) -> [(entry: PasskeyList.Entry, details: PasskeyDetails)] {
    all.filter { $0.details.party == party.id }
  }

  /// Writes `passkeys: [{number, name, site, added, used}]`, oldest first. `used` is 0 before the first use.
  package func write(to w: inout JSONWriter) {
    w.key("passkeys")
    w.array { w in
      for (entry, details) in all {
        w.object {
          $0.field("number", entry.number)
          $0.field("name", details.name)
          $0.field("site", details.party)
          $0.field("added", entry.addedAt)
          $0.field("used", entry.usedAt)
        }
      }
    }
  }
}

extension JSONWriter {
  /// Writes a list of WebAuthn credential descriptors.
  mutating func field(_ name: StaticString, credentials: [[UInt8]]) {
    key(name)
    array { w in
      for id in credentials {
        w.object {
          $0.field("type", "public-key")
          $0.field("id", Base64URL.encode(id))
        }
      }
    }
  }
}
