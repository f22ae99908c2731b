// WriteThrottleTests: the admission policy's rate, fairness and reserves.

import Schema
import TestSupport
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct WriteThrottleTests {
  private static let slots = 20_000
  /// The rate at which outcomes expire when the table is at its target of seven eighths.
  private static let sustained = slots * 7 / 8 / WriteThrottle.lifetime
  private static let quiet: UInt64 = 1001

  @Test func `a burst is not paced while the table is less than half full`() {
    var model = ThrottleModel(slots: Self.slots)
    #expect(model.flood(rate: 9990, accounts: 1) == 9990)
    #expect(model.throttles.allSatisfy { $0.admissionRate == nil })
  }

  @Test(arguments: [(1, 1), (1, 3), (8, 2), (32, 3)])
  func `a flood converges to the expiry rate without oscillating`(accounts: Int, nodes: Int) {
    var model = ThrottleModel(slots: Self.slots)
    let admitted = (0..<220).map { _ in model.flood(rate: 900, accounts: accounts, nodes: nodes) }
    #expect(admitted[..<11].allSatisfy { $0 == 900 })
    #expect(admitted.allSatisfy { $0 > Self.sustained / 3 }, "\(admitted)")
    let steady = Self.sustained * 85 / 100...Self.sustained * 115 / 100
    #expect(admitted[90...].allSatisfy { steady.contains($0) }, "\(admitted)")
  }

  @Test func `the default table sustains 106,000 writes per second`() {
    let rate = 106_000
    var throttle = WriteThrottle(ReplicaSettings())
    let second = WriteThrottle.Usage(count: rate, replyBytes: rate * 150)
    var table = WriteThrottle.Usage()
    // The oldest second has just expired.
    for _ in 1..<WriteThrottle.lifetime { table.add(second.count, second.replyBytes) }
    let write = WriteThrottle.Write(account: AccountID(Self.quiet), kind: .order)
    _ = throttle.admit(write, table: table, own: table, pending: 0, lacksSpace: false)
    throttle.update(
      0, table: table, recorded: table, nodes: 1, publisherDebt: 0, expiring: { _ in second })
    #expect((rate...rate * 101 / 100).contains(throttle.admissionRate ?? 0))
  }

  @Test func `the default table does not pace 60,000 orders per second, single or in batches`() {
    for (writes, bytes) in [(60_000, 150), (3_000, 6_000)] {
      var throttle = WriteThrottle(ReplicaSettings())
      let count = writes * WriteThrottle.lifetime
      let table = WriteThrottle.Usage(count: count, replyBytes: count * bytes)
      let write = WriteThrottle.Write(account: AccountID(Self.quiet), kind: .order)
      let isAdmitted = throttle.admit(
        write, table: table, own: table, pending: 2048, lacksSpace: false)
      #expect(isAdmitted && throttle.admissionRate == nil)
    }
  }

  @Test func `pacing ends after the flood`() {
    var model = ThrottleModel(slots: Self.slots)
    for _ in 0..<20 { _ = model.flood(rate: 900) }
    #expect(model.throttles.allSatisfy { $0.admissionRate != nil })
    for _ in 0..<700 { model.advance() }
    #expect(model.flood(rate: 5000) == 5000)
  }

  @Test func `accounts above the fair share get equal rates, and the others get all they ask for`()
  {
    var model = ThrottleModel(slots: Self.slots, nodes: 1)
    let offered = [1, 3, 30, 90]
    var admitted = [0, 0, 0, 0]
    for interval in 0..<1200 {
      // The heaviest account goes first, which must not help it.
      for account in offered.indices.reversed() {
        for _ in 0..<offered[account] {
          let isAdmitted = model.submit(.order, from: UInt64(1001 + account), at: 0)
          if isAdmitted, interval >= 200 { admitted[account] += 1 }
        }
      }
      model.advance()
    }
    #expect(admitted[..<2] == [1000, 3000])
    #expect(abs(admitted[2] - admitted[3]) < admitted[3] / 10, "\(admitted)")
  }

  @Test(arguments: seeds(1...8 as ClosedRange<UInt64>))
  func `a random flood never stops orders or rejects a quiet customer`(seed: UInt64) {
    var random = SeededRandom(seed)
    var model = ThrottleModel(slots: Self.slots)
    model.lifetime = random.pick([61, 66, 66, 121])
    let accounts = random.pick([1, 2, 8])
    let cancelPercent = random.pick([0, 20, 80])
    let bytes = random.pick([20, 100, 1000])
    for second in 0..<150 {
      let rate = random.pick([30, 60, 120])
      var orders = 0
      for _ in 0..<10 {
        model.advance()
        for _ in 0..<rate {
          let kind: WriteClass = random.chance(cancelPercent) ? .cancel : .order
          let account = UInt64(2000 + random.below(accounts))
          let isAdmitted = model.submit(kind, from: account, at: random.below(3), bytes: bytes)
          if isAdmitted, kind == .order { orders += 1 }
        }
      }
      let quiet = model.submit(second % 2 == 0 ? .order : .cancel, from: Self.quiet, at: 0)
      #expect(quiet && orders > 0, "seed \(seed), second \(second): \(orders) orders")
      #expect(model.table.count < Self.slots * 15 / 16, "seed \(seed)")
      #expect(model.table.replyBytes < Self.slots * 350 * 15 / 16, "seed \(seed)")
    }
  }

  @Test func `a flood of cancels leaves other accounts' cancels and its own mass cancel`() {
    var model = ThrottleModel(slots: Self.slots)
    var last = 0
    for _ in 0..<30 { last = model.flood(.cancel, rate: 900, accounts: 8) }
    #expect(last < 450)
    #expect((0..<16).allSatisfy { _ in model.submit(.cancel, from: Self.quiet, at: 0) })
    let massCancel = model.submit(.massCancel, from: 2000, at: 0)
    #expect(massCancel)
  }

  @Test func `an admitted order can be cancelled, however many accounts flood`() {
    var model = ThrottleModel(slots: Self.slots)
    var orders = 0
    for _ in 0..<60 {
      _ = model.flood(.cancel, rate: 900, accounts: 300)
      for _ in 0..<20 where model.submit(.order, from: Self.quiet, at: 0) {
        orders += 1
        let isCancelled = model.submit(.cancel, from: Self.quiet, at: 0)
        #expect(isCancelled)
      }
    }
    #expect(orders > 220, "some orders are admitted after pacing starts")
  }

  @Test func `the last slots are reserved for cancels, and the very last for operators`() {
    var model = ThrottleModel(slots: 6400, nodes: 1)
    func admitted(at count: Int) -> [WriteClass] {
      while model.table.count < count { _ = model.submit(.operator, from: 0, at: 0) }
      return WriteClass.allCases.filter { kind in
        var copy = model
        return copy.submit(kind, from: Self.quiet, at: 0)
      }
    }
    #expect(admitted(at: 5999) == WriteClass.allCases)
    #expect(admitted(at: 6000) == [.cancel, .massCancel, .operator])
    #expect(admitted(at: 6300) == [.operator])
    #expect(admitted(at: 6400) == [])
  }

  @Test func `storage debt lowers the rate gradually, but never to zero`() {
    let rates = [0, 600, 800, 900, 1000, 0].map { debt in
      var model = ThrottleModel(slots: 4_000_000, nodes: 1)
      model.throttles[0].storeDebt = debt
      for _ in 0..<7 { _ = model.flood(rate: 4000, nodes: 1) }
      return model.flood(rate: 4000, nodes: 1)
    }
    for (rate, expected) in zip(rates, [4000, 3833, 1750, 1055, 500, 4000]) {
      #expect(abs(rate - expected) <= expected / 10, "\(rates)")
    }
  }

  @Test func `a snapshot that resets the table's totals does not change the rate`() {
    var settings = ReplicaSettings()
    settings.duplicatesMax = 20_000_000
    var throttle = WriteThrottle(settings)
    let empty = WriteThrottle.Usage()
    let old = WriteThrottle.Usage(count: 5_000_000_000, replyBytes: 1_000_000_000_000)
    for (now, recorded) in [(0, old), (WriteThrottle.interval, empty)] {
      throttle.update(
        now, table: empty, recorded: recorded, nodes: 2, publisherDebt: WriteThrottle.debtMax,
        expiring: { _ in empty })
      #expect(throttle.admissionRate == 250)
    }
  }

  @Test func `low disk space admits only operators and a limited number of cancels`() {
    var model = ThrottleModel(slots: Self.slots)
    model.lacksSpace = true
    let admitted = WriteClass.allCases.filter { model.submit($0, from: Self.quiet, at: 0) }
    #expect(admitted == [.cancel, .massCancel, .operator])
    let cancels = (0..<10).map { _ in model.flood(.cancel, rate: 100, accounts: 1, nodes: 1) }
    #expect((16...20).contains(cancels.reduce(0, +)), "\(cancels)")
  }

  @Test func `a long queue sheds the orders of the accounts that fill it`() {
    let throttle = WriteThrottle(ReplicaSettings())
    func mayQueue(_ kind: WriteClass, total: Int, own: Int, cancels: Int = 0) -> Bool {
      throttle.mayQueue(
        WriteThrottle.Write(account: AccountID(1001), kind: kind),
        WriteThrottle.Backlog(total: total, accounts: 4, own: own, ownCancels: cancels))
    }
    #expect(mayQueue(.order, total: 1023, own: 1000))
    #expect(!mayQueue(.order, total: 1024, own: 256))
    #expect(mayQueue(.order, total: 1024, own: 255))
    #expect(mayQueue(.order, total: 2047, own: 2047), "an account that is alone")
    #expect(!mayQueue(.order, total: 2048, own: 2048))
    #expect(mayQueue(.cancel, total: 2048, own: 2048))
    #expect(!mayQueue(.order, total: 6144, own: 0))
    #expect(!mayQueue(.cancel, total: 8000, own: 100, cancels: 100))
    #expect(mayQueue(.cancel, total: 8000, own: 100))
    #expect(mayQueue(.operator, total: 8191, own: 8191))
  }

  @Test func `the publisher's backlog counts as debt before apply pauses`() {
    var queue = AppliedQueue(limit: 16, stored: 0)
    let debts = (1...14 as ClosedRange<UInt64>).map { index in
      queue.add(
        AppliedBatch(
          events: EventBatch(), rows: RowBatch(), lastIndex: index, lastStamp: 0, stateHash: 0))
      return queue.debt
    }
    #expect(debts == [0, 0, 0] + stride(from: 0, through: 1000, by: 100))
    #expect(queue.hasCapacity)
  }

  @Test func `a leader with a full table still accepts forwarded writes, in order`() throws {
    var swarm = Swarm.calm
    swarm.batching.outcomesMax = 200
    let world = try World.serving(31, swarm)
    let leader = try #require(world.leader)
    let follower = try #require(world.nodes.first { $0 !== leader })
    // Each node admits these before it sees the other's, so together they overfill the table.
    let writes = [leader, follower].map { node in
      (0..<150).map { _ in world.ask(by: .admin, at: node) }
    }
    world.run(200_000)
    let indexes = writes[1].map { world.operations[$0].index }
    #expect(!indexes.contains(0) && indexes == indexes.sorted())
    #expect(try world.status(leader).load.duplicates > 300)
    #expect(world.violations == [])
  }
}
