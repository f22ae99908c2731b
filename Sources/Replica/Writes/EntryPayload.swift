// EntryPayload: the encoding of a command entry.
//
// Format (big-endian): version u16 (1 or 2), behaviour u16, timestamp i64, count u32, then `count`
// framed requests (CommandCodec). Version 2 appends system entries (SystemEntry).
// Invariants:
//   * An entry has at most `commandsMax` requests. Decoding is bounded and never traps.
//   * An unknown version or behaviour is a distinct error. It means that this binary is too old, so
//     it must halt `apply` instead of rejecting the requests.
// Not here: the effect of a request, and choosing the timestamp (ClusterClock, Coordinator).

import Raft
import Schema
import Wire

/// The contents of a command entry. An entry without requests is a tick, which only advances the
/// log's time.
public struct EntryPayload: Sendable {
  /// The values of the `behaviour` field that this binary supports.
  public static let behaviours: ClosedRange<UInt16> = 1...1
  static let versions: ClosedRange<UInt16> = 1...2
  /// The maximum number of requests in an entry.
  public static let commandsMax = 4096
  /// The valid timestamps: from 1970 to beyond the year 4000, and small enough that sums cannot
  /// overflow.
  static let stamps: Range<Int64> = 0..<(1 << 56)
  /// The size of the header before the first request.
  static let headerBytes = 16

  /// The behaviour under which the entry is applied.
  public var behaviour: UInt16
  /// The entry timestamp, in microseconds since 1970. It never decreases along the log.
  public var stamp: Int64
  public var requests: [Request]
  /// The records written by the replicas themselves. Empty in version 1.
  public var systemEntries: [SystemEntry]

  /// The reason why a payload cannot be applied.
  public enum Fault: Error, Equatable, Sendable {
    /// The payload was written by a newer binary.
    case unknownVersion(UInt16)
    case unknownBehaviour(UInt16)
    case malformed(WireError)
  }

  /// Builds a payload from encoded requests and system entries. Uses version 1 if there are no
  /// system entries.
  public static func encode(
    stamp: Int64, behaviour: UInt16 = 1, requests: [[UInt8]], systemEntries: [SystemEntry] = []
  ) -> [UInt8] {
    encode(
      stamp: stamp, behaviour: behaviour, slices: requests.map { $0[...] }[...],
      systemEntries: systemEntries)
  }

  static func encode(
    stamp: Int64, behaviour: UInt16 = 1, slices requests: ArraySlice<ArraySlice<UInt8>>,
    systemEntries: [SystemEntry] = []
  ) -> [UInt8] {
    precondition(requests.count <= commandsMax, "an entry holds too many requests")
    precondition(
      systemEntries.count <= SystemEntry.countMax, "an entry holds too many system entries")
    let bytes = requests.reduce(headerBytes + 2 + systemEntries.count * SystemEntry.bytesMax) {
      $0 + $1.count
    }
    var writer = ByteWriter(capacity: bytes)
    writer.u16(systemEntries.isEmpty ? versions.lowerBound : versions.upperBound)
    writer.u16(behaviour)
    writer.i64(stamp)
    writer.u32(UInt32(requests.count))
    for request in requests { writer.raw(slice: request) }
    guard !systemEntries.isEmpty else { return writer.bytes }
    writer.u16(UInt16(systemEntries.count))
    for entry in systemEntries { entry.encode(into: &writer) }
    return writer.bytes
  }

  /// The mark, if this is the first entry of a restored or recovered cluster.
  package var restoreMark: RestoreMark? {
    if case .restore(let mark)? = systemEntries.first { mark } else { nil }
  }

  /// Reads only the timestamp of a payload. Returns `nil` if the payload is too short.
  public static func stamp(of payload: [UInt8]) -> Int64? {
    var reader = ByteReader(payload)
    guard (try? reader.u32()) != nil, let stamp = try? reader.i64() else { return nil }
    return stamp
  }

  /// Returns the members of a configuration entry, or the authors of the hash reports in a command entry. Returns none
  /// for an entry that cannot be decoded.
  public static func members(namedIn entry: Entry) -> [Member] {
    if entry.kind == .configuration {
      return (try? Configuration(decoding: entry.payload))?.members ?? []
    }
    // Only version 2 has system entries, so most payloads need not be decoded.
    guard entry.kind == .command, entry.payload.starts(with: [0, 2]),
      let payload = try? EntryPayload(decoding: entry.payload)
    else { return [] }
    return payload.systemEntries.compactMap {
      guard case .hash(let report) = $0 else { return nil }
      return Member(id: report.node, incarnation: report.incarnation)
    }
  }

