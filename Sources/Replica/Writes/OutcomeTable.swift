// OutcomeTable: records the outcome of every recent request, so that a retry gets the original
// reply instead of executing again. This request deduplication gives writes their idempotency.
//
// Invariants:
//   * The contents depend only on the log. An outcome is retained until the log's time passes its
//     deadline plus `keep`. It is never evicted early; nodes shed new writes before the table
//     fills.
//   * The outcomes of one entry share one or a few rows. A row is immutable and is deleted when its
//     last outcome expires. Expired outcomes in a live row are recognised by their deadlines.
//   * `hash` is the sum of all row hashes, including rows that are not stored yet.
//   * An entry's outcomes are sealed before any other operation.
//   * Each record is in exactly one bucket of `wheel`, the one for its expiry second.
//   * `usage` holds the totals of each account's records.
// Not here: the memory layout (OutcomeMemory), the row format (OutcomeRows), when to look up a
// request (StateMachine), and the limits on new writes (WriteThrottle).

import Schema
import Wire

/// Maps request ids to outcomes. Part of the replicated state.
struct OutcomeTable: ~Copyable {
  /// The retention of an outcome past its deadline, in microseconds.
  static let keep: Int64 = 60_000_000
  /// A request without a deadline (`.max`) expires this many microseconds after its entry's
  /// timestamp. Explicit deadlines are never capped, however distant: otherwise a request rejected
  /// as too early could execute later.
  static let horizon: Int64 = 600_000_000
  /// The number of one-second buckets in the timing wheel. A record that expires later is revisited
  /// once per revolution.
  private static let wheelSize = 1024

  /// A recorded outcome.
  struct Record: Equatable {
    var index: UInt64
    var stamp: Int64
    var deadline: Int64
    /// The account that made the request.
    var account: AccountID
    /// The reply, encoded by `ReplyCodec`.
    var reply: [UInt8]
  }

  struct Bucket: BitwiseCopyable {
    var first: Int32 = -1
    var last: Int32 = -1
    var usage = Usage()
  }

  /// A number of records, and the total size of their replies.
  struct Usage: Equatable, BitwiseCopyable {
    var count = 0
    var replyBytes = 0
  }

  private var memory = OutcomeMemory()
  /// The timing wheel. Each bucket is a list linked by `StoredOutcome.next`, with -1 for empty.
  private var wheel: List<Bucket>
  /// The last second whose expired records have been removed.
  private var swept: Int64 = Int64.min
  private var dirty = RowBatch()
  /// The index and timestamp of the entry recorded last, and the number of rows that it has.
  private var lastIndex: UInt64 = 0
  private var lastStamp = Int64.min
  private var nextPart: UInt32 = 0
  /// The usage of each account, indexed by `usageIndex(of:)`.
  private var usage = List<Usage>()
  /// The total size of all recorded replies.
  private(set) var replyBytes = 0
  /// The totals of all records added since startup, including those that have expired.
  private(set) var recorded = Usage()
  /// The sum of the row hashes.
  private(set) var hash: UInt128 = 0

  init() {
    wheel = List(repeating: Bucket(), count: Self.wheelSize)
  }

  /// Rebuilds the table from its rows. `stamp` is the applied marker's timestamp, and all account
  /// ids must be below `accounts`. Each row is validated, because the state hash can be checked
  /// only after all rows are read.
  init(loading rows: any RowReader, stamp: Int64, accounts: AccountID) throws {
    self.init()
    swept = Self.second(stamp)
    var fault: WireError?
    try rows.scan(prefix: OutcomeRows.prefix) { key, value in
      do throws(WireError) {
        try load(key, value, accounts)
        return true
      } catch {
        fault = error
        return false
      }
    }
    if let fault { throw ReplicaError("cannot read a stored request outcome: \(fault)") }
  }

  private mutating func load(
    _ key: [UInt8], _ value: [UInt8], _ accounts: AccountID
  ) throws(WireError) {
    let (index, part) = try OutcomeRows.name(key: key)
    guard part < UInt32.max else { throw .invalid("outcome row") }
    let rowHash = RowHash.of(key: key, value: value)
    let result: Result<Void, WireError> = value.withUnsafeBytes { bytes in
      do throws(WireError) {
        try load(index, part, bytes, rowHash, accounts)
        return .success(())
      } catch {
        return .failure(error)
      }
    }
    try result.get()
    hash &+= rowHash
    lastIndex = index
    nextPart = part + 1
  }

