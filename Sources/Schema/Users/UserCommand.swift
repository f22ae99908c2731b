// UserCommand: the commands that change users, credentials and sessions, and their tags.
//
// Tags are replicated: add new ones, but never renumber.
// Not here: the bodies (UserCommands), framing (CommandCodec), execution and authorisation
// (Engine/Users).

import Wire

/// A command for users, sessions, policy or approvals.
public enum UserCommand: Hashable, Sendable {
  /// Counts a password or code attempt before it is verified. Returns `Reply.wait`.
  case bookAttempt(BookAttempt)
  /// Adds a user. Returns `Reply.user`.
  case addUser(AddUser)
  /// Adds a service and opens its session. Returns `Reply.key`. Needs `Behaviour.strictApprovals`.
  case addService(AddService)
  case setCredentials(SetCredentials)
  /// Opens a session. Returns `Reply.key` with the session id.
  case openSession(OpenSession)
  /// Updates the last-used time of the session in the header.
  case useSession
  case endSessions(EndSessions)
  case setUser(SetUser)
  /// Replaces a user's encrypted profile.
  case setProfile(UserID, profile: [UInt8])
  /// Erases a user's personal data. The user must be closed and have no balances.
  case eraseUser(UserID)
  case setPolicy(UserPolicy)
  /// Audits an action that changes no other state, such as viewing a profile or exporting a report.
  case note(AuditNote)
  /// Approves or rejects a proposal.
  case decide(Decide)
  /// Counts an email against a login name's rate limit before the email is sent. The limit is three
  /// per hour, whether or not the name is registered. Returns `Reply.wait`.
  case bookMail(ShortHash)
  /// Marks the notification emails for all audit records up to this number as sent or unnecessary.
  case noteMailed(UInt64)
  /// Sets the public notice, or removes it with `nil`.
  case setNotice(VenueNotice?)
  /// Selects the cluster secret that nodes encrypt with from now on.
  case setSecret(SecretName)
  case reseal(Reseal)
  case identity(IdentityCommand)
  /// Needs `Behaviour.revokedLinks`.
  case issueLink(IssueLink)
  case recover(RecoverUser)
}

extension UserCommand {
  /// The lowest behaviour version at which the command may enter the log.
  var behaviour: UInt32 {
    switch self {
    case _ where grantedRoles.contains(.reporting): Behaviour.customerEvents
    case .setPolicy(let policy) where policy.identityChecks != .off: Behaviour.identityChecks
    case .setCredentials(let set): set.behaviour
    case .openSession(let open): open.proof.behaviour
    case .addService: Behaviour.strictApprovals
    case .identity(.logIn(let open, _)): max(Behaviour.openID, open.proof.behaviour)
    case .identity: Behaviour.openID
    case .issueLink: Behaviour.revokedLinks
    case .recover: Behaviour.corrections
    case .setUser(let set) where set.forfeited != .none: Behaviour.forfeits
    case .bookAttempt, .addUser, .useSession, .endSessions, .setUser, .setProfile, .eraseUser,
      .setPolicy, .note, .decide, .bookMail, .noteMailed, .setNotice, .setSecret, .reseal:
      Behaviour.users
    }
  }

  private var grantedRoles: Roles {
    switch self {
    case .addUser(let add): add.roles
    case .addService(let add): add.user.roles
    case .setUser(let set): if case .roles(let roles) = set.change { roles } else { [] }
    default: []
    }
  }
}

extension UserCommand: BinaryCodable {
  private enum Tag: UInt8 {
    case bookAttempt = 1
    case addUser = 2
    case setCredentials = 3
    case openSession = 4
    case useSession = 5
    case endSessions = 6
    case setUser = 7
    case setProfile = 8
    case eraseUser = 9
    case setPolicy = 10
    case note = 11
    case decide = 12
    case bookMail = 13
    case noteMailed = 14
    case setNotice = 15
    case setSecret = 16
    case reseal = 17
    case addService = 18
    /// `setCredentials` in layout version 2.
    case setConfirmedCredentials = 21
    case identity = 22
    case issueLink = 23
    /// `setUser` in layout version 2.
    case forfeit = 24
    /// `setPolicy` in layout version 2.
    case setPolicyWithChecks = 25
    case recover = 26
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .bookAttempt(let body): w.tagged(Tag.bookAttempt, body)
    case .addUser(let body): w.tagged(Tag.addUser, body)
    case .setCredentials(let body):
      w.tagged(body.layoutVersion == 1 ? Tag.setCredentials : .setConfirmedCredentials, body)
    case .openSession(let body): w.tagged(Tag.openSession, body)
    case .useSession: w.tagged(Tag.useSession)
    case .endSessions(let body): w.tagged(Tag.endSessions, body)
    case .setUser(let body): w.tagged(body.layoutVersion == 1 ? Tag.setUser : .forfeit, body)
    case .setProfile(let user, let profile):
      w.tagged(Tag.setProfile, user)
      w.blob16(clamping: profile)
    case .eraseUser(let user): w.tagged(Tag.eraseUser, user)
    case .setPolicy(let policy):
      w.tagged(policy.layoutVersion == 1 ? Tag.setPolicy : .setPolicyWithChecks, policy)
    case .note(let note): w.tagged(Tag.note, note)
    case .decide(let body): w.tagged(Tag.decide, body)
    case .bookMail(let subject): w.tagged(Tag.bookMail, subject)
    case .noteMailed(let number): w.tagged(Tag.noteMailed, number)
    case .setNotice(let notice):
      w.tagged(Tag.setNotice, notice != nil)
      if let notice { w.write(notice) }
    case .setSecret(let name): w.tagged(Tag.setSecret, name)
    case .reseal(let body): w.tagged(Tag.reseal, body)
    case .addService(let body): w.tagged(Tag.addService, body)
    case .identity(let command): w.tagged(Tag.identity, command)
    case .issueLink(let body): w.tagged(Tag.issueLink, body)
    case .recover(let body): w.tagged(Tag.recover, body)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("user command") as Tag {
    case .bookAttempt: try .bookAttempt(r.read())
    case .addUser: try .addUser(r.read())
    case .setCredentials: try .setCredentials(r.read())
    case .openSession: try .openSession(r.read())
    case .useSession: .useSession
    case .endSessions: try .endSessions(r.read())
    case .setUser: try .setUser(r.read())
    case .forfeit: try .setUser(.decode(&r, version: 2))
    case .setProfile: try .setProfile(r.read(), profile: r.blob16(limit: UserSecrets.profileMax))
    case .eraseUser: try .eraseUser(r.read())
    case .setPolicy: try .setPolicy(r.read())
    case .setPolicyWithChecks: try .setPolicy(.decode(&r, version: 2))
    case .note: try .note(r.read())
    case .decide: try .decide(r.read())
    case .bookMail: try .bookMail(r.read())
    case .noteMailed: try .noteMailed(r.read())
    case .setNotice: try .setNotice(r.bool() ? VenueNotice.decode(&r) : nil)
    case .setSecret: try .setSecret(r.read())
    case .reseal: try .reseal(r.read())
    case .addService: try .addService(r.read())
    case .setConfirmedCredentials: try .setCredentials(.decode(&r, version: 2))
    case .identity: try .identity(r.read())
    case .issueLink: try .issueLink(r.read())
    case .recover: try .recover(r.read())
    }
  }
}
