// SystemEntry: the records that replicas themselves write to the log, alongside client commands.
//
// Format (big-endian): in a version 2 payload, the requests are followed by a count u16 and then
// each record's kind u8 and body.
// Invariant: decoding is bounded and never traps. An unknown kind is an error, because it must halt
// `apply`.
// Not here: their effect on the state (StateMachine, HashAgreement).

import Raft
import Schema
import Wire

/// A voter's state hash at a log index.
public struct HashReport: Hashable, Sendable {
  public var node: NodeID
  public var incarnation: UInt64
  /// The index of the last entry applied before the hash was taken.
  public var index: UInt64
  public var hash: UInt128

  public init(node: NodeID, incarnation: UInt64, index: UInt64, hash: UInt128) {
    self.node = node
    self.incarnation = incarnation
    self.index = index
    self.hash = hash
  }

  func encode(into writer: inout ByteWriter) {
    writer.u64(node.value)
    writer.u64(incarnation)
    writer.u64(index)
    writer.u128(hash)
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    node = NodeID(try reader.u64())
    incarnation = try reader.u64()
    index = try reader.u64()
    hash = try reader.u128()
  }
}

/// A record that the replicas themselves write to the log.
public enum SystemEntry: Hashable, Sendable {
  case hash(HashReport)
  /// A comparison point: every replica samples its state hash after this entry, and voters report
  /// it.
  case point
  /// The first entry of a restored or recovered cluster, which exctl writes. The entry has no other contents.
  case restore(RestoreMark)

  /// The maximum number of system entries in one log entry.
  static let countMax = 64
  static let bytesMax = 1 + 40

  func encode(into writer: inout ByteWriter) {
    switch self {
    case .hash(let report):
      writer.u8(1)
      report.encode(into: &writer)
    case .point:
      writer.u8(2)
    case .restore(let mark):
      writer.u8(3)
      mark.append(to: &writer)
    }
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    switch try reader.u8() {
    case 1: self = .hash(try HashReport(decoding: &reader))
    case 2: self = .point
    case 3: self = .restore(try RestoreMark(reading: &reader))
    default: throw .invalid("note kind")
    }
  }
}
