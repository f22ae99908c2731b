// OutcomeTableTests: recording outcomes, expiring them and rebuilding the table from rows.

import Schema
import Storage
import TestSupport
import Testing
import Wire

@testable import Replica
@testable import Simulator

extension OutcomeTable {
  /// Records an outcome in a row of its own.
  fileprivate mutating func put(_ id: RequestID, _ record: OutcomeTableTests.Record) {
    record.reply.withUnsafeBytes { reply in
      put(
        new: id, index: 5, stamp: record.stamp, deadline: record.deadline, account: record.account,
        reply: reply)
    }
    seal()
  }
}

@Suite struct OutcomeTableTests {
  struct Record {
    var stamp: Int64
    var deadline: Int64
    var account: AccountID
    var reply: [UInt8]
  }

  static let second: Int64 = 1_000_000
  /// An upper bound on account ids.
  static let accounts = AccountID(2_000)
  static let start: Int64 = 1_800_000_000 * second

  static func record(
    _ stamp: Int64, deadline: Int64, reply: [UInt8] = [1, 2, 3], account: UInt64 = 1001
  ) -> Record {
    Record(stamp: stamp, deadline: deadline, account: AccountID(account), reply: reply)
  }

  @Test func `an outcome is kept until a minute past its deadline`() {
    var table = OutcomeTable()
    let id = RequestID(0, 0, 0, 1)
    let deadline = Self.start + 5 * Self.second + 123
    table.advance(to: Self.start)
    table.put(id, Self.record(Self.start, deadline: deadline))
    #expect(table.hash != 0)
    table.advance(to: deadline + OutcomeTable.keep)
    #expect(table.row(of: id) != nil)
    table.advance(to: deadline + OutcomeTable.keep + Self.second)
    #expect(table.row(of: id) == nil)
    #expect(table.hash == 0)
    #expect(table.replyBytes == 0)
    #expect(table.count == 0)
  }

  @Test func `a full table tracks each account's usage across a restart, and then empties`() throws
  {
    let count = 40_000
    let store = MemoryStore()
    var table = OutcomeTable()
    table.advance(to: Self.start)
    for number in 0..<UInt64(count) {
      let record = Self.record(
        Self.start, deadline: Self.start + 5 * Self.second, reply: [1, 2, 3, 4],
        account: 1001 + number % 4)
      table.put(RequestID(7, 7, number, number), record)
    }
    var rows = RowBatch()
    table.collectRows(into: &rows)
    store.write(rows)
    let quarter = count / 4
    let usage = OutcomeTable.Usage(count: quarter, replyBytes: 4 * quarter)
    var loaded = try OutcomeTable(loading: store, stamp: Self.start, accounts: Self.accounts)
    for account in 1001...1004 as ClosedRange<UInt64> {
      #expect(table.usage(of: AccountID(account)) == usage)
      #expect(loaded.usage(of: AccountID(account)) == usage)
    }
    #expect(loaded.hash == table.hash)
    loaded.advance(to: Self.start + 70 * Self.second)
    #expect(loaded.count == 0)
    #expect(loaded.replyBytes == 0)
    #expect(loaded.hash == 0)
    #expect(loaded.usage(of: AccountID(1001)) == OutcomeTable.Usage())
  }

  @Test func `an outcome that has already expired is not recorded`() {
    var table = OutcomeTable()
    table.advance(to: Self.start)
    table.put(
      RequestID(0, 0, 0, 1), Self.record(Self.start, deadline: Self.start - 3600 * Self.second))
    #expect(table.count == 0)
  }

  @Test func `an outcome is retained until its deadline, however far log time lags`() {
    var table = OutcomeTable()
    let id = RequestID(0, 0, 0, 1)
    let deadline = Self.start + 7300 * Self.second
    table.advance(to: Self.start)
    table.put(id, Self.record(Self.start, deadline: deadline))
    for hour in 0...2 {
      table.advance(to: Self.start + Int64(hour) * 3600 * Self.second)
      #expect(table.row(of: id) != nil)
    }
    table.advance(to: deadline + OutcomeTable.keep + Self.second)
    #expect(table.count == 0)
  }

