// Actor: the authorised sender of a command.
//
// Not here: identifying the sender (UserState+Authorisation).

import Schema

/// The sender of a command.
struct Actor {
  /// The key in the command header.
  var key: KeyID
  /// The index of the session's user, or -1.
  var user: Int32 = -1
  /// The id of the logged-in user who sent the command. It is `UserID.nobody` if the sender is an API key, the admin
  /// token or a node.
  var userID = UserID.nobody
  /// The key that the command runs as. Operators run as `.admin`.
  var acting: KeyID
  /// The number of the approved proposal that is running, if any.
  var proposal: UInt64?

  /// The actor of automatic actions, such as retention.
  static let node = Actor(key: .edge, acting: .edge)
}
