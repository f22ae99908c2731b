// BackupCommand: runs scheduled backups, as a long-running process or from an external timer.
//
// Not here: the backup logic (BackupScheduler).

import ArgumentParser
import Glibc
import Support
import Wire

struct BackupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Back up snapshots and the log on a schedule.",
    subcommands: [Run.self, Once.self, Journal.self, RestoreJournal.self])

  private static let discussion = """
    You can run this on every node's machine with the same destination: one process saves each \
    snapshot, and another takes over if it fails. Snapshots are taken from a follower if \
    possible. Snapshots older than --keep are removed with the log that precedes them. The \
    newest snapshot is always kept.

    For s3://, the standard AWS settings apply: AWS_REGION, AWS_ENDPOINT_URL, access keys, a \
    profile or a role. Progress and warnings go to standard error.
    """

  struct Run: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "run", abstract: "Save snapshots and archive the log until interrupted.",
      discussion: discussion)
    @OptionGroup var plan: BackupPlan
    @Option(
      help: "The interval at which new log entries are archived, such as 10s or 1min. Default: 2s.",
      transform: Period.parse)
    var logEvery = Period(seconds: 2)
    @Option(
      help:
        "The rate at which the backup is read again to find corruption. 0 checks only file sizes.")
    var scrubKibPerSecond = 256
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard (0...8192).contains(scrubKibPerSecond) else {
        throw ValidationError("--scrub-kib-per-second must be from 0 to 8192")
      }
    }

    func run() throws {
      var scheduler = try plan.scheduler(
        cluster, every: plan.every.seconds, scrubBytesPerSecond: scrubKibPerSecond << 10)
      var (lastError, hasSucceeded) = ("", false)
      while true {
        do throws(CtlFailure) {
          if let saved = try scheduler.runOnce() {
            plan.report(saved, archivedIndex: scheduler.archivedIndex, cluster.printing)
          }
          (lastError, hasSucceeded) = ("", true)
        } catch {
          // A permanent error before the first success is a misconfiguration, so exit.
          guard hasSucceeded || error.isTransient else { throw error }
          if error.description != lastError {
            printError("exctl: retrying after a failure: \(error)\n")
          }
          lastError = error.description
          usleep(10_000_000)
        }
        sleep(UInt32(clamping: logEvery.seconds))
        // The token may have been rotated.
        if !lastError.isEmpty, let token = try? cluster.client().token {
          scheduler.use(token: token)
        }
      }
    }
  }

  struct Once: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "once",
      abstract: "Archive the log, save a snapshot if one is due, and exit. For use with cron.",
      discussion: discussion + """


        Run it more often than --every to archive the log more often. A snapshot is due after \
        90% of --every, so a timer that fires slightly early does not skip one. Exits with 1 \
        after the backup if its node has lost archived history.
        """)
    /// How long to wait for another run's snapshot, if nothing can be restored without it.
    private static let leaseWaitSeconds = 20
    @OptionGroup var plan: BackupPlan
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var scheduler = try plan.scheduler(cluster, every: plan.every.seconds * 9 / 10)
      let end = time(nil) + Self.leaseWaitSeconds
      while true {
        do throws(CtlFailure) {
          let saved = try scheduler.runOnce()
          plan.report(saved, archivedIndex: scheduler.archivedIndex, cluster.printing)
          return try scheduler.requireArchivedHistory()
        } catch {
          guard error.errorCode == BackupScheduler.leasedCode, time(nil) < end else { throw error }
          sleep(1)
        }
      }
    }
  }
}

/// The destination, schedule and retention of backups.
struct BackupPlan: ParsableArguments {
  @Option(help: ArgumentHelp("A folder or s3://BUCKET/FOLDER.", valueName: "destination"))
  var to: String
  @Option(
    help: "The interval between snapshots, such as 90min or 12h. Default: 1d.",
    transform: Period.parse)
  var every = Period(seconds: 24 * 3600)
  @Option(
    help: "The retention period of snapshots and the log. At least twice --every. Default: 30d.",
    transform: Period.parse)
  var keep = Period(seconds: 30 * 86_400)
  @OptionGroup var rateLimit: RateLimitOptions

  func validate() throws {
    // The oldest remaining snapshot may be only `keep - every` old.
    guard keep.seconds >= 2 * every.seconds else {
      throw ValidationError(
        """
        --keep \(keep) is too short for --every \(every); use at least twice the interval, \
        because the guaranteed restore window is their difference
        """)
    }
  }

  func scheduler(_ cluster: ClusterOptions, every: Int, scrubBytesPerSecond: Int? = nil) throws
    -> BackupScheduler
  {
    let destination = try openFolderOrBucket(to)
    let turns = SnapshotTurns(
      client: try cluster.client(defaultTimeout: 3600), destination: destination,
      mibPerSecond: rateLimit.mibPerSecond)
    return BackupScheduler(
      client: try cluster.client(), turns: turns, destination: destination, intervalSeconds: every,
      retentionSeconds: keep.seconds, scrubBytesPerSecond: scrubBytesPerSecond)
  }

  /// Prints the new snapshot, if there is one, and the last index that the backup covers.
  func report(_ saved: SnapshotDownload.Saved?, archivedIndex: UInt64?, _ printing: OutputOptions) {
    let index = JSONValue.Field("archivedIndex", archivedIndex.map { .number("\($0)") } ?? .null)
    let json = JSONValue.object((saved?.fields(at: to) ?? [.init("directory", .null)]) + [index])
    printing.show(json) {
      let snapshot =
        saved == nil
        ? "no snapshot is due, or another run is saving it"
        : "saved \(json.cell("directory")): index \(json.cell("index")), \(json.cell("bytes")) bytes"
      return snapshot + (archivedIndex.map { "\nthe log is archived up to index \($0)" } ?? "")
    }
    fflush(nil)
  }
}
