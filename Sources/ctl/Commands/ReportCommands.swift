// ReportCommands: accounting reports: fee income, account statements, and reserves against liabilities.

import ArgumentParser
import Support

struct ReportCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "Print accounting reports.",
    subcommands: [Totals.self, Fees.self, Statement.self])

  struct Fees: ParsableCommand {
    static let configuration = CommandConfiguration(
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
      abstract: "Print every balance change of an account as CSV.")
    @Argument(help: "The account name or id.") var account: String
    @Option(help: "The number of days to cover, ending now.") var days = 31
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var (table, next) = ([UInt8](), String?("days=\(days)"))
      while let query = next {
        let (page, _) = try client.rawResponse(
          .get("accounts/\(escaped(account))/statement?\(query)"))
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
      abstract:
        "Reconcile the reserves: compare all balances with wallet holdings and payments in flight.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/holdings")) { response in
        var table = Table("ASSET", "OWED", "HELD", "IN FLIGHT", "FEES", "REPORTED", "")
        for item in response["holdings"]?.elements ?? [] {
          let isReported = item["reported"] != .bool(false)
          let problem = isReported ? "LESS THAN OWED" : "NO WALLET REPORT"
          table.add(
            item.cell("asset"), item.cell("owed"), isReported ? item.cell("held") : "-",
            item.cell("inFlight"), item.cell("fees"), isReported ? item.time("toldAt") : "-",
            item["short"] == .bool(true) ? problem : "")
        }
        return table.text
      }
    }
  }
}
