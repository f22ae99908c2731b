// OutcomeMemory: the in-memory storage of the outcome table.
//
// A group holds the encoded outcomes of one row. A fixed-size record locates each outcome within
// its group, and an open-addressing index maps request ids to records.
// Invariants:
//   * A live record appears in the index exactly once and belongs to one group.
//   * A group's bytes are kept until its last record is removed.
//   * At most one group is open, and outcomes are added only to that group.
//   * Access involves no copying or reference counting, and freed memory is reused.
// Not here: retention (OutcomeTable), and the encoding (OutcomeRows).

import Schema
import Wire

/// The metadata of a recorded outcome. Its bytes are stored in its group.
struct StoredOutcome: BitwiseCopyable {
  /// A 32-bit hash of the request id.
  var tag: UInt32
  var group: Int32
  /// The offset of the outcome in its group's bytes.
  var offset: UInt32
  var replyCount: UInt32
  /// The second in which the outcome expires, clamped to `UInt32.max`.
  var expiry: UInt32
  /// The account's index in the usage table.
  var account: UInt32
  /// The next record in the same timing wheel bucket, or -1.
  var next: Int32 = -1
}

/// The outcomes of one entry that are stored in one row.
struct OutcomeGroup: BitwiseCopyable {
  var index: UInt64
  var part: UInt32
  /// The number of its outcomes that are still retained.
  var live: UInt32 = 0
  /// The row's value.
  var bytes: UnsafeMutableRawPointer?
  var count: UInt32 = 0
  /// The next group on the free list, or -1.
  var next: Int32 = -1
  /// The row's hash.
  var hash: (UInt64, UInt64) = (0, 0)
}

/// Stores the groups, their records and the index.
struct OutcomeMemory: ~Copyable {
  private static let vacant: UInt64 = 0xFFFF_FFFF

  private var records = List<StoredOutcome>(capacity: 1024)
  private var free: Int32 = -1
  private var groups = List<OutcomeGroup>()
  private var freeGroup: Int32 = -1
  /// The group that is being filled, or -1. Its bytes are in `building`.
  private(set) var open: Int32 = -1
  private var building: UnsafeMutableRawPointer
  private var buildingCapacity = 8192
  /// The number of bytes in the open group.
  private(set) var openCount = 0
  /// The number of outcomes in the open group.
  private var openLive: UInt32 = 0
  /// The index. Each bucket holds a tag in its upper half and a slot in its lower half (all ones if
  /// vacant).
  private var buckets: UnsafeMutablePointer<UInt64>
  private var bits: UInt32
  private var mask: Int
  private var cells = OutcomeCells()
  private let inPlace = InPlace()
  private(set) var count = 0

  init() {
    bits = 11
    mask = (1 << 11) - 1
    buckets = Self.vacantBuckets(bits)
    building = .allocate(byteCount: buildingCapacity, alignment: 16)
  }

  deinit {
    for group in 0..<groups.count where Int32(group) != open {
      guard let cell = groups[group].bytes else { continue }
      OutcomeCells.releaseIfLarge(cell, Int(groups[group].count))
    }
    building.deallocate()
    Memory.deallocate(buckets, 1 << Int(bits))
  }

  subscript(slot: Int32) -> StoredOutcome {
    @inline(__always) _read { yield records[Int(slot)] }
    @inline(__always) _modify { yield &records[Int(slot)] }
  }

  /// Returns the group that contains a record.
  @inline(__always)
  func group(of slot: Int32) -> OutcomeGroup { groups[Int(records[Int(slot)].group)] }

  /// Returns the group's bytes from the start of the record's outcome onwards.
  @inline(__always)
  func bytes(_ slot: Int32) -> UnsafeRawBufferPointer {
    let offset = Int(records[Int(slot)].offset)
    let group = Int(records[Int(slot)].group)
    let start = UnsafeRawPointer(groups[group].bytes)
    let count = group == Int(open) ? openCount : Int(groups[group].count)
    return UnsafeRawBufferPointer(start: start.map { $0 + offset }, count: count - offset)
  }

