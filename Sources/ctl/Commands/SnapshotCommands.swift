// SnapshotCommands: saves, lists and verifies snapshots.
//
// Not here: taking a snapshot (Node), the format (Storage), restoring (RestoreCommand).

import ArgumentParser
import Glibc
import Raft
import Storage
import Support

struct SnapshotCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "snapshot", abstract: "Save, inspect, verify and restore snapshots.",
    subcommands: [Save.self, Status.self, Verify.self, Restore.self])

  struct Save: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "save",
      abstract:
        "Take a snapshot on a running node, and optionally copy it to a backup destination.",
      discussion: """
        The first node in --admin-urls that responds takes the snapshot. Without --to, it \
        stays in that node's data directory. If the copy fails because of that node, the next one \
        takes another snapshot.

        A folder or bucket can hold many snapshots of several exchanges. For s3://, the \
        standard AWS settings apply: AWS_REGION, AWS_ENDPOINT_URL, access keys, a profile or a \
        role.
        """)
    @Option(
      help: ArgumentHelp(
        "A folder, s3://BUCKET/FOLDER, or a new .tar file.", valueName: "destination"))
    var to: String?
    @OptionGroup var rateLimit: RateLimitOptions
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard let to else {
        return try cluster.show(
          .post("snapshots", isIdempotent: false) { _ in }, defaultTimeout: 3600)
      }
      let destination = try openDestination(to)
      try destination.requireWritable()
      if !(destination is TarDestination) {
        try BackupOwnership.require(of: destination, by: try cluster.client())
      }
      let saved = try SnapshotDownload.save(
        cluster.client(defaultTimeout: 3600), to: destination, mibPerSecond: rateLimit.mibPerSecond)
      cluster.printing.show(.object(saved.fields(at: to)))
    }
  }

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status",
      abstract: "List the snapshots in a data directory or backup destination.",
      discussion:
        "Reads only the manifests, so it is safe to use on a running node's data directory.")
    @Argument(help: ArgumentHelp(SnapshotCommand.locationHelp)) var place: String
    @OptionGroup var printing: OutputOptions

    func run() throws {
      let catalog = try SnapshotCatalog(place)
      printing.show(.array(catalog.items.map(\.json))) {
        var table = Table("DIRECTORY", "INDEX", "TERM", "FILES", "BYTES", "STATE HASH")
        for json in catalog.items.map(\.json) {
          table.add(
            json.cell("directory"), json.cell("index"), json.cell("term"), json.cell("files"),
            json.cell("bytes"), json.cell("stateHash"))
        }
        return ([table.text] + catalog.ignored.map { "ignored  \($0)" }).joined(separator: "\n")
      }
    }
  }

  struct Verify: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "verify",
      abstract: "Check that a backup can be restored, and up to which index and time.",
      discussion: """
        Checks every file of every snapshot, recomputes each state hash, audits the funds, and prints the amounts \
        owed to customers. Checks the archived log for corruption and gaps, and replays it on a copy of the newest \
        intact snapshot. Exits with 1 if it finds a problem.
        """)
    @Argument(help: ArgumentHelp(SnapshotCommand.locationHelp)) var place: String
    @Option(
      help: ArgumentHelp(
        "A folder with space for a temporary copy of one snapshot. Default: $TMPDIR or /var/tmp.",
        valueName: "folder"))
    var scratch: String?
    @Flag(help: "Record a success in the running cluster's audit log, for 'exctl checklist'.")
    var record = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let folder = scratch ?? getenv("TMPDIR").map { String(cString: $0) } ?? "/var/tmp"
      let result = try BackupVerification(place, scratch: folder)
      let corruptions = result.problems
      let response = JSONValue.object([
        .init("snapshots", .array(result.snapshots.map { $0.item.json($0.finding) })),
        .init("restorable", .array(result.restorePoints.map(\.json))),
        .init("damages", .array(corruptions.map { .string($0) })),
      ])
      cluster.printing.show(response) {
        var lines = result.snapshots.map { $0.item.text($0.finding) }
        lines += corruptions.map { "damage   \($0)" }
        return (lines + result.restorePoints.map(\.text)).joined(separator: "\n")
      }
      guard corruptions.isEmpty else {
        throw CtlFailure(
          """
          \(place): \
          \(corruptions.count == 1 ? "1 problem was" : "\(corruptions.count) problems were") found
          """
        )
      }
      if record { try report(result) }
    }

    private func report(_ result: BackupVerification) throws {
      let client = try cluster.client()
      let exchange = try client.send(.get("status")).cell("exchangeId")
      guard
        let point = result.restorePoints.first(where: { $0.isInBackup && $0.exchange == exchange })
      else {
        throw CtlFailure(
          "nothing was recorded: \(place) is not a backup destination of the running exchange, \(exchange)"
        )
      }
      _ = try client.send(
        .post("backups/verified") {
          $0.field("exchangeId", exchange)
          $0.field("index", point.index)
        })
    }
  }

  private static let locationHelp = """
    A node's data directory, a snapshot directory or a backup destination.
    """
}

/// The rate limit of a snapshot download.
struct RateLimitOptions: ParsableArguments {
  @Option(help: "The maximum download rate in MiB per second, to limit the load on the node.")
  var mibPerSecond = 64

  func validate() throws {
    guard (1...16_384).contains(mibPerSecond) else {
      throw ValidationError("--mib-per-second must be from 1 to 16384")
    }
  }
}
