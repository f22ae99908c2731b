// World+Users: simulates clients that log in, trade with a session and change their credentials
// concurrently.
//
// In production a node sends these commands for the user; here the client sends them itself.
// Several clients can share a user, so a password change by one ends the others' sessions.
// Not here: checking that an ended session cannot trade (Oracle, which applies the same log).

import Raft
import Replica
import Schema

extension World {
  /// Occasionally returns a user command and the key to send it with. Requires `Behaviour.users`.
  func userCommand(_ position: Int) -> (command: UserCommand, key: KeyID)? {
    let version =
      nodes[clients[position].node].boot?.coordinator.behaviourVersion ?? Behaviour.first
    guard operations.count % 13 == 12, version >= Behaviour.users else { return nil }
    let name = ShortHash(bits: UInt128(clients[position].customer.account.value))
    // Every second user has a second factor and can therefore withdraw.
    let hasFactor = clients[position].customer.account.value % 2 == 0
    let secrets = UserSecrets(verifier: [1], factor: hasFactor ? [5] : [], key: [2])
    let anybody = UserID(UInt64(clientRandom.among(1..<Int64(Venue.customers) + 1)))
    let user = clients[position].user ?? anybody
    switch clientRandom.below(8) {
    case 0...1:
      return (
        .addUser(
          AddUser(
            owner: .account(clients[position].customer.account), state: .active, roles: [],
            level: 0,
            name: name, secrets: secrets, profile: [3])), .admin
      )
    case 2: return (.bookAttempt(BookAttempt(subject: name)), .edge)
    case 3:
      // Change the second factor. A password change would revoke the client's API key.
      return (
        .setCredentials(SetCredentials(user: user, version: 1, change: .factor(secrets))),
        .edge
      )
    case 4: return (.endSessions(EndSessions(user: user, which: .all)), .admin)
    default:
      // Credentials change rarely, so guessing an early version often succeeds.
      let version = UInt32(clientRandom.among(1..<3))
      return (
        .openSession(
          OpenSession(
            user: user,
            proof: Proof(version: version, factor: hasFactor ? .step(step(position)) : .password),
            scope: .customer, token: name, device: [4], subject: name)), .edge
      )
    }
  }

  /// Returns the key for a request: sometimes the client's session, otherwise its API key.
  func key(of position: Int) -> KeyID {
    let client = clients[position]
    return client.session.flatMap { clientRandom.chance(40) ? $0 : nil } ?? client.customer.key
  }
}
