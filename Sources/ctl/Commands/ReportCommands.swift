// ReportCommands: accounting reports: fee income, account statements, reserves against liabilities,
// balances at a cut-off time, and the journal.

import ArgumentParser
import Gateway
import Support

struct ReportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "Print accounting reports.",
    subcommands: [
      Totals.self, Fees.self, Statement.self, Balances.self, Journal.self, Customers.self,
      Orders.self,
    ])

  struct Fees: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fees",
      abstract: "Show trading and withdrawal fee income by day (UTC) and asset.")
    @Option(help: "The number of days, including today.") var days = 31
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("reports/fees?days=\(days)")) { response in
        var table = Table("DAY", "ASSET", "TRADING FEES", "WITHDRAWAL FEES")
        for item in response["fees"]?.elements ?? [] {
          table.add(
            item.cell("day"), item.cell("asset"), item.cell("trades"), item.cell("withdrawals"))
        }
        return table.text
      }
    }
  }

  struct Statement: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "statement", abstract: "Print every balance change of an account as CSV.")
    @Argument(help: "The account name or id.") var account: String
    @Option(help: "The number of days to cover, ending now.") var days = 31
    @Flag(help: "Print one row per trade, in Koinly's universal CSV format.")
    var koinly = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var (table, next) = ([UInt8](), String?("days=\(days)" + (koinly ? "&format=koinly" : "")))
      while let query = next {
        let (page, _) = try client.rawResponse(
          .get("accounts/\(try pathPart(account))/statement?\(query)"))
        // Keep the header row of the first page only.
        let head = page.body.firstIndex(of: UInt8(ascii: "\n")).map { $0 + 1 } ?? 0
        table += table.isEmpty ? page.body[...] : page.body[head...]
        next = page.headers["x-castle-next"]
      }
      guard cluster.printing.output == .json else {
        return try writeLines(table)
      }
      let text = JSONValue.string(String(decoding: table, as: UTF8.self))
      cluster.printing.show(.object([.init("statement", text)]))
    }
  }

  struct Totals: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "totals",
      abstract:
        "Reconcile the reserves: compare all balances with wallet holdings and payments in flight.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/holdings")) { response in
        var table = Table("ASSET", "OWED", "HELD", "IN FLIGHT", "FEES", "REPORTED", "STATUS")
        var notes: [String] = []
        for item in response["holdings"]?.elements ?? [] {
          let isReported = item["reported"] != .bool(false)
          let problem = isReported ? "LESS THAN OWED" : "NO WALLET REPORT"
          table.add(
            item.cell("asset"), item.cell("owed"), isReported ? item.cell("held") : "-",
            item.cell("inFlight"), item.cell("fees"), isReported ? item.time("toldAt") : "-",
            item["short"] == .bool(true)
              ? problem
              : item["reconciled"] == .bool(false)
                ? "DIFFERS FROM THE BANK" : isReported ? "covered" : "")
          for (key, text) in Self.sums where Double(item.cell(key)) ?? 0 > 0 {
            notes.append("\(item.cell(key)) \(item.cell("asset")) \(text)")
          }
        }
        return ([table.text] + notes).joined(separator: "\n")
      }
    }

    private static let sums = [
      ("unassigned", "have arrived without an owner, and are owed too (exctl unassigned list)"),
      ("unassignedPayments", "have left without an owner (exctl unassigned list)"),
      ("debts", "are owed by customers, and count as no holding (exctl debt list)"),
    ]
  }
}

