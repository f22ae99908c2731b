// WithdrawalID: generates the permanent id of a withdrawal.
//
// A client's own id is hashed with the account, so no client can claim an id that another will
// need.
// Not here: enforcing uniqueness (Engine).

import Schema
import Support
import Wire

/// Creates withdrawal ids, which have 32 hexadecimal digits.
package enum WithdrawalID {
  /// Derives the id from an API client's `withdrawOrderId`.
  package static func of(_ account: AccountID, program name: String) -> String {
    of(account, "withdrawOrderId", name)
  }

  /// Derives the id from the web page's `Idempotency-Key`.
  package static func of(_ account: AccountID, page name: String) -> String {
    of(account, "Idempotency-Key", name)
  }

  /// Generates a random id.
  package static func generate() -> String { Hex.encode(Random.bytes(16)) }

  private static func of(_ account: AccountID, _ kind: StaticString, _ name: String) -> String {
    var hash = SHA256()
    hash.update(account.value)
    hash.update("\(kind) ".utf8)
    hash.update(name.utf8)
    return Hex.encode(hash.finish().prefix(16))
  }
}
