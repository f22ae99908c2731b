// ClosedIDTests: the shared rows of closed client order ids keep the reuse rule, across the change
// of behaviour version and across restarts.

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

@Suite struct ClosedIDTests {
  /// The last version with a row per id.
  private static let singleRows = Behaviour.compactOutcomes - 1

  /// Returns an order that closes at once, because the book is empty.
  private static func order(_ account: Int, _ number: Int64) -> Command {
    World.limit(account, .buy, 100, at: 100, id: "c\(number)", .ioc)
  }

  private static func closedRows(_ world: borrowing World) -> [[UInt8]: [UInt8]] {
    world.rows.rows.filter { $0.key[0] == RowKind.closedID }
  }

  @Test(arguments: seeds(1...6 as ClosedRange<UInt64>))
  func `shared rows reject the same ids as single rows, whenever they are stored or loaded`(
    seed: UInt64
  ) throws {
    var random = SeededRandom(test: seed)
    let horizon = ClientIDHorizon(
      duration: [400_000, 1_500_000, 90_000_000][Int(seed % 3)],
      perAccountMax: [1, 20, 300][Int(seed / 2 % 3)], totalMax: seed % 2 == 0 ? 500 : 35)
    // `single` stays at the old version, and `restarted` is often collected and reloaded.
    var single = World(horizon: horizon, version: Self.singleRows)
    var steady = World(horizon: horizon, version: Self.singleRows)
    var restarted = World(horizon: horizon, version: Self.singleRows)
    single.begin()
    steady.begin()
    restarted.begin()
    var rejected = 0
    for step in 0..<2500 {
      if step == 300 {
        steady.begin([World.upgrade])
        restarted.begin([World.upgrade])
      }
      let account = random.chance(90) ? 0 : Int(random.pick(1...2))
      let order = Self.order(account, random.pick(1...(random.chance(30) ? 10 : 2000)))
      let stamp = single.stamp + (random.pick(1...700) == 1 ? 2_000_000 : random.pick(0...2000))
      (single.stamp, steady.stamp, restarted.stamp) = (stamp, stamp, stamp)
      let replies = [single.run(order), steady.run(order), restarted.run(order)]
      let isRejected = replies.map { if case .rejected = $0 { true } else { false } }
      try #require(Set(isRejected).count == 1, "seed \(seed), step \(step)")
      if isRejected[0] { rejected += 1 }
      if random.chance(20) { _ = restarted.collect() }
      guard step % 50 == 49 else { continue }
      let hash = restarted.collect()
      restarted.exchange = try Exchange(loading: restarted.rows, horizon: horizon)
      let loaded = restarted.exchange.stateHash
      try #require(loaded == hash && restarted.rows.hash == hash, "seed \(seed), step \(step)")
      if step % 500 == 499 { #expect(steady.collect() == hash, "seed \(seed), step \(step)") }
    }
    #expect((20..<2000).contains(rejected), "seed \(seed)")
  }

  @Test(arguments: seeds(1...6 as ClosedRange<UInt64>))
  func `ids that replacements keep are retained alike after a restart`(seed: UInt64) throws {
    var random = SeededRandom(test: seed)
    let horizon = ClientIDHorizon(
      duration: seed % 3 == 0 ? 1_500_000 : 90_000_000, perAccountMax: [3, 20, 300][Int(seed % 3)],
      totalMax: seed % 2 == 0 ? 500 : 35)
    var steady = World(horizon: horizon)
    var restarted = World(horizon: horizon)
    steady.begin()
    restarted.begin()
    var open: [String: OrderView] = [:]
    var kept = 0
    for step in 0..<3000 {
      let (account, number) = (random.chance(80) ? 0 : 1, random.pick(1...4))
      let name = "k\(account)-\(number)-\(step / 400)"
      var command = World.limit(account, .buy, 100, at: 100, id: name)
      if random.chance(50) {
        command = Self.order(account, random.pick(1...2000))
      } else if let old = open[name], case .placeOrder(let order) = command {
        let cancel = CancelOrder(
          account: old.account, symbol: old.symbol, orderID: old.id, originalClientOrderID: .empty,
          cancelClientOrderID: World.text("replace"), restriction: .none)
        command = .cancelReplace(
          CancelReplace(cancel: cancel, order: order, mode: .stopOnFailure, overLimit: .doNothing))
      }
      steady.stamp += random.pick(0...2000)
      restarted.stamp = steady.stamp
      let reply = steady.run(command)
      try #require(restarted.run(command) == reply, "seed \(seed), step \(step)")
      if case .placed(let placed) = reply, placed.order.status == .new { open[name] = placed.order }
      if case .replaced(let both) = reply, case .placed(let placed) = both.order {
        open[name] = placed.order
        kept += 1
      }
      guard step % 50 == 49 else { continue }
      _ = restarted.collect()
      restarted.exchange = try Exchange(loading: restarted.rows, horizon: horizon)
      let loaded = restarted.exchange.stateHash
      try #require(steady.collect() == loaded, "seed \(seed), step \(step)")
    }
    #expect(kept > 1000, "seed \(seed)")
  }

  @Test func `a flood changes few rows, and a quiet account keeps only its own ids stored`() {
    var world = World(
      horizon: ClientIDHorizon(duration: 1 << 40, perAccountMax: 300, totalMax: 100_000),
      version: Self.singleRows)
    world.begin()
    for number in 0..<100 as Range<Int64> { world.run(Self.order(0, -number - 1)) }
    _ = world.collect()
    #expect(Self.closedRows(world).count == 100)
    world.begin([World.upgrade])
    var changes = 0
    for number in 0..<5000 as Range<Int64> {
      world.run(Self.order(number % 100 == 0 ? 1 : 0, number))
      guard number % 100 == 99 else { continue }
      var batch = RowBatch()
      world.exchange.collectRows(into: &batch)
      changes += batch.changes.count { $0.key[0] == RowKind.closedID }
      world.rows.write(batch)
    }
    #expect(changes < 800)
    let rows = Self.closedRows(world)
    #expect(rows.count < 40, "the single rows are deleted")
    #expect(rows.values.reduce(0) { $0 + $1.count } < 2 * 350 * 25)
  }

  @Test func `a corrupt shared row is rejected or changes the hash`() throws {
    var world = World()
    world.begin()
    for number in 0..<260 as Range<Int64> { world.run(Self.order(Int(number % 3), number)) }
    let hash = world.collect()
    let rows = Self.closedRows(world)
    #expect(rows.count == 3, "a block, a piece and the floor")
    for (key, value) in rows {
      for position in 0..<min(value.count, 52) {
        var flipped = value
        flipped[position] ^= 0x81
        for damaged in [flipped, Array(value.prefix(position))] {
          let copy = RowTable(world.rows.rows)
          copy.replace(key, damaged)
          let loaded = try? Exchange(loading: copy).stateHash
          #expect(loaded != hash)
        }
      }
    }
  }
}
