// BackupScheduler: saves snapshots when they are due, archives the log, and removes expired
// backups.
//
// Invariants: among concurrent runs for one destination, only one saves a snapshot (BackupLease);
// neither a failed snapshot nor a failed cleanup stops log archiving.
// Not here: copying a snapshot (SnapshotDownload), archiving the log (LogArchive), retention
// (BackupRetention), the retry loop (BackupCommand).

import Glibc
import Support
import Wire

/// The state of one backup run.
struct BackupScheduler {
  /// The bounds of the interval between scans of the destination, in seconds.
  private static let scanSecondsMin = 5
  private static let scanSecondsMax = 600
  /// The minimum interval between two reports to the nodes, in seconds.
  private static let reportSeconds = 5
  /// The error code of a run that needs a snapshot while another run holds the lease.
  static let leasedCode = "leased"

  private var client: AdminClient
  /// A client with a longer timeout, for taking snapshots.
  private var snapshotClient: AdminClient
  let destination: any BackupDestination
  /// The interval between snapshots, in seconds.
  let intervalSeconds: Int
  let retentionSeconds: Int
  let mibPerSecond: Int

  private var archive: LogArchive?
  private var newest: BackupSnapshot?
  /// The indexes of the snapshots that the last scan showed to be this cluster's.
  private var snapshotIndexes: [UInt64] = []
  /// Whether each snapshot is known to be this cluster's. The answer is kept, because members are replaced.
  private var isOwn: [BackupSnapshot: Bool] = [:]
  private var nextScan = 0
  /// The last index that the backup is known to cover.
  private(set) var archivedIndex: UInt64?
  /// The last cluster time at which the backup covered every committed entry.
  private var restorableTime: Int64?
  private var nextReport = 0

  init(
    client: AdminClient, snapshotClient: AdminClient, destination: any BackupDestination,
    intervalSeconds: Int,
    retentionSeconds: Int,
    mibPerSecond: Int
  ) {
    self.client = client
    self.snapshotClient = snapshotClient
    self.destination = destination
    self.intervalSeconds = intervalSeconds
    self.retentionSeconds = retentionSeconds
    self.mibPerSecond = mibPerSecond
  }

  /// Replaces the token of later requests.
  mutating func use(token: String) { (client.token, snapshotClient.token) = (token, token) }

  /// Archives the log and saves a snapshot if one is due. Returns that snapshot, or `nil`.
  mutating func runOnce() throws(CtlFailure) -> SnapshotDownload.Saved? {
    var saved: SnapshotDownload.Saved?
    defer { if time(nil) >= nextReport || saved != nil { reportProgress() } }
    do throws(CtlFailure) {
      if time(nil) >= nextScan { saved = try scan(isNeeded: false) }
    } catch {
      // Archive the log anyway, because it extends the previous snapshot. If that fails too, a later call retries it
      // and reports the error.
      if newest != nil { _ = try? archiveLog() }
      throw error
    }
    var progress: LogArchive.Progress?
    do throws(CtlFailure) {
      progress = try archiveLog()
    } catch {
      // The cluster may have been restored or recovered. It then has no backup until a scan notices its new id.
      nextScan = 0
      throw error
    }
    if progress == .needsSnapshot {
      saved = try scan(isNeeded: true) ?? saved
      progress = try archiveLog()
    }
    if case .upTo? = progress { return saved }
    if let saved { return saved }
    nextScan = 0
    throw CtlFailure(
      """
      \(destination.address): the current state cannot be restored until another run has saved \
      its snapshot; if that run has died, its lease expires within an hour
      """, errorCode: Self.leasedCode, isTransient: true)
  }

  private mutating func archiveLog() throws(CtlFailure) -> LogArchive.Progress? {
    // Without a snapshot of this cluster, the log could end up following another one's.
    guard var archive, let newest, isOwn[newest] == true else { return nil }
    let outcome = try archive.follow(client, snapshot: newest.index, others: snapshotIndexes)
    self.archive = archive
    if case .upTo(let index, let time) = outcome {
      (archivedIndex, restorableTime) = (index, time ?? restorableTime)
    }
    return outcome
  }

