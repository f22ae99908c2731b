// StateFence: this replica's own state hashes at the comparison points, and the fence that takes
// the replica out of service when they differ from the majority's.
//
// Both are stored in a metadata row alongside the state. The row is included in snapshots and
// replaced with the state, but is not part of the state hash.
// Invariants:
//   * Samples are taken at the end of a batch.
//   * A fence remains until the state is replaced.
//   * A node reports only its own samples, never those that came with another node's snapshot.
// Not here: the majority's hash (HashAgreement).

import Raft
import Wire

/// The hash mismatch that makes this replica's state unusable.
public struct StateFence: Hashable, Sendable, CustomStringConvertible {
  public var index: UInt64
  public var own: UInt128
  public var agreed: UInt128

  public var description: String {
    "the state at index \(index) has hash \(Hex.encode(own)), but a majority has"
      + " \(Hex.encode(agreed)): this replica has diverged and must be rebuilt from a peer"
  }

  /// Reads the fence of a stored state, if it has one.
  package static func load(_ rows: any RowReader) throws -> StateFence? {
    try rows.row(ReplicaRows.recordKey).flatMap { try StateRecord(decoding: $0).fence }
  }
}

/// The state hash at a log index.
public struct HashSample: Hashable, Sendable {
  public var index: UInt64
  public var hash: UInt128
}

/// This replica's hash samples, and its fence if one of them differed from the majority's.
struct StateRecord {
  /// The maximum number of samples.
  static let samplesMax = 2 * HashAgreement.pointsMax + HashAgreement.heldMax

  /// The samples in index order: the newest `HashAgreement.pointsMax`, plus older ones at points
  /// that HashAgreement still holds because they are disputed.
  private(set) var samples: [HashSample] = []
  private(set) var fence: StateFence?
  /// The node that owns this state. Samples before `ownFrom` came with a snapshot and belong to
  /// another node, which reports them itself.
  private var keeper: Member?
  private(set) var ownFrom: UInt64 = 0
  private var isDirty = false

  init() {}

  /// Records that the state now belongs to `node`. If the owner changes, the existing samples count
  /// as another node's, and `node` does not report them.
  mutating func keep(by node: Member) {
    guard keeper?.id != node.id || keeper?.incarnation != node.incarnation else { return }
    keeper = Member(id: node.id, incarnation: node.incarnation)
    ownFrom = samples.last.map { $0.index + 1 } ?? 0
    isDirty = true
  }

  mutating func take(_ sample: HashSample, with agreement: HashAgreement) {
    guard samples.last.map({ $0.index < sample.index }) ?? true else { return }
    let old = samples.dropLast(HashAgreement.pointsMax - 1)
    let held = old.filter { sample in agreement.points.contains { $0.index == sample.index } }
    samples = held + samples.suffix(HashAgreement.pointsMax - 1) + [sample]
    isDirty = true
  }

  /// Sets the fence if a local sample differs from the majority's hash.
  mutating func compare(with agreement: HashAgreement) {
    guard fence == nil else { return }
    for point in agreement.points {
      guard let agreed = point.agreed,
        let own = samples.first(where: { $0.index == point.index }), own.hash != agreed
      else { continue }
      fence = StateFence(index: point.index, own: own.hash, agreed: agreed)
      isDirty = true
      return
    }
  }

  mutating func collectRows(into batch: inout RowBatch) {
    guard isDirty else { return }
    isDirty = false
    batch.put(ReplicaRows.recordKey, encoded)
  }

  // MARK: Encoding

  /// The samples and the fence, encoded as the value of their row in the state store.
  ///
  /// Layout: version u16 (2, or 3 with more than `HashAgreement.pointsMax` samples), keeper (node
  /// u64, incarnation u64), ownFrom u64, count u16, samples (index u64, hash u128), fence flag,
  /// fence (index u64, own u128, agreed u128). Version 1 has no keeper or ownFrom.
  private var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.u16(samples.count > HashAgreement.pointsMax ? 3 : 2)
    writer.u64(keeper?.id.value ?? 0)
    writer.u64(keeper?.incarnation ?? 0)
    writer.u64(ownFrom)
    writer.u16(UInt16(samples.count))
    for sample in samples {
      writer.u64(sample.index)
      writer.u128(sample.hash)
    }
    writer.bool(fence != nil)
    if let fence {
      writer.u64(fence.index)
      writer.u128(fence.own)
      writer.u128(fence.agreed)
    }
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    let version = try reader.u16()
    switch version {
    case 1: break
    case 2, 3:
      keeper = Member(id: NodeID(try reader.u64()), incarnation: try reader.u64())
      ownFrom = try reader.u64()
    default: throw .invalid("state record version")
    }
    let count = Int(try reader.u16())
    let limit = version == 3 ? Self.samplesMax : HashAgreement.pointsMax
    guard count <= limit else { throw .tooLong(length: count, limit: limit) }
    for _ in 0..<count {
      samples.append(HashSample(index: try reader.u64(), hash: try reader.u128()))
    }
    if try reader.bool() {
      fence = StateFence(
        index: try reader.u64(), own: try reader.u128(), agreed: try reader.u128())
    }
    try reader.finish()
  }
}
