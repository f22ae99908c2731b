// RequestMap: hashing and lookup of request ids, without the cost of Dictionary's hash function.
//
// Invariant: the seed affects only the layout in memory, never the result of a lookup.
// Not here: how request ids are derived (BinanceAPI's Deduplication).

import Schema
import Wire

/// A 128-bit digest of a request id.
struct RequestFingerprint: Equatable, BitwiseCopyable {
  var high: UInt64
  var low: UInt64

  /// The hash for a `SlotMap`.
  var hash: UInt64 { high ^ low }
}

/// Computes fingerprints with NH, the keyed hash function of UMAC (RFC 4418).
///
/// A request id is random or a SHA-256 hash. A client could search for two ids that agree in a
/// fixed subset of their bits, but it does not know this process's key. It can therefore neither
/// craft equal fingerprints nor crowd one part of a hash table.
struct RequestHasher {
  private let key: (UInt64, UInt64, UInt64, UInt64)

  init(seed: UInt64) {
    var random = SeededRandom(seed)
    key = (random.next(), random.next(), random.next(), random.next())
  }

  @inline(__always)
  func fingerprint(_ id: RequestID) -> RequestFingerprint {
    let first = (id.words.0 &+ key.0).multipliedFullWidth(by: id.words.1 &+ key.1)
    let second = (id.words.2 &+ key.2).multipliedFullWidth(by: id.words.3 &+ key.3)
    let (low, carry) = first.low.addingReportingOverflow(second.low)
    return RequestFingerprint(high: first.high &+ second.high &+ (carry ? 1 : 0), low: low)
  }
}

/// A map from complete request ids to integers.
struct RequestMap: ~Copyable {
  struct Entry: BitwiseCopyable {
    var words: (UInt64, UInt64, UInt64, UInt64)
    var value: Int
  }

  private let hasher: RequestHasher
  private var entries = Slab<Entry>()
  private var index = SlotMap()

  init(seed: UInt64) { hasher = RequestHasher(seed: seed) }

  var count: Int { index.count }

  subscript(id: RequestID) -> Int? {
    var probe = index.probe(hasher.fingerprint(id).hash)
    return find(id, &probe).map { entries[$0].value }
  }

  /// Adds an id that is not in the map.
  mutating func insert(_ id: RequestID, _ value: Int = 0) {
    index.insert(
      hasher.fingerprint(id).hash, entries.allocate(Entry(words: id.words, value: value)))
  }

  /// Removes an id and returns its value, or `nil` if it is not in the map.
  @discardableResult
  mutating func remove(_ id: RequestID) -> Int? {
    var probe = index.probe(hasher.fingerprint(id).hash)
    guard let slot = find(id, &probe) else { return nil }
    index.remove(at: probe)
    entries.release(slot)
    return entries[slot].value
  }

  mutating func removeAll() {
    entries = Slab()
    index = SlotMap()
  }

  @inline(__always)
  private func find(_ id: RequestID, _ probe: inout SlotMap.Probe) -> Int32? {
    while let slot = index.next(&probe) {
      if entries[slot].words == id.words { return slot }
    }
    return nil
  }
}

extension AccountID {
  /// The account's position in a per-account array. The exchange's own accounts come first, then
  /// the customers, whose ordinals are consecutive.
  var position: Int {
    self < .firstCustomer
      ? Int(min(value, 3)) : Int(SerialID.ordinal(of: value) - Self.firstCustomer.value) + 4
  }

  /// Returns whether a stored id has a `position` below that of the next account.
  func mayExist(before next: AccountID) -> Bool {
    self < .firstCustomer
      || (Self.firstCustomer.value..<SerialID.ordinal(of: next.value)).contains(
        SerialID.ordinal(of: value))
  }
}
