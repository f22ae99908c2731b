// ReplicaRows: the keys and values of this module's rows (RowPrefix.replica), including the applied
// marker.
//
// Values are big-endian and start with a format version, which must increase when the format
// changes.
// Not here: recorded outcomes (OutcomeRows), and the exchange's rows (Engine).

import Raft
import Schema
import Wire

/// Records the last entry applied to the stored rows, along with the state that has no row of its
/// own.
public struct AppliedMarker: Hashable, Sendable {
  /// The last applied entry. Replay starts after it.
  public var applied: EntryID
  /// The timestamp of the last entry that had one, in microseconds since 1970. It is 0 initially.
  public var stamp: Int64
  /// The hash of the whole replicated state, including this marker's other fields.
  public var stateHash: UInt128
  /// The SHA-256 of the genesis file. Empty until the genesis entry is applied.
  public var genesisHash: [UInt8]
  public var clusterID: String
  /// The last applied configuration.
  public var configuration: Configuration?
  /// The end of the open depth window, which a later entry must close, or 0 if none is open.
  public var windowEnd: Int64
  /// A number that tells clusters with the same genesis apart, or 0 if the cluster was bootstrapped before
  /// `Behaviour.randomExchangeID`.
  public var randomID: UInt64 = 0

  /// The marker of an empty state.
  public static let initial = AppliedMarker(
    applied: .zero, stamp: 0, stateHash: 0, genesisHash: [], clusterID: "", configuration: nil,
    windowEnd: 0)

  /// Reads the marker, or returns `nil` if the store is empty.
  public static func load(_ rows: any RowReader) throws -> AppliedMarker? {
    guard let value = try rows.row(ReplicaRows.markerKey) else { return nil }
    do throws(WireError) {
      return try ReplicaRows.marker(value)
    } catch {
      throw ReplicaError("the applied marker cannot be read: \(error)")
    }
  }

  /// Checks that `hash`, which was computed from the stored rows, equals the marker's state hash.
  ///
  /// - Throws: `ReplicaError` if it differs from `stateHash`.
  func require(_ hash: UInt128) throws(ReplicaError) {
    guard applied.index == .zero || hash == stateHash else {
      throw ReplicaError(
        "the stored rows do not match the state hash at index \(applied.index): the state"
          + " store is corrupt"
      )
    }
  }

  /// The marker's contribution to the state hash, covering all fields except the hash itself.
  var logicalHash: UInt128 {
    var copy = self
    _ = ReplicaRows.seal(&copy, over: 0)
    return copy.stateHash
  }
}

enum ReplicaRows {
  static let markerKey = RowKey.start(0x01).bytes
  /// The row of `HashAgreement`, which is part of the replicated state.
  static let agreementKey = RowKey.start(0x03).bytes
  /// The row of `StateRecord`, which is local metadata and not hashed.
  static let recordKey = RowKey.start(0x04).bytes

  /// The offset of the state hash in `markerValue`.
  private static let hashOffset = 26

  /// Sets the marker's state hash to the hash of all other rows (`others`) plus the marker's own
  /// contribution. Returns the marker's encoded row.
  static func seal(_ marker: inout AppliedMarker, over others: UInt128) -> [UInt8] {
    marker.stateHash = 0
    var value = markerValue(marker)
    marker.stateHash = others &+ RowHash.of(key: markerKey, value: value)
    for byte in 0..<16 {
      value[hashOffset + byte] = UInt8(truncatingIfNeeded: marker.stateHash >> (120 - 8 * byte))
    }
    return value
  }

  static func markerValue(_ marker: AppliedMarker) -> [UInt8] {
    var writer = ByteWriter(capacity: 160)
    writer.u16(marker.randomID == 0 ? 2 : 3)
    writer.u64(marker.applied.index.value)
    writer.u64(marker.applied.term.value)
    writer.i64(marker.stamp)
    writer.u128(marker.stateHash)
    writer.blob16(marker.genesisHash)
    writer.text(marker.clusterID)
    writer.blob16(marker.configuration?.encoded ?? [])
    writer.i64(marker.windowEnd)
    if marker.randomID != 0 { writer.u64(marker.randomID) }
    return writer.bytes
  }

  static func marker(_ value: [UInt8]) throws(WireError) -> AppliedMarker {
    var reader = ByteReader(value)
    let version = try reader.u16()
    guard version == 2 || version == 3 else { throw .invalid("applied marker version") }
    let index = LogIndex(try reader.u64())
    let term = Term(try reader.u64())
    var marker = AppliedMarker.initial
    marker.applied = EntryID(term: term, index: index)
    marker.stamp = try reader.i64()
    marker.stateHash = try reader.u128()
    marker.genesisHash = try reader.blob16(limit: 64)
    marker.clusterID = try reader.text(limit: 256)
    let configuration = try reader.blob16()
    marker.windowEnd = try reader.i64()
    if version == 3 { marker.randomID = try reader.u64() }
    try reader.finish()
    if !configuration.isEmpty {
      marker.configuration = try Configuration(decoding: configuration)
    }
    return marker
  }
}
