// UserList: the in-memory table of users and open sessions.
//
// Invariants: the ordinals of user ids count from 1 without gaps; each account maps to at most one user.
// Not here: locking (Directory), encrypted and hashed secrets (ReadModel+Users), session expiry
// (Engine).

import Schema
import Wire

/// Users and their sessions.
struct UserList: ~Copyable {
  // `Entry` and `Login` cannot be private: code generated for `Slab` refers to them from other
  // files.
  struct Entry {
    var user: User
    /// The newest session, or -1.
    var session: Int32 = -1
  }

  struct Login {
    var session: Session
    /// The same user's previous session, or -1.
    var older: Int32
  }

  private var entries = List<Entry>()
  private var byName = SlotMap()
  private var byAccount = SlotMap()
  private var logins = Slab<Login>()
  private var loginAt = SlotMap()
  private(set) var policy = UserPolicy.standard
  private(set) var notice: VenueNotice?
  private(set) var secret = SecretName.first
  var endedTickets = EndedTickets()
  /// The indexes of users with roles, so that listing them needs no full scan.
  private var staff: [Int32] = []
  /// The indexes of customers who await approval, in ascending order.
  private var waiting: [Int32] = []
  var auditHead: AuditLogHead?
  var auditCut: AuditLogHead?

  // MARK: Lookups

  private func index(of id: UserID) -> Int? {
    let index = Int(SerialID.ordinal(of: id.value)) - 1
    return index >= 0 && index < entries.count && entries[index].user.id == id ? index : nil
  }

  /// Returns the index of the first user above `id`.
  private func firstIndex(after id: UserID?) -> Int {
    (0..<entries.count).partitionPoint { entries[$0].user.id <= id ?? .nobody }
  }

  /// Returns whether a new user can have this id.
  func isNext(_ id: UserID) -> Bool {
    SerialID.isNext(
      id.value, after: entries.count > 0 ? entries[entries.count - 1].user.id.value : 0)
  }

  func user(_ id: UserID) -> User? { index(of: id).map { entries[$0].user } }

  /// Operators and services, in id order.
  var operators: [User] { staff.map { entries[Int($0)].user } }

  func users(named name: ShortHash) -> [User] {
    var (probe, found) = (byName.probe(name.word), [User]())
    while let at = byName.next(&probe) {
      if entries[Int(at)].user.name == name { found.append(entries[Int(at)].user) }
    }
    return found
  }

  func user(owning account: AccountID) -> User? {
    var probe = byAccount.probe(account.value)
    while let at = byAccount.next(&probe) {
      if entries[Int(at)].user.account == account { return entries[Int(at)].user }
    }
    return nil
  }

  func users(after: UserID?, limit: Int) -> [User] {
    let start = firstIndex(after: after)
    let end = start + min(max(0, limit), entries.count - start)
    return (start..<end).map { entries[$0].user }
  }

  func pending(after: UserID?, limit: Int) -> (users: [User], total: Int) {
    let start = Int32(firstIndex(after: after))
    let page = waiting[waiting.partitionPoint { $0 < start }...].prefix(limit)
    return (page.map { entries[Int($0)].user }, waiting.count)
  }

  private func login(_ id: KeyID) -> Int32? {
    var probe = loginAt.probe(id.value)
    while let at = loginAt.next(&probe) { if logins[at].session.id == id { return at } }
    return nil
  }

  func session(_ id: KeyID) -> Session? { login(id).map { logins[$0].session } }

  func sessions(of user: UserID) -> [Session] {
    guard let owner = index(of: user) else { return [] }
    var found: [Session] = []
    var next = entries[owner].session
    while next >= 0 {
      found.append(logins[next].session)
      next = logins[next].older
    }
    return found
  }

  // MARK: Changes

  mutating func fold(_ event: UserEvent) {
    switch event {
    case .userChanged(let user): put(user)
    case .sessionChanged(let session): put(session)
    case .sessionEnded(let id): end(id)
    case .policyChanged(let policy): self.policy = policy
    case .noticeChanged(let notice): self.notice = notice
    case .secretChanged(let name): secret = name
    case .trailCut(let cut): auditCut = cut
    case .recorded(let record):
      auditHead = AuditLogHead(number: record.number, hash: record.hash)
      endedTickets.note(record)
    }
  }

  private mutating func put(_ user: User) {
    guard let at = index(of: user.id) else {
      precondition(isNext(user.id), "user ids must be consecutive")
      let at = Int32(entries.count)
      entries.append(Entry(user: user))
      if user.isOperator { staff.append(at) }
      if user.state == .pending { waiting.append(at) }
      if user.name != .none { byName.insert(user.name.word, at) }
      if user.account != .operator { byAccount.insert(user.account.value, at) }
      return
    }
    if (entries[at].user.state == .pending) != (user.state == .pending) {
      let position = waiting.partitionPoint { $0 < at }
      if user.state == .pending {
        waiting.insert(Int32(at), at: position)
      } else {
        waiting.remove(at: position)
      }
    }
    let old = entries[at].user.name
    entries[at].user = user
    guard old != user.name else { return }
    if old != .none { byName.remove(old.word, Int32(at)) }
    if user.name != .none { byName.insert(user.name.word, Int32(at)) }
  }

  private mutating func put(_ session: Session) {
    if let known = login(session.id) {
      logins[known].session = session
      return
    }
    guard let owner = index(of: session.user) else { return }
    let at = logins.allocate(Login(session: session, older: entries[owner].session))
    entries[owner].session = at
    loginAt.insert(session.id.value, at)
  }

  private mutating func end(_ id: KeyID) {
    guard let at = login(id), let owner = index(of: logins[at].session.user) else { return }
    if entries[owner].session == at {
      entries[owner].session = logins[at].older
    } else {
      var newer = entries[owner].session
      while logins[newer].older != at { newer = logins[newer].older }
      logins[newer].older = logins[at].older
    }
    loginAt.remove(id.value, at)
    logins.release(at)
  }
}
