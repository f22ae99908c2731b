// ReadModel+Identities: queries for the identities at an OpenID Connect provider that are linked to customers.
//
// Not here: hashing and decrypting identities (Gateway/OpenID).

import Schema
import Wire

extension ReadModel {
  /// Returns the link of the identity with this keyed hash, or `nil` if it is not linked.
  public func identityOwner(_ identity: ShortHash) throws -> IdentityOwner? {
    guard let value = try rows.row(EngineRows.identityOwnerKey(identity)) else { return nil }
    return try EngineRows.decodeIdentityOwner(value: value)
  }

  /// Returns the customer's encrypted identity, or `nil` if none is linked.
  public func identityDetails(of user: UserID) throws -> IdentityDetails? {
    guard let value = try rows.row(EngineRows.identityDetailsKey(user)) else { return nil }
    return try EngineRows.decodeIdentityDetails(value: value)
  }
}