  /// Tells every node how far the log is archived, so that it keeps the rest.
  private mutating func reportProgress() {
    guard let exchange = archive?.exchange, let archivedIndex else { return }
    nextReport = time(nil) + Self.reportSeconds
    let call = AdminClient.Call.post("log/archived") {
      $0.field("exchangeId", exchange)
      $0.field("index", archivedIndex)
      if let restorableTime { $0.field("time", restorableTime) }
    }
    var client = client
    client.seconds = min(client.seconds, 2)
    // A node that misses a report only keeps more log, and release 0.3 has no such route.
    for url in client.urls { _ = client.query(call, at: url, connecting: 1) }
  }

  /// Scans the destination, saves a snapshot if it is due or `isNeeded`, and removes expired ones.
  private mutating func scan(isNeeded: Bool) throws(CtlFailure) -> SnapshotDownload.Saved? {
    let poll = StatusPoll(client)
    let owner = try BackupOwnership(poll)
    let exchange = owner.exchange
    if archive?.exchange != exchange {
      archive = LogArchive(destination: destination, exchange: exchange)
      (archivedIndex, restorableTime) = (nil, nil)
    }
    // `follow` reports a destination that cannot be read.
    try? archive?.recheck()
    let previous = newest
    try findSnapshots(of: owner)
    var saved: SnapshotDownload.Saved?
    // Another run may already have saved the snapshot that was needed.
    if (isNeeded && newest == previous) || age(newest) >= intervalSeconds
      || newest.map({ isOwn[$0] }) == false
    {
      let (client, index) = (client, newest?.index ?? 0)
      try archive?.requireOwn(client, snapshot: index)
      let lease = BackupLease(destination: destination, exchange: exchange, after: newest)
      if try lease.acquire(now: time(nil)) {
        defer { lease.release() }
        // The previous lease holder may have saved a snapshot since the scan above.
        let present = try owner.snapshots(in: destination).last
        if present == newest {
          let (source, destination, pace) = (
            snapshotClient.withURLs(poll.byLoad), destination, mibPerSecond
          )
          saved = try SnapshotDownload.save(source, to: destination, mibPerSecond: pace) {
            archiveDuringCopy(after: $0)
          }
        }
        if let saved { isOwn[saved.snapshot] = true }
        try findSnapshots(of: owner)
      }
    }
    let retention = BackupRetention(
      destination: destination, exchange: exchange, seconds: retentionSeconds)
    cleanUp("remove expired backups") { try retention.removeExpired(now: time(nil)) }
    nextScan =
      time(nil) + min(max(intervalSeconds - age(newest), Self.scanSecondsMin), Self.scanSecondsMax)
    return saved
  }

  /// Archives the log while a snapshot is being copied, because the nodes may discard entries before the copy ends.
  private mutating func archiveDuringCopy(after snapshot: UInt64) {
    // A failure here is retried, and reported, after the snapshot.
    if case .upTo? = try? archiveLog() {
      if time(nil) >= nextReport { reportProgress() }
      return
    }
    // No complete snapshot precedes the log, so it cannot be restored yet.
    guard var archive else { return }
    let outcome = try? archive.follow(client, snapshot: snapshot, others: snapshotIndexes)
    if outcome != nil { self.archive = archive }
  }

  /// Lists the exchange's snapshots.
  ///
  /// - Throws: if the newest one belongs to another cluster.
  private mutating func findSnapshots(of owner: BackupOwnership) throws(CtlFailure) {
    let found = try owner.snapshots(in: destination)
    newest = found.last
    isOwn = isOwn.filter { $0.value && found.contains($0.key) }
    // The newest is checked every time, because another cluster may have taken over the admin URLs.
    for snapshot in found where isOwn[snapshot] == nil || snapshot == newest {
      let wasOwn = isOwn[snapshot] == true
      do {
        isOwn[snapshot] = try owner.owns(snapshot, in: destination) || wasOwn
      } catch {
        if !error.isTransient { isOwn[snapshot] = nil }
        // An older one may be left from a cluster that this one has replaced.
        if error.isTransient || snapshot == newest { throw error }
      }
    }
    snapshotIndexes = found.filter { isOwn[$0] == true }.map(\.index)
  }

  private func age(_ snapshot: BackupSnapshot?) -> Int {
    snapshot.map { time(nil) - $0.seconds } ?? .max
  }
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