extension ReportCommand {
  struct Balances: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "balances",
      abstract: "Write the balances of all accounts at a cut-off time as CSV.",
      discussion: LedgerOptions.discussion)
    @Option(
      help: ArgumentHelp(
        "The cut-off time. A date means the end of that day. Default: the end of the snapshot.",
        valueName: "time"))
    var at: String?
    @OptionGroup var ledger: LedgerOptions

    func validate() throws { _ = try at.map { try CivilTime.Span("--at", $0).end } }

    func run() throws {
      let wanted = try at.map { try CivilTime.Span("--at", $0).end }
      guard try ledger.source.isPermitted() else {
        return try ledger.download { download in
          let time = try download.open(until: wanted)
          return (try download.writeBalances(at: time), ["at": time])
        }
      }
      try ledger.write { reports in
        let time = try reports.snapshot.cutOff(wanted)
        return (try reports.writeBalances(at: time), ["at": time])
      }
    }
  }

  struct Journal: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "journal", abstract: "Write the double-entry journal of a period as CSV.",
      discussion: LedgerOptions.discussion)
    @Option(
      help: ArgumentHelp(
        "The start of the period. A date means the start of that day.", valueName: "time"))
    var from: String
    @Option(
      help: ArgumentHelp(
        """
        The end of the period, which is excluded. A date means the end of that day. Default: the \
        end of the snapshot.
        """, valueName: "time"))
    var to: String?
    @OptionGroup var ledger: LedgerOptions

    func validate() throws { _ = try period() }

    func period() throws -> (from: Int64, to: Int64?) {
      let start = max(0, try CivilTime.Span("--from", from).start)
      let end = try to.map { try CivilTime.Span("--to", $0).end }
      guard start < end ?? .max else { throw ValidationError("--from must be before --to") }
      return (start, end)
    }

    func run() throws {
      let (start, wanted) = try period()
      guard try ledger.source.isPermitted() else {
        return try ledger.download { download in
          let end = try download.open(until: wanted, from: start)
          let lines = try download.writeJournal(
            from: start, to: end, scratch: ledger.source.scratchFolder)
          return (lines, ["from": start, "to": end])
        }
      }
      try ledger.write { reports in
        let end = try reports.snapshot.cutOff(wanted)
        // Rejects a period that starts after the snapshot.
        _ = try reports.snapshot.cutOff(start)
        let lines = try reports.writeJournal(start..<end, scratch: ledger.source.scratchFolder)
        return (lines, ["from": start, "to": end])
      }
    }
  }
}

/// The options of the reports that cover the whole ledger.
struct LedgerOptions: ParsableArguments {
  static let discussion = """
    The report is computed from a snapshot, so it does not delay trading. The snapshot must be \
    newer than the cut-off time. Times are in UTC (2030-12-31T18:00) or have an offset \
    (2030-12-31T19:00+01:00). The treasury, auditor and reporting roles get the same file from the \
    admin API instead.
    """

  @Option(help: "The CSV file to write. An existing file is replaced.") var file: String
  @Option(
    help: ArgumentHelp(
      "The nodes' history archive, if the report reaches back into archived history.",
      valueName: "s3://bucket/folder"))
  var historyArchive: String?
  @OptionGroup var source: SnapshotOptions

  func validate() throws {
    if let historyArchive, !historyArchive.lowercased().hasPrefix("s3://") {
      throw ValidationError("--history-archive expects s3://BUCKET/FOLDER, not '\(historyArchive)'")
    }
  }

  /// Runs a report that returns its number of lines and its times, and prints a summary.
  func write(_ report: (LedgerReports) throws -> (Int, KeyValuePairs<String, Int64>)) throws {
    let ((lines, times), index) = try source.read(into: file) { snapshot, output in
      (
        try report(LedgerReports(snapshot: snapshot, archive: historyArchive, file: output)),
        snapshot.model.appliedIndex
      )
    }
    show(times, lines: lines, snapshotIndex: index)
  }

  /// Runs a report on the admin API. A snapshot holds credentials, so only admins may have one.
  func download(_ report: (LedgerDownload) throws -> (Int, KeyValuePairs<String, Int64>)) throws {
    let download = LedgerDownload(client: try source.cluster.client(), file: try OutputFile(file))
    let (lines, times) = try report(download)
    try download.file.finish()
    show(times, lines: lines)
  }

  private func show(_ times: KeyValuePairs<String, Int64>, lines: Int, snapshotIndex: UInt64? = nil)
  {
    var fields = [JSONValue.Field("file", .string(file))]
    fields += times.map { .init($0.key, .string(CivilTime.iso($0.value))) }
    fields.append(.init("lines", .number("\(lines)")))
    if let snapshotIndex { fields.append(.init("snapshotIndex", .number("\(snapshotIndex)"))) }
    source.cluster.printing.show(.object(fields))
  }
}