  private mutating func load(
    _ index: UInt64, _ part: UInt32, _ bytes: UnsafeRawBufferPointer, _ rowHash: UInt128,
    _ accounts: AccountID
  ) throws(WireError) {
    guard bytes.count <= Int(UInt32.max) else { throw .invalid("outcome row") }
    let group = memory.load(index: index, part: part, bytes: bytes, hash: Self.words(rowHash))
    var reader = RawReader(bytes)
    let stamp = try OutcomeRows.stamp(&reader)
    guard EntryPayload.stamps.contains(stamp) else { throw .invalid("outcome row timestamp") }
    let before = memory.count
    while reader.left > 0 {
      let offset = reader.offset
      let outcome = try OutcomeRows.outcome(&reader, stamp)
      let expiry = Self.expiry(stamp: stamp, deadline: outcome.deadline)
      if expiry <= swept { continue }
      guard outcome.account < accounts else { throw .invalid("account") }
      let slot = memory.load(
        StoredOutcome(
          tag: OutcomeMemory.tag(outcome.id), group: group, offset: UInt32(offset),
          replyCount: UInt32(outcome.reply.count), expiry: UInt32(clamping: expiry),
          account: Self.usageIndex(of: outcome.account)))
      count(slot, expiry)
    }
    guard memory.count > before else { throw .invalid("outcome row with only expired outcomes") }
  }

  var count: Int { memory.count }

  /// Returns the recorded outcome of `id`, if any.
  func record(_ id: RequestID) -> Record? {
    let slot = memory.find(id)
    return slot < 0 ? nil : record(at: slot)
  }

  /// Returns the slot of the outcome of `id`, or -1 if there is none.
  @inline(__always)
  func find(_ id: RequestID) -> Int32 { memory.find(id) }

  /// Prefetches the index entry of `id`.
  @inline(__always)
  func fetch(_ id: RequestID) { memory.fetch(id) }

  /// Decodes the outcome in a slot returned by `find`.
  func record(at slot: Int32) -> Record {
    let group = memory.group(of: slot)
    do throws(WireError) {
      var head = RawReader(
        UnsafeRawBufferPointer(start: group.bytes, count: OutcomeRows.headBytes))
      let stamp = try OutcomeRows.stamp(&head)
      var reader = RawReader(memory.bytes(slot))
      let outcome = try OutcomeRows.outcome(&reader, stamp)
      return Record(
        index: group.index, stamp: stamp, deadline: outcome.deadline, account: outcome.account,
        reply: Array(outcome.reply))
    } catch {
      preconditionFailure("a recorded outcome cannot be read: \(error)")
    }
  }

  /// Returns whether an outcome is recorded for `id`.
  @inline(__always)
  func holds(_ id: RequestID) -> Bool { memory.find(id) >= 0 }

  /// Returns whether an outcome with this deadline would still be retained. If so, a request
  /// without a record has not been executed.
  func remembers(deadline: Int64) -> Bool {
    Self.expiry(deadline: deadline) > swept
  }

  /// Returns the number of the account's records and the total size of their replies.
  func usage(of account: AccountID) -> Usage {
    let index = Int(Self.usageIndex(of: account))
    return index < usage.count ? usage[index] : Usage()
  }

  /// Returns the number and size of the records that expire in the given second after the last
  /// sweep. The result includes the rare records that expire whole revolutions of the wheel later.
  func usage(expiringIn seconds: Int) -> Usage { wheel[Self.bucket(swept + Int64(seconds))].usage }

  /// Records an outcome in a row of its own, unless it has already expired.
  mutating func put(_ id: RequestID, _ record: Record) {
    precondition(memory.find(id) < 0, "the outcome is already recorded")
    seal()
    record.reply.withUnsafeBytes { reply in
      put(
        new: id, index: record.index, stamp: record.stamp, deadline: record.deadline,
        account: record.account, reply: reply)
    }
    seal()
  }

  /// Records the outcome of a request that is not in the table yet. Call `seal` after the entry's
  /// last outcome.
  @inline(__always)
  mutating func put(
    new id: RequestID, index: UInt64, stamp: Int64, deadline: Int64, account: AccountID,
    reply: UnsafeRawBufferPointer
  ) {
    let expiry = Self.expiry(stamp: stamp, deadline: deadline)
    guard expiry > Self.second(stamp) else { return }
    let most = OutcomeRows.outcomeBytes + reply.count
    if memory.open < 0 || memory.openCount + most > OutcomeRows.rowBytesMax {
      begin(index, stamp)
    }
    precondition(index == lastIndex && stamp == lastStamp, "the previous entry is not sealed")
    let slot = memory.add(
      id, expiry: UInt32(clamping: expiry), account: Self.usageIndex(of: account),
      replyCount: reply.count, atMost: most
    ) { OutcomeRows.store(id, stamp, deadline, account, reply, $0) }
    count(slot, expiry)
  }

