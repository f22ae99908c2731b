// DistinctNumbers: numbers the distinct values of a short sequence, without the cost of `Hasher`.
//
// As in `Set`, the hash has a seed per process, so that clients cannot choose colliding prices. Results are unaffected.
// Invariant: the table has more than twice as many slots as there are numbers, and a power of two.
// Not here: large or long-lived tables (SlotMap).

/// A set of integers that keeps the order in which they were first inserted.
public struct DistinctNumbers: Equatable, Sendable {
  /// The members, oldest first.
  public private(set) var numbers: [Int64] = []
  /// Positions in `numbers`, or -1.
  private var slots: [Int32] = []
  private var seed: Int64 = 0

  public init() {}

  public static func == (a: Self, b: Self) -> Bool { a.numbers == b.numbers }

  /// Adds a number unless it is a member, and returns its position in `numbers`.
  ///
  /// - Complexity: amortised O(1).
  @discardableResult public mutating func insert(_ number: Int64) -> Int {
    let known = slots.isEmpty ? -1 : Int(slots[find(number)])
    return known >= 0 ? known : add(number)
  }

  @inline(never) private mutating func add(_ number: Int64) -> Int {
    if slots.count <= 2 * (numbers.count + 1) { grow() }
    slots[find(number)] = Int32(numbers.count)
    numbers.append(number)
    return numbers.count - 1
  }

  /// Removes all members and keeps the capacity.
  ///
  /// - Complexity: O(members).
  public mutating func removeAll() {
    // In reverse, so that each search passes the same slots as its insertion did.
    for position in numbers.indices.reversed() { slots[find(numbers[position])] = -1 }
    numbers.removeAll(keepingCapacity: true)
  }

  /// Returns the slot of a number, or the empty one in which it belongs.
  @inline(__always) private func find(_ number: Int64) -> Int {
    let product = UInt64(bitPattern: number ^ seed).multipliedFullWidth(by: 0x9E37_79B9_7F4A_7C15)
    let hash = (product.high ^ product.low) &* 0xD6E8_FEB8_6659_FD93
    var slot = Int(truncatingIfNeeded: hash >> 32) & (slots.count - 1)
    while slots[slot] >= 0, numbers[Int(slots[slot])] != number {
      slot = (slot + 1) & (slots.count - 1)
    }
    return slot
  }

  private mutating func grow() {
    seed = Int64(0.hashValue)
    slots = [Int32](repeating: -1, count: max(16, 2 * slots.count))
    for position in numbers.indices { slots[find(numbers[position])] = Int32(position) }
  }
}
