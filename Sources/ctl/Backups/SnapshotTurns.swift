// SnapshotTurns: saves a snapshot under the lease, from the best node, and backs off after failures.
//
// Invariant: the pause after a failure grows with the bytes that were copied in vain, because a bucket with object lock
// keeps them.
// Not here: when a snapshot is due (BackupScheduler), the copy (SnapshotDownload).

import Glibc
import Remote
import Support

/// The snapshots of one backup run.
struct SnapshotTurns {
  /// The pause after a first failure that has cost nothing, in seconds. It doubles up to six times.
  private static let pauseSecondsMin = 10
  private static let pauseSecondsMax = 86_400
  /// The copied bytes that add one second to the pause.
  private static let bytesPerPauseSecond = 64 << 20

  /// A client with a long timeout.
  var client: AdminClient
  private let destination: any BackupDestination
  private let mibPerSecond: Int
  /// The nodes whose copy has failed during or since the last successful snapshot. They are asked last.
  private var culprits: [NodeURL] = []
  private var failures = 0
  /// The end of the pause in seconds since 1970, and its cause.
  private(set) var pause: (until: Int, cause: CtlFailure)?

  init(client: AdminClient, destination: any BackupDestination, mibPerSecond: Int) {
    (self.client, self.destination, self.mibPerSecond) = (client, destination, mibPerSecond)
  }

  /// Whether the last failure is too recent for another attempt.
  var isPaused: Bool { time(nil) < pause?.until ?? 0 }

  /// Saves the snapshot that follows `newest`. Returns `nil` if another run is saving it or has saved it.
  ///
  /// - Parameter onProgress: called with the snapshot's index every few seconds during the copy.
  mutating func save(
    after newest: BackupSnapshot?, of owner: BackupOwnership, _ poll: StatusPoll,
    onProgress: (UInt64) -> Void
  ) throws(CtlFailure) -> SnapshotDownload.Saved? {
    let lease = BackupLease(destination: destination, exchange: owner.exchange, after: newest)
    let interruption = Interruption()
    defer { interruption.end() }
    guard try lease.acquire(now: time(nil)) else { return nil }
    defer { lease.release() }
    // The previous holder may have saved a snapshot since the caller's scan.
    guard try owner.snapshots(in: destination).last == newest else { return nil }
    let urls = poll.byLoad
    let source = client.withURLs(urls.filter { !culprits.contains($0) } + culprits)
    var (wasted, failed) = (0, [NodeURL]())
    defer { culprits = culprits.filter { !failed.contains($0) } + failed }
    do throws(CtlFailure) {
      let address = destination.address
      let saved = try SnapshotDownload.save(source, to: destination, mibPerSecond: mibPerSecond) {
        wasted += $0.bytes
        // A node that has supplied nothing has cost nothing, and may only be restarting.
        if let url = $0.culprit, $0.bytes > 0 { failed.append(url) }
      } onProgress: { (index) throws(CtlFailure) in
        guard lease.renew(now: time(nil)) else {
          throw CtlFailure(
            "\(address): another run has taken over the snapshot, because this one has stalled",
            isTransient: true)
        }
        onProgress(index)
      }
      // Otherwise the leader would keep supplying the snapshots after its followers have been repaired.
      culprits = []
      return saved
    } catch {
      backOff(after: error, wasting: wasted)
      throw error
    }
  }

  /// Pauses after a snapshot that has failed, or that had to be saved again.
  mutating func backOff(after cause: CtlFailure, wasting bytes: Int) {
    let first = max(Self.pauseSecondsMin, bytes / Self.bytesPerPauseSecond)
    pause = (time(nil) + min(first << min(failures, 6), Self.pauseSecondsMax), cause)
    failures += 1
  }

  mutating func endBackoff() { (pause, failures) = (nil, 0) }
}

extension StatusPoll {
  /// The URLs in order of preference for a snapshot: ready followers, then the leader, which is
  /// busiest, then nodes that are damaged, or are not ready and may lag.
  var byLoad: [NodeURL] {
    func rank(_ result: Result<JSONValue, CtlFailure>) -> Int {
      guard let status = try? result.get() else { return 3 }
      let isIntact = status["storeFaults"]?.elements?.isEmpty ?? true
      guard status["ready"] == .bool(true), isIntact else { return 2 }
      return status["leader"] == status["id"] ? 1 : 0
    }
    return (0...3).flatMap { wanted in results.filter { rank($0.result) == wanted }.map(\.url) }
  }
}
