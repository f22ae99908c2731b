// Measures how long this node has run its release, across restarts, for the automatic raise of the behaviour version.
//
//   DIR/release   version u16, newest behaviour version u32, boot nonce u64, ReleaseRecord, CRC32C u32; big-endian
//
// Invariant: the time comes from the monotonic clock, and starts again at zero if any other release has run in between.
// Such a release changes the directory's boot history, but not the nonce in this file.
// Not here: deciding on the raise (Admin's PendingRaise).

import Admin
import Disk
import Logging
import Raft
import Replica
import Storage
import Synchronization
import Wire

/// This node's `ReleaseRecord`. Thread-safe.
final class ReleaseClock: Sendable {
  private static let version: UInt16 = 1
  /// The minimum time between two log lines about old tools of one kind, in microseconds.
  private static let logInterval: Int64 = 600_000_000
  private static let addressesMax = 64

  private let directory: DataDirectory
  private let nonce: UInt64
  private let log: Logger
  private let newestBehaviour = Drills.newestBehaviour()
  private let addedTime = Drills.addedRunTime()
  private let started = SystemClock.monotonic()
  /// The run time of earlier processes, in seconds.
  private let earlier: UInt32
  private let state: Mutex<State>

  private struct State {
    var record: ReleaseRecord
    /// The addresses of each kind's old tools. Beyond `addressesMax`, the wait is no longer shortened.
    var oldTools: [ReleaseRecord.Tool: Set<String>] = [:]
    /// When each kind may be logged again.
    var logsFrom: [ReleaseRecord.Tool: Int64] = [:]
  }

  init(_ directory: DataDirectory, _ history: DirectoryHistory, log: Logger) {
    (self.directory, nonce, self.log) = (directory, history.nonce, log)
    // A missing or damaged file only delays the raise.
    let stored = try? Self.read(directory, newestBehaviour, writtenBy: history.previousNonce)
    earlier = stored?.runTime ?? 0
    state = Mutex(State(record: stored ?? ReleaseRecord()))
  }

  private var runTime: UInt32 {
    let seconds = (SystemClock.monotonic() - started + (addedTime?.offset ?? 0)) / 1_000_000
    return UInt32(clamping: Int64(earlier) + seconds)
  }

  var record: ReleaseRecord {
    var record = state.withLock { $0.record }
    record.runTime = runTime
    return record
  }

  func note(_ tool: CallingTool) {
    let (time, now) = (runTime, SystemClock.monotonic())
    let isLogged = state.withLock { state in
      state.record.runTime = time
      var addresses = state.oldTools[tool.kind] ?? []
      guard addresses.count < Self.addressesMax || tool.isOld else { return false }
      defer { state.oldTools[tool.kind] = addresses }
      guard tool.isOld else {
        if addresses.remove(tool.address) != nil, addresses.isEmpty {
          state.record.noteUpgraded(tool.kind)
        }
        return false
      }
      state.record.noteOld(tool.kind)
      let isNew = addresses.count < Self.addressesMax && addresses.insert(tool.address).inserted
      guard isNew || state.logsFrom[tool.kind] ?? now <= now else { return false }
      state.logsFrom[tool.kind] = now + Self.logInterval
      return true
    }
    guard isLogged else { return }
    let (client, problem, remedy) = tool.kind.shortcoming
    log.warning("the \(client) at \(tool.address) \(problem): \(remedy)")
  }

  /// Stores the record while the cluster is below this release's behaviour version. Blocks on the disk.
  func save(at behaviour: UInt32) {
    let record = record
    guard behaviour < newestBehaviour, record.runTime > 0 else { return }
    var writer = ByteWriter()
    writer.u16(Self.version)
    writer.u32(newestBehaviour)
    writer.u64(nonce)
    record.encode(into: &writer)
    writer.u32(CRC32C.of(writer.bytes))
    do {
      try LinuxDisk().replace(Self.path(directory), with: writer.bytes)
    } catch {
      log.warning("\(error); a restart would delay the raise of the behaviour version")
    }
  }

  private static func read(
    _ directory: DataDirectory, _ newestBehaviour: UInt32, writtenBy nonce: UInt64?
  ) throws -> ReleaseRecord? {
    var reader = ByteReader(
      try LinuxDisk().open(path(directory), writable: false).read(at: 0, count: 256))
    guard try reader.u16() == version, try reader.u32() == newestBehaviour,
      try reader.u64() == nonce
    else { return nil }
    let record = try ReleaseRecord(decoding: &reader)
    try reader.finishChecked()
    return record
  }

  private static func path(_ directory: DataDirectory) -> String {
    DiskPath.join(directory.path, "release")
  }
}
