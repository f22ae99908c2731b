// FingerprintMap: maps 64-bit fingerprints to 64-bit values, using open addressing with linear probing.
//
// It is faster than Dictionary and no larger. Dictionary hashes its keys to resist collision
// attacks, but these keys are already hashes.
// Invariants: the table is at most three quarters full. Key 0 is stored as 1. Entries are never
// removed.
// Not here: the meaning of the values.

/// A map from 64-bit fingerprints to 64-bit values.
public struct FingerprintMap: ~Copyable {
  // Not private, because the compiler refers to this type when other modules lay out the `List`.
  struct Entry: BitwiseCopyable {
    /// The key, or 0 if the entry is vacant.
    var key: UInt64 = 0
    var word: UInt64 = 0
  }

  private var entries: List<Entry>
  private var bits: UInt32
  /// The number of entries.
  public private(set) var count = 0

  public init(bits: UInt32 = 6) {
    self.bits = bits
    entries = List(repeating: Entry(), count: 1 << Int(bits))
  }

  /// Returns the value for `key`, or `nil` if there is none.
  public subscript(key: UInt64) -> UInt64? {
    let at = find(key)
    return entries[at].key == 0 ? nil : entries[at].word
  }

  /// Sets the value for `key`.
  public mutating func set(_ key: UInt64, _ word: UInt64) {
    if count >= entries.count / 4 * 3 { grow() }
    let at = find(key)
    if entries[at].key == 0 {
      count += 1
      entries[at].key = max(1, key)
    }
    entries[at].word = word
  }

  // Returns the position of `key`, or the position at which it would be inserted.
  private func find(_ key: UInt64) -> Int {
    let key = max(1, key)
    let mask = entries.count - 1
    var at = Int((key &* 0x9E37_79B9_7F4A_7C15) >> UInt64(64 - bits))
    while entries[at].key != 0, entries[at].key != key { at = (at + 1) & mask }
    return at
  }

  private mutating func grow() {
    var larger = FingerprintMap(bits: bits + 1)
    for at in 0..<entries.count where entries[at].key != 0 {
      larger.set(entries[at].key, entries[at].word)
    }
    self = larger
  }
}
