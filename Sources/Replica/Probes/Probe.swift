// Probe: the message with which members measure their round trips and tell each other the results.
//
// Invariants: probes decide readiness and who leads, never what is committed. Decoding is bounded, never traps, and
// ignores fields added by later versions.
// Not here: sending and evaluating probes (Coordinator+Probes).

import Raft
import Wire

/// A probe or the response to one. Times are in microseconds.
public struct Probe: Hashable, Sendable {
  /// Why a leader is handing over, if it is not because of a fault.
  enum HandOver: UInt8 {
    case none, drain, manual
  }

  /// The sender's staleness and latencies.
  struct Report: Hashable {
    /// The age of the sender's data.
    var staleness: Int64 = 0
    /// The tail of the time that the sender takes to apply what the leader has committed.
    var applyTail = Latency.never
    /// The sender's round trip to a majority of the voters.
    var toMajority = Latency.unknown
  }

  var isResponse = false
  /// When the request was sent, on the monotonic clock of the requesting node.
  var sentAt: Int64
  var report = Report()
  /// The sender's commit index, if it is the leader.
  var commit: UInt64?
  /// The voter that must stay out of service, if the sender is the leader.
  var slowVoter: NodeID?
  var handOver = HandOver.none

  /// The time between probes among voters.
  static let interval: Int64 = 100_000
  /// The time after which a response or a report no longer counts.
  static let lifetime: Int64 = 3_000_000
  static let bytesMax = 256

  /// Returns the time between probes. There may be many members without a vote, so they probe less often.
  static func interval(amongVoters: Bool) -> Int64 { amongVoters ? interval : 5 * interval }

  /// Layout: response u8, time i64, four durations u32, leader u8, commit index u64, slow voter u64 (0 for none),
  /// hand-over u8.
  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 48)
    writer.bool(isResponse)
    writer.i64(sentAt)
    writer.u32(UInt32(clamping: report.staleness))
    writer.u32(UInt32(clamping: report.applyTail))
    writer.u32(UInt32(clamping: report.toMajority.best))
    writer.u32(UInt32(clamping: report.toMajority.tail))
    writer.bool(commit != nil)
    writer.u64(commit ?? 0)
    writer.u64(slowVoter?.value ?? 0)
    writer.u8(handOver.rawValue)
    return writer.bytes
  }
}

extension Probe {
  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    isResponse = try reader.bool()
    sentAt = try reader.i64()
    report.staleness = Int64(try reader.u32())
    report.applyTail = Int64(try reader.u32())
    report.toMajority = Latency(best: Int64(try reader.u32()), tail: Int64(try reader.u32()))
    let (isLeader, index, slow) = (try reader.bool(), try reader.u64(), try reader.u64())
    commit = isLeader ? index : nil
    slowVoter = slow == 0 ? nil : NodeID(slow)
    handOver = HandOver(rawValue: try reader.u8()) ?? .none
  }
}
