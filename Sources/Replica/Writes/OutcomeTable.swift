// OutcomeTable: records the outcome of every recent request, so that a retry gets the original
// reply instead of executing again. This request deduplication gives writes their idempotency.
//
// The replies are only in the stored rows. Memory holds each request's fingerprint and row, so its
// size does not depend on the size of the replies. One index covers all deadlines, because a retry
// from a browser session has a later deadline than the original.
//
// Invariants:
//   * The contents depend only on the log. An outcome is retained until the log's time passes its
//     deadline plus `keep`. It is never evicted early; nodes shed new writes before the table
//     fills.
//   * The outcomes of one entry share one or a few rows. A row is immutable and is deleted when its
//     last outcome expires. Expired outcomes in a live row are recognised by their deadlines.
//   * `hash` is the sum of all row hashes, including rows that are not stored yet.
//   * An entry's outcomes are sealed before any other operation.
//   * Each record is in `index` once, and in the element of `seconds` for its expiry.
//   * `usage` holds the totals of each account's records.
// Not here: the row format (OutcomeRows), when to look up a request (StateMachine), reading a reply
// (RetryTable), and the limits on new writes (WriteThrottle).

import Schema
import Wire

/// Maps request ids to the rows that hold their outcomes. Part of the replicated state.
struct OutcomeTable: ~Copyable {
  /// The retention of an outcome past its deadline, in microseconds.
  static let keep: Int64 = 60_000_000
  /// A request without a deadline (`.max`) expires this many microseconds after its entry's
  /// timestamp. Explicit deadlines are never capped, however distant: otherwise a request rejected
  /// as too early could execute later.
  static let horizon: Int64 = 600_000_000
  /// The number of records by which prefetching runs ahead of removal.
  private static let prefetchDistance = 16

  /// The 32 bytes of an outcome that stay in memory.
  struct Record: BitwiseCopyable {
    var fingerprint: RequestFingerprint
    /// The slot in `rows`.
    var row: Int32
    var replyBytes: UInt32
    /// The account's position in `usage`.
    var account: UInt32
    /// The next record that expires in the same second, or -1.
    var next: Int32 = -1
  }

  /// The name and hash of a stored row.
  struct Row: Equatable, Sendable {
    var hash: UInt128
    /// The index of the entry that executed the row's requests.
    var index: UInt64
    var part: UInt32
    /// The number of its outcomes that are still retained.
    var live: UInt16 = 0
    /// The number of stored rows that hold the value. `hash` is the sum of their hashes.
    var chunks: UInt16 = 1

    var key: [UInt8] {
      Packer.bytes(OutcomeRows.keyBytes) { OutcomeRows.key(index, part, into: &$0) }
    }
  }

  /// The records that expire in one second, as a list linked by `Record.next`.
  struct Second {
    var expiry: Int64
    var first: Int32 = -1
    var usage = Usage()
  }

  /// A number of records, and the total size of their replies.
  struct Usage: Equatable, BitwiseCopyable {
    var count = 0
    var replyBytes = 0
  }

  /// Whether long values are stored in chunks.
  var splitsRows = false
  private let hasher: RequestHasher
  private var records = Slab<Record>()
  private var index = SlotMap()
  private var rows = Slab<Row>()
  /// The seconds in which records expire, in ascending order.
  private var seconds: [Second] = []
  /// The position in `seconds` that was used last. The next record usually needs the same one.
  private var lastSecond = 0
  /// The last second whose expired records have been removed.
  private var swept: Int64 = Int64.min
  /// The slot of the row that is being filled, or -1, and its value so far.
  private var open: Int32 = -1
  private var openBytes = PackedBytes()
  private var dirty = RowBatch()
  /// The index and timestamp of the entry recorded last, and the number of rows that it has.
  private var lastIndex: UInt64 = 0
  private var lastStamp = Int64.min
  private var nextPart: UInt32 = 0
  /// The usage of each account, indexed by `AccountID.position`.
  private var usage = List<Usage>()
  /// The total size of all recorded replies.
  private(set) var replyBytes = 0
  /// The totals of all records added since startup, including those that have expired.
  private(set) var recorded = Usage()
  /// The sum of the row hashes.
  private(set) var hash: UInt128 = 0

  /// Creates an empty table. `seed` is the key of the fingerprints, which clients must not know.
  init(seed: UInt64 = 0) { hasher = RequestHasher(seed: seed) }

  /// Rebuilds the table from its rows. `stamp` is the applied marker's timestamp, and all account
  /// ids must be below `accounts`. Each row is validated, because the state hash can be checked
  /// only after all rows are read.
  init(loading rows: any RowReader, stamp: Int64, accounts: AccountID, seed: UInt64 = 0) throws {
    self.init(seed: seed)
    swept = Self.second(stamp)
    var fault: WireError?
    var chunks: [(key: [UInt8], value: [UInt8])] = []
    func loadChunks(into table: inout Self) {
      do throws(WireError) { try table.load(exchange(&chunks, with: []), accounts) } catch {
        fault = fault ?? error
      }
    }
    try rows.scan(prefix: OutcomeRows.prefix) { key, value in
      if let first = chunks.first, key != OutcomeRows.key(first.key, chunk: chunks.count) {
        loadChunks(into: &self)
      }
      chunks.append((key, value))
      return fault == nil
    }
    loadChunks(into: &self)
    if let fault { throw ReplicaError("cannot read a stored request outcome: \(fault)") }
  }

