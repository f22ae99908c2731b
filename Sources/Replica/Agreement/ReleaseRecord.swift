// ReleaseRecord: how long a node has run its release, and how long it waits for the old tools that it has served.
//
// Format (big-endian u32): run time, then the end of the wait for each tool.
// Not here: keeping the record (Node's ReleaseClock), and deciding on the raise (Admin's PendingRaise).

import Wire

/// A node's input to the automatic raise of the behaviour version. Times are in seconds of run time.
public struct ReleaseRecord: Hashable, Sendable {
  /// A kind of client that the next behaviour version would cut off.
  public enum Tool: Int, CaseIterable, Sendable {
    /// An `exctl` that copies snapshots or the log.
    case backup = 0
    case connector
    /// Any client of the admin API that comes from another machine without TLS.
    case plainClient

    /// How long an old tool is expected back. A connector polls all the time, but the others can be daily jobs.
    var absence: UInt32 { self == .connector ? 3600 : 25 * 3600 }
  }

  /// How long an old tool is expected back once it seems to be upgraded. An old process may still run beside the new.
  private static let upgradedAbsence: UInt32 = 300

  /// The time for which the node has run this release, summed over restarts.
  public var runTime: UInt32 = 0
  private var waitEnds = [UInt32](repeating: 0, count: Tool.allCases.count)

  public init() {}

  /// Records that a tool of an earlier release has just sent a request.
  public mutating func noteOld(_ tool: Tool) { waitEnds[tool.rawValue] = time(after: tool.absence) }

  /// Records that a current tool has just sent a request from the only address that still had an old one.
  public mutating func noteUpgraded(_ tool: Tool) {
    waitEnds[tool.rawValue] = min(waitEnds[tool.rawValue], time(after: Self.upgradedAbsence))
  }

  /// Returns how much longer the raise waits for an old tool, unless it sends another request.
  public func wait(for tool: Tool) -> UInt32 { max(waitEnds[tool.rawValue], runTime) - runTime }

  private func time(after seconds: UInt32) -> UInt32 { min(runTime, .max - seconds) + seconds }

  public func encode(into writer: inout ByteWriter) {
    for time in [runTime] + waitEnds { writer.u32(time) }
  }

  public init(decoding reader: inout ByteReader) throws(WireError) {
    runTime = try reader.u32()
    for position in waitEnds.indices { waitEnds[position] = try reader.u32() }
  }
}
