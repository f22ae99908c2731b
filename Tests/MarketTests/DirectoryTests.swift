// DirectoryTests: accounts and keys, folded from events.

import Market
import Schema
import Testing
import Wire

@Suite struct DirectoryTests {
  private func account(_ id: UInt64) -> AccountInfo {
    AccountInfo(
      id: AccountID(id), name: "account \(id)", permissions: .trade, limits: .standard,
      createdAt: 5)
  }

  private func key(_ id: UInt64, of account: UInt64) -> KeyInfo {
    KeyInfo(
      id: KeyID(id), account: AccountID(account), apiKey: "key \(id)", sealedSecret: [1],
      permissions: .trade, revoked: false, createdAt: 5)
  }

  @Test func `accounts and keys, including revoked keys, are found through every copy`() {
    var catalog = Catalog()
    let copy = catalog
    let alice = account(1001)
    var alicesKey = key(7, of: 1001)
    // Account and key events do not change the catalog, so it need not be copied.
    let changes = [catalog.fold(.accountChanged(alice)), catalog.fold(.keyChanged(alicesKey))]
    #expect(changes == [false, false])
    let directory = copy.directory
    #expect(directory.account(named: "account 1001") == alice)
    #expect(directory.account(alice.id) == alice)
    #expect(directory.key(named: "key 7") == alicesKey)
    alicesKey.revoked = true
    _ = catalog.fold(.keyChanged(alicesKey))
    #expect(directory.key(alicesKey.id)?.revoked == true)
    #expect(directory.keys(of: alice.id) == [alicesKey])
    #expect(directory.key(named: "") == nil)
    #expect(directory.account(AccountID(1000)) == nil)
    #expect(directory.account(AccountID(1002)) == nil)
  }

  @Test func `thousands of accounts are listed in pages, each with its own keys`() {
    var catalog = Catalog()
    let count: UInt64 = 3000
    for id in 1...count { _ = catalog.fold(.accountChanged(account(id))) }
    for id in 1...(2 * count) { _ = catalog.fold(.keyChanged(key(id, of: (id - 1) % count + 1))) }
    let directory = catalog.directory
    var listed: [AccountInfo] = []
    while true {
      let page = directory.accounts(after: listed.last?.id, limit: 700)
      if page.isEmpty { break }
      listed += page
    }
    #expect(listed == (1...count).map { account($0) })
    for id in [1, 1024, 1025, count] {
      #expect(directory.keys(of: AccountID(id)).map(\.id.value) == [id, id + count])
      #expect(directory.account(named: "account \(id)")?.id.value == id)
    }
    #expect(directory.accounts(after: AccountID(count), limit: 10).isEmpty)
    #expect(directory.accounts(after: nil, limit: 0).isEmpty)
  }
}

@Suite struct UserDirectoryTests {
  private func user(_ id: UInt64, account: UInt64 = 0) -> User {
    User(
      id: UserID(id), account: AccountID(account), name: ShortHash(bits: UInt128(id) << 70 | 7),
      state: .active, createdAt: 5)
  }

  private func session(_ id: UInt64, of user: UInt64) -> Session {
    Session(
      id: KeyID(openedIn: id), user: UserID(user), scope: .customer,
      token: ShortHash(bits: 9), openedAt: 5, usedAt: 5)
  }

  @Test func `users are found by id, account and current login name only`() {
    var catalog = Catalog()
    let directory = catalog.directory
    for id in 1...2000 as ClosedRange<UInt64> {
      let changed = catalog.fold(.users(.userChanged(user(id, account: id % 2 * (id + 1000)))))
      #expect(!changed)
    }
    #expect(directory.user(UserID(2000)) == user(2000))
    #expect(directory.user(UserID(2001)) == nil)
    #expect(directory.user(.nobody) == nil)
    #expect(directory.users(named: user(77).name) == [user(77, account: 1077)])
    #expect(directory.user(owning: AccountID(1077))?.id == UserID(77))
    #expect(directory.user(owning: .operator) == nil)
    var renamed = user(77, account: 1077)
    renamed.name = ShortHash(bits: 5)
    _ = catalog.fold(.users(.userChanged(renamed)))
    #expect(directory.users(named: user(77).name) == [])
    #expect(directory.users(named: renamed.name) == [renamed])
    #expect(directory.users(after: UserID(1998), limit: 10).map(\.id.value) == [1999, 2000])
    #expect(directory.users(after: nil, limit: 1).map(\.id.value) == [1])
  }

  @Test func `sessions can be ended individually in any order`() {
    var catalog = Catalog()
    let directory = catalog.directory
    _ = catalog.fold(.users(.userChanged(user(1))))
    for id in 1...4 as ClosedRange<UInt64> {
      _ = catalog.fold(.users(.sessionChanged(session(id, of: 1))))
    }
    var used = session(2, of: 1)
    used.usedAt = 9
    _ = catalog.fold(.users(.sessionChanged(used)))
    #expect(directory.session(used.id) == used)
    for (end, left) in [(3, [4, 2, 1]), (4, [2, 1]), (1, [2]), (2, [])] as [(UInt64, [UInt64])] {
      _ = catalog.fold(.users(.sessionEnded(KeyID(openedIn: end))))
      #expect(directory.sessions(of: UserID(1)).map(\.id.openingRecord) == left)
      #expect(directory.session(KeyID(openedIn: end)) == nil)
    }
  }
}
