// PasskeyTable: users' passkeys, and their rows.
//
// Invariants: a user's list has a row only while it is not empty. Each entry has one row of encrypted details.
// Not here: the rules for adding and removing passkeys (UserState+Credentials).

import Schema
import Wire

/// The passkeys of all users. The encrypted details are stored only in rows.
struct PasskeyTable {
  private var lists: [UserID: PasskeyList] = [:]
  /// The hashes of the details rows, in the order of the user's entries.
  private var hashes: [UserID: [UInt128]] = [:]

  subscript(user: UserID) -> PasskeyList { lists[user] ?? PasskeyList() }

  mutating func add(_ new: NewPasskey, to user: User, _ stamp: Int64, _ writer: inout RowWriter) {
    let key = EngineRows.passkeyKey(user.id, user.version)
    hashes[user.id, default: []].append(
      writer.write(key, EngineRows.row(profile: new.sealed), replacing: 0))
    var entry = PasskeyList.Entry(
      number: user.version, addedAt: stamp, usedAt: 0, signCount: new.signCount)
    entry.verifiesUser = new.isUserVerified
    var list = self[user.id]
    list.entries.append(entry)
    store(list, user.id, &writer)
  }

  /// Removes the user's passkey with this number, or all of them if it is `nil`.
  mutating func remove(_ number: UInt32?, of user: UserID, _ writer: inout RowWriter) {
    guard var list = lists[user], var remaining = hashes[user] else { return }
    for index in list.entries.indices.reversed()
    where number == nil || number == list.entries[index].number {
      let key = EngineRows.passkeyKey(user, list.entries.remove(at: index).number)
      writer.delete(key, hash: remaining.remove(at: index))
    }
    hashes[user] = remaining.isEmpty ? nil : remaining
    store(list, user, &writer)
  }

  /// Records an accepted proof. The command that it authorised may have removed the passkey.
  mutating func use(
    _ proof: PasskeyProof, of user: UserID, _ stamp: Int64, _ writer: inout RowWriter
  ) {
    guard var list = lists[user] else { return }
    list.uses += 1
    if let index = list.entries.firstIndex(where: { $0.number == proof.number }) {
      list.entries[index].usedAt = stamp
      list.entries[index].signCount = proof.signCount
      if proof.isUserVerified { list.entries[index].verifiesUser = true }
    }
    store(list, user, &writer)
  }

  private mutating func store(_ list: PasskeyList, _ user: UserID, _ writer: inout RowWriter) {
    let old = lists[user].map { EngineRows.row($0) }
    lists[user] = list.entries.isEmpty ? nil : list
    writer.write(
      EngineRows.passkeyListKey(user), lists[user].map { EngineRows.row($0) }, insteadOf: old)
  }

  /// Loads one row. Rows must arrive in key order, which puts a list before its details.
  mutating func load(_ user: UserID, _ number: UInt32, _ value: [UInt8], hash: UInt128)
    throws(WireError)
  {
    guard number > 0 else {
      lists[user] = try EngineRows.decodePasskeyList(value: value)
      return
    }
    guard value.first == 1 else { throw .invalid("row version") }
    let next = self[user].entries.dropFirst(hashes[user]?.count ?? 0).first
    guard next?.number == number else { throw .invalid("passkey row") }
    hashes[user, default: []].append(hash)
  }

  /// Returns whether each of the user's entries has its details row.
  func isComplete(_ user: UserID) -> Bool { lists[user]?.entries.count == hashes[user]?.count }
}
