// IdentityTable: the identities at an OpenID Connect provider that are linked to customers, and their rows.
//
// Invariants: an identity belongs to at most one customer, and a customer has at most one identity. Each link has one
// `IdentityOwner` row and one `IdentityDetails` row.
// Not here: the rules for linking and logging in (UserState+Identities).

import Schema
import Wire

/// The linked identities.
struct IdentityTable {
  /// One customer's link. The encrypted details are stored only in their row.
  struct Entry {
    var identity: ShortHash
    var linkedAt: Int64
    /// See `IdentityOwner.usedAt`.
    var usedAt: Int64
    fileprivate var detailsHash: UInt128
  }

  private var entries: [UserID: Entry] = [:]
  private var owners: [ShortHash: UserID] = [:]

  subscript(user: UserID) -> Entry? { entries[user] }

  func owner(of identity: ShortHash) -> UserID? { owners[identity] }

  /// Links an identity. Neither it nor the customer may have a link.
  mutating func add(
    _ identity: ShortHash, _ owner: IdentityOwner, _ details: IdentityDetails,
    _ writer: inout RowWriter
  ) {
    let hash = writer.write(
      EngineRows.identityDetailsKey(owner.user), EngineRows.row(details), replacing: 0)
    let entry = Entry(
      identity: identity, linkedAt: details.linkedAt, usedAt: owner.usedAt, detailsHash: hash)
    insert(entry, owner.user, &writer)
  }

  /// Changes the hash or the last use of the customer's identity, if there is one.
  mutating func update(
    _ user: UserID, _ writer: inout RowWriter, _ change: (inout Entry) -> Void
  ) {
    guard var entry = take(user, &writer) else { return }
    change(&entry)
    insert(entry, user, &writer)
  }

  /// Removes the customer's link, if there is one.
  mutating func remove(_ user: UserID, _ writer: inout RowWriter) {
    guard let entry = take(user, &writer) else { return }
    writer.delete(EngineRows.identityDetailsKey(user), hash: entry.detailsHash)
  }

  private mutating func insert(_ entry: Entry, _ user: UserID, _ writer: inout RowWriter) {
    entries[user] = entry
    owners[entry.identity] = user
    let value = EngineRows.row(IdentityOwner(user: user, usedAt: entry.usedAt))
    writer.write(EngineRows.identityOwnerKey(entry.identity), value, replacing: 0)
  }

  private mutating func take(_ user: UserID, _ writer: inout RowWriter) -> Entry? {
    guard let entry = entries.removeValue(forKey: user) else { return nil }
    owners[entry.identity] = nil
    let key = EngineRows.identityOwnerKey(entry.identity)
    let value = EngineRows.row(IdentityOwner(user: user, usedAt: entry.usedAt))
    writer.delete(key, hash: RowHash.of(key: key, value: value))
    return entry
  }

  mutating func load(
    _ rows: any RowReader, _ users: borrowing UserTable, _ shared: inout SharedState
  ) throws {
    try shared.each(rows, RowKind.identityDetails) { _, key, value, hash throws(WireError) in
      let id = try RowKeys.id64(key, RowKind.identityDetails)
      let details = try EngineRows.decodeIdentityDetails(value: value)
      guard users.index(of: UserID(id)) != nil else { throw .invalid("identity row") }
      entries[UserID(id)] = Entry(
        identity: .none, linkedAt: details.linkedAt, usedAt: 0, detailsHash: hash)
    }
    try shared.each(rows, RowKind.identityOwner) { _, key, value, _ throws(WireError) in
      var k = ByteReader(key)
      try k.keyStart(RowKind.identityOwner)
      let identity = ShortHash(bits: try k.u128())
      try k.finish()
      let owner = try EngineRows.decodeIdentityOwner(value: value)
      guard var entry = entries[owner.user], entry.identity == .none, identity != .none else {
        throw .invalid("identity row")
      }
      (entry.identity, entry.usedAt) = (identity, owner.usedAt)
      entries[owner.user] = entry
      owners[identity] = owner.user
    }
    guard owners.count == entries.count else { throw WireError.invalid("identity row") }
  }
}
