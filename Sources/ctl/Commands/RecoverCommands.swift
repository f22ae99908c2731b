// RecoverCommands: disaster recovery after the permanent loss of a quorum, or from an entry that crashes every
// node, using the data directories of stopped nodes.
//
// Not here: rewriting the data directory (Storage/ClusterRecovery).

import ArgumentParser
import Disk
import Glibc
import Raft
import Replica
import Schema
import Storage
import Support

struct RecoverCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "recover",
    abstract: "Recover from a lost quorum, or from an entry that crashes every node.",
    subcommands: [ForceNewCluster.self])

  struct ForceNewCluster: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "force-new-cluster",
      abstract: "Turn a stopped node into a new single-node cluster.",
      discussion: """
        Use this if a majority of the nodes is permanently lost: entries that only they \
        stored are lost too. Pass the data directories of all surviving nodes. The most \
        up-to-date one becomes the new cluster, and the others are only read. The new cluster \
        rejects the old members. To reuse them, give them empty data directories and new ids, \
        and run 'exctl member add'.

        If one log entry crashes every node, pass the index before it as --to-index. The command \
        lists the later entries before it asks for confirmation, and keeps a copy of them.
        """)
    @Option(
      name: .customLong("data-dir"), help: "The data directory of a stopped node. Can be repeated.")
    var directories: [String]
    @Option(help: "The last log index to keep. Later entries are discarded, even if acknowledged.")
    var toIndex: UInt64?
    @Option(help: "The confirmation phrase, to skip the prompt.") var confirm: String?
    @Flag(help: "Continue even if the directories form a quorum that could be restarted.")
    var despiteQuorum = false
    @OptionGroup var options: RestoreOptions
    @OptionGroup var printing: OutputOptions

    func validate() throws {
      guard !directories.isEmpty else { throw ValidationError("specify at least one --data-dir") }
    }

    func run() throws {
      do {
        try recover(survey())
      } catch let error as StorageError {
        throw CtlFailure(error.description)
      }
    }

    private func survey() throws -> ClusterRecovery {
      // A state that needs a newer binary is not damaged, so no older directory may take its place.
      var tooOld: BinaryTooOld?
      let surveyed = Result {
        try ClusterRecovery.survey(directories) { path in
          do { return try StateReading.agreedContents(path) } catch let error as BinaryTooOld {
            tooOld = error
            throw error
          }
        }
      }
      if let tooOld { throw CtlFailure("\(tooOld)") }
      guard let toIndex else { return try surveyed.get() }
      let recovery = try surveyed.get().ending(at: LogIndex(toIndex))
      if let genesis = recovery.discardedLog?.genesis?.index, toIndex < genesis.value {
        throw CtlFailure(
          "--to-index \(toIndex) would discard the genesis; choose index \(genesis) or a later one")
      }
      return recovery
    }

    private func recover(_ recovery: ClusterRecovery) throws {
      let directory = recovery.source.directory
      let discarded = try listDiscarded(recovery)
      let (choices, kept) = (options.choices, try KeptState(recovery))
      printPreamble(Self.plan(recovery, stamp: kept.stamp, discarded: discarded) + "\n")
      printPreamble(choices.advice + "\n")
      // A restart would apply the discarded entries again, so a quorum is no alternative.
      guard despiteQuorum || discarded != nil || !recovery.isQuorum else {
        throw StorageError(
          directory.path,
          """
          this directory and the others hold a quorum, so the cluster can continue \
          without loss; start these nodes instead, or pass --despite-quorum; if an entry \
          crashes them, pass the index before it as --to-index
          """)
      }
      guard confirmed("lose everything after \(recovery.keptUpTo.index)") else {
        throw StorageError(directory.path, "not confirmed, so nothing was changed")
      }
      try recovery.begin(incarnation: RestoreChoices.drawLineage()) {
        choices.marks(lineage: $0, after: kept)
      }
      let copy = discarded == nil ? nil : recovery.discardedPath
      let response = JSONValue.object([
        .init("node", .number("\(directory.node)")),
        .init("index", .number("\(recovery.keptUpTo.index)")),
        .init("time", .number("\(kept.stamp)")),
        .init("term", .number("\(recovery.newTerm)")),
        .init("discarded", copy.map { .string($0) } ?? .null),
      ])
      let advice = copy.map {
        "\nKeep clients away until you have blocked the request that caused the crash."
          + " 'exctl log inspect \($0)' shows the discarded entries."
      }
      printing.show(response) {
        """
        Node \(directory.node) is now a single-node cluster. Start it, then add members with \
        'exctl member add'. It serves no requests while nodes of the old cluster in its \
        --peers are running. Its old log is kept in \(directory.logPath).\(advice ?? "")
        """
      }
    }

    /// Prints the entries that would be discarded. Returns their summary, or `nil` if there are none.
    private func listDiscarded(_ recovery: ClusterRecovery) throws -> String? {
      guard let log = recovery.discardedLog else { return nil }
      let names = MarketNames(recovery.source.directory, recovery.source.log)
      var commands = 0
      printPreamble("Entries to discard:\n")
      try log.scan(after: recovery.keptUpTo.index) {
        let entry = EntryDescription($0, names)
        let lines = ["entry \(entry.id.index)  \(entry.kind)  \(entry.time)"] + entry.commandLines
        printPreamble(lines.joined(separator: "\n") + "\n")
        commands += entry.commands.count
        return true
      }
      printPreamble("\n")
      return """
        Discarded: index \(recovery.keptUpTo.index.next) to \(log.last.index), with \(commands) \
        \(commands == 1 ? "command" : "commands") that may have been acknowledged. A copy goes to \
        \(recovery.discardedPath). Entry \(recovery.keptUpTo.index) is kept, so it must precede \
        the one that crashes.
        """
    }

    private static func plan(_ recovery: ClusterRecovery, stamp: Int64, discarded: String?)
      -> String
    {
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
      if stamp > 0 { lines.append("The last kept entry is from \(CivilTime.text(stamp)) UTC.") }
      if let discarded { lines.append(discarded) }
      let listed = recovery.discardedLog?.last.index ?? kept
      if recovery.knownUpTo > listed {
        lines.append(
          """
          Lost: index \(listed.next) to \(recovery.knownUpTo) at least, which were committed \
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
