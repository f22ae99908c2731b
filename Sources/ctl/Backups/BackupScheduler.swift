// BackupScheduler: saves snapshots when they are due, archives the log, and removes expired
// backups.
//
// Invariants: among concurrent runs for one destination, only one saves a snapshot (BackupLease);
// neither a failed snapshot nor a failed cleanup stops log archiving.
// Not here: saving a snapshot (SnapshotTurns), archiving the log (LogArchive), retention
// (BackupRetention), finding damage (BackupScrubber), the retry loop (BackupCommand).

import Glibc
import Support
import Wire

/// The state of one backup run.
struct BackupScheduler {
  /// The bounds of the interval between scans of the destination, in seconds.
  private static let scanSecondsMin = 5
  private static let scanSecondsMax = BackupDrill.seconds ?? 600
  /// The minimum interval between two reports to the nodes, in seconds.
  private static let reportSeconds = 5
  /// The error code of a run that needs a snapshot while another run holds the lease.
  static let leasedCode = "leased"

  private var client: AdminClient
  private var turns: SnapshotTurns
  let destination: any BackupDestination
  /// The interval between snapshots, in seconds.
  let intervalSeconds: Int
  let retentionSeconds: Int
  /// The rate at which the backup is read again. If it is `nil`, only the newest snapshot's listing is checked.
  let scrubBytesPerSecond: Int?