  // Starts a new row.
  @inline(never)
  private mutating func begin(_ index: UInt64, _ stamp: Int64) {
    seal()
    precondition(index >= lastIndex, "entries must be applied in order")
    if index > lastIndex { nextPart = 0 }
    lastIndex = index
    lastStamp = stamp
    memory.openGroup(index: index, part: nextPart, atMost: OutcomeRows.headBytes) {
      OutcomeRows.store(stamp, $0)
    }
    nextPart += 1
  }

  /// Completes the open row, if there is one.
  mutating func seal() {
    guard memory.open >= 0 else { return }
    let (group, bytes) = memory.openBytes()
    let rowHash = dirty.put(
      atMost: OutcomeRows.keyBytes + bytes.count,
      key: { OutcomeRows.key(group.index, group.part, into: &$0) }, value: { $0.raw(bytes) })
    hash &+= rowHash
    memory.close(hash: Self.words(rowHash))
  }

  private static func words(_ hash: UInt128) -> (UInt64, UInt64) {
    (UInt64(truncatingIfNeeded: hash >> 64), UInt64(truncatingIfNeeded: hash))
  }

  // Adds a new record to the timing wheel and to its account's usage.
  @inline(__always)
  private mutating func count(_ slot: Int32, _ expiry: Int64) {
    link(slot, Self.bucket(expiry))
    let bytes = Int(memory[slot].replyCount)
    let index = Int(memory[slot].account)
    replyBytes &+= bytes
    recorded.count &+= 1
    recorded.replyBytes &+= bytes
    while usage.count <= index { usage.append(Usage()) }
    let old = usage[index]
    usage[index] = Usage(count: old.count &+ 1, replyBytes: old.replyBytes &+ bytes)
  }

  @inline(__always)
  private mutating func link(_ slot: Int32, _ bucket: Int) {
    memory[slot].next = -1
    let last = wheel[bucket].last
    if last >= 0 { memory[last].next = slot } else { wheel[bucket].first = slot }
    wheel[bucket].last = slot
    wheel[bucket].usage.count &+= 1
    wheel[bucket].usage.replyBytes &+= Int(memory[slot].replyCount)
  }

  /// Removes the outcomes that have expired at `stamp`. Timestamps never decrease.
  mutating func advance(to stamp: Int64) {
    let target = Self.second(stamp)
    guard target > swept else { return }
    precondition(memory.open < 0, "the previous entry is not sealed")
    var second = max(swept, target - Int64(Self.wheelSize))
    swept = target
    while second < target {
      second += 1
      sweep(Self.bucket(second), upTo: target)
    }
  }

  private mutating func sweep(_ bucket: Int, upTo second: Int64) {
    var slot = wheel[bucket].first
    wheel[bucket] = Bucket()
    // Prefetch the next two records while processing the current one.
    var ahead = slot >= 0 ? memory[slot].next : -1
    while slot >= 0 {
      let next = memory[slot].next
      if ahead >= 0 {
        memory.fetch(bucket: ahead)
        ahead = memory[ahead].next
        memory.fetch(record: ahead)
      }
      if Int64(memory[slot].expiry) > second {
        link(slot, bucket)
      } else {
        forget(slot)
      }
      slot = next
    }
  }

  @inline(__always)
  private mutating func forget(_ slot: Int32) {
    let bytes = Int(memory[slot].replyCount)
    let index = Int(memory[slot].account)
    replyBytes -= bytes
    usage[index].count -= 1
    usage[index].replyBytes -= bytes
    let group = memory.remove(slot)
    if group >= 0 { forget(group: group) }
  }

  private mutating func forget(group: Int32) {
    let gone = memory.remove(group: group)
    hash &-= UInt128(gone.hash.0) << 64 | UInt128(gone.hash.1)
    dirty.delete(atMost: OutcomeRows.keyBytes) {
      OutcomeRows.key(gone.index, gone.part, into: &$0)
    }
  }

  /// Moves the rows changed since the last call into `batch`.
  mutating func collectRows(into batch: inout RowBatch) { batch.take(&dirty) }

  /// Returns the first second in which a record may be removed, strictly after deadline + keep.
  private static func expiry(stamp: Int64, deadline: Int64) -> Int64 {
    expiry(deadline: deadline == .max ? stamp + horizon : deadline)
  }

  private static func expiry(deadline: Int64) -> Int64 {
    second(min(deadline, .max - 2 * keep) + keep) + 1
  }

  private static func second(_ time: Int64) -> Int64 { time / 1_000_000 }

  private static func bucket(_ second: Int64) -> Int {
    Int(truncatingIfNeeded: second & Int64(wheelSize - 1))
  }

  // The exchange's own accounts come first, then the customers, whose ids are consecutive.
  private static func usageIndex(of account: AccountID) -> UInt32 {
    if account < AccountID.firstCustomer { return UInt32(min(account.value, 3)) }
    return UInt32(account.value - AccountID.firstCustomer.value) + 4
  }
}
