// LogCommands: inspects and verifies the log of a stopped node, without modifying it.

import ArgumentParser
import Disk
import Raft
import Storage
import Support

struct LogCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "log", abstract: "Inspect the Raft log of a stopped node.",
    subcommands: [Inspect.self, Verify.self])

  struct Inspect: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "inspect", abstract: "List the entries of a node's log.",
      discussion: """
        Shows the index, term, kind, size and time of each entry, and its commands without secrets \
        or personal data. Then shows the log's range, term, vote and commit index. An asset or \
        symbol that the node has not stored yet appears as its id, with amounts in smallest units.
        """)
    @Argument(help: "The node's data directory.") var directory: String
    @Option(help: "The first index to show.") var from: UInt64 = 1
    @Option(help: "The maximum number of entries to show.") var count = 20
    @Flag(
      help:
        "Add client order ids and the fields of the audit log, such as addresses. Keep this output private."
    )
    var details = false
    @OptionGroup var printing: OutputOptions

    func validate() throws {
      guard count > 0 else { throw ValidationError("--count must be above 0") }
    }

    func run() throws {
      do throws(StorageError) {
        let data = try DataDirectory.openExisting(path: directory)
        guard try LinuxDisk().exists(data.logPath) else {
          throw StorageError(data.logPath, "no log found")
        }
        let (_, log) = try LogStore.open(
          disk: LinuxDisk(), directory: data.logPath, identity: data.logIdentity)
        let names = MarketNames(data, log)
        var entries: [EntryDescription] = []
        try log.scan(after: max(log.base.index, LogIndex(from == 0 ? 0 : from - 1))) {
          entries.append(EntryDescription($0, names, isDetailed: details))
          return entries.count < count
        }
        printing.show(Self.json(log, entries)) { Self.table(log, entries) }
      } catch {
        throw CtlFailure(error.description)
      }
    }

    private static func missingEntries(_ log: RecoveredLog) -> String {
      switch log.suspect {
      case nil: log.voteUnreadable ? "the newest vote" : "none"
      case .upTo(let last)?: "up to entry \(last)"
      case .unknown?: "up to an unknown entry"
      }
    }

    private static func table(_ log: RecoveredLog, _ entries: [EntryDescription]) -> String {
      var table = Table("INDEX", "TERM", "KIND", "BYTES", "TIME")
      for entry in entries {
        table.add("\(entry.id.index)", "\(entry.id.term)", entry.kind, "\(entry.bytes)", entry.time)
      }
      let rows = zip(table.text.split(separator: "\n"), [[]] + entries.map(\.commandLines))
      var list = rows.flatMap { [String($0)] + $1 }.joined(separator: "\n")
      if let last = entries.last?.id.index, last < log.last.index {
        list += "\nmore entries follow; raise --count, or continue with --from \(last.value + 1)"
      }
      let state = log.hardState
      let vote = state.vote.map { "\($0)" } ?? "none"
      return [
        list, "", "begins after  \(log.base)", "ends at       \(log.last)",
        "term          \(state.term)", "vote          \(vote)", "commit        \(state.commit)",
        "missing       \(missingEntries(log))",
      ].joined(separator: "\n")
    }

    private static func json(_ log: RecoveredLog, _ entries: [EntryDescription]) -> JSONValue {
      func number(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }
      return .object([
        .init("base", number(log.base.index.value)), .init("last", number(log.last.index.value)),
        .init("lastTerm", number(log.last.term.value)),
        .init("term", number(log.hardState.term.value)),
        .init("vote", log.hardState.vote.map { number($0.value) } ?? .null),
        .init("commit", number(log.hardState.commit.value)),
        .init("missing", .string(missingEntries(log))),
        .init("entries", .array(entries.map(\.json))),
      ])
    }
  }

  struct Verify: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "verify", abstract: "Check every block of a node's log.",
      discussion:
        "Prints the file, offset and cause of each corruption. Exits with 1 if it finds any.")
    @Argument(help: "The node's data directory.") var directory: String
    @OptionGroup var printing: OutputOptions

    func run() throws {
      do throws(StorageError) {
        let data = try DataDirectory.openExisting(path: directory)
        let report = try LogStore.verify(disk: LinuxDisk(), directory: data.logPath)
        printing.show(Self.json(report, data)) { Self.table(report) }
        guard report.corruptions.isEmpty else {
          let count = report.corruptions.count
          throw StorageError(
            data.logPath, "found \(count) \(count == 1 ? "corruption" : "corruptions")")
        }
      } catch {
        throw CtlFailure(error.description)
      }
    }

    /// Returns the `tail` value of the JSON output. Programs may compare it, so it must not change.
    private static func tail(_ report: LogReport) -> String {
      switch report.tail {
      case .empty: "empty"
      case .clean: "clean"
      case .torn: "torn (the last write was never completed, and nobody was told of it)"
      case .suspect: "damaged"
      }
    }

    private static func table(_ report: LogReport) -> String {
      var logFiles = Table("SEGMENT", "GROUPS", "ENTRIES", "BYTES")
      for logFile in report.logFiles {
        logFiles.add(
          logFile.file, String(logFile.groups), String(logFile.entries), String(logFile.bytesUsed))
      }
      var lines = [logFiles.text, ""]
      let last = report.last.index.value
      let range = report.first.value > last ? "none" : "\(report.first.value) to \(last)"
      lines.append("entries  \(range)")
      let state =
        switch report.tail {
        case .empty, .clean: tail(report)
        case .torn: "torn (the last write is incomplete and was never acknowledged)"
        case .suspect: "corrupt"
        }
      lines.append("tail     \(state)")
      lines += report.corruptions.map { "damage   \($0)" }
      return lines.joined(separator: "\n")
    }

    private static func json(_ report: LogReport, _ data: DataDirectory) -> JSONValue {
      func number(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }
      let logFiles = report.logFiles.map { logFile in
        JSONValue.object([
          .init("file", .string(logFile.file)), .init("groups", number(logFile.groups)),
          .init("entries", number(logFile.entries)), .init("bytes", number(logFile.bytesUsed)),
        ])
      }
      let corruptions = report.corruptions.map { damage in
        JSONValue.object([
          .init("file", .string(damage.file)), .init("offset", number(damage.offset)),
          .init("reason", .string(damage.reason)),
        ])
      }
      return .object([
        .init("node", number(data.node.value)), .init("first", number(report.first.value)),
        .init("last", number(report.last.index.value)),
        .init("lastTerm", number(report.last.term.value)), .init("tail", .string(tail(report))),
        .init("segments", .array(logFiles)), .init("damages", .array(corruptions)),
      ])
    }
  }
}