  /// Prefetches the index entry of `id`.
  @inline(__always)
  func fetch(_ id: RequestID) { Memory.prefetch(buckets + home(Self.tag(id))) }

  /// Prefetches the index entry of a record.
  @inline(__always)
  func fetch(bucket slot: Int32) { Memory.prefetch(buckets + home(self[slot].tag)) }

  /// Prefetches a record, if there is one.
  @inline(__always)
  func fetch(record slot: Int32) { records.prefetch(Int(slot)) }

  /// Returns the slot of the record for `id`, or -1 if there is none.
  @inline(__always)
  func find(_ id: RequestID) -> Int32 {
    let tag = Self.tag(id)
    var at = home(tag)
    while true {
      let bucket = buckets[at]
      if bucket & Self.vacant == Self.vacant { return -1 }
      if UInt32(bucket >> 32) == tag {
        let slot = Int32(bitPattern: UInt32(truncatingIfNeeded: bucket))
        if OutcomeRows.id(bytes(slot)) == id { return slot }
      }
      at = (at &+ 1) & mask
    }
  }
}

// Adding and removing groups and records.
extension OutcomeMemory {
  /// Opens a group. `head` writes its header of at most `limit` bytes and returns the size.
  mutating func openGroup(
    index: UInt64, part: UInt32, atMost limit: Int, head: (UnsafeMutableRawPointer) -> Int
  ) {
    precondition(open < 0, "a group is already open")
    reserve(limit)
    openCount = head(building)
    openLive = 0
    precondition(openCount <= limit, "row header exceeds its size limit")
    open = takeGroup(OutcomeGroup(index: index, part: part, bytes: building))
  }

  /// Adds an outcome to the open group and returns its slot. `body` writes at most `limit` bytes
  /// and returns the size.
  @inline(__always)
  mutating func add(
    _ id: RequestID, expiry: UInt32, account: UInt32, replyCount: Int, atMost limit: Int,
    _ body: (UnsafeMutableRawPointer) -> Int
  ) -> Int32 {
    precondition(open >= 0, "no group is open")
    let offset = openCount
    if offset + limit > buildingCapacity { reserve(offset + limit) }
    let written = body(building + offset)
    precondition(written <= limit, "outcome exceeds its size limit")
    openCount = offset &+ written
    openLive &+= 1
    return note(
      StoredOutcome(
        tag: Self.tag(id), group: open, offset: UInt32(truncatingIfNeeded: offset),
        replyCount: UInt32(truncatingIfNeeded: replyCount), expiry: expiry, account: account))
  }

  /// Returns the open group and its bytes.
  func openBytes() -> (group: OutcomeGroup, bytes: UnsafeRawBufferPointer) {
    (groups[Int(open)], UnsafeRawBufferPointer(start: building, count: openCount))
  }

  /// Closes the open group and copies its bytes to permanent storage.
  mutating func close(hash: (UInt64, UInt64)) {
    let group = Int(open)
    groups[group].bytes = cells.store(UnsafeRawBufferPointer(start: building, count: openCount))
    groups[group].count = UInt32(openCount)
    groups[group].live = openLive
    groups[group].hash = hash
    open = -1
  }

  /// Adds a closed group from a copy of its stored row, and returns the group's slot.
  mutating func load(
    index: UInt64, part: UInt32, bytes: UnsafeRawBufferPointer, hash: (UInt64, UInt64)
  ) -> Int32 {
    takeGroup(
      OutcomeGroup(
        index: index, part: part, bytes: cells.store(bytes), count: UInt32(bytes.count),
        hash: hash))
  }

  /// Adds a record to a loaded group.
  mutating func load(_ outcome: StoredOutcome) -> Int32 {
    groups[Int(outcome.group)].live += 1
    return note(outcome)
  }

  @inline(__always)
  private mutating func note(_ outcome: StoredOutcome) -> Int32 {
    if count &* 2 > mask &- 1 { growIndex() }
    let slot: Int32
    if free >= 0 {
      slot = free
      free = self[slot].next
      self[slot] = outcome
    } else {
      // The index's size limit keeps this within Int32.
      slot = Int32(truncatingIfNeeded: records.count)
      records.append(outcome)
    }
    insert(UInt64(outcome.tag) << 32 | UInt64(UInt32(bitPattern: slot)))
    count &+= 1
    return slot
  }

