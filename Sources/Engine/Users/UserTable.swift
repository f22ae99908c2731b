// UserTable: users and open sessions in the engine's memory.
//
// Invariants: the ordinals of users count from 1 without gaps. Each account belongs to at most one user, and so
// does each login name, apart from former customers. Only users who can log in have sessions, at most
// `sessionsPerUser` each.
// Not here: secrets (stored only in rows, with just their row hashes in memory), authorisation
// (UserState+Authorisation).

import Schema
import Wire

/// A user and the head of their session list.
struct UserEntry {
  var user: User
  /// The newest session, or -1.
  var newestSession: Int32 = -1
  var sessionCount: Int32 = 0
}

/// An open session. Sessions that can expire are linked in the order in which they were opened.
struct SessionEntry {
  var session: Session
  /// The user's next older session, or -1.
  var older: Int32
  var next: Int32 = -1
  var previous: Int32 = -1
}

/// The table of all users and their open sessions.
struct UserTable: ~Copyable {
  static let countMax = 4_000_000
  static let sessionsMax = 4_000_000
  static let sessionsPerUser: Int32 = 10
  /// The maximum number of expired sessions removed each time a session is opened.
  static let evictionsPerSession = 16

  private(set) var entries = List<UserEntry>()
  /// The hashes of each user's secrets row and profile row, or 0 if the row is absent.
  var secretsHashes = List<UInt128>()
  var profileHashes = List<UInt128>()
  private(set) var ids = SerialIDs()
  private var named = SlotMap()
  private(set) var sessions = Slab<SessionEntry>()
  private var sessionAt = SlotMap()
  /// The slots of the oldest and newest session that can expire, or -1.
  private(set) var oldest: Int32 = -1
  private var newest: Int32 = -1
  /// The indexes of all operators and services, in id order.
  private(set) var operators: [Int32] = []
  /// Customers who are closed but not yet erased, in id order.
  private(set) var closed: [Int32] = []

  var count: Int { entries.count }
  var sessionCount: Int { sessions.used }
  var nextUser: UserID { UserID(ids[nextOrdinal]) }
  private var nextOrdinal: UInt64 { UInt64(count) + 1 }

  // MARK: Users

  func index(of id: UserID) -> Int32? {
    ids.ordinal(of: id.value, in: 1..<nextOrdinal).map { Int32($0 - 1) }
  }

  /// Gives this epoch to all new users.
  mutating func start(epoch: UInt32) {
    ids.start(at: SerialID.id(epoch: epoch, ordinal: nextOrdinal))
  }

  /// Makes a stored id the next one. Returns `false` if it cannot follow the last.
  mutating func continues(with id: UserID) -> Bool { ids.load(id.value, ordinal: nextOrdinal) }

  subscript(index: Int32) -> User { entries[Int(index)].user }

  func users(named name: ShortHash) -> [User] {
    guard name != .none else { return [] }
    var (probe, found) = (named.probe(name.word), [User]())
    while let at = named.next(&probe) { if self[at].name == name { found.append(self[at]) } }
    return found
  }

  func user(named name: ShortHash) -> User? { User.current(among: users(named: name)) }

  /// Returns whether `user` may take this login name.
  func isAvailable(_ name: ShortHash, to user: UserID, at behaviour: UInt32) -> Bool {
    User.holder(among: users(named: name).filter { $0.id != user }, at: behaviour) == nil
  }

  /// Adds a user, whose id must be `nextUser`.
  mutating func add(_ user: User) {
    precondition(user.id == nextUser, "user ids must be consecutive")
    let index = Int32(count)
    entries.append(UserEntry(user: user))
    secretsHashes.append(0)
    profileHashes.append(0)
    if user.name != .none { named.insert(user.name.word, index) }
    if user.isOperator { operators.append(index) }
    if user.isFormerCustomer { closed.append(index) }
  }

  mutating func change(_ index: Int32, _ user: User) {
    let old = self[index]
    entries[Int(index)].user = user
    if old.isFormerCustomer != user.isFormerCustomer {
      let place = closed.partition(index)
      if user.isFormerCustomer {
        closed.insert(index, at: place)
      } else {
        closed.remove(at: place)
      }
    }
    if old.name != user.name {
      if old.name != .none { named.remove(old.name.word, index) }
      if user.name != .none { named.insert(user.name.word, index) }
    }
  }

  // MARK: Sessions

  func session(_ id: KeyID) -> Int32? {
    var probe = sessionAt.probe(id.value)
    while let at = sessionAt.next(&probe) { if sessions[at].session.id == id { return at } }
    return nil
  }

  mutating func add(_ session: Session) {
    guard let owner = index(of: session.user) else {
      preconditionFailure("the session's user does not exist")
    }
    let at = sessions.allocate(
      SessionEntry(session: session, older: entries[Int(owner)].newestSession))
    entries[Int(owner)].newestSession = at
    entries[Int(owner)].sessionCount += 1
    sessionAt.insert(session.id.value, at)
    guard session.scope.life != nil else { return }
    sessions[at].previous = newest
    if newest >= 0 { sessions[newest].next = at } else { oldest = at }
    newest = at
  }

  mutating func use(_ slot: Int32, at stamp: Int64) { sessions[slot].session.usedAt = stamp }

  mutating func remove(session slot: Int32) {
    let entry = sessions[slot]
    guard let owner = index(of: entry.session.user).map(Int.init) else {
      preconditionFailure("the session's user does not exist")
    }
    if entries[owner].newestSession == slot {
      entries[owner].newestSession = entry.older
    } else {
      var newer = entries[owner].newestSession
      while sessions[newer].older != slot { newer = sessions[newer].older }
      sessions[newer].older = entry.older
    }
    entries[owner].sessionCount -= 1
    sessionAt.remove(entry.session.id.value, slot)
    sessions.release(slot)
    guard entry.session.scope.life != nil else { return }
    if entry.previous >= 0 {
      sessions[entry.previous].next = entry.next
    } else {
      oldest = entry.next
    }
    if entry.next >= 0 {
      sessions[entry.next].previous = entry.previous
    } else {
      newest = entry.previous
    }
  }

  /// Returns the user's session that expires first, normally the least recently used one.
  func firstToExpire(of user: Int32) -> Int32? {
    func priority(_ slot: Int32) -> (Int64, Int64) {
      (sessions[slot].session.end, sessions[slot].session.usedAt)
    }
    var found: Int32?
    var slot = entries[Int(user)].newestSession
    while slot >= 0 {
      // On a tie, prefer the oldest.
      if found.map({ priority(slot) <= priority($0) }) ?? true { found = slot }
      slot = sessions[slot].older
    }
    return found
  }
}

extension [Int32] {
  /// Returns the position at which `index` is, or would be inserted, in a sorted array.
  fileprivate func partition(_ index: Int32) -> Int {
    partitionPoint { $0 < index }
  }
}
