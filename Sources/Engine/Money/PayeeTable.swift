// PayeeTable: the address books of all accounts, as far as `apply` decides by them.
//
// What an entry says is known by 16 bytes of a SHA-256: nobody finds an address that is taken for another one.
// Not here: labels (rows alone), who enters addresses (Exchange+Payees).

import Schema
import Wire

/// An entry of an address book.
struct PayeeEntry {
  var number: UInt64
  var mark: ShortHash
  var usableFrom: Int64
  var hash: UInt128

  /// Names network, address and tag.
  static func mark(_ network: String, _ address: String, _ tag: String) -> ShortHash {
    ShortHash(SHA256.of("\(network)\n\(address)\n\(tag)".utf8))
  }
}

struct PayeeTable {
  /// Oldest first.
  private var books: [AccountID: [PayeeEntry]] = [:]

  func count(_ account: AccountID) -> Int { books[account]?.count ?? 0 }

  func find(_ account: AccountID, _ mark: ShortHash) -> PayeeEntry? {
    books[account]?.first { $0.mark == mark }
  }

  /// Returns an account's entries, oldest first.
  func entries(_ account: AccountID) -> [PayeeEntry] { books[account] ?? [] }

  mutating func add(_ entry: PayeeEntry, to account: AccountID) {
    books[account, default: []].append(entry)
  }

  /// Takes the oldest entry out.
  mutating func removeFirst(of account: AccountID) -> PayeeEntry? {
    books[account]?.first.flatMap { remove($0.number, from: account) }
  }

  /// Takes an entry out; `nil`: there is none.
  mutating func remove(_ number: UInt64, from account: AccountID) -> PayeeEntry? {
    guard let index = books[account]?.firstIndex(where: { $0.number == number }) else { return nil }
    let entry = books[account]?.remove(at: index)
    if count(account) == 0 { books[account] = nil }
    return entry
  }
}
