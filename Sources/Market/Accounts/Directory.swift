// Directory: looks up accounts, API keys, users and sessions by id or name.
//
// All threads share one table that is updated in place, which avoids copying millions of accounts.
// Readers see changes immediately, even through an older catalog. On a node, accounts and keys are
// shared with the engine and may be slightly ahead of the rest.
// Invariant: ids increase, so each list is in id order.
// Not here: balances and encrypted user data (ReadModel), permission to make changes (Engine).

import Schema
import Synchronization
import Wire

/// Accounts, keys, users and sessions. Thread-safe: each method holds a lock for a single lookup.
public final class Directory: Sendable {
  private let register: AccountRegister
  /// Whether `register` is shared with the engine, which then updates it. Otherwise the publisher
  /// updates it.
  private let isShared: Bool
  private let list = Mutex(UserList())
  /// The newest key that the publisher has seen. Later keys stay hidden, so that their holders
  /// cannot read state from before the key was created.
  private let newestKey = Atomic<UInt64>(0)

  /// Creates a directory that shares the engine's register `accounts`, or keeps its own if that is
  /// `nil`.
  init(accounts: AccountRegister?) {
    register = accounts ?? AccountRegister()
    isShared = accounts != nil
  }

  // MARK: Accounts and keys

  /// Returns the account with this id.
  public func account(_ id: AccountID) -> AccountInfo? {
    register.account(id)
  }

  /// Returns the account with this name.
  public func account(named name: String) -> AccountInfo? {
    register.account(named: name)
  }

  /// Returns the ids of the account's sub-accounts, in order.
  public func subAccounts(of main: AccountID) -> [AccountID] { register.subAccounts(of: main) }

  /// Returns the id of the customer account with this `SerialID` ordinal.
  func accountID(ordinal: UInt64) -> AccountID? { register.accountID(ordinal: ordinal) }

  /// Returns the key with the lowest id above `id`.
  package func nextKey(after id: KeyID) -> KeyInfo? { register.nextKey(after: id) }

  /// Returns the key with this id.
  public func key(_ id: KeyID) -> KeyInfo? { register.key(id) }

  /// Returns the key with this `X-MBX-APIKEY` value, even if it is revoked.
  public func key(named apiKey: String) -> KeyInfo? { key(named: Array(apiKey.utf8)[...])?.info }

  package func key(named apiKey: ArraySlice<UInt8>) -> SharedKey? {
    guard let key = register.key(named: apiKey),
      key.info.id.value <= newestKey.load(ordering: .acquiring)
    else { return nil }
    return key
  }

  /// Returns up to `limit` accounts in id order, starting after `after` if it is given.
  public func accounts(after: AccountID?, limit: Int) -> [AccountInfo] {
    register.accounts(after: after, limit: limit)
  }

  /// Returns all keys of the account in id order, including revoked ones. O(keys of the account).
  public func keys(of account: AccountID) -> [KeyInfo] {
    register.keys(of: account)
  }

  // MARK: Users and sessions

  /// Returns the user with this id.
  public func user(_ id: UserID) -> User? { list.withLock { $0.user(id) } }

  /// Returns the user with the lowest id above `id`.
  package func nextUser(after id: UserID) -> User? { users(after: id, limit: 1).first }

  /// Returns the users whose login name has this keyed hash. All but one are former customers.
  public func users(named name: ShortHash) -> [User] {
    list.withLock { $0.users(named: name) }
  }

  /// Returns the account's owner; `nil` for operator-managed accounts and sub-accounts.
  public func user(owning account: AccountID) -> User? {
    list.withLock { $0.user(owning: account) }
  }

  /// Returns up to `limit` users in id order, starting after `after` if it is given.
  public func users(after: UserID?, limit: Int) -> [User] {
    list.withLock { $0.users(after: after, limit: limit) }
  }

  /// Returns a page of the customers who await approval, in id order, and their total number.
  public func pending(after: UserID?, limit: Int) -> (users: [User], total: Int) {
    list.withLock { $0.pending(after: after, limit: limit) }
  }

  /// Returns a session that has not been ended. The caller must check `Session.end` for expiry.
  public func session(_ id: KeyID) -> Session? { list.withLock { $0.session(id) } }

  /// Returns a user's sessions, newest first.
  public func sessions(of user: UserID) -> [Session] {
    list.withLock { $0.sessions(of: user) }
  }

  /// Returns whether an audit record with these details has ended a console ticket.
  package func hasEnded(ticket details: String, issuedAt: Int64) -> Bool {
    list.withLock { $0.endedTickets.contains(details, issuedAt: issuedAt) }
  }

  /// Operators and services, in id order.
  public var operators: [User] { list.withLock { $0.operators } }

  /// The user policy.
  public var policy: UserPolicy { list.withLock { $0.policy } }
  /// The notice shown to all customers. It may have expired.
  public var notice: VenueNotice? { list.withLock { $0.notice } }

  /// Identifies the cluster secret that encrypts stored values.
  public var secret: SecretName { list.withLock { $0.secret } }

  /// The head of the audit log; `nil` if it has no records.
  public var auditHead: AuditLogHead? { list.withLock { $0.auditHead } }

  /// The last audit record removed by retention; `nil` if none has been removed.
  public var auditCut: AuditLogHead? { list.withLock { $0.auditCut } }

  // MARK: Changes, by the publisher only

  func put(_ info: AccountInfo) {
    if !isShared { register.put(info, row: EngineRows.row(info)) }
  }

  func put(_ info: KeyInfo) {
    if !isShared { register.put(info, row: EngineRows.row(info)) }
    newestKey.max(info.id.value, ordering: .releasing)
  }

  func fold(_ event: UserEvent) { list.withLock { $0.fold(event) } }

  /// Reads the engine's stored definitions.
  func load(_ rows: any RowReader) throws {
    let (keys, end) = (EngineRows.keyPrefix, RowKey.after(EngineRows.keyPrefix))
    if isShared {
      let newest = try rows.collect(
        from: keys, upTo: end, reverse: true, limit: 1, EngineRows.decodeKey)
      for key in newest { put(key) }
    } else {
      try rows.each(EngineRows.accountPrefix, EngineRows.decodeAccount) { put($0) }
      try rows.each(keys, EngineRows.decodeKey) { put($0) }
    }
    try rows.each(EngineRows.userPrefix, EngineRows.decodeUser) { user throws(WireError) in
      guard list.withLock({ $0.isNext(user.id) }) else { throw .invalid("person row") }
      fold(.userChanged(user))
    }
    try rows.each(EngineRows.sessionPrefix, EngineRows.decodeSession) { fold(.sessionChanged($0)) }
    if let policy = try rows.row(EngineRows.policyKey) {
      fold(.policyChanged(try EngineRows.decodePolicy(value: policy)))
    }
    if let notice = try rows.row(EngineRows.noticeKey) {
      fold(.noticeChanged(try EngineRows.decodeNotice(value: notice)))
    }
    if let secret = try rows.row(EngineRows.secretKey) {
      fold(.secretChanged(try EngineRows.decodeSecret(value: secret)))
    }
    let ended = try rows.auditRecords(
      of: .endedTickets, from: 0, upTo: .max, limit: EndedTickets.countMax)
    list.withLock { list in for record in ended.reversed() { list.endedTickets.note(record) } }
    if let trail = try rows.row(EngineRows.trailKey) {
      let (head, _, cut) = try EngineRows.decodeTrail(value: trail)
      list.withLock { list in
        list.auditHead = head
        if cut.number > 0 { list.auditCut = cut }
      }
    }
  }
}
