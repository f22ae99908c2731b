// The gauges of `/metrics`, computed from the node's status.
//
// Not here: counters and histograms (Metrics).

import Admin
import Replica
import Support
import Synchronization

extension AdminService {
  func metricsText() -> [UInt8] {
    let status = replicaStatus(with: problems)
    let faults = status.faults.count - status.faultKinds.passing
    let connections = loops.reduce(0) { $0 + $1.openConnections }
    let waiting = loops.reduce(0) { $0 + $1.pendingRequests }
    let subscriptions = loops[0].streams.feed.count
    let fixConnections = loops.reduce(0) { $0 + $1.fix.count }
    let learners = status.members.filter { $0.standing == .learner }.map(\.member.id)
    let peersConnected = peers.connected.withLock { connected in
      connected.count { !$0.isReader && !learners.contains($0) }
    }
    let isLearner = status.id.isReader || learners.contains(status.id)
    let freeBytes = shared.freeBytes.load(ordering: .relaxed)
    let spaceIsLow = shared.spaceIsLow.load(ordering: .relaxed)
    return shared.metrics.text(
      gauges: [
        ("ready", "1 if the node is ready to serve clients.", isReady(status) ? "1" : "0"),
        ("is_leader", "1 if the node is the leader.", status.role == .leader ? "1" : "0"),
        ("is_learner", "1 for a learner or a read replica.", isLearner ? "1" : "0"),
        ("pending_writes", "Writes pending on this node.", "\(status.load.pendingWrites)"),
        ("pending_reads", "Reads pending on this node.", "\(status.load.pendingReads)"),
        ("read_rounds", "Read index rounds since start.", "\(status.load.readRounds)"),
        ("queued_commands", "Commands queued on the leader.", "\(status.load.queuedCommands)"),
        ("faults", "Faults that need an operator.", "\(faults)"),
        ("http_connections", "Open HTTP connections.", "\(connections)"),
        ("http_waiting", "Requests waiting for a response.", "\(waiting)"),
        ("stream_subscriptions", "Active stream subscriptions.", "\(subscriptions)"),
        ("fix_connections", "Open FIX connections.", "\(fixConnections)"),
        ("peers_connected", "Voters that this node is connected to.", "\(peersConnected)"),
        ("suspect_log", "1 while a damaged log is being repaired.", status.isSuspect ? "1" : "0"),
        (
          "history_bytes", "Size of the local files of orders and trades.",
          "\(shared.historyBytes.load(ordering: .relaxed))"
        ),
        ("fenced", "1 while this node's state must not be used.", status.fence == nil ? "0" : "1"),
        (
          "hash_mismatches", "Recent state hash reports that differ from the majority.",
          "\(status.agreement.reduce(0) { $0 + $1.dissenters.count })"
        ),
        (
          "agreed_index", "Last log index with an agreed state.", "\(status.lastAgreed?.index ?? 0)"
        ),
        (
          "priority", "Leader election priority; the highest is preferred.",
          "\(facts.settings.election.priority)"
        ),
        ("free_bytes", "Free space on the data directory's disk.", "\(freeBytes)"),
        (
          "low_space", "1 while new orders are rejected because disk space is low.",
          spaceIsLow ? "1" : "0"
        ),
        (
          "mail_waiting", "Emails waiting to be sent.",
          "\(shared.mailsWaiting.load(ordering: .relaxed))"
        ),
        ("resident_bytes", "Resident memory.", "\(AdminService.residentBytes())"),
      ] + replicaGauges(status) + storeGauges + certificateGauges + timeGauges(status)
        + processGauges,
      labelled: labelledLines(status),
      linesLost: shared.requests.lost)
  }

  private func labelledLines(_ status: ReplicaStatus) -> String {
    peerLines(status) + lagLines(status) + shedLines(status)
      + shared.stateMetrics.text(at: shared.clusterTime)
      + limitLines + outputLines + shared.bans.metrics
  }

  private var storeGauges: [(name: String, help: String, value: String)] {
    let findings = storeFindings
    return [
      (
        "funds_audit_problems", "Problems that the last funds audit found.",
        "\(findings.auditProblems.count)"
      ),
      (
        "store_damaged", "1 while a file of the state store is lost or damaged.",
        findings.damage != nil || findings.isStoreUnusable ? "1" : "0"
      ),
      (
        "archive_lost_objects", "Objects of the history archive that are missing or corrupt.",
        "\(findings.lostObjects)"
      ),
      (
        "backup_damaged", "1 while a backup process reports a lost or corrupt file.",
        shared.backup.withLock { $0.damage } == nil ? "0" : "1"
      ),
      (
        "archived_index", "Last log index that a backup has archived; 0 if none.",
        "\(shared.unarchived.point?.index ?? 0)"
      ),
    ]
  }

