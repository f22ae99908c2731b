// RestoreCommand: creates a new single-node exchange from a snapshot, or from a backup with
// point-in-time recovery.
//
// Not here: the restore logic (Restoration), the new data directory (Storage's SnapshotRestore).

import ArgumentParser
import Disk
import Glibc
import Raft
import Storage
import Support
import Wire

extension SnapshotCommand {
  struct Restore: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "restore",
      abstract: "Restore a backup as a new single-node exchange, after the loss of all nodes.",
      discussion: """
        By default, restores the latest backed-up state. For point-in-time recovery, pass \
        --to-index or --to-time: the command restores the newest snapshot before that point \
        and replays the archived log up to it. Every file is checked, and the state hash is \
        recomputed.

        Add more nodes with 'exctl member add'. The restored node serves no requests while a \
        node in its --peers still belongs to the old exchange.

        To replace a lost member of a running cluster, use 'exctl member replace' instead.
        """)
    @Argument(
      help:
        "A backup destination (a folder or s3://BUCKET/FOLDER), or a snapshot directory."
    )
    var backup: String
    @Option(help: "The new data directory. It must be empty or not exist yet.") var dataDir: String
    @Option(help: "The id of the new node.") var id: UInt64
    @Option(help: "Restore up to and including this log index.") var toIndex: UInt64?
    @Option(
      help: """
        Restore up to this time, in UTC (2030-12-31T18:00) or with an offset \
        (2030-12-31T19:00+01:00).
        """)
    var toTime: String?
    @Option(
      help: ArgumentHelp(
        """
        The exchange id from 'exctl status', if the destination holds several exchanges. Required if \
        they were created separately. Default: the most recently saved.
        """,
        valueName: "number"))
    var exchange: String?
    @Option(
      help: ArgumentHelp(
        """
        A file of users to erase again: the output of 'exctl audit export', or one user number \
        per line. The users erased in the rest of the archived log are erased again too.
        """, valueName: "file"))
    var erased: String?
    @Flag(
      help:
        "Do not search the log after the target for erasures. Use this if one of its entries crashes."
    )
    var skipLaterLog = false
    @OptionGroup var options: RestoreOptions
    @OptionGroup var printing: OutputOptions

    func validate() throws {
      guard id > 0 else { throw ValidationError("--id must be above 0") }
      guard !NodeID(id).isReader else {
        throw ValidationError(
          "--id \(id) is reserved for read replicas; use a small number such as 1")
      }
      guard toIndex == nil || toTime == nil else {
        throw ValidationError("--to-index cannot be combined with --to-time")
      }
      _ = try moment()
    }

    private func moment() throws -> Int64? {
      try toTime.map { try CivilTime.Span("--to-time", $0).end }
    }

    func run() throws {
      let erased = try erased.map(ErasedUsers.init)
      var restoration = Restoration(path: dataDir, node: NodeID(id), erased: erased)
      (restoration.skipsLaterLog, restoration.choices) = (skipLaterLog, options.choices)
      let hasManifest: Bool
      do throws(StorageError) {
        hasManifest = try LinuxDisk().exists(backup + "/manifest")
      } catch {
        throw CtlFailure(error.description)
      }
      if hasManifest {
        guard toIndex == nil, toTime == nil else {
          throw CtlFailure(
            """
            \(backup) is a single snapshot without a log; to use --to-index or --to-time, \
            specify the backup destination that contains it
            """
          )
        }
        try restoration.run(snapshot: backup)
      } else {
        let destination = try openDestination(backup)
        try restoration.run(destination, exchange: exchange, toIndex: toIndex, toTime: try moment())
      }
      if let warning = restoration.warning { printError("exctl: warning: \(warning)\n") }
      printing.show(restoration.json) { restoration.text + ownerAdvice }
    }

    /// Nothing shows who will run the node if the directory above the new one belongs to root.
    private var ownerAdvice: String {
      var status = stat()
      guard stat(dataDir + "/identity", &status) == 0, status.st_uid == 0 else { return "" }
      return
        "\nThe files belong to root. If the node runs as another user, run 'chown -R USER \(dataDir)'."
    }
  }
}
