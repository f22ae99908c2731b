// The node's counters and their Prometheus text format.
//
// Invariant: no metric contains a secret or identifies a customer.
// Not here: interpreting metrics (docs), gauges (AdminService+Metrics).

import Synchronization

/// A monotonically increasing counter.
final class Counter: Sendable {
  private let value = Atomic<UInt64>(0)
  func add(_ amount: UInt64 = 1) { value.wrappingAdd(amount, ordering: .relaxed) }
  var current: UInt64 { value.load(ordering: .relaxed) }
}

/// All counters of a node. Thread-safe.
final class Metrics: Sendable {
  /// Commands by outcome.
  struct Outcomes {
    let reply = Counter()
    let expired = Counter()
    let unknown = Counter()
    let overloaded = Counter()
  }

  /// Snapshots created, sent and received.
  struct Snapshots {
    let made = Counter()
    let bytes = Counter()
    let microseconds = Counter()
    let bytesSent = Counter()
    let bytesReceived = Counter()
  }

  /// Requests to the history archive.
  struct Archive {
    let fetched = Counter()
    let bytesStored = Counter()
    let failures = Counter()
  }

  /// Messages between nodes.
  struct PeerMessages {
    let received = Counter()
    let sent = Counter()
    let refused = Counter()
  }

  /// FIX sessions.
  struct FIXSessions {
    let logons = Counter()
    let rejects = Counter()
    let cutSlow = Counter()
    let cutPolicy = Counter()
  }

  /// WebSocket and FIX clients.
  struct Streams {
    let connections = Counter()
    let messages = Counter()
    let cutSlow = Counter()
    let cutPolicy = Counter()
    let fix = FIXSessions()
  }

  /// The search for damaged data, and its repair.
  struct Damage {
    let scrubbedBytes = Counter()
    let fileRepairs = Counter()
  }

  /// Spans for the trace collector.
  struct Traces {
    let exported = Counter()
    let dropped = Counter()
    let failures = Counter()
  }

  let outcomes = Outcomes()
  let snapshots = Snapshots()
  let archive = Archive()
  let peerMessages = PeerMessages()
  let streams = Streams()
  let refusedRequests = Counter()
  private let statuses = (2...5).map { _ in Counter() }
  let connectionsRefused = Counter()
  let submitted = Counter()
  /// Time from a client's request to its response.
  let requestTimes = Histogram.ofTimes()
  let reads = Counter()
  let readsFailed = Counter()
  let syncs = Counter()
  let logEntries = Counter()
  /// How long a group of log writes took to become durable.
  let syncTimes = Histogram.ofTimes()
  /// The number of log entries written per disk sync.
  let groupEntries = Histogram(bounds: Histogram.sizes)
  /// Time from an entry's proposal at this leader to its commit.
  let commitTimes = Histogram.ofTimes()
  /// Duration of core thread iterations that applied entries.
  let applyTimes = Histogram.ofTimes()
  /// Time that committed entries waited to be applied.
  let applyPauses = Histogram.ofTimes()
  let batches = Counter()
  let rowsStored = Counter()
  let flushes = Counter()
  /// When an operator last saved a snapshot, in microseconds since 1970; 0 if not since start-up.
  let snapshotSaved = Atomic<Int64>(0)
  /// When a snapshot last reached a backup destination; 0 if not since start-up.
  let backupSaved = Atomic<Int64>(0)
  let damage = Damage()
  let roleChanges = Counter()
  let passwordsHashed = Counter()
  let mails = MailMetrics()
  let traces = Traces()

  func count(status: Int) {
    let hundred = status / 100
    if (2...5).contains(hundred) { statuses[hundred - 2].add() }
  }

  /// Formats a gauge with one line per label, or nothing if it has no values.
  static func gauge(_ name: String, _ help: String, _ values: [(label: String, value: String)])
    -> String
  {
    guard !values.isEmpty else { return "" }
    return "# HELP castle_\(name) \(help)\n# TYPE castle_\(name) gauge\n"
      + values.map { "castle_\(name)\($0.isEmpty ? "" : "{\($0)}") \($1)\n" }.joined()
  }

  /// Formats a counter without labels.
  static func counter(_ name: String, _ help: String, _ counter: Counter) -> String {
    "# HELP castle_\(name) \(help)\n# TYPE castle_\(name) counter\ncastle_\(name) \(counter.current)\n"
  }