  private mutating func load(
    _ chunks: [(key: [UInt8], value: [UInt8])], _ accounts: AccountID
  ) throws(WireError) {
    guard let key = chunks.first?.key else { return }
    let (index, part) = try OutcomeRows.name(key: key)
    guard part < UInt32.max, let count = UInt16(exactly: chunks.count) else {
      throw .invalid("outcome row")
    }
    let sum = chunks.reduce(UInt128(0)) { $0 &+ RowHash.of(key: $1.key, value: $1.value) }
    let row = rows.allocate(Row(hash: sum, index: index, part: part, chunks: count))
    let value = chunks.flatMap(\.value)
    try OutcomeRows.forEach(in: value) { outcome, stamp throws(WireError) in
      let expiry = Self.expiry(stamp: stamp, deadline: outcome.deadline)
      guard expiry > swept else { return }
      guard outcome.account.mayExist(before: accounts) else { throw .invalid("account") }
      guard rows[row].live < .max else { throw .invalid("outcome row") }
      add(outcome.id, row, expiry, outcome.account, outcome.reply.count)
    }
    guard rows[row].live > 0 else { throw .invalid("outcome row with only expired outcomes") }
    hash &+= rows[row].hash
    lastIndex = index
    nextPart = part + 1
  }

  // MARK: Lookup

  var count: Int { index.count }

  /// Returns whether an outcome is recorded for `id`.
  @inline(__always)
  func holds(_ id: RequestID) -> Bool { find(id) != nil }

  /// Returns the row that holds the outcome of `id`, if one is recorded.
  func row(of id: RequestID) -> Row? { find(id).map { rows[records[$0].row] } }

  /// Prefetches the index entry of `id`.
  @inline(__always)
  func fetch(_ id: RequestID) { index.prefetch(hasher.fingerprint(id).hash) }

  @inline(__always)
  private func find(_ id: RequestID) -> Int32? {
    let fingerprint = hasher.fingerprint(id)
    var probe = index.probe(fingerprint.hash)
    while let slot = index.next(&probe) {
      if records[slot].fingerprint == fingerprint { return slot }
    }
    return nil
  }

  /// Returns whether an outcome with this deadline would still be retained. If so, a request
  /// without a record has not been executed.
  func remembers(deadline: Int64) -> Bool {
    Self.expiry(deadline: deadline) > swept
  }

  /// Returns the number of the account's records and the total size of their replies.
  func usage(of account: AccountID) -> Usage {
    account.position < usage.count ? usage[account.position] : Usage()
  }

  /// Returns the number and size of the records that expire in the given second after the last
  /// sweep.
  func usage(expiringIn delay: Int) -> Usage {
    let expiry = swept + Int64(delay)
    let at = position(of: expiry)
    return at < seconds.count && seconds[at].expiry == expiry ? seconds[at].usage : Usage()
  }

  /// Returns the position in `seconds` at which `expiry` is, or belongs.
  private func position(of expiry: Int64) -> Int {
    seconds.partitionPoint { $0.expiry < expiry }
  }

  // MARK: Recording

  /// Records the outcome of a request that is not in the table yet, unless it has already expired.
  /// Call `seal` after the entry's last outcome.
  @inline(__always)
  mutating func put(
    new id: RequestID, index: UInt64, stamp: Int64, deadline: Int64, account: AccountID,
    reply: UnsafeRawBufferPointer
  ) {
    let expiry = Self.expiry(stamp: stamp, deadline: deadline)
    guard expiry > Self.second(stamp) else { return }
    let most = OutcomeRows.outcomeBytes + reply.count
    if open < 0 || openBytes.count + most > OutcomeRows.rowBytesMax { begin(index, stamp) }
    precondition(index == lastIndex && stamp == lastStamp, "the previous entry is not sealed")
    openBytes.pack(atMost: most) { packer in
      packer.block(atMost: most) { OutcomeRows.store(id, stamp, deadline, account, reply, $0) }
    }
    add(id, open, expiry, account, reply.count)
  }

  // Starts a new row.
  @inline(never)
  private mutating func begin(_ index: UInt64, _ stamp: Int64) {
    seal()
    precondition(index >= lastIndex, "entries must be applied in order")
    if index > lastIndex { nextPart = 0 }
    lastIndex = index
    lastStamp = stamp
    open = rows.allocate(Row(hash: 0, index: index, part: nextPart))
    nextPart += 1
    openBytes.pack(atMost: OutcomeRows.headBytes) { packer in
      packer.block(atMost: OutcomeRows.headBytes) { OutcomeRows.store(stamp, $0) }
    }
  }