  private var archive: LogArchive?
  private var scrubber: BackupScrubber?
  /// The first index after the last gap in the archived log, if a snapshot precedes that gap.
  private var gapEnd: UInt64?
  /// The earliest start of the archived log that a scan has seen. Older snapshots were saved without a log.
  private var logStart = UInt64.max
  /// The problems that have been printed.
  private var printed: Set<String> = []
  private var hasProbed = false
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
    client: AdminClient, turns: SnapshotTurns, destination: any BackupDestination,
    intervalSeconds: Int, retentionSeconds: Int, scrubBytesPerSecond: Int?
  ) {
    self.client = client
    self.turns = turns
    self.destination = destination
    self.intervalSeconds = intervalSeconds
    self.retentionSeconds = retentionSeconds
    self.scrubBytesPerSecond = scrubBytesPerSecond
  }

  /// Replaces the token of later requests.
  mutating func use(token: String) { (client.token, turns.client.token) = (token, token) }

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
    scrubber?.step()
    printDamage()
    if case .upTo? = progress { return saved }
    if let saved { return saved }
    nextScan = 0
    if turns.isPaused, let cause = turns.pause?.cause { throw cause }
    throw CtlFailure(
      """
      \(destination.address): the current state cannot be restored until another run has saved \
      its snapshot; if that run has died, its lease expires within \(BackupLease.seconds / 60) minutes
      """, errorCode: Self.leasedCode, isTransient: true)
  }

  private mutating func archiveLog() throws(CtlFailure) -> LogArchive.Progress? {
    // Without a snapshot of this cluster, the log could end up following another one's.
    guard var archive, let newest, isOwn[newest] == true else { return nil }
    let outcome = try archive.follow(client, snapshot: newest.index, others: snapshotIndexes)
    self.archive = archive
    guard case .upTo(let index, let time) = outcome else { return outcome }
    archivedIndex = index
    guard latestDamage == nil else { return .needsSnapshot }
    restorableTime = time ?? restorableTime
    return outcome
  }

  /// A damaged file that a restore of the latest state needs.
  private var latestDamage: BackupScrubber.Damage? {
    guard let newest else { return nil }
    return scrubber?.damages.first { $0.snapshot == newest || $0.logEnd > newest.index }
  }

  /// One line for each lost or corrupt file, with its remedy.
  private var damages: [String] {
    let gap = gapEnd.map { "\(destination.address): the archived log has a gap before index \($0)" }
    return ((scrubber?.damages ?? []).map(\.problem) + [gap].compactMap { $0 }).map {
      "the backup is damaged (\($0)): see CastleBackupDamaged in docs/operating/alerts.md"
    }
  }

  private mutating func printDamage() {
    let lines = damages
    for line in lines where !printed.contains(line) { printError("exctl: warning: \(line)\n") }
    printed = Set(lines)
  }

  /// Throws if the newest snapshot may refer to archived history that is lost.
  func requireArchivedHistory() throws(CtlFailure) {
    let statuses = StatusPoll(client).statuses
    let source = statuses.filter { $0["id"]?.unsigned == newest?.node }
    for status in source.isEmpty ? statuses : source
    where status["lostArchiveObjects"]?.integer ?? 0 > 0 {
      throw CtlFailure(
        """
        the backup is up to date, but node \(status.cell("id")) has lost archived history, which \
        backups do not contain; run 'exctl health'
        """)
    }
  }

  /// Tells every node how far the log is archived, so that it keeps the rest.
  private mutating func reportProgress() {
    guard let exchange = archive?.exchange, let archivedIndex else { return }
    nextReport = time(nil) + Self.reportSeconds
    let report = AdminClient.Call.post("log/archived") {
      $0.field("exchangeId", exchange)
      $0.field("index", archivedIndex)
      if let restorableTime { $0.field("time", restorableTime) }
      if let newest {
        $0.field("snapshotDue", Int64(newest.seconds + intervalSeconds) * 1_000_000)
      }
      if let damage = damages.first { $0.field("damage", damage) }
    }
    var client = client
    client.seconds = min(client.seconds, 2)
    // A node that misses a report only keeps more log.
    for url in client.urls { _ = client.query(report, at: url, connecting: 1) }
  }

  /// Scans the destination, saves a snapshot if it is due or `isNeeded`, and removes expired ones.
  private mutating func scan(isNeeded: Bool) throws(CtlFailure) -> SnapshotDownload.Saved? {
    let poll = StatusPoll(client)
    let owner = try BackupOwnership(poll)
    let exchange = owner.exchange
    if archive?.exchange != exchange {
      let new = LogArchive(destination: destination, exchange: exchange)
      (archive, scrubber) = (new, BackupScrubber(new, bytesPerSecond: scrubBytesPerSecond ?? 0))
      (archivedIndex, restorableTime, gapEnd, logStart) = (nil, nil, nil, .max)
    }
    let previous = newest
    try findSnapshots(of: owner)
    // Another run may already have saved the snapshot that was needed.
    let isDue =
      (isNeeded && newest == previous) || age(newest) >= intervalSeconds
      || newest.map({ isOwn[$0] }) == false
    if isDue || scrubBytesPerSecond != nil { probe(exchange) }
    let saved = isDue && !turns.isPaused ? try save(of: owner, poll) : nil
    let retention = BackupRetention(
      destination: destination, exchange: exchange, seconds: retentionSeconds)
    // A fast clock on one machine must not expire the backups.
    let clocks = poll.statuses.compactMap { $0["clusterTime"]?.integer }.map { Int($0 / 1_000_000) }
    let now = clocks.reduce(time(nil), min)
    cleanUp("remove expired backups") { try retention.removeExpired(now: now) }
    // `follow` reports a destination that cannot be read.
    try? survey(of: owner)
    // A copy by another run can take hours, and each scan lists the whole log.
    let shortest = min(max(intervalSeconds / 100, Self.scanSecondsMin), 60)
    nextScan = time(nil) + min(max(intervalSeconds - age(newest), shortest), Self.scanSecondsMax)
    return saved
  }

  private mutating func save(of owner: BackupOwnership, _ poll: StatusPoll) throws(CtlFailure)
    -> SnapshotDownload.Saved?
  {
    let (client, index, damage) = (client, newest?.index ?? 0, latestDamage)
    try archive?.requireOwn(client, snapshot: index)
    printDamage()
    var turns = turns
    defer { self.turns = turns }
    let saved = try turns.save(after: newest, of: owner, poll) { archiveDuringCopy(after: $0) }
    if let saved {
      isOwn[saved.snapshot] = true
      // A destination that damages every copy must not get one after another.
      if let damage {
        turns.backOff(after: CtlFailure(damage.problem, isTransient: true), wasting: saved.bytes)
      } else {
        turns.endBackoff()
      }
    }
    try findSnapshots(of: owner)
    return saved
  }

  /// Warns once if the destination lacks a feature. The backup may work nevertheless.
  private mutating func probe(_ exchange: String) {
    guard !hasProbed else { return }
    // The policies of earlier releases allow every request on the names of leases.
    do { try destination.probe("\(exchange)/turn-probe-\(Hex.encode(Random.u64()))") } catch {
      if error.isTransient { return }
      printError("exctl: warning: a test of the object store failed: \(error)\n")
    }
    hasProbed = true
  }

  /// Looks for files that have disappeared or changed their size.
  private mutating func survey(of owner: BackupOwnership) throws(CtlFailure) {
    guard let log = try archive?.files() else { return }
    try archive?.recheck(log)
    let start = LogArchive.lastGapEnd(log)
    let kept = try owner.snapshots(in: destination).filter { isOwn[$0] == true }
    logStart = min(logStart, log.first?.first ?? .max)
    gapEnd = start > logStart && kept.contains { $0.index + 1 < start } ? start : nil
    let checked = scrubBytesPerSecond == nil ? Array(kept.suffix(1)) : kept
    try scrubber?.survey(checked, log: log)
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