  @Test func `an outcome without a deadline is retained for a bounded time`() {
    var table = OutcomeTable()
    table.advance(to: Self.start)
    table.put(RequestID(0, 0, 0, 1), Self.record(Self.start, deadline: Int64.max))
    table.advance(to: Self.start + OutcomeTable.horizon)
    #expect(table.count == 1)
    table.advance(to: Self.start + OutcomeTable.horizon + 62 * Self.second)
    #expect(table.count == 0)
  }

  @Test func `a table loaded from rows has the same outcomes and expires them identically`() throws
  {
    var random = SeededRandom(8)
    let store = MemoryStore()
    var table = OutcomeTable()
    var stamp = Self.start
    for step in 0..<500 as Range<UInt64> {
      stamp += random.among(0..<2 * Self.second)
      if step == 250 { stamp += 5_000 * Self.second }
      table.advance(to: stamp)
      let deadline = stamp + random.among(0..<60 * Self.second)
      let reply = [UInt8](repeating: 7, count: random.below(50))
      table.put(RequestID(1, 2, 3, step), Self.record(stamp, deadline: deadline, reply: reply))
      guard step % 100 == 99 else { continue }
      var rows = RowBatch()
      table.collectRows(into: &rows)
      store.write(rows)
      var loaded = try OutcomeTable(loading: store, stamp: stamp, accounts: Self.accounts)
      #expect(loaded.hash == table.hash)
      #expect(loaded.count == table.count)
      #expect(loaded.replyBytes == table.replyBytes)
      loaded.advance(to: stamp + 90 * Self.second)
      var other = try OutcomeTable(loading: store, stamp: stamp, accounts: Self.accounts)
      other.advance(to: stamp + 45 * Self.second)
      other.advance(to: stamp + 90 * Self.second)
      #expect(loaded.hash == other.hash)
    }
  }

  @Test func `expired outcomes leave no rows`() throws {
    let store = MemoryStore()
    var table = OutcomeTable()
    table.advance(to: Self.start)
    table.put(RequestID(9, 9, 9, 9), Self.record(Self.start, deadline: Self.start))
    var rows = RowBatch()
    table.collectRows(into: &rows)
    store.write(rows)
    #expect(store.count == 1)
    table.advance(to: Self.start + 100 * Self.second)
    var later = RowBatch()
    table.collectRows(into: &later)
    store.write(later)
    #expect(store.count == 0)
  }

  /// Records `count` outcomes for one entry, with expiry times one second apart.
  static func entry(_ table: inout OutcomeTable, index: UInt64, _ count: Int, reply: Int) {
    for number in 0..<UInt64(count) {
      let reply = [UInt8](repeating: UInt8(truncatingIfNeeded: number), count: reply)
      reply.withUnsafeBytes { bytes in
        table.put(
          new: RequestID(index, 0, 0, number), index: index, stamp: start,
          deadline: start + Int64(number) * second, account: AccountID(1001 + number % 3),
          reply: bytes)
      }
    }
    table.seal()
  }