  /// Completes the open row, if there is one.
  mutating func seal() {
    guard open >= 0 else { return }
    let row = rows[open]
    // Separate parameters let the compiler borrow the buffer instead of retaining it for each row.
    @inline(never) func put(_ value: borrowing PackedBytes, into batch: inout RowBatch) -> UInt128 {
      value.withBytes(0..<value.count) { bytes in
        batch.put(
          atMost: OutcomeRows.keyBytes + bytes.count,
          key: { OutcomeRows.key(row.index, row.part, into: &$0) }, value: { $0.raw(bytes) })
      }
    }
    let rowHash =
      openBytes.count > OutcomeRows.chunkBytes && splitsRows
      ? putChunks() : put(openBytes, into: &dirty)
    rows[open].hash = rowHash
    hash &+= rowHash
    open = -1
    openBytes.removeAll()
  }

  /// Stores the open row in chunks, and returns the sum of their hashes.
  @inline(never)
  private mutating func putChunks() -> UInt128 {
    var sum: UInt128 = 0
    for (chunk, start) in stride(from: 0, to: openBytes.count, by: OutcomeRows.chunkBytes)
      .enumerated()
    {
      let key = OutcomeRows.key(rows[open].key, chunk: chunk)
      let value = Array(openBytes[start..<min(start + OutcomeRows.chunkBytes, openBytes.count)])
      dirty.put(key, value)
      sum &+= RowHash.of(key: key, value: value)
      rows[open].chunks = UInt16(chunk + 1)
    }
    return sum
  }

  @inline(__always)
  private mutating func add(
    _ id: RequestID, _ row: Int32, _ expiry: Int64, _ account: AccountID, _ bytes: Int
  ) {
    if lastSecond >= seconds.count || seconds[lastSecond].expiry != expiry { select(expiry) }
    let fingerprint = hasher.fingerprint(id)
    let owner = account.position
    let slot = records.allocate(
      Record(
        fingerprint: fingerprint, row: row, replyBytes: UInt32(bytes), account: UInt32(owner),
        next: seconds[lastSecond].first))
    index.insert(fingerprint.hash, slot)
    seconds[lastSecond].first = slot
    seconds[lastSecond].usage.add(1, bytes)
    rows[row].live += 1
    while usage.count <= owner { usage.append(Usage()) }
    usage[owner].add(1, bytes)
    recorded.add(1, bytes)
    replyBytes += bytes
  }

  // Points `lastSecond` at the element for `expiry`, inserting one if necessary.
  private mutating func select(_ expiry: Int64) {
    lastSecond = position(of: expiry)
    if lastSecond == seconds.count || seconds[lastSecond].expiry != expiry {
      seconds.insert(Second(expiry: expiry), at: lastSecond)
    }
  }

  /// Moves the rows changed since the last call into `batch`.
  mutating func collectRows(into batch: inout RowBatch) { batch.take(&dirty) }

  // MARK: Expiry

  /// Removes the outcomes that have expired at `stamp`. Timestamps never decrease.
  mutating func advance(to stamp: Int64) {
    let target = Self.second(stamp)
    guard target > swept else { return }
    precondition(open < 0, "the previous entry is not sealed")
    swept = target
    let due = position(of: target + 1)
    for at in 0..<due { forget(listFrom: seconds[at].first) }
    seconds.removeFirst(due)
  }

  private mutating func forget(listFrom first: Int32) {
    var (slot, ahead, lead) = (first, first, 0)
    while slot >= 0 {
      while ahead >= 0, lead < Self.prefetchDistance {
        index.prefetch(records[ahead].fingerprint.hash)
        ahead = records[ahead].next
        lead += 1
      }
      let record = records[slot]
      index.remove(record.fingerprint.hash, slot)
      records.release(slot)
      replyBytes -= Int(record.replyBytes)
      usage[Int(record.account)].add(-1, -Int(record.replyBytes))
      rows[record.row].live -= 1
      if rows[record.row].live == 0 { forget(row: record.row) }
      slot = record.next
      lead -= 1
    }
  }

  private mutating func forget(row slot: Int32) {
    let row = rows[slot]
    rows.release(slot)
    hash &-= row.hash
    for chunk in 1..<Int(row.chunks) { dirty.delete(OutcomeRows.key(row.key, chunk: chunk)) }
    dirty.delete(atMost: OutcomeRows.keyBytes) { OutcomeRows.key(row.index, row.part, into: &$0) }
  }

  /// Returns the first second in which a record may be removed, strictly after deadline + keep.
  private static func expiry(stamp: Int64, deadline: Int64) -> Int64 {
    expiry(deadline: deadline == .max ? stamp + horizon : deadline)
  }

  private static func expiry(deadline: Int64) -> Int64 {
    second(min(deadline, .max - 2 * keep) + keep) + 1
  }

  private static func second(_ time: Int64) -> Int64 { time / 1_000_000 }
}

extension OutcomeTable.Usage {
  @inline(__always)
  mutating func add(_ outcomes: Int, _ bytes: Int) {
    count += outcomes
    replyBytes += bytes
  }
}
