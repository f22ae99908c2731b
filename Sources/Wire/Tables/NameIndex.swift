// NameIndex: finds a name by its bytes, without building a `String` or running `Hasher`.
//
// The hash has no seed, so the members must not come from clients. The names that are looked up may.
// Invariant: the table has more than twice as many slots as there are names, and a power of two.
// Not here: Unicode equivalence and case, which the caller handles if a lookup fails.

/// Numbers a few distinct names in the order in which they were added.
public struct NameIndex: Sendable {
  /// The length and the ends of a name, which together identify a name of up to 16 bytes.
  private struct Key: Equatable {
    var (first, last, count): (UInt64, UInt64, Int)

    @inline(__always) init(_ name: UnsafeRawBufferPointer) {
      count = name.count
      if count >= 8 {
        first = name.loadUnaligned(as: UInt64.self)
        last = name.loadUnaligned(fromByteOffset: count &- 8, as: UInt64.self)
      } else if count >= 4 {
        first = UInt64(name.loadUnaligned(as: UInt32.self))
        last = UInt64(name.loadUnaligned(fromByteOffset: count &- 4, as: UInt32.self))
      } else {
        (first, last) = (name.reduce(0) { $0 << 8 | UInt64($1) }, 0)
      }
    }

    @inline(__always) var hash: Int {
      let mixed = (first &* 0x9E37_79B9_7F4A_7C15 &+ last) &* 0xD6E8_FEB8_6659_FD93
      return Int(truncatingIfNeeded: mixed >> 40)
    }
  }

  private struct Member {
    var key: Key
    /// The position of the name in `text`.
    var start: Int
  }

  private var members: [Member] = []
  private var text: [UInt8] = []
  /// Positions in `members`, or -1.
  private var slots: [Int32] = [-1]

  public init(_ names: [String] = []) { for name in names { append(name) } }

  /// Adds a name that is not a member yet.
  public mutating func append(_ name: String) {
    let bytes = Array(name.utf8)
    members.append(Member(key: bytes.withUnsafeBytes(Key.init), start: text.count))
    text += bytes
    guard slots.count <= 2 * members.count else { return place(members.count - 1) }
    slots = [Int32](repeating: -1, count: 4 * slots.count)
    for position in members.indices { place(position) }
  }

  /// Returns the number of the member with exactly these bytes.
  public func position(of name: UnsafeRawBufferPointer) -> Int? {
    let (key, mask) = (Key(name), slots.count &- 1)
    var slot = key.hash & mask
    while case let position = Int(slots[slot]), position >= 0 {
      if members[position].key == key, key.count <= 16 || hasMiddle(of: name, position) {
        return position
      }
      slot = (slot &+ 1) & mask
    }
    return nil
  }

  /// Compares the bytes that the key omits.
  @inline(never) private func hasMiddle(of name: UnsafeRawBufferPointer, _ position: Int) -> Bool {
    let start = members[position].start
    return text.withUnsafeBytes { text in
      stride(from: 8, to: name.count - 8, by: 8).allSatisfy {
        name.loadUnaligned(fromByteOffset: $0, as: UInt64.self)
          == text.loadUnaligned(fromByteOffset: start + $0, as: UInt64.self)
      }
    }
  }

  private mutating func place(_ position: Int) {
    var slot = members[position].key.hash & (slots.count - 1)
    while slots[slot] >= 0 { slot = (slot + 1) & (slots.count - 1) }
    slots[slot] = Int32(position)
  }
}
