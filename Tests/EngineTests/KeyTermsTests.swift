// KeyTermsTests: API keys of every kind: their layouts, limits and expiry.

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct KeyTermsTests {
  /// Terms with every field at its maximum size.
  static var fullTerms: KeyTerms {
    KeyTerms(
      kind: .rsa, publicKey: [UInt8](repeating: 7, count: CommandCodec.Limit.publicKey),
      label: String(repeating: "l", count: CommandCodec.Limit.label),
      addresses: (0..<KeyTerms.rangesMax).compactMap { AddressRange("2001:db8:\($0)::/48") },
      end: .max)
  }

  static func create(_ terms: KeyTerms, _ name: String = "new") -> CreateKey {
    CreateKey(
      account: World.account(0), permissions: .trade, apiKey: name,
      sealedSecret: terms.kind == .hmac ? [1] : [], terms: terms)
  }

  static func world() -> World {
    var world = World()
    world.begin()
    return world
  }

  @Test func `plain keys keep their row layout`() {
    var world = Self.world()
    #expect(world.run(.createKey(Self.create(.plain))) == .key(KeyID(4)))
    world.collect()
    #expect(world.rows.row(EngineRows.keyKey(KeyID(4)))?.first == 1)
  }

  @Test func `key terms are restored from rows, also for a revoked key`() throws {
    var world = Self.world()
    #expect(world.run(.createKey(Self.create(Self.fullTerms))) == .key(KeyID(4)))
    #expect(world.run(.revokeKey(RevokeKey(apiKey: "new"))) == .done)
    world.collect()
    let twin = try Exchange(loading: world.rows, horizon: .standard)
    #expect(twin.key(KeyID(4))?.terms == Self.fullTerms)
    #expect(twin.key(KeyID(4))?.revoked == true)
    #expect(twin.stateHash == world.exchange.stateHash)
  }

  @Test func `inconsistent key terms are rejected`() throws {
    var world = Self.world()
    let address = try #require(AddressRange("1.2.3.4"))
    for terms in [
      KeyTerms(kind: .ed25519), KeyTerms(publicKey: [1]), KeyTerms(end: -1),
      KeyTerms(end: World.start), KeyTerms(addresses: [address, address]),
      KeyTerms(label: "two\nlines"),
    ] {
      #expect(
        world.run(.createKey(Self.create(terms))).rejection == .invalidDefinition, "\(terms)")
    }
    var both = Self.create(KeyTerms(kind: .rsa, publicKey: [1]))
    both.sealedSecret = [1]
    #expect(world.run(.createKey(both)).rejection == .invalidDefinition)
  }

  /// Returns the number of commands executed with an expired key.
  static func commandsAfterExpiry(_ bug: EngineBug?) -> Int {
    var world = Self.world()
    world.exchange.injector = BugInjector(bug)
    world.run(.createKey(Self.create(KeyTerms(end: World.start + 10))))
    world.stamp = World.start + 9
    #expect(world.run(World.limit(0, .buy, 100, at: 10_000, id: "a"), key: KeyID(4)).placed != nil)
    world.stamp += 1
    let commands: [Command] = [
      World.limit(0, .buy, 100, at: 10_000, id: "b"), World.cancel(0, id: "a"),
      .setAccountDiscount(SetAccountDiscount(account: World.account(0), isUsed: true)),
    ]
    return commands.count { world.run($0, key: KeyID(4)).rejection != .keyRevoked }
  }

  @Test func `an expired key is rejected as revoked from its expiry time`() {
    #expect(Self.commandsAfterExpiry(nil) == 0)
    #expect(Self.commandsAfterExpiry(.keyOutlivesEnd) == 3)
  }

  @Test(arguments: [KeyTerms.plain, fullTerms])
  func `listen keys are permanently invalidated for the key that they were issued to`(
    terms: KeyTerms
  ) throws {
    var world = Self.world()
    #expect(world.run(.createKey(Self.create(terms))) == .key(KeyID(4)))
    func end(_ time: Int64, _ key: UInt64 = 4) -> Reply {
      world.run(.endListening(EndListening(until: time)), key: KeyID(key))
    }
    #expect(end(7) == .done && end(5) == .done)
    #expect(end(0).rejection == .invalidDefinition)
    #expect(end(9, 99).rejection == .keyUnknown && end(9, 0).rejection == .keyUnknown)
    let hash = world.collect()
    let twin = try Exchange(loading: world.rows, horizon: .standard)
    #expect(twin.stateHash == hash)
    #expect(twin.key(KeyID(4))?.listensAfter == 7 && twin.key(KeyID(4))?.terms == terms)
    #expect(twin.key(KeyID(1))?.listensAfter == 0)
    #expect(end(8) == .done && world.collect() != hash)
  }

  @Test func `a key with terms uses the new layout, which has one valid encoding`() throws {
    var random = SeededRandom(test: 6)
    func bytes(_ terms: KeyTerms) -> [UInt8] {
      var writer = ByteWriter()
      CommandCodec.encode(
        CodecTests.request(.createKey(Self.create(terms)), &random), into: &writer)
      return writer.bytes
    }
    #expect(Array(bytes(.plain)[2..<4]) == [0, 1])
    let full = bytes(Self.fullTerms)
    #expect(Array(full[2..<4]) == [0, 2])
    #expect(full.count - 8 <= CommandCodec.frameBytesMax)
    // Shorten the last range's prefix so that its address has bits set beyond the prefix.
    var other = full
    other[full.count - 9] = 1
    var reader = ByteReader(other)
    #expect(throws: WireError.self) { try CommandCodec.decode(&reader) }
  }
}
