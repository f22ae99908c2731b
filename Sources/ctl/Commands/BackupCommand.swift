// BackupCommand: backups by schedule, by a process that stays or by somebody else's timer.
//
// Not here: what is done (BackupKeeper).

import ArgumentParser
import Gateway
import Glibc
import Wire

struct BackupCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "backup", abstract: "Keep snapshots and the log in another place, by schedule.",
    subcommands: [Run.self, Once.self])

  private static let discussion = """
    It may run on the machines of all nodes: for one place, one of them saves, and another one if that fails. A node \
    that does not lead is asked first. Snapshots older than --keep are removed with the log before them, the newest \
    never.

    For s3://, the standard AWS settings apply: AWS_REGION, AWS_ENDPOINT_URL, access keys, a profile or a role. \
    Progress and warnings go to standard error.
    """

  struct Run: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Save snapshots and the log until interrupted.", discussion: discussion)
    @OptionGroup var plan: BackupPlan
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var keeper = try plan.keeper(cluster, every: plan.every.seconds)
      var (told, hasWorked) = ("", false)
      while true {
        do throws(CtlFailure) {
          if let saved = try keeper.work() {
            plan.report(saved, archivedIndex: keeper.archivedIndex, cluster.printing)
          }
          (told, hasWorked) = ("", true)
        } catch {
          // What is wrong from the beginning does not pass by itself.
          guard hasWorked || error.passes else { throw error }
          if error.description != told { complain("exctl: going on after a failure: \(error)\n") }
          told = error.description
          usleep(10_000_000)
        }
        usleep(2_000_000)
      }
    }
  }

  struct Once: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Save a snapshot and the log now, for a timer such as cron.",
      discussion: discussion + """


        It may run more often than --every, which archives the log more often. A snapshot follows when the last one is \
        nearly that old, so that a timer that is a little early skips no day.
        """)
    @OptionGroup var plan: BackupPlan
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var keeper = try plan.keeper(cluster, every: plan.every.seconds * 9 / 10)
      let saved = try keeper.work()
      plan.report(saved, archivedIndex: keeper.archivedIndex, cluster.printing)
    }
  }
}

/// What is kept where, and for how long.
struct BackupPlan: ParsableArguments {
  @Option(help: ArgumentHelp("A folder, or s3://BUCKET/FOLDER.", valueName: "place"))
  var to: String
  @Option(help: "Time between two snapshots, such as 24h, 90m or 1d.")
  var every = Period(seconds: 24 * 3600)
  @Option(help: "How long snapshots and log stay.")
  var keep = Period(seconds: 30 * 86_400)
  @OptionGroup var pace: PaceOptions

  func validate() throws {
    // The oldest snapshot that is left may be as young as the difference.
    guard keep.seconds >= 2 * every.seconds else {
      throw ValidationError(
        "--keep \(keep) is too short for --every \(every): give at least twice as much, as a restore reaches back by "
          + "the difference")
    }
  }

  func keeper(_ cluster: ClusterOptions, every: Int) throws -> BackupKeeper {
    let place = try openPlace(to)
    guard !(place is TarPlace) else {
      throw CtlFailure("\(to) is one file: give a folder or s3://BUCKET/FOLDER")
    }
    return BackupKeeper(
      client: try cluster.client(), patientClient: try cluster.client(patience: 3600),
      place: place, every: every, keep: keep.seconds, mibPerSecond: pace.mibPerSecond)
  }

  /// Prints the new snapshot, if there is one, and the last index that the backup covers.
  func report(_ saved: SnapshotSaving.Saved?, archivedIndex: UInt64?, _ printing: OutputOptions) {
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

/// A time span, as `24h`.
struct Period: ExpressibleByArgument, CustomStringConvertible {
  private static let units = [("s", 1), ("m", 60), ("h", 3600), ("d", 86_400)]

  var seconds: Int

  init(seconds: Int) { self.seconds = seconds }

  init?(argument: String) {
    let text = PlainText.trimmed(argument).lowercased().filter { $0 != " " }
    guard let unit = Self.units.first(where: { text.hasSuffix($0.0) }),
      let count = Int(text.dropLast()), (1...1_000_000).contains(count)
    else { return nil }
    seconds = count * unit.1
  }

  var description: String {
    let unit = Self.units.last { seconds % $0.1 == 0 } ?? ("s", 1)
    return "\(seconds / unit.1)\(unit.0)"
  }

  var defaultValueDescription: String { description }
}
