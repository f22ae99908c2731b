// AuditCommands: the trail: who did what to whom, to be read, kept and checked.
//
// Not here: what a line says and how it is checked (Admin's AuditLine).

import Admin
import ArgumentParser
import Gateway
import Glibc

struct AuditCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "audit", abstract: "Read, export and check the trail of who did what.",
    subcommands: [Tail.self, Export.self, Verify.self])

  struct Tail: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "Show the newest records.")
    @Option(help: "How many.") var count = 20
    @Flag(help: "Go on with what happens next, until interrupted.") var follow = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var last: Int64?
      while true {
        let place = last.map { "after=\($0)" } ?? "last=\(count)"
        let lines = try client.answer(.get("audit?\(place)")).0.body
        last = AuditCommand.number(ofLast: lines) ?? last ?? 0
        let isPlain = cluster.printing.output == .json
        let shown = isPlain ? lines : Self.text(lines)
        try writeLines(shown)
        guard follow else { return }
        if lines.isEmpty { usleep(EventPages.pause) }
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
      if let person = record["person"]?.integer { words.append("(person \(person))") }
      words.append(record.cell("action"))
      if let about = record["about"]?.integer { words.append("person \(about)") }
      if let details = record["details"]?.text, !details.isEmpty { words.append(details) }
      return words.joined(separator: " ")
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print the records as lines of JSON: exctl audit export > trail.jsonl")
    @Option(help: "The number of the first one.") var from: Int64 = 1
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard from > 0 else { throw ValidationError("--from must be above 0") }
      let client = try cluster.client()
      var last = from - 1
      while true {
        let lines = try client.answer(.get("audit?after=\(last)&limit=5000")).0.body
        guard let number = AuditCommand.number(ofLast: lines) else { return }
        try writeLines(lines)
        last = number
      }
    }
  }

  struct Verify: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Check an exported trail; it needs no node.",
      discussion: """
        Each record's hash covers the one before it, so a line that was changed, added or taken out is found. Lines \
        that miss at the end are found by --head: 'exctl status' tells the hash of the newest record.
        """)
    @Argument(help: "What 'exctl audit export' has printed.") var file: String
    @Option(help: "A hash that has to be in the file.") var head: String?
    @OptionGroup var printing: OutputOptions

    func run() throws {
      let wanted = head.map { $0.lowercased().filter { !$0.isWhitespace } }
      guard (wanted ?? "0123456789abcdef").count >= 16 else {
        throw ValidationError("--head takes 16 digits of the hash or more")
      }
      var (check, isFound) = (AuditCheck(), wanted == nil)
      do {
        try Lines.each(of: file) { line in
          try check.take(line)
          if let wanted, check.last?.hash.hasPrefix(wanted) == true { isFound = true }
        }
      } catch let fault as AuditCheck.Fault {
        throw CtlFailure("\(file): \(fault)")
      }
      guard let last = check.last else { throw CtlFailure("\(file) has no records") }
      guard isFound else {
        throw CtlFailure(
          "\(file) ends with record \(last.number), and no record has the hash \(wanted ?? ""): lines are missing at its end"
        )
      }
      let answer = JSONValue.object([
        .init("records", .number("\(check.count)")), .init("last", .number("\(last.number)")),
        .init("hash", .string(last.hash)),
      ])
      printing.show(answer) {
        "\(check.count) records are whole, up to record \(last.number) with the hash \(last.hash)"
      }
    }
  }

  private static func number(ofLast lines: [UInt8]) -> Int64? {
    lines.split(separator: UInt8(ascii: "\n")).last
      .flatMap { try? JSONValue.parse(Array($0)) }?["number"]?.integer
  }
}

/// The lines of a file of any size.
enum Lines {
  private static let lineMax = 1 << 20

  static func each(of path: String, _ body: ([UInt8]) throws -> Void) throws {
    guard let file = fopen(path, "r") else {
      throw CtlFailure("\(path): \(String(cString: strerror(errno)))")
    }
    defer { fclose(file) }
    var line: UnsafeMutablePointer<CChar>?
    var size = 0
    defer { free(line) }
    while case let count = getline(&line, &size, file), count > 0 {
      guard count <= lineMax, let line else { throw CtlFailure("\(path): a line is too long") }
      var bytes = UnsafeBufferPointer(start: line, count: count).map { UInt8(bitPattern: $0) }
      while let last = bytes.last, last == 0x0A || last == 0x0D { bytes.removeLast() }
      if !bytes.isEmpty { try body(bytes) }
    }
  }
}