  /// Removes a record. If it was the last in its group, returns the group for the caller to remove;
  /// otherwise returns -1.
  @inline(__always)
  mutating func remove(_ slot: Int32) -> Int32 {
    unindex(slot)
    let group = self[slot].group
    self[slot].next = free
    free = slot
    count -= 1
    groups[Int(group)].live -= 1
    return groups[Int(group)].live == 0 ? group : -1
  }

  /// Removes and returns a group that has no records left.
  mutating func remove(group: Int32) -> OutcomeGroup {
    let gone = groups[Int(group)]
    precondition(gone.live == 0 && group != open, "removal of a group that is in use")
    if let cell = gone.bytes { cells.release(cell, Int(gone.count)) }
    groups[Int(group)].bytes = nil
    groups[Int(group)].next = freeGroup
    freeGroup = group
    return gone
  }

  private mutating func takeGroup(_ group: OutcomeGroup) -> Int32 {
    guard freeGroup >= 0 else {
      groups.append(group)
      return Int32(groups.count - 1)
    }
    let taken = freeGroup
    freeGroup = groups[Int(taken)].next
    groups[Int(taken)] = group
    return taken
  }

  @inline(never)
  private mutating func reserve(_ count: Int) {
    guard count > buildingCapacity else { return }
    let capacity = max(count, 2 * buildingCapacity)
    let larger = UnsafeMutableRawPointer.allocate(byteCount: capacity, alignment: 16)
    larger.copyMemory(from: building, byteCount: buildingCapacity)
    building.deallocate()
    building = larger
    buildingCapacity = capacity
    if open >= 0 { groups[Int(open)].bytes = building }
  }
}

// The hash index.
extension OutcomeMemory {
  @inline(__always)
  static func tag(_ id: RequestID) -> UInt32 {
    UInt32(truncatingIfNeeded: ((id.words.0 ^ id.words.3) &* 0x9E37_79B9_7F4A_7C15) >> 32)
  }

  @inline(__always)
  private func home(_ tag: UInt32) -> Int { Int(tag &>> (32 &- bits)) }

  @inline(__always)
  private func insert(_ entry: UInt64) {
    var at = home(UInt32(entry >> 32))
    while buckets[at] & Self.vacant != Self.vacant { at = (at &+ 1) & mask }
    buckets[at] = entry
  }

  private func unindex(_ slot: Int32) {
    let tag = self[slot].tag
    let entry = UInt64(tag) << 32 | UInt64(UInt32(bitPattern: slot))
    var hole = home(tag)
    while buckets[hole] != entry {
      precondition(buckets[hole] & Self.vacant != Self.vacant, "outcome is not in the index")
      hole = (hole &+ 1) & mask
    }
    var scan = hole
    while true {
      scan = (scan &+ 1) & mask
      let moved = buckets[scan]
      if moved & Self.vacant == Self.vacant { break }
      let wanted = home(UInt32(moved >> 32))
      // Move the entry into the hole unless its ideal bucket lies cyclically between the hole and
      // the entry.
      if (scan &- wanted) & mask >= (scan &- hole) & mask {
        buckets[hole] = moved
        hole = scan
      }
    }
    buckets[hole] = Self.vacant
  }

  private mutating func growIndex() {
    precondition(bits < 31, "outcome table full")
    let old = buckets
    let oldCount = 1 << Int(bits)
    bits += 1
    mask = (1 << Int(bits)) - 1
    buckets = Self.vacantBuckets(bits)
    for i in 0..<oldCount where old[i] & Self.vacant != Self.vacant { insert(old[i]) }
    Memory.deallocate(old, oldCount)
  }

  private static func vacantBuckets(_ bits: UInt32) -> UnsafeMutablePointer<UInt64> {
    let buckets: UnsafeMutablePointer<UInt64> = Memory.allocate(1 << Int(bits))
    buckets.initialize(repeating: vacant, count: 1 << Int(bits))
    return buckets
  }
}
