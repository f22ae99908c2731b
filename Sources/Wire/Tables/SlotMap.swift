// SlotMap: a hash index from 64-bit hashes to slots, using open addressing with linear probing.
//
// Each entry stores 32 bits of the hash and a slot. Several slots can share a hash, so the caller
// must compare the key in each candidate record.
// Invariants: the table is at most half full. Removal shifts entries back, so there are no
// tombstones.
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

  @inlinable static var vacant: UInt64 { 0xFFFF_FFFF }

  /// Each entry holds a tag in its upper half and a slot in its lower half (all ones if vacant).
  @usableFromInline var entries: UnsafeMutablePointer<UInt64>
  @usableFromInline var bits: UInt32
  @usableFromInline var mask: UInt32
  /// The entry count at which the table grows.
  @usableFromInline var limit: Int
  @usableFromInline var used = 0

  @inlinable public var count: Int { used }

  public init(bits: UInt32 = 6) {
    self.bits = bits
    mask = (1 << bits) - 1
    limit = 1 << Int(bits - 1)
    entries = Self.allocate(bits: bits)
  }

  deinit { Memory.deallocate(entries, 1 << Int(bits)) }

  @inlinable @inline(__always)
  static func tag(_ hash: UInt64) -> UInt32 {
    UInt32(truncatingIfNeeded: (hash &* 0x9E37_79B9_7F4A_7C15) >> 32)
  }

  @inlinable @inline(__always)
  func home(_ tag: UInt32) -> UInt32 { tag &>> (32 &- bits) }

  /// Prefetches the table entry at which a lookup of `hash` starts.
  @inlinable @inline(__always)
  public func prefetch(_ hash: UInt64) { Memory.prefetch(entries + Int(home(Self.tag(hash)))) }

  /// Returns the first candidate slot for `hash`, or -1 if there is none.
  @inlinable @inline(__always)
  public func guess(_ hash: UInt64) -> Int32 {
    var probe = probe(hash)
    return next(&probe) ?? -1
  }

  /// Starts a lookup of `hash`.
  @inlinable @inline(__always)
  public func probe(_ hash: UInt64) -> Probe {
    let tag = Self.tag(hash)
    return Probe(index: home(tag), tag: tag)
  }

  /// Returns the next candidate slot, or `nil` if there are no more.
  @inlinable @inline(__always)
  public func next(_ probe: inout Probe) -> Int32? {
    while true {
      let entry = entries[Int(probe.index)]
      if entry & Self.vacant == Self.vacant { return nil }
      probe.index = (probe.index &+ 1) & mask
      if UInt32(entry >> 32) == probe.tag {
        return Int32(bitPattern: UInt32(truncatingIfNeeded: entry))
      }
    }
  }

  /// Adds a slot under `hash`.
  @inlinable public mutating func insert(_ hash: UInt64, _ slot: Int32) {
    precondition(slot >= 0, "slot must not be negative")
    if used >= limit { grow() }
    put(UInt64(Self.tag(hash)) << 32 | UInt64(UInt32(bitPattern: slot)))
    used += 1
  }

  /// Removes `slot`, which must have been inserted under `hash`.
  @inlinable public mutating func remove(_ hash: UInt64, _ slot: Int32) {
    let entry = UInt64(Self.tag(hash)) << 32 | UInt64(UInt32(bitPattern: slot))
    var hole = home(Self.tag(hash))
    while entries[Int(hole)] != entry {
      precondition(entries[Int(hole)] & Self.vacant != Self.vacant, "slot is not in the map")
      hole = (hole &+ 1) & mask
    }
    vacate(hole)
  }

  /// Removes the slot that `next` returned last for this probe.
  @inlinable @inline(__always)
  public mutating func remove(at probe: Probe) { vacate((probe.index &- 1) & mask) }

  // Empties an entry and shifts later entries back to close the gap.
  @inlinable @inline(__always)
  mutating func vacate(_ index: UInt32) {
    var hole = index
    var scan = hole
    while true {
      scan = (scan &+ 1) & mask
      let moved = entries[Int(scan)]
      if moved & Self.vacant == Self.vacant { break }
      let wanted = home(UInt32(moved >> 32))
      // Move the entry into the hole unless its home is cyclically between the hole and the entry.
      if (scan &- wanted) & mask >= (scan &- hole) & mask {
        entries[Int(hole)] = moved
        hole = scan
      }
    }
    entries[Int(hole)] = Self.vacant
    used -= 1
  }

  @inlinable @inline(__always)
  func put(_ entry: UInt64) {
    var at = home(UInt32(entry >> 32))
    while entries[Int(at)] & Self.vacant != Self.vacant { at = (at &+ 1) & mask }
    entries[Int(at)] = entry
  }

  @usableFromInline @inline(never)
  mutating func grow() {
    precondition(bits < 31, "slot map full")
    let old = entries
    let oldCount = 1 << bits
    bits += 1
    mask = (1 << bits) - 1
    limit = 1 << Int(bits - 1)
    entries = Self.allocate(bits: bits)
    for i in 0..<oldCount where old[i] & Self.vacant != Self.vacant { put(old[i]) }
    Memory.deallocate(old, oldCount)
  }

  private static func allocate(bits: UInt32) -> UnsafeMutablePointer<UInt64> {
    let entries: UnsafeMutablePointer<UInt64> = Memory.allocate(1 << Int(bits))
    entries.initialize(repeating: vacant, count: 1 << bits)
    return entries
  }
}
