// ExportCommands: write the customer list, and one market's orders, as CSV.

import ArgumentParser
import Gateway
import Support
import Wire

extension ReportCommand {
  struct Customers: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "customers",
      abstract: "Write all customers, with their email addresses, as CSV.",
      discussion: "This needs the admin role, and is recorded in the audit log.")
    @OptionGroup var export: ExportOptions

    func run() throws {
      let columns = [
        "account", "accountName", "email", "name", "language", "state", "level", "reference",
        "createdAt",
      ]
      try export.write("reports/customers", columns) { _ in }
    }
  }

  struct Orders: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "orders",
      abstract: "Write the orders that were placed on one market in a period as CSV.",
      discussion: "This needs the risk, auditor or admin role, and is recorded in the audit log.")
    @Argument(help: "The market, for example BTCUSDT.") var symbol: String
    @Option(
      help: ArgumentHelp(
        "The start of the period. A date means the start of that day.", valueName: "time"))
    var from: String
    @Option(
      help: ArgumentHelp(
        "The end of the period, which is excluded. A date means the end of that day.",
        valueName: "time"))
    var to: String
    @OptionGroup var export: ExportOptions

    func run() throws {
      let (start, end) = (
        try CivilTime.Span("--from", from).start, try CivilTime.Span("--to", to).end
      )
      let columns = [
        "order", "time", "account", "accountName", "clientOrderId", "side", "type", "timeInForce",
        "price", "stopPrice",
        "quantity", "quoteOrderQuantity", "status", "executed", "executedQuote", "updatedAt",
      ]
      try export.write("reports/orders", columns) {
        $0.field("symbol", symbol)
        $0.field("from", start)
        $0.field("to", end)
      }
    }
  }
}

/// The options of an export.
struct ExportOptions: ParsableArguments {
  @Option(help: "The CSV file to write. An existing file is replaced.") var file: String
  @Option(
    help: ArgumentHelp(
      "A folder for temporary files. Default: $TMPDIR or /var/tmp.", valueName: "folder"))
  var scratch: String?
  @OptionGroup var cluster: ClusterOptions

  /// Writes all pages, sorted by the number in the first column.
  func write(_ path: String, _ columns: [String], _ fields: (inout JSONWriter) -> Void) throws {
    let (client, output) = (try cluster.client(defaultTimeout: 60), try OutputFile(file))
    var sorter = try RecordSorter(scratch: scratch ?? SnapshotOptions.usualScratch)
    var (after, count): (String?, Int) = (nil, 0)
    repeat {
      let page = try client.send(
        .post(path) { w in
          fields(&w)
          if let after { w.field("after", after) }
        })
      for row in page["rows"]?.elements ?? [] {
        let cells = columns.map { row[$0]?.text ?? "" }
        var key = ByteWriter(capacity: 8)
        key.u64(UInt64(cells[0]) ?? 0)
        try sorter.add(key.bytes + (cells.map(CSV.cell).joined(separator: ",") + "\r\n").utf8)
        count += 1
      }
      after = page["next"]?.text
    } while after != nil
    try output.append((columns.joined(separator: ",") + "\r\n").utf8)
    try sorter.finish { try output.append($0.dropFirst(8)) }
    try output.finish()
    cluster.printing.show(
      .object([.init("file", .string(file)), .init("lines", .number("\(count)"))]))
  }
}
