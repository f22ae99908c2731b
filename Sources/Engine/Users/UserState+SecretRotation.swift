// UserState+SecretRotation: switches to a new cluster secret and stores the re-encrypted values.
//
// Invariants: rotation does not change any user's or key's permissions. Once a secret is current,
// values encrypted with another are rejected, so a single pass re-encrypts everything.
// Not here: secrets and encryption (Gateway), checking that all nodes have the secret (Admin).

import Schema
import Wire

extension UserState {
  /// Selects the secret that nodes encrypt with from now on.
  mutating func setSecret(
    _ name: SecretName, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard name != .first else { throw .invalidDefinition }
    if name == secret { return .done }
    secret = name
    secretHash = shared.writer.write(
      EngineRows.secretKey, EngineRows.row(name), replacing: secretHash)
    events.append(.users(.secretChanged(name)))
    return .done
  }

  mutating func reseal(
    _ reseal: Reseal, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard
      reseal.keys.allSatisfy({ $0.sealedSecret.count <= CommandCodec.Limit.sealedSecret }),
      reseal.logins.allSatisfy({
        // A login that has changed since is skipped below, so its passkeys may be gone.
        $0.secrets.isValid(hasPasskeys: shared.isAt(Behaviour.passkeys)) && $0.name != .none
      })
    else { throw .invalidDefinition }
    for new in reseal.keys {
      guard var key = shared.accounts.key(new.id), !key.revoked, !key.sealedSecret.isEmpty else {
        continue
      }
      key.sealedSecret = new.sealedSecret
      shared.rewrite(key, &events)
    }
    for new in reseal.logins {
      guard let index = table.index(of: new.user), hasSameCredentials(index, as: new.version),
        table[index].state != .erased,
        table[index].isFormerCustomer && shared.isAt(Behaviour.releasedNames)
          || table.isAvailable(new.name, to: new.user, at: shared.settings.behaviour)
      else { continue }
      put(new.secrets, of: index, &shared)
      var user = table[index]
      guard user.name != new.name else { continue }
      user.name = new.name
      change(index, user, &shared, &events)
    }
    return .done
  }
}

extension SecretName {
  /// Rejects a value that was not encrypted with the current secret, `self`. Before the
  /// first rotation, any secret is accepted.
  func checkCurrent(_ name: SecretName) throws(Rejection) {
    guard self == .first || name == self else { throw .secretOutdated }
  }
}
