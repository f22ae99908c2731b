// UserState: users, linked identities, passkeys, issued links, sessions, login attempts, proposals, the user policy,
// the public notice and the current cluster secret.
//
// Its methods receive everything else as parameters: `SharedState` for accounts and rows, and
// `FundsState` where a lock, recovery or erasure affects withdrawals and payees.
// Invariant: it has no access to orders or order books.
// Not here: running an approved proposal (Exchange+Perform).

import Schema

/// The replicated state for authentication and authorisation.
struct UserState: ~Copyable {
  var table = UserTable()
  var identities = IdentityTable()
  var passkeys = PasskeyTable()
  var links = LinkTable()
  var attempts = AttemptTable()
  var proposals = ProposalTable()
  var policy = UserPolicy.standard
  var notice: VenueNotice?
  /// The cluster secret that nodes currently encrypt with.
  var secret = SecretName.first
  /// The hashes of the policy, notice and secret rows, or 0 if a row is absent.
  var policyHash: UInt128 = 0
  var noticeHash: UInt128 = 0
  var secretHash: UInt128 = 0
}
