// PayeeTable: the parts of all address books that `apply` needs.
//
// A payee is identified by 16 bytes of a SHA-256 hash, so it is infeasible to find another address
// that matches it.
// Not here: labels (stored only in rows), adding payees (FundsState+Payees).

import Schema
import Wire

/// Identifies a network, address and tag.
struct PayeeFingerprint {
  private let exact: ShortHash
  private let caseless: ShortHash

  init(_ network: String, _ address: String, _ tag: String) {
    func hash(_ address: String) -> ShortHash {
      ShortHash(SHA256.of("\(network)\n\(address)\n\(tag)".utf8))
    }
    (exact, caseless) = (hash(address), hash(Network.caseless(address)))
  }

  func matches(_ other: PayeeFingerprint, ignoringCase: Bool) -> Bool {
    ignoringCase ? caseless == other.caseless : exact == other.exact
  }
}

/// An entry of an address book.
struct PayeeEntry {
  var number: UInt64
  var fingerprint: PayeeFingerprint
  var usableFrom: Int64
  var holder: [UInt8]
  var hash: UInt128

  init(_ payee: Payee, hash: UInt128) {
    (number, usableFrom, holder) = (payee.number, payee.usableFrom, payee.holder)
    fingerprint = PayeeFingerprint(payee.network, payee.address, payee.tag)
    self.hash = hash
  }
}

struct PayeeTable {
  /// Each account's payees, oldest first.
  private var books: [AccountID: [PayeeEntry]] = [:]

  func count(_ account: AccountID) -> Int { books[account]?.count ?? 0 }

  func find(_ account: AccountID, _ fingerprint: PayeeFingerprint, ignoringCase: Bool)
    -> PayeeEntry?
  {
    books[account]?.first { $0.fingerprint.matches(fingerprint, ignoringCase: ignoringCase) }
  }

  /// Returns an account's payees, oldest first.
  func entries(_ account: AccountID) -> [PayeeEntry] { books[account] ?? [] }

  mutating func add(_ entry: PayeeEntry, to account: AccountID) {
    books[account, default: []].append(entry)
  }

  /// Removes and returns the account's oldest payee, or returns `nil` if it has none.
  mutating func removeFirst(of account: AccountID) -> PayeeEntry? {
    books[account]?.first.flatMap { remove($0.number, from: account) }
  }

  /// Removes and returns the account's payee with this number, or returns `nil` if it does not exist.
  mutating func remove(_ number: UInt64, from account: AccountID) -> PayeeEntry? {
    guard let index = books[account]?.firstIndex(where: { $0.number == number }) else { return nil }
    let entry = books[account]?.remove(at: index)
    if count(account) == 0 { books[account] = nil }
    return entry
  }
}