  @Test func `an entry's outcomes share a row, which is deleted with the last of them`() throws {
    let store = MemoryStore()
    var table = OutcomeTable()
    table.advance(to: Self.start)
    Self.entry(&table, index: 5, 10, reply: 20)
    let first = table.hash
    Self.entry(&table, index: 6, 1, reply: 0)
    var rows = RowBatch()
    table.collectRows(into: &rows)
    store.write(rows)
    #expect(store.count == 2)
    for seconds in 0..<10 as Range<Int64> {
      let stamp = Self.start + OutcomeTable.keep + seconds * Self.second + Self.second
      table.advance(to: stamp)
      var later = RowBatch()
      table.collectRows(into: &later)
      store.write(later)
      #expect(store.count == (seconds < 9 ? 1 : 0))
      let loaded = try OutcomeTable(loading: store, stamp: stamp, accounts: Self.accounts)
      for one in [table.count, loaded.count] { #expect(one == 9 - Int(seconds)) }
      for one in [table.hash, loaded.hash] where seconds < 9 { #expect(one == first) }
      for number in 0..<10 as Range<UInt64> {
        let id = RequestID(5, 0, 0, number)
        #expect(table.row(of: id) == loaded.row(of: id))
        #expect((table.row(of: id) != nil) == (Int64(number) > seconds))
      }
      for account in 1001...1003 as ClosedRange<UInt64> {
        #expect(table.usage(of: AccountID(account)) == loaded.usage(of: AccountID(account)))
      }
    }
    #expect(table.hash == 0)
  }

  @Test func `an outcome is found within its own entry, and long rows are split`() throws {
    let store = MemoryStore()
    var table = OutcomeTable()
    table.advance(to: Self.start)
    for (index, reply) in [1000, OutcomeRows.rowBytesMax, 3 * OutcomeRows.rowBytesMax].enumerated()
    {
      let bytes = [UInt8](repeating: 1, count: reply)
      for number in 0..<9 as Range<UInt64> {
        let id = RequestID(1, 2, UInt64(index), number)
        bytes.withUnsafeBytes {
          table.put(
            new: id, index: UInt64(index), stamp: Self.start, deadline: Self.start + 7,
            account: .operator, reply: $0)
        }
        #expect(table.row(of: id)?.index == UInt64(index))
        #expect(table.row(of: RequestID(1, 2, UInt64(index), number + 1)) == nil)
      }
      table.seal()
    }
    var rows = RowBatch()
    table.collectRows(into: &rows)
    store.write(rows)
    #expect(store.count == 3 + 9 + 9)
    let loaded = try OutcomeTable(loading: store, stamp: Self.start, accounts: Self.accounts)
    #expect(loaded.hash == table.hash && loaded.count == 27)
    #expect(loaded.row(of: RequestID(1, 2, 2, 8)) == table.row(of: RequestID(1, 2, 2, 8)))
  }

  @Test func `a reply is read from its row, and is unknown if the row is missing or corrupt`()
    throws
  {
    var table = OutcomeTable(seed: 5)
    table.advance(to: Self.start)
    let replies: [Reply] = [.done, .rejected(.orderUnknown), .rejected(.deadlinePassed)]
    for (number, reply) in replies.enumerated() {
      ReplyCodec.encode(reply, at: Self.start).withUnsafeBytes {
        table.put(
          new: RequestID(1, 1, 1, UInt64(number)), index: 9, stamp: Self.start,
          deadline: Self.start, account: .operator, reply: $0)
      }
    }
    table.seal()
    let store = MemoryStore()
    var rows = RowBatch()
    table.collectRows(into: &rows)
    store.write(rows)
    let loaded = try OutcomeTable(
      loading: store, stamp: Self.start, accounts: Self.accounts, seed: 6)
    for (number, reply) in replies.enumerated() {
      let id = RequestID(1, 1, 1, UInt64(number))
      let row = loaded.row(of: id)
      let read = OutcomeRead(ticket: 1, request: id, row: try #require(row))
      var value = try #require(store.row(read.row.key))
      #expect(
        read.completion(reading: store.row).outcome == .reply(reply, index: 9, stamp: Self.start))
      #expect(read.completion { _ in nil }.outcome == .unknown)
      value[8] ^= 1
      #expect(read.completion { _ in value }.outcome == .unknown)
    }
  }

  @Test(arguments: [4_000, 40_000], [false, true])
  func `a long reply is stored in chunks, read back and deleted`(orders: Int, splits: Bool) throws {
    let cancelled = Cancelled(
      order: .blank, cancelClientOrderID: try #require(ShortText("a-cancel-of-everything")))
    let (id, reply) = (
      RequestID(1, 1, 1, 1),
      Reply.cancelledAll(Array(repeating: cancelled, count: orders), lists: [])
    )
    var table = OutcomeTable()
    table.splitsRows = splits
    ReplyCodec.encode(reply, at: Self.start).withUnsafeBytes {
      table.put(
        new: id, index: 9, stamp: Self.start, deadline: Self.start, account: .operator, reply: $0)
    }
    table.seal()
    var rows = RowBatch()
    let store = RowTable()
    table.collectRows(into: &rows)
    store.write(rows)
    #expect(store.rows.values.allSatisfy { $0.count <= OutcomeRows.chunkBytes } == splits)

    var loaded = try OutcomeTable(loading: store, stamp: Self.start, accounts: Self.accounts)
    let (row, hashes) = (loaded.row(of: id), [table.hash, loaded.hash])
    let outcome = OutcomeRead(ticket: 1, request: id, row: try #require(row)).completion(
      reading: store.row
    ).outcome
    let isSame = outcome == .reply(reply, index: 9, stamp: Self.start)
    #expect(isSame && hashes == [store.hash, store.hash])
    loaded.advance(to: Self.start + 2 * OutcomeTable.keep)
    loaded.collectRows(into: &rows)
    store.write(rows)
    #expect(store.rows.count == 0)
  }

  @Test func `a fingerprint depends on the seed and on every bit of the request id`() {
    let fingerprints = [1, 2 as UInt64].flatMap { seed in
      (0...256).map { bit -> UInt64 in
        let words = (0..<4).map { word -> UInt64 in bit / 64 == word ? 1 << (bit % 64) : 0 }
        let id = RequestID(words[0], words[1], words[2], words[3])
        return RequestHasher(seed: seed).fingerprint(id).hash
      }
    }
    #expect(Set(fingerprints).count == 2 * 257)
    #expect(MemoryLayout<OutcomeTable.Record>.stride == 32)
  }

  @Test func `loading a truncated or corrupt outcome row never traps`()
    throws
  {
    var table = OutcomeTable()
    table.advance(to: Self.start)
    Self.entry(&table, index: 5, 3, reply: 4)
    var rows = RowBatch()
    table.collectRows(into: &rows)
    let row = try #require(rows.changes.first)
    let value = try #require(row.value)
    func load(_ value: [UInt8]) throws {
      let store = MemoryStore()
      var batch = RowBatch()
      batch.put(row.key, value)
      store.write(batch)
      _ = try OutcomeTable(loading: store, stamp: Self.start, accounts: Self.accounts)
    }
    var whole = 0
    for count in 0..<value.count {
      do { try load(Array(value.prefix(count))) } catch { continue }
      whole += 1
    }
    // Truncation after the first or second outcome still parses. The state hash detects it.
    #expect(whole == 2)
    var random = SeededRandom(11)
    for _ in 0..<2_000 {
      var damaged = value
      damaged[random.below(damaged.count)] = UInt8(random.below(256))
      try? load(damaged)
    }
    // The rows are checked for consistency only after all are read. By then, these values would
    // have trapped or exhausted memory.
    for (stamp, account) in [(Int64.max, 1001), (Self.start, 1 << 30)] as [(Int64, UInt64)] {
      let memory = UnsafeMutableRawBufferPointer.allocate(byteCount: 256, alignment: 8)
      defer { memory.deallocate() }
      let start = try #require(memory.baseAddress)
      let head = OutcomeRows.store(stamp, start)
      let empty = UnsafeRawBufferPointer(start: nil, count: 0)
      let count = OutcomeRows.store(
        RequestID(1, 2, 3, 4), stamp, .max, AccountID(account), empty, start + head)
      #expect(throws: ReplicaError.self) { try load(Array(memory[..<(head + count)])) }
    }
    // All of these outcomes have expired.
    let store = MemoryStore()
    store.write(rows)
    #expect(throws: ReplicaError.self) {
      _ = try OutcomeTable(
        loading: store, stamp: Self.start + 600 * Self.second, accounts: Self.accounts)
    }
  }

  @Test func `the applied marker round-trips`() throws {
    var marker = AppliedMarker.initial
    marker.applied = .init(term: .init(3), index: .init(7))
    marker.stamp = 99
    marker.stateHash = 1 << 100
    marker.genesisHash = [1, 2, 3]
    marker.clusterID = "castle"
    marker.configuration = .init(voters: [.init(id: .init(1), incarnation: 2)])
    marker.windowEnd = 100_000
    #expect(try ReplicaRows.marker(ReplicaRows.markerValue(marker)) == marker)
    let value = ReplicaRows.markerValue(marker)
    for count in 0..<value.count {
      #expect(throws: WireError.self) { try ReplicaRows.marker(Array(value.prefix(count))) }
    }
  }
}
