// AuditCommands: reads, exports and verifies the audit log.
//
// Not here: the record format and the hash chain (Admin's AuditLine).

import Admin
import ArgumentParser
import Glibc
import Support

struct AuditCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "audit", abstract: "Read, export and verify the audit log.",
    subcommands: [Tail.self, Export.self, Verify.self])

  struct Tail: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "tail", abstract: "Show the latest audit records.")
    @Option(help: "The number of records to show.") var count = 20
    @Flag(help: "Keep printing new records until interrupted.") var follow = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var last: Int64?
      while true {
        let range = last.map { "after=\($0)" } ?? "last=\(count)"
        let lines = try client.rawResponse(.get("audit?\(range)")).0.body
        last = AuditCommand.number(ofLast: lines) ?? last ?? 0
        let isPlain = cluster.printing.output == .json
        let shown = isPlain ? lines : Self.text(lines)
        try writeLines(shown)
        guard follow else { return }
        if lines.isEmpty { usleep(EventPages.pollInterval) }
      }
    }

    private static func text(_ lines: [UInt8]) -> [UInt8] {
      lines.split(separator: UInt8(ascii: "\n")).flatMap {
        Array((text(line: Array($0)) + "\n").utf8)
      }
    }

    private static func text(line: [UInt8]) -> String {
      guard let record = try? JSONValue.parse(line) else { return "" }
      var words = [record.cell("number"), record.cell("time"), record.cell("actor")]
      if let user = record["person"]?.integer { words.append("(user \(user))") }
      words.append(record.cell("action"))
      if let about = record["about"]?.integer { words.append("user \(about)") }
      if let details = record["details"]?.text, !details.isEmpty { words.append(details) }
      return words.joined(separator: " ")
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "export", abstract: "Print the audit log as JSON Lines.")
    @Option(help: "The number of the first record.") var from: Int64 = 1
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard from > 0 else { throw ValidationError("--from must be above 0") }
      let client = try cluster.client()
      var last = from - 1
      while true {
        let lines = try client.rawResponse(.get("audit?after=\(last)&limit=5000")).0.body
        guard let number = AuditCommand.number(ofLast: lines) else { return }
        try writeLines(lines)
        last = number
      }
    }
  }

  struct Verify: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "verify", abstract: "Verify an exported audit log.",
      discussion: """
        Each record's hash covers the previous record, so changed, inserted and removed lines \
        are detected. To detect missing lines at the end, pass --head with the latest hash \
        from 'exctl status'. Lines that withhold the details of an erased user are compared \
        with the cluster's.
        """)
    @Argument(help: "A file with the output of 'exctl audit export'.") var file: String
    @Option(help: "A record hash that the file must contain (at least 16 digits).") var head:
      String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let wanted = head.map { $0.lowercased().filter { !$0.isWhitespace } }
      guard (wanted ?? "0123456789abcdef").count >= 16 else {
        throw ValidationError("--head requires at least 16 digits of the hash")
      }
      var (check, isFound) = (AuditCheck(), wanted == nil)
      var withheld: [(number: UInt64, line: [UInt8])] = []
      do {
        try Lines.each(of: file) { line, _ in
          try check.take(line)
          if check.isWithheld, let last = check.last { withheld.append((last.number, line)) }
          if let wanted, check.last?.hash.hasPrefix(wanted) == true { isFound = true }
        }
      } catch let fault as AuditCheck.Fault {
        throw CtlFailure("\(file): \(fault)")
      }
      guard let last = check.last else { throw CtlFailure("\(file) has no records") }
      guard isFound else {
        throw CtlFailure(
          "\(file) ends with record \(last.number), and no record has the hash \(wanted ?? ""); "
            + "the export is truncated, or the hash is wrong"
        )
      }
      try compare(withheld)
      let response = JSONValue.object([
        .init("records", .number("\(check.count)")), .init("last", .number("\(last.number)")),
        .init("hash", .string(last.hash)),
      ])
      cluster.printing.show(response) {
        """
        \(check.count) records are intact, up to record \(last.number) with the hash \
        \(last.hash)
        """
      }
    }

    /// Compares the lines that no longer give their hashes with the cluster's.
    private func compare(_ withheld: [(number: UInt64, line: [UInt8])]) throws {
      for (number, line) in withheld {
        let stored: [UInt8]
        do {
          stored = try cluster.client().rawResponse(
            .get("audit?after=\(max(number, 1) - 1)&limit=1")
          ).0.body
        } catch {
          throw CtlFailure(
            "\(file) is intact, apart from \(withheld.count) records about erased users, such as record \(number), "
              + "which only the cluster can verify: \(error)")
        }
        guard stored.dropLast() == line[...] else {
          throw CtlFailure("\(file): record \(number) was changed, or has expired in the cluster")
        }
      }
    }
  }

  private static func number(ofLast lines: [UInt8]) -> Int64? {
    lines.split(separator: UInt8(ascii: "\n")).last
      .flatMap { try? JSONValue.parse(Array($0)) }?["number"]?.integer
  }
}
