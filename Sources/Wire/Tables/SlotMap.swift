// SlotMap: a hash index from 64-bit hashes to slots, using open addressing with linear probing.
//
// Each entry stores 32 bits of the hash and a slot. Several slots can share a hash, so the caller
// must compare the key in each candidate record.
// The table grows a little with each insertion, because moving millions of entries at once would pause
// the core thread for long enough to cause an election.
// Invariants:
//   * a table is little more than half full at most
//   * removal shifts entries back, so there are no tombstones
//   * an entry's position starts with the highest bits of its tag. Growth therefore moves entries in the
//     order of their tags, and a tag alone selects the table to search
// Not here: the keys.

/// An open-addressing index into a slab.
@frozen
public struct SlotMap: ~Copyable {
  /// The state of a lookup in progress.
  @frozen
  public struct Probe {
    @usableFromInline var index: UInt32
    @usableFromInline let tag: UInt32

    @inlinable init(index: UInt32, tag: UInt32) {
      self.index = index
      self.tag = tag
    }
  }

  /// One array of entries. Each holds a tag in its upper half and a slot plus one in its lower half.
  /// A vacant entry is 0, so that a large table needs no memory until it is used.
  @frozen @usableFromInline
  struct Table {
    @usableFromInline let entries: UnsafeMutablePointer<UInt64>
    @usableFromInline let bits: UInt32
    @usableFromInline let mask: UInt32

    init(bits: UInt32) {
      (entries, self.bits, mask) = (Memory.allocateZeros(1 << Int(bits)), bits, (1 << bits) - 1)
    }

    func deallocate() { Memory.deallocate(entries, 1 << Int(bits)) }

    /// Returns the position at which the search for a tag starts.
    @inlinable @inline(__always)
    func home(_ tag: UInt32) -> UInt32 { tag &>> (32 &- bits) }

    @inlinable @inline(__always)
    func put(_ entry: UInt64) {
      var at = home(UInt32(entry >> 32))
      while entries[Int(at)] != 0 { at = (at &+ 1) & mask }
      entries[Int(at)] = entry
    }

    /// Empties an entry and shifts later entries back to close the gap.
    @inlinable @inline(__always)
    func vacate(_ index: UInt32) {
      var hole = index
      var scan = hole
      while true {
        scan = (scan &+ 1) & mask
        let moved = entries[Int(scan)]
        if moved == 0 { break }
        let wanted = home(UInt32(moved >> 32))
        // Move the entry into the hole unless its home is cyclically between the hole and the entry.
        if (scan &- wanted) & mask >= (scan &- hole) & mask {
          entries[Int(hole)] = moved
          hole = scan
        }
      }
      entries[Int(hole)] = 0
    }

    /// Copies the entries whose home is in `homes` to another table.
    func copy(_ homes: Range<UInt32>, to other: Table) {
      var at = homes.lowerBound
      while case let entry = entries[Int(at & mask)], entry != 0 || at < homes.upperBound {
        // `at` counts past the end, so that an entry that has wrapped around is copied only once.
        let distance = (at &- home(UInt32(entry >> 32))) & mask
        if entry != 0, homes.contains(at &- distance) { other.put(entry) }
        at += 1
      }
    }
  }

  /// The number of positions of the old table that each insertion moves.
  private static var step: UInt32 { 64 }
  @inlinable static var tagCount: UInt64 { 1 << 32 }

  @usableFromInline var current: Table
  /// The table that is being replaced, or `current` if there is none. Its moved entries stay in it unused.
  @usableFromInline var old: Table
  /// The tags below this one are in `current`, and the others in `old`.
  @usableFromInline var firstOldTag = Self.tagCount
  /// The entry count from which insertions grow the table.
  @usableFromInline var limit: Int
  @usableFromInline var used = 0

  @inlinable public var count: Int { used }

  public init(bits: UInt32 = 6) {
    let table = Table(bits: bits)
    (current, old) = (table, table)
    limit = 1 << Int(bits - 1)
  }