  private func replicaGauges(
    _ status: ReplicaStatus
  ) -> [(name: String, help: String, value: String)] {
    [
      ("behaviour_version", "Active behaviour version.", "\(status.behaviour)"),
      ("term", "Raft term.", "\(status.term)"),
      ("last_index", "Last log index.", "\(status.lastIndex)"),
      ("durable_index", "Last durable log index.", "\(status.durableIndex)"),
      ("commit_index", "Last committed log index.", "\(status.commitIndex)"),
      ("applied_index", "Last applied log index.", "\(status.appliedIndex)"),
      ("stored_index", "Last stored log index.", "\(status.storedIndex)"),
      ("flushed_index", "Last log index in flushed files.", "\(status.flushedIndex)"),
      ("entries_applied", "Entries applied since start.", "\(status.load.entriesApplied)"),
      ("commands_applied", "Commands applied since start.", "\(status.load.commandsApplied)"),
      (
        "duplicates_answered", "Duplicate requests answered since start.",
        "\(status.load.duplicatesServed)"
      ),
      ("duplicates", "Outcomes in the outcome table.", "\(status.load.duplicates)"),
      (
        "admission_rate", "Writes per second that this node admits; 0 while writes are not paced.",
        "\(status.load.admissionRate ?? 0)"
      ),
      (
        "storage_debt_ratio", "How close storage is to blocking writes, from 0 to 1.",
        "\(Double(status.load.storageDebt) / 1000)"
      ),
      (
        "movements", "Funds movements whose ids are retained for duplicate detection.",
        "\(status.load.movements)"
      ),
      ("movements_max", "Limit on retained funds movement ids.", "\(status.load.movementsMax)"),
    ]
  }

  /// Returns the time gauges in seconds, following the Prometheus convention.
  private func timeGauges(
    _ status: ReplicaStatus
  ) -> [(name: String, help: String, value: String)] {
    func seconds(_ time: Int64) -> String { "\(Double(time) / 1e6)" }
    return [
      (
        "clock_offset_seconds", "Offset of this node's clock from the quorum's.",
        seconds(status.clock.offset ?? 0)
      ),
      (
        "time_ahead_seconds", "How far cluster time is ahead of the nodes' clocks.",
        seconds(status.clock.ahead)
      ),
      (
        "raise_pending_seconds",
        "How long the node has run a release whose behaviour version is not yet active, or 0.",
        "\(status.behaviour < Drills.newestBehaviour() ? release.record.runTime : 0)"
      ),
      ("start_time_seconds", "Unix time at which the process started.", seconds(facts.startTime)),
      (
        "snapshot_saved_time_seconds",
        "Unix time of the last snapshot saved by an operator; 0 if none since start.",
        seconds(shared.metrics.snapshotSaved.load(ordering: .relaxed))
      ),
      (
        "funds_audit_time_seconds", "Unix time of the last funds audit; 0 if none since start.",
        seconds(shared.findings.withLock { $0.auditedAt })
      ),
      (
        "backup_time_seconds",
        "Unix time of the last completed backup of this node; 0 if none since start.",
        seconds(shared.metrics.backupSaved.load(ordering: .relaxed))
      ),
      (
        "backup_due_time_seconds",
        "Unix time at which the backup's next snapshot is due; 0 if not reported since start.",
        seconds(shared.backup.withLock { $0.snapshotDue })
      ),
      (
        "restorable_time_seconds",
        "Unix time of the last point that a backup can restore; 0 if none is known.",
        seconds(shared.unarchived.point?.time ?? 0)
      ),
    ]
  }

  private var processGauges: [(name: String, help: String, value: String)] {
    [
      (
        "open_files", "Open files and connections.",
        "\(shared.openFiles.load(ordering: .relaxed))"
      ),
      ("open_files_max", "Limit on open files and connections.", "\(FileLimit.current)"),
      (
        "resident_max_bytes", "Memory of the machine, or the limit of the cgroup.",
        "\(MemoryLimit.bytes)"
      ),
    ]
  }

  /// The gauges for the TLS certificate. Empty without a certificate, so that the expiry alert does not fire.
  private var certificateGauges: [(name: String, help: String, value: String)] {
    guard let end = certificates.end else { return [] }
    return [
      (
        "tls_certificate_end_seconds", "Unix time at which the TLS certificate chain expires.",
        "\(end)"
      ),
      (
        "tls_certificate_refused", "1 if the TLS files are unusable for clients.",
        certificates.isRefused ? "1" : "0"
      ),
    ]
  }

  private func shedLines(_ status: ReplicaStatus) -> String {
    let name = "castle_writes_shed_total"
    return
      "# HELP \(name) Writes rejected for lack of capacity, by class.\n# TYPE \(name) counter\n"
      + WriteClass.allCases.map {
        "\(name){class=\"\($0.rawValue)\"} \(status.load.shed[$0] ?? 0)\n"
      }.joined()
  }
}