  /// Formats the counters, `gauges` and the preformatted `labelled` lines for Prometheus.
  func text(
    gauges: [(name: String, help: String, value: String)], labelled: String, linesLost: Counter
  ) -> [UInt8] {
    var out = ""
    func head(_ name: String, _ help: String, _ kind: String) {
      out += "# HELP castle_\(name) \(help)\n# TYPE castle_\(name) \(kind)\n"
    }
    func counter(_ name: String, _ help: String, _ counter: Counter) {
      out += Self.counter(name, help, counter)
    }
    head("http_responses_total", "HTTP responses by status class.", "counter")
    for (offset, counter) in statuses.enumerated() {
      out += "castle_http_responses_total{class=\"\(offset + 2)xx\"} \(counter.current)\n"
    }
    counter("http_refused_total", "Malformed or oversized HTTP requests rejected.", refusedRequests)
    counter(
      "connections_refused_total", "Connections rejected by the per-address limit.",
      connectionsRefused)
    counter("writes_total", "Commands submitted by clients of this node.", submitted)
    head("write_outcomes_total", "Commands by outcome.", "counter")
    for (name, counter) in [
      ("reply", outcomes.reply), ("expired", outcomes.expired), ("unknown", outcomes.unknown),
      ("overloaded", outcomes.overloaded),
    ] {
      out += "castle_write_outcomes_total{outcome=\"\(name)\"} \(counter.current)\n"
    }
    counter("reads_total", "Queries answered.", reads)
    counter("reads_failed_total", "Queries that found no leader in time.", readsFailed)
    counter("log_syncs_total", "Groups of log writes synced to disk.", syncs)
    counter("log_entries_total", "Log entries written.", logEntries)
    counter("runs_total", "Applied batches stored.", batches)
    counter("rows_total", "Rows stored.", rowsStored)
    counter("flushes_total", "Finished flushes of the state store.", flushes)
    counter("snapshots_total", "Snapshots created.", snapshots.made)
    counter("snapshot_bytes_total", "Total size of the snapshots created.", snapshots.bytes)
    head("snapshot_seconds_total", "Time spent creating snapshots.", "counter")
    out += "castle_snapshot_seconds_total \(Double(snapshots.microseconds.current) / 1e6)\n"
    counter("snapshot_bytes_sent_total", "Bytes of snapshots sent.", snapshots.bytesSent)
    counter("snapshot_bytes_received_total", "Bytes of snapshots fetched.", snapshots.bytesReceived)
    counter(
      "scrubbed_bytes_total", "Upper bound on log bytes scrubbed for corruption.",
      damage.scrubbedBytes)
    counter(
      "store_repairs_total", "Lost or damaged files that were repaired.", damage.fileRepairs)
    counter("role_changes_total", "Changes of role, term or leader.", roleChanges)
    addServiceCounters(linesLost: linesLost, counter)
    out += mails.text
    out += histograms
    for gauge in gauges {
      head(gauge.name, gauge.help, "gauge")
      out += "castle_\(gauge.name) \(gauge.value)\n"
    }
    out += labelled
    return Array(out.utf8)
  }

  /// Passes the peer, stream, login, email, archive and trace counters to `counter`.
  private func addServiceCounters(linesLost: Counter, _ counter: (String, String, Counter) -> Void)
  {
    counter("peer_messages_in_total", "Messages from other nodes.", peerMessages.received)
    counter("peer_messages_out_total", "Messages to other nodes.", peerMessages.sent)
    counter(
      "peer_messages_refused_total", "Peer messages dropped as malformed or because of overload.",
      peerMessages.refused)
    counter("stream_connections_total", "WebSocket connections accepted.", streams.connections)
    counter("stream_messages_total", "Messages to WebSocket clients.", streams.messages)
    counter(
      "streams_cut_slow_total", "WebSocket clients disconnected for falling behind.",
      streams.cutSlow)
    counter(
      "streams_cut_policy_total",
      "WebSocket clients rejected or disconnected by a limit or protocol rule.", streams.cutPolicy)
    counter("fix_logons_total", "FIX logons accepted.", streams.fix.logons)
    counter("fix_rejects_total", "FIX messages answered with a Reject.", streams.fix.rejects)
    counter("fix_cut_slow_total", "FIX sessions ended for falling behind.", streams.fix.cutSlow)
    counter(
      "fix_cut_policy_total", "FIX sessions refused or ended by a limit, key or protocol rule.",
      streams.fix.cutPolicy)
    counter("passwords_hashed_total", "Password hashes computed.", passwordsHashed)
    counter("request_lines_lost_total", "Access log and slow order lines dropped.", linesLost)
    counter("mails_sent_total", "Emails accepted by the mail server.", mails.sent)
    counter("mails_lost_total", "Emails that will never be sent, for any cause.", mails.lost)
    counter("history_fetches_total", "Blocks fetched from the history archive.", archive.fetched)
    counter(
      "history_archived_bytes_total", "Bytes uploaded to the history archive.", archive.bytesStored)
    counter(
      "history_failures_total", "Failed history archive uploads, fetches and checks.",
      archive.failures)
    counter("trace_spans_exported_total", "Spans accepted by the collector.", traces.exported)
    counter(
      "trace_spans_dropped_total",
      "Spans dropped after a failed export or because the queue was full.", traces.dropped)
    counter("trace_export_failures_total", "Failed requests to the collector.", traces.failures)
  }

  private var histograms: String {
    [
      requestTimes.text("request_seconds", "Time from a client's request to its response."),
      syncTimes.text("log_sync_seconds", "Time until a group of log writes was durable."),
      groupEntries.text("log_group_entries", "Entries that shared one sync."),
      commitTimes.text("commit_seconds", "Time from proposal to commit on the leader."),
      applyTimes.text("apply_seconds", "Duration of core thread iterations that applied entries."),
      applyPauses.text("apply_pause_seconds", "Time that committed entries waited to be applied."),
    ].joined()
  }
}
