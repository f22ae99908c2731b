// AccountRegister: a node's single in-memory copy of the account and API key definitions.
//
// The engine writes the definitions and rereads them on change; other threads read them to
// authenticate requests. A second copy would cost 300 MiB per million keys.
// Invariants: only one thread writes. A reader sees a complete definition as of the writer's
// applied index. The lock is held for at most `partMax` definitions, so bulk reads do not stall the
// engine.
// Not here: the memory layout (AccountList), state used for orders (Engine's AccountTable).

import Synchronization

/// An API key that a request can pass on without copying its strings and arrays.
package final class SharedKey: Sendable {
  package let info: KeyInfo

  package init(_ info: KeyInfo) { self.info = info }
}

/// A thread-safe store of accounts and API keys. Each method holds the lock only briefly.
public final class AccountRegister: Sendable {
  private static let partMax = 64

  private let list = Mutex(AccountList())

  public init() {}

  /// Returns the account with this id.
  public func account(_ id: AccountID) -> AccountInfo? { list.withLock { $0.account(id) } }

  /// Returns the account with this name.
  public func account(named name: String) -> AccountInfo? {
    list.withLock { $0.account(named: name) }
  }

  /// Returns up to `limit` accounts in id order, starting after `after` if it is given.
  public func accounts(after: AccountID?, limit: Int) -> [AccountInfo] {
    var found: [AccountInfo] = []
    while found.count < limit {
      let part = min(Self.partMax, limit - found.count)
      let next = list.withLock { $0.accounts(after: found.last?.id ?? after, limit: part) }
      if next.isEmpty { break }
      found += next
    }
    return found
  }

  /// Returns the ids of the account's sub-accounts, in order.
  package func subAccounts(of main: AccountID) -> [AccountID] {
    list.withLock { $0.subAccounts[main] ?? [] }
  }

  /// Returns the id of the customer account with this `SerialID` ordinal.
  package func accountID(ordinal: UInt64) -> AccountID? {
    list.withLock { $0.accountID(ordinal: ordinal) }
  }

  /// Returns the key with the lowest id above `id`.
  package func nextKey(after id: KeyID) -> KeyInfo? { list.withLock { $0.nextKey(after: id) } }

  /// Returns the key with this id.
  public func key(_ id: KeyID) -> KeyInfo? { list.withLock { $0.key(id) } }

  /// Returns the key with this API key string, even if it is revoked.
  public func key(named apiKey: String) -> KeyInfo? { key(named: Array(apiKey.utf8)[...])?.info }

  package func key(named apiKey: ArraySlice<UInt8>) -> SharedKey? {
    list.withLock { list in apiKey.withUnsafeBytes { list.key(named: $0) } }
  }

  /// Returns all keys of the account in id order, including revoked ones.
  ///
  /// - Complexity: O(keys of the account).
  public func keys(of account: AccountID) -> [KeyInfo] {
    var found: [KeyInfo] = []
    while true {
      let next = list.withLock {
        $0.keys(of: account, before: found.last?.id, limit: Self.partMax)
      }
      if next.isEmpty { return found.reversed() }
      found += next
    }
  }

  /// Returns the account's row value exactly as it was stored.
  public func row(of account: AccountID) -> [UInt8]? { list.withLock { $0.row(of: account) } }

  /// Returns the key's row value exactly as it was stored.
  public func row(of key: KeyID) -> [UInt8]? { list.withLock { $0.row(of: key) } }

  /// Adds or replaces an account. `row` is its encoded row value.
  public func put(_ info: AccountInfo, row: [UInt8]) { list.withLock { $0.put(info, row: row) } }

  /// Adds or replaces a key. `row` is its encoded row value.
  public func put(_ info: KeyInfo, row: [UInt8]) { list.withLock { $0.put(info, row: row) } }
}
