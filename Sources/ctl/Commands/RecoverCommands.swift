// RecoverCommands: disaster recovery after the permanent loss of a quorum, using the data directories of
// stopped nodes.
//
// Not here: rewriting the data directory (Storage/ClusterRecovery).

import ArgumentParser
import Disk
import Glibc
import Storage
import Support

struct RecoverCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover", abstract: "Recover from the permanent loss of a quorum.",
    subcommands: [ForceNewCluster.self])

  struct ForceNewCluster: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "force-new-cluster",
      abstract: "Turn a stopped node into a new single-node cluster.",
      discussion: """
        Use this only if a majority of the nodes is permanently lost: entries that only they \
        stored are lost too. Pass the data directories of all surviving nodes. The most \
        up-to-date one becomes the new cluster, and the others are only read. The new cluster \
        rejects the old members. To reuse them, give them empty data directories and new ids, \
        and run 'exctl member add'.
        """)
    @Option(
      name: .customLong("data-dir"), help: "The data directory of a stopped node. Can be repeated.")
    var directories: [String]
    @Option(help: "The confirmation phrase, to skip the prompt.") var confirm: String?
    @Flag(help: "Continue even if the directories form a quorum that could be restarted.")
    var despiteQuorum = false
    @OptionGroup var printing: OutputOptions

    func validate() throws {
      guard !directories.isEmpty else { throw ValidationError("specify at least one --data-dir") }
    }

    func run() throws {
      do throws(StorageError) {
        let recovery = try ClusterRecovery.survey(
          directories, describe: StateReading.contents)
        printPreamble(Self.plan(recovery) + "\n")
        guard despiteQuorum || !recovery.isQuorum else {
          throw StorageError(
            recovery.source.directory.path,
            """
            this directory and the others hold a quorum, so the cluster can continue \
            without loss; start these nodes instead, or pass --despite-quorum
            """)
        }
        let phrase = "lose everything after \(recovery.keptUpTo.index)"
        guard confirmed(phrase) else {
          throw StorageError(
            recovery.source.directory.path, "not confirmed, so nothing was changed")
        }
        try recovery.begin(incarnation: Random.u64() | 1)
        let node = recovery.source.directory.node
        let response = JSONValue.object([
          .init("node", .number("\(node)")), .init("index", .number("\(recovery.keptUpTo.index)")),
          .init("term", .number("\(recovery.newTerm)")),
        ])
        printing.show(response) {
          """
          Node \(node) is now a single-node cluster. Start it, then add members with \
          'exctl member add'. It serves no requests while nodes of the old cluster in its \
          --peers are running. Its old log is kept in \
          \(recovery.source.directory.logPath).
          """
        }
      } catch {
        throw CtlFailure(error.description)
      }
    }

    private static func plan(_ recovery: ClusterRecovery) -> String {
      var table = Table(
        "NODE", "DIRECTORY", "LAST TERM", "LAST INDEX", "LOG", "STORED INDEX", "STATE")
      for candidate in recovery.candidates {
        let log = candidate.log
        table.add(
          "\(candidate.directory.node)", candidate.directory.path, "\(candidate.last.term)",
          "\(candidate.last.index)", log.suspect == nil ? "intact" : "corrupt",
          "\(candidate.applied.index)", candidate.stateCorruption == nil ? "intact" : "corrupt")
      }
      var lines = [table.text, ""]
      let outdated = recovery.outdated.map { "\($0)" }
      if !outdated.isEmpty {
        lines.append(
          """
          Rolled back: node \(outdated.joined(separator: ", node ")). A rolled-back node \
          may have lost acknowledged entries, so it cannot \
          rejoin\(recovery.isQuorum ? "" : ", which leaves no quorum").
          """
        )
      }
      let kept = recovery.keptUpTo.index
      lines.append(
        "Kept: everything up to index \(kept), from node \(recovery.source.directory.node); the "
          + "new term is \(recovery.newTerm).")
      if recovery.knownUpTo > kept {
        lines.append(
          """
          Lost: index \(kept.next) to \(recovery.knownUpTo) at least, which were committed \
          or stored.
          """
        )
      }
      lines.append(
        """
        May be lost: acknowledged orders after index \(kept) that only the missing nodes \
        stored. Unacknowledged entries up to that index take effect.
        """)
      return lines.joined(separator: "\n")
    }

    /// Prints text that precedes the result. With `-o json` it goes to standard error, so that
    /// standard output holds only the result.
    private func printPreamble(_ text: String) {
      if printing.output == .json { return printError(text) }
      print(text.printable, terminator: "")
      fflush(nil)
    }

    private func confirmed(_ phrase: String) -> Bool {
      if let confirm { return confirm == phrase }
      // Recovery scripts parse this prompt, so its wording must not change.
      printPreamble("Type '\(phrase)' to go on: ")
      return readLine() == phrase
    }
  }
}