  deinit {
    current.deallocate()
    if firstOldTag < Self.tagCount { old.deallocate() }
  }

  @inlinable @inline(__always)
  static func tag(_ hash: UInt64) -> UInt32 {
    UInt32(truncatingIfNeeded: (hash &* 0x9E37_79B9_7F4A_7C15) >> 32)
  }

  @inlinable @inline(__always)
  static func entry(_ tag: UInt32, _ slot: Int32) -> UInt64 {
    UInt64(tag) << 32 | UInt64(UInt32(bitPattern: slot) &+ 1)
  }

  @inlinable @inline(__always)
  func table(_ tag: UInt32) -> Table { UInt64(tag) < firstOldTag ? current : old }

  /// Prefetches the table entry at which a lookup of `hash` starts.
  @inlinable @inline(__always)
  public func prefetch(_ hash: UInt64) {
    let probe = probe(hash)
    Memory.prefetch(table(probe.tag).entries + Int(probe.index))
  }

  /// Returns the first candidate slot for `hash`, or -1 if there is none.
  @inlinable @inline(__always)
  public func guess(_ hash: UInt64) -> Int32 {
    var probe = probe(hash)
    return next(&probe) ?? -1
  }

  /// Starts a lookup of `hash`. An insertion invalidates the probe.
  @inlinable @inline(__always)
  public func probe(_ hash: UInt64) -> Probe {
    let tag = Self.tag(hash)
    return Probe(index: table(tag).home(tag), tag: tag)
  }

  /// Returns the next candidate slot, or `nil` if there are no more.
  @inlinable @inline(__always)
  public func next(_ probe: inout Probe) -> Int32? {
    let table = table(probe.tag)
    while true {
      let entry = table.entries[Int(probe.index)]
      if entry == 0 { return nil }
      probe.index = (probe.index &+ 1) & table.mask
      if UInt32(entry >> 32) == probe.tag {
        return Int32(bitPattern: UInt32(truncatingIfNeeded: entry) &- 1)
      }
    }
  }

  /// Adds a slot under `hash`.
  ///
  /// - Complexity: expected O(1), even while the table grows.
  @inlinable public mutating func insert(_ hash: UInt64, _ slot: Int32) {
    precondition(slot >= 0, "slot must not be negative")
    if used >= limit { grow() }
    let tag = Self.tag(hash)
    table(tag).put(Self.entry(tag, slot))
    used += 1
  }

  /// Removes `slot`, which must have been inserted under `hash`.
  @inlinable public mutating func remove(_ hash: UInt64, _ slot: Int32) {
    let tag = Self.tag(hash)
    let (table, entry) = (table(tag), Self.entry(tag, slot))
    var hole = table.home(tag)
    while table.entries[Int(hole)] != entry {
      precondition(table.entries[Int(hole)] != 0, "slot is not in the map")
      hole = (hole &+ 1) & table.mask
    }
    table.vacate(hole)
    used -= 1
  }

  /// Removes the slot that `next` returned last for this probe.
  @inlinable @inline(__always)
  public mutating func remove(at probe: Probe) {
    let table = table(probe.tag)
    table.vacate((probe.index &- 1) & table.mask)
    used -= 1
  }

  /// Moves the next entries to a table of twice the size.
  @usableFromInline @inline(never)
  mutating func grow() {
    if firstOldTag == Self.tagCount {
      precondition(current.bits < 31, "slot map full")
      (current, firstOldTag, limit) = (Table(bits: current.bits + 1), 0, 0)
    }
    let start = old.home(UInt32(firstOldTag))
    let end = min(start + Self.step, old.mask + 1)
    old.copy(start..<end, to: current)
    firstOldTag = UInt64(end) << (32 - old.bits)
    guard firstOldTag == Self.tagCount else { return }
    old.deallocate()
    (old, limit) = (current, 1 << Int(current.bits - 1))
  }
}
