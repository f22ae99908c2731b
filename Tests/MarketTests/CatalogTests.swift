// CatalogTests: names and ids, folded from events.

import Market
import Schema
import Storage
import Testing

@Suite struct CatalogTests {
  /// Folds events and returns whether each one changed the catalog.
  private func fold(_ catalog: inout Catalog, _ events: [Event]) -> [Bool] {
    events.map { catalog.fold($0) }
  }

  @Test func `definitions are found by id and by name`() throws {
    var catalog = Catalog()
    let changed = fold(&catalog, Array(Fixture.definitions(stamp: 1).events))
    #expect(changed == [true, true, true, true, true, true])
    #expect(catalog.symbols.map(\.name) == ["BTCUSDT", "ETHUSDT"])
    #expect(catalog.symbol(SymbolID(2))?.name == "ETHUSDT")
    #expect(catalog.symbol(named: "BTCUSDT")?.id == SymbolID(1))
    #expect(catalog.symbol(named: "btcusdt") == nil)
    #expect(catalog.asset(named: "USDT")?.id == AssetID(2))
    #expect(catalog.asset(AssetID(3))?.scale == 6)
    let ether = try #require(catalog.symbol(named: "ETHUSDT"))
    #expect(catalog.baseScale(ether) == 6)
    #expect(catalog.quoteScale(ether) == 8)
  }

  @Test func `a change replaces the entry without affecting earlier copies`() throws {
    var catalog = Catalog()
    for event in Fixture.definitions(stamp: 1).events { _ = catalog.fold(event) }
    let before = catalog
    var halted = Fixture.symbols[0]
    halted.status = .halt
    let changed = catalog.fold(.symbolChanged(halted))
    #expect(changed)
    #expect(catalog.symbols.count == 2)
    #expect(catalog.symbol(named: "BTCUSDT")?.status == .halt)
    #expect(before.symbol(named: "BTCUSDT")?.status == .trading)
  }

  @Test func `trading events do not change the catalog`() {
    var catalog = Catalog()
    let order = Fixture.order(1, .buy, price: 1, quantity: 1, at: 1)
    let events: [Event] = [
      .orderAccepted(order), .orderClosed(order, cancelClientOrderID: .empty),
    ]
    #expect(fold(&catalog, events) == [false, false])
    #expect(catalog.symbols.isEmpty)
  }

  @Test func `a catalog reads the engine's account register and does not modify it`() throws {
    let engine = AccountRegister()
    let account = AccountInfo(
      id: AccountID(1001), name: "alice", permissions: .trade,
      limits: OrderLimits(per10Seconds: 1, perDay: 1), createdAt: 1)
    var key = KeyInfo(
      id: KeyID(1), account: account.id, apiKey: "key", sealedSecret: [], permissions: .trade,
      revoked: false, createdAt: 1)
    var catalog = try Catalog(rows: MemoryStore(), accounts: engine)
    engine.put(account, row: EngineRows.row(account))
    key.revoked = true
    engine.put(key, row: EngineRows.row(key))
    #expect(catalog.directory.account(named: "alice") == account)
    // The publisher's event is older than the engine's copy of the key.
    key.revoked = false
    _ = catalog.fold(.keyChanged(key))
    #expect(catalog.directory.key(named: "key")?.revoked == true)
    #expect(catalog.directory.keys(of: account.id).map(\.id) == [key.id])
    // The engine has created more keys than the publisher has reported.
    for number in 2...UInt64(200) {
      key = KeyInfo(
        id: KeyID(number), account: account.id, apiKey: "key\(number)", sealedSecret: [],
        permissions: .trade, revoked: false, createdAt: 1)
      engine.put(key, row: EngineRows.row(key))
    }
    #expect(catalog.directory.keys(of: account.id).map(\.id.value) == Array(1...200))
    #expect(catalog.directory.key(named: "key200") == nil)
    _ = catalog.fold(.keyChanged(key))
    #expect(catalog.directory.key(named: "key200") == key)
  }
}
