// AccountRegisterTests: lookups return the latest definition, although decoded rows are cached.

import Schema
import Testing
import Wire

@Suite struct AccountRegisterTests {
  @Test func `lookups follow every change to more definitions than the cache holds`() {
    let register = AccountRegister()
    var accounts: [AccountInfo] = []
    var keys: [KeyInfo] = []
    func put(_ index: Int) {
      register.put(accounts[index], row: EngineRows.row(accounts[index]))
      register.put(keys[index], row: EngineRows.row(keys[index]))
    }
    for index in 0..<2500 {
      let id = UInt64(1001 + index)
      accounts.append(
        AccountInfo(
          id: AccountID(id), name: "a\(id)", permissions: .trade, limits: .standard, createdAt: 1))
      keys.append(
        KeyInfo(
          id: KeyID(id), account: AccountID(id),
          apiKey: String(repeating: "k", count: 60) + "\(id)",
          sealedSecret: [1], permissions: .trade, revoked: false, createdAt: 1))
      put(index)
    }
    var random = SeededRandom(5)
    for round in 0..<3000 {
      // These indexes share a few cache slots.
      let index =
        Int.random(in: 0..<4, using: &random) + 1024 * Int.random(in: 0...2, using: &random)
      if Bool.random(using: &random) {
        keys[index].revoked.toggle()
        accounts[index].usesDiscount.toggle()
        put(index)
      }
      #expect(register.key(named: keys[index].apiKey) == keys[index], "seed 5, round \(round)")
      #expect(register.key(keys[index].id) == keys[index], "seed 5, round \(round)")
      #expect(register.account(accounts[index].id) == accounts[index], "seed 5, round \(round)")
    }
  }
}
