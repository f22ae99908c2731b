// SearchIndex: finds accounts by blockchain address, transaction id, or their owner's name or former login.
//
// The index holds only 64-bit fingerprints, in memory, so it has no stored format and keeps no
// readable personal data. It stays empty until the first search on a node. Each search then reads a
// bounded slice of the stored rows until all are indexed, and events keep the index current.
// Invariant: nothing that is replicated or stored depends on it.
// Not here: decrypting names, and checking that a name still matches (Admin).

import Schema
import Wire

/// The in-memory index of one read model.
struct SearchIndex {
  /// The maximum number of accounts per term. Shared addresses and common names have more.
  static let accountsPerTermMax = 50
  /// The number of rows and of profiles that one search indexes, each a few milliseconds of work.
  static let rowsPerSlice = 4_000
  static let profilesPerSlice = 500

  /// A range of stored rows that is not indexed yet.
  fileprivate struct Unread {
    var from: [UInt8]
    let prefix: [UInt8]
  }

  /// Most terms have one account, which is kept apart to save an array for each.
  private var first = SortedMap<UInt64, AccountID>()
  private var others: [UInt64: [AccountID]] = [:]
  fileprivate var isStarted = false
  fileprivate var unread = [
    EngineRows.addressPrefix, EngineRows.depositPrefix, EngineRows.withdrawalPrefix,
  ].map { Unread(from: $0, prefix: $0) }
  /// The last user whose name is indexed.
  fileprivate var lastNamed: UserID?
  /// Users whose profile changed after it was indexed.
  fileprivate var renamed: [UserID] = []
  /// The last audit record that was searched for former logins.
  fileprivate var lastRecord: UInt64 = 0

  mutating func note(_ event: Event) {
    guard isStarted else { return }
    switch event {
    case .funds(.addressTaken(let address)): add(address)
    case .funds(.depositChanged(let deposit)): add(deposit)
    case .withdrawalChanged(let withdrawal): add(withdrawal)
    case .users(.recorded(let record)) where record.note.action == "person.profile":
      renamed.append(record.note.subject)
      // Starting again bounds the list on a node where searches are rare.
      if renamed.count > Self.profilesPerSlice { (renamed, lastNamed) = ([], nil) }
    default: break
    }
  }

  fileprivate mutating func add(_ address: DepositAddress) {
    add(.address, address.address, address.account)
  }

  fileprivate mutating func add(_ deposit: Deposit) {
    add(.transaction, deposit.transaction, deposit.account)
  }

  fileprivate mutating func add(_ withdrawal: Withdrawal) {
    add(.address, withdrawal.address, withdrawal.account)
    add(.transaction, withdrawal.hashOnChain, withdrawal.account)
  }

  fileprivate mutating func add(_ kind: SearchTerm, _ text: String, _ account: AccountID) {
    guard !text.isEmpty, account >= .firstCustomer else { return }
    let term = kind.fingerprint(text)
    guard let known = first[term] else {
      first.set(term, account)
      return
    }
    let more = others[term] ?? []
    guard known != account, more.count + 1 < Self.accountsPerTermMax, !more.contains(account) else {
      return
    }
    others[term] = more + [account]
  }

  fileprivate func accounts(_ kind: SearchTerm, _ text: String) -> [AccountID] {
    let term = kind.fingerprint(text)
    return first[term].map { [$0] + (others[term] ?? []) } ?? []
  }
}

/// The kinds of text that the index holds.
public enum SearchTerm: UInt8, Sendable {
  /// A deposit address, or the destination of a withdrawal.
  case address
  case transaction
  case name
  case formerLogin

  /// Ignores case and a leading `0x`, which block explorers and wallets write differently.
  fileprivate func fingerprint(_ text: String) -> UInt64 {
    let plain = self == .name ? text : TransactionID.normalised(text).lowercased()
    return UInt64(truncatingIfNeeded: RowHash.chained(key: [rawValue], value: Array(plain.utf8)))
  }
}

extension ReadModel {
  /// Returns up to 50 accounts that are indexed under `text`, in the order of indexing.
  public func accounts(matching kind: SearchTerm, _ text: String) -> [AccountID] {
    search.accounts(kind, text)
  }

  /// Indexes the next slice of the stored state, and returns whether the index is complete. `names`
  /// returns the terms under which a customer is found.
  public func extendSearchIndex(names: (User) throws -> [String]) throws -> Bool {
    guard try indexRows() else { return false }
    let next = catalog.directory.users(
      after: search.lastNamed, limit: SearchIndex.profilesPerSlice)
    for user in search.renamed.compactMap(catalog.directory.user) + next
    where !user.isOperator {
      for name in try names(user) { search.add(.name, name, user.account) }
    }
    search.renamed = []
    search.lastNamed = next.last?.id ?? search.lastNamed
    return next.count < SearchIndex.profilesPerSlice
  }

  /// Indexes the former logins in the next slice of the audit log. Returns whether no records are left.
  package func indexFormerLogins(_ login: (AuditRecord) throws -> String?) throws -> Bool {
    let slice = try records(after: search.lastRecord, limit: SearchIndex.rowsPerSlice)
    for record in slice {
      guard let name = try login(record), let user = catalog.directory.user(record.note.subject)
      else { continue }
      search.add(.formerLogin, name, user.account)
    }
    search.lastRecord = slice.last?.number ?? search.lastRecord
    return slice.count < SearchIndex.rowsPerSlice
  }

  /// Indexes a slice of addresses, deposits and withdrawals. Returns whether none are left.
  package func indexRows() throws -> Bool {
    search.isStarted = true
    var budget = SearchIndex.rowsPerSlice
    while let range = search.unread.last {
      let slice = try rows.collect(
        from: range.from, upTo: RowKey.after(range.prefix), reverse: false, limit: budget
      ) { key, value throws(WireError) in (key: key, value: value) }
      for (key, value) in slice {
        switch range.prefix {
        case EngineRows.addressPrefix:
          search.add(try EngineRows.decodeAddress(key: key, value: value))
        case EngineRows.depositPrefix:
          search.add(try EngineRows.decodeDeposit(key: key, value: value))
        default: search.add(try EngineRows.decodeWithdrawal(key: key, value: value))
        }
      }
      if let last = slice.last, slice.count == budget {
        // Appending a zero byte gives the smallest greater key.
        search.unread[search.unread.count - 1].from = last.key + [0]
        return false
      }
      budget -= slice.count
      search.unread.removeLast()
    }
    return true
  }
}