  /// Decodes a complete payload.
  public init(decoding bytes: [UInt8]) throws(Fault) {
    var batch = RequestBatch()
    self = try Self.decode(bytes, into: &batch)
    requests = (0..<batch.count).map { batch[$0] }
  }

  /// Decodes a payload, replacing the contents of `batch` with its requests. The result's
  /// `requests` is empty.
  static func decode(
    _ bytes: [UInt8], into batch: inout RequestBatch
  ) throws(Fault) -> EntryPayload {
    batch.removeAll()
    let result: Result<Head, WireError> = bytes.withUnsafeBytes { all in
      var reader = RawReader(all)
      do throws(WireError) {
        return .success(try head(&reader, &batch))
      } catch {
        return .failure(error)
      }
    }
    do throws(WireError) {
      let head = try result.get()
      var systemEntries: [SystemEntry] = []
      var tail = ByteReader(bytes, in: head.end..<bytes.count)
      if head.version > 1 { systemEntries = try Self.systemEntries(&tail) }
      try tail.finish()
      return EntryPayload(
        behaviour: head.behaviour, stamp: head.stamp, requests: [], systemEntries: systemEntries)
    } catch {
      throw Self.fault(error, bytes)
    }
  }

  private init(behaviour: UInt16, stamp: Int64, requests: [Request], systemEntries: [SystemEntry]) {
    self.behaviour = behaviour
    self.stamp = stamp
    self.requests = requests
    self.systemEntries = systemEntries
  }

  // The header fields, and the offset at which the system entries start.
  private struct Head {
    var version: UInt16
    var behaviour: UInt16
    var stamp: Int64
    var end: Int
  }

  @inline(__always)
  private static func head(
    _ reader: inout RawReader, _ batch: inout RequestBatch
  ) throws(WireError) -> Head {
    let version = try reader.u16()
    guard versions.contains(version) else { throw .invalid("entry version") }
    let behaviour = try reader.u16()
    let stamp = try reader.i64()
    guard behaviours.contains(behaviour) else { throw .invalid("entry behaviour") }
    guard stamps.contains(stamp) else { throw .invalid("entry timestamp") }
    let count = Int(try reader.u32())
    guard count <= commandsMax else { throw .tooLong(length: count, limit: commandsMax) }
    for _ in 0..<count { try batch.decode(&reader) }
    return Head(version: version, behaviour: behaviour, stamp: stamp, end: reader.offset)
  }

  private static func systemEntries(_ reader: inout ByteReader) throws(WireError) -> [SystemEntry] {
    let count = Int(try reader.u16())
    guard count <= SystemEntry.countMax else {
      throw .tooLong(length: count, limit: SystemEntry.countMax)
    }
    var systemEntries: [SystemEntry] = []
    for _ in 0..<count { systemEntries.append(try SystemEntry(decoding: &reader)) }
    return systemEntries
  }

  /// Distinguishes an unknown version or behaviour from a malformed payload.
  private static func fault(_ error: WireError, _ bytes: [UInt8]) -> Fault {
    var reader = ByteReader(bytes)
    guard let version = try? reader.u16() else { return .malformed(error) }
    guard versions.contains(version) else { return .unknownVersion(version) }
    guard let behaviour = try? reader.u16(), !behaviours.contains(behaviour) else {
      return .malformed(error)
    }
    return .unknownBehaviour(behaviour)
  }
}

extension EntryPayload.Fault: CustomStringConvertible {
  public var description: String {
    switch self {
    case .unknownVersion(let version):
      "the entry has format version \(version), but this binary supports"
        + " \(EntryPayload.versions): upgrade exnode"
    case .unknownBehaviour(let behaviour):
      "the entry needs behaviour version \(behaviour), but this binary supports"
        + " \(EntryPayload.behaviours): upgrade exnode"
    case .malformed(let error):
      "the entry cannot be decoded (\(error)): install the version of exnode that wrote it"
    }
  }
}

extension Request {
  /// The request as encoded in the log.
  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    CommandCodec.encode(self, into: &writer)
    return writer.bytes
  }

  /// Decodes a request, or returns `nil` unless the bytes are exactly one valid request.
  init?(encoded bytes: ArraySlice<UInt8>) {
    var reader = ByteReader(Array(bytes))
    guard let request = try? CommandCodec.decode(&reader), reader.left == 0 else { return nil }
    self = request
  }
}
