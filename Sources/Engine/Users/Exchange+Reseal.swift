// Exchange+Reseal: rotates stored values from one cluster secret to another.
//
// Invariants: rotation does not change any user's or key's permissions. Once a secret is current,
// values encrypted with another are rejected, so a single pass re-encrypts everything.
// Not here: secrets and encryption (Gateway), checking that all nodes have the secret (Admin).

import Schema
import Wire

extension Exchange {
  /// Selects the secret that nodes encrypt with from now on.
  mutating func setSecret(
    _ name: SecretName, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard name != .first else { throw .invalidDefinition }
    if name == secret { return .done }
    secret = name
    secretHash = write(EngineRows.secretKey, EngineRows.row(name), replacing: secretHash)
    events.append(.people(.secretChanged(name)))
    return .done
  }

  /// Rejects values that were not encrypted with the current secret. Before the first rotation, any
  /// secret is accepted.
  func check(_ name: SecretName) throws(Rejection) {
    guard secret == .first || name == secret else { throw .secretOutdated }
  }

  mutating func reseal(
    _ reseal: Reseal, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard
      reseal.keys.allSatisfy({ $0.sealedSecret.count <= CommandCodec.Limit.sealedSecret }),
      reseal.logins.allSatisfy({ $0.secrets.isValid && $0.name != .none })
    else { throw .invalidDefinition }
    for new in reseal.keys {
      guard var key = accounts.key(new.id), !key.revoked, !key.sealedSecret.isEmpty else {
        continue
      }
      key.sealedSecret = new.sealedSecret
      rewrite(key, &events)
    }
    for new in reseal.logins {
      guard let index = people.index(of: new.person), people[index].version == new.version,
        people[index].state != .erased, people.find(new.name).map({ $0 == index }) ?? true
      else { continue }
      put(new.secrets, of: index)
      var person = people[index]
      guard person.name != new.name else { continue }
      person.name = new.name
      change(index, person, &events)
    }
    return .done
  }
}
