// PeopleCommand: the binary encoding of user commands.
//
// Raw values are replicated: add new ones, but never renumber.
// Invariant: decoding never traps, and rejects out-of-range values.
// Not here: framing (CommandCodec), rows (UserRows).

import Wire

enum PeopleCodec {
  private enum Kind: UInt8 {
    case bookAttempt = 1
    case addPerson = 2
    case addService = 18
    case setCredentials = 3
    /// `setCredentials` followed by its `confirmedStep`.
    case setConfirmedCredentials = 21
    case openSession = 4
    case useSession = 5
    case endSessions = 6
    case setPerson = 7
    case setProfile = 8
    case erasePerson = 9
    case setPolicy = 10
    case note = 11
    case decide = 12
    case bookMail = 13
    case noteMailed = 14
    case setNotice = 15
    case setSecret = 16
    case reseal = 17
  }

  static func encode(_ command: PeopleCommand, into w: inout ByteWriter) {
    switch command {
    case .bookAttempt(let book):
      w.u8(Kind.bookAttempt.rawValue)
      w.shortHash(book.subject)
      w.u64(book.session.value)
    case .addPerson(let add):
      w.u8(Kind.addPerson.rawValue)
      encode(add, into: &w)
    case .addService(let add):
      w.u8(Kind.addService.rawValue)
      encode(add, into: &w)
    case .setCredentials(let set): encode(set, into: &w)
    case .openSession(let open):
      w.u8(Kind.openSession.rawValue)
      encode(open, into: &w)
    case .useSession: w.u8(Kind.useSession.rawValue)
    case .endSessions(let end):
      w.u8(Kind.endSessions.rawValue)
      encode(end, into: &w)
    case .setPerson(let set):
      w.u8(Kind.setPerson.rawValue)
      w.u64(set.person.value)
      encode(set.change, into: &w)
      w.text(set.note)
    case .setProfile(let person, let profile):
      w.u8(Kind.setProfile.rawValue)
      w.u64(person.value)
      w.blob16(profile)
    case .erasePerson(let person):
      w.u8(Kind.erasePerson.rawValue)
      w.u64(person.value)
    case .setPolicy(let policy):
      w.u8(Kind.setPolicy.rawValue)
      w.policy(policy)
    case .note(let note):
      w.u8(Kind.note.rawValue)
      w.auditNote(note)
    case .decide(let decide):
      w.u8(Kind.decide.rawValue)
      w.u64(decide.proposal)
      w.bool(decide.agrees)
    case .bookMail(let subject):
      w.u8(Kind.bookMail.rawValue)
      w.shortHash(subject)
    case .noteMailed(let number):
      w.u8(Kind.noteMailed.rawValue)
      w.u64(number)
    case .setNotice(let notice):
      w.u8(Kind.setNotice.rawValue)
      w.bool(notice != nil)
      if let notice { w.notice(notice) }
    case .setSecret(let name):
      w.u8(Kind.setSecret.rawValue)
      w.u32(name.value)
    case .reseal(let reseal):
      w.u8(Kind.reseal.rawValue)
      w.reseal(reseal)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> PeopleCommand {
    guard let kind = Kind(rawValue: try r.u8()) else { throw .invalid("people command") }
    switch kind {
    case .bookAttempt:
      var book = BookAttempt(subject: try r.shortHash())
      book.session = KeyID(try r.u64())
      return .bookAttempt(book)
    case .addPerson: return .addPerson(try addPerson(&r))
    case .addService: return .addService(try addService(&r))
    case .setCredentials, .setConfirmedCredentials:
      return .setCredentials(try setCredentials(&r, hasStep: kind == .setConfirmedCredentials))
    case .openSession: return .openSession(try openSession(&r))
    case .useSession: return .useSession
    case .endSessions:
      let person = PersonID(try r.u64())
      switch try r.u8() {
      case 0: return .endSessions(EndSessions(person: person, which: .all))
      case 1: return .endSessions(EndSessions(person: person, which: .one(KeyID(try r.u64()))))
      case 2: return .endSessions(EndSessions(person: person, which: .allBut(KeyID(try r.u64()))))
      default: throw .invalid("sessions")
      }
    case .setPerson:
      return .setPerson(
        SetPerson(
          person: PersonID(try r.u64()), change: try change(&r),
          note: try r.text(limit: CommandCodec.Limit.address)))
    case .setProfile:
      return .setProfile(
        PersonID(try r.u64()), profile: try r.blob16(limit: PersonSecrets.profileMax))
    case .erasePerson: return .erasePerson(PersonID(try r.u64()))
    case .setPolicy: return .setPolicy(try r.policy())
    case .note: return .note(try r.auditNote())
    case .decide: return .decide(Decide(proposal: try r.u64(), agrees: try r.bool()))
    case .bookMail: return .bookMail(try r.shortHash())
    case .noteMailed: return .noteMailed(try r.u64())
    case .setNotice: return .setNotice(try r.bool() ? try r.notice() : nil)
    case .setSecret: return .setSecret(SecretName(try r.u32()))
    case .reseal: return .reseal(try r.reseal())
    }
  }

  // MARK: Parts

  private static func encode(_ add: AddPerson, into w: inout ByteWriter) {
    switch add.owner {
    case .none: w.u8(0)
    case .newAccount: w.u8(1)
    case .account(let account):
      w.u8(2)
      w.u64(account.value)
    }
    w.u8(add.state.rawValue)
    w.u16(add.roles.rawValue)
    w.u8(add.level)
    w.u32(add.secret.value)
    w.shortHash(add.name)
    w.secrets(add.secrets)
    w.blob16(add.profile)
  }

  private static func addPerson(_ r: inout ByteReader) throws(WireError) -> AddPerson {
    let owner: AddPerson.Owner
    switch try r.u8() {
    case 0: owner = .none
    case 1: owner = .newAccount
    case 2: owner = .account(AccountID(try r.u64()))
    default: throw .invalid("owner")
    }
    return AddPerson(
      owner: owner, state: try r.personState(), roles: Roles(rawValue: try r.u16()),
      level: try r.u8(), secret: SecretName(try r.u32()), name: try r.shortHash(),
      secrets: try r.secrets(), profile: try r.blob16(limit: PersonSecrets.profileMax))
  }

  private static func encode(_ add: AddService, into w: inout ByteWriter) {
    encode(add.person, into: &w)
    w.shortHash(add.token)
    w.addressRanges(add.addresses)
    w.blob16(add.device)
  }

  private static func addService(_ r: inout ByteReader) throws(WireError) -> AddService {
    AddService(
      person: try addPerson(&r), token: try r.shortHash(), addresses: try r.addressRanges(),
      device: try r.blob16(limit: AuditNote.sealedMax))
  }

  private static func encode(_ set: SetCredentials, into w: inout ByteWriter) {
    w.u8((set.confirmedStep == 0 ? Kind.setCredentials : .setConfirmedCredentials).rawValue)
    w.u64(set.person.value)
    w.u32(set.version)
    w.u32(set.secret.value)
    switch set.change {
    case .password(let secrets):
      w.u8(1)
      w.secrets(secrets)
    case .factor(let secrets):
      w.u8(2)
      w.secrets(secrets)
    case .codes(let secrets):
      w.u8(3)
      w.secrets(secrets)
    case .name(let name, let profile, let before):
      w.u8(4)
      w.shortHash(name)
      w.blob16(profile)
      w.blob16(before)
    }
    if set.confirmedStep != 0 { w.i64(set.confirmedStep) }
  }

  private static func setCredentials(
    _ r: inout ByteReader, hasStep: Bool
  ) throws(WireError) -> SetCredentials {
    var set = SetCredentials(
      person: PersonID(try r.u64()), version: try r.u32(), secret: SecretName(try r.u32()),
      change: try credentials(&r))
    guard hasStep else { return set }
    set.confirmedStep = try r.i64()
    guard set.confirmedStep > 0 else { throw .invalid("confirmed time step") }
    return set
  }

  private static func credentials(
    _ r: inout ByteReader
  ) throws(WireError) -> SetCredentials.Change {
    switch try r.u8() {
    case 1: .password(try r.secrets())
    case 2: .factor(try r.secrets())
    case 3: .codes(try r.secrets())
    case 4:
      .name(
        try r.shortHash(), profile: try r.blob16(limit: PersonSecrets.profileMax),
        before: try r.blob16(limit: AuditNote.sealedMax))
    default: throw .invalid("credentials")
    }
  }

  private static func encode(_ end: EndSessions, into w: inout ByteWriter) {
    w.u64(end.person.value)
    switch end.which {
    case .all: w.u8(0)
    case .one(let id):
      w.u8(1)
      w.u64(id.value)
    case .allBut(let id):
      w.u8(2)
      w.u64(id.value)
    }
  }

  private static func encode(_ open: OpenSession, into w: inout ByteWriter) {
    w.u64(open.person.value)
    w.proof(open.proof)
    w.u8(open.scope.rawValue)
    w.shortHash(open.token)
    w.blob16(open.device)
    w.shortHash(open.subject)
    w.u64(open.replaced.value)
  }

  private static func openSession(_ r: inout ByteReader) throws(WireError) -> OpenSession {
    OpenSession(
      person: PersonID(try r.u64()), proof: try r.proof(), scope: try r.sessionScope(),
      token: try r.shortHash(), device: try r.blob16(limit: AuditNote.sealedMax),
      subject: try r.shortHash(), replaced: KeyID(try r.u64()))
  }

  private static func encode(_ change: SetPerson.Change, into w: inout ByteWriter) {
    switch change {
    case .state(let state):
      w.u8(1)
      w.u8(state.rawValue)
    case .roles(let roles):
      w.u8(2)
      w.u16(roles.rawValue)
    case .level(let level, let ends):
      w.u8(3)
      w.u8(level)
      w.u16(ends)
    case .heldUntil(let time):
      w.u8(4)
      w.i64(time)
    case .isWatched(let isWatched):
      w.u8(5)
      w.bool(isWatched)
    case .factorEnds(let ends):
      w.u8(6)
      w.bool(ends)
    }
  }

  private static func change(_ r: inout ByteReader) throws(WireError) -> SetPerson.Change {
    switch try r.u8() {
    case 1: .state(try r.personState())
    case 2: .roles(Roles(rawValue: try r.u16()))
    case 3: .level(try r.u8(), ends: try r.u16())
    case 4: .heldUntil(try r.i64())
    case 5: .isWatched(try r.bool())
    case 6: .factorEnds(try r.bool())
    default: throw .invalid("change of a person")
    }
  }
}
