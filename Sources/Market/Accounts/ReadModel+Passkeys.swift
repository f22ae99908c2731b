// ReadModel+Passkeys: queries for users' passkeys.
//
// Not here: decrypting and verifying them (Gateway/Passkeys).

import Schema
import Wire

extension ReadModel {
  public func passkeyList(of user: UserID) throws -> PasskeyList {
    guard let value = try rows.row(EngineRows.passkeyListKey(user)) else { return PasskeyList() }
    return try EngineRows.decodePasskeyList(value: value)
  }

  /// Returns a passkey's encrypted details, or `nil` if there is no such passkey.
  public func passkey(_ number: UInt32, of user: UserID) throws -> [UInt8]? {
    guard let value = try rows.row(EngineRows.passkeyKey(user, number)) else { return nil }
    return try EngineRows.decodeProfile(value: value)
  }
}
