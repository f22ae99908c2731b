// BankCommands: import a bank's statements, and compare them with the books.
//
// Not here: payouts (PayoutCommands).

import ArgumentParser
import Banking
import Support

struct BankCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "bank", abstract: "Import bank statements, and review and export payouts.",
    subcommands: [
      Status.self, Import.self, Review.self, Export.self, Batches.self, Batch.self, Late.self,
      Transit.self, Undo.self,
    ])

  /// The time that the largest import may take, in seconds.
  static let timeout = 120.0

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status",
      abstract: "Compare each bank account's newest statement with the books.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("bank/accounts")) { response in
        var table = Table(
          "ASSET", "NETWORK", "LAST DAY", "CLOSING", "IN TRANSIT", "DIFFERENCE", "STATUS")
        var notes: [String] = []
        for item in response["accounts"]?.elements ?? [] {
          let status =
            item["lastDay"]?.text == nil
            ? "no statement"
            : item["busy"] == .bool(true)
              ? "busy" : item["reconciled"] == .bool(true) ? "reconciled" : "DIFFERS"
          table.add(
            item.cell("asset"), item.cell("network"), item.cell("lastDay"), item.cell("closing"),
            item.cell("inTransit"),
            item.cell("difference"), status)
          let lists = [
            ("overdue", "booking(s) are missing from the statements (exctl bank transit)"),
            ("latePayouts", "payout(s) are unconfirmed after five days (exctl bank late)"),
          ]
          for (key, text) in lists where item[key]?.integer ?? 0 > 0 {
            notes.append(
              "\(item.cell("asset")) on \(item.cell("network")): \(item.cell(key)) \(text)")
          }
        }
        return ([table.text] + notes).joined(separator: "\n")
      }
    }
  }

  struct Import: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "import", abstract: "Show the effect of a statement, and book its new lines.",
      discussion: """
        The file is camt.053 or CSV. Lines that are already imported are skipped. If approvals are required, another \
        operator runs the same command with their own download of the statement.
        """)
    @Argument(help: "The statement file.") var file: String
    @Option(
      help: ArgumentHelp(
        "The first day of a first statement, or of one that follows a wrong import.",
        valueName: "date")) var from: String?
    @Option(
      help: ArgumentHelp(
        "The statement's last day, if it is not that of its last line.", valueName: "date"))
    var until: String?
    @Option(
      help: ArgumentHelp("The closing balance, if a CSV file has no balances.", valueName: "amount")
    )
    var closing: String?
    @Option(
      help: ArgumentHelp(
        "A CSV setting such as date=Booked, which is saved. Can be repeated.", valueName: "setting")
    )
    var layout: [String] = []
    @Option(
      help: ArgumentHelp(
        "Approve this proposal, or fail if the file differs from it.", valueName: "number"))
    var approve: UInt64?
    @OptionGroup var change: BankChangeOptions

    func run() throws {
      let body = try smallFile(file, what: "statement", bytesMax: BankStatement.bytesMax)
      let given = [
        ("from", from), ("until", until), ("closing", closing),
        ("proposal", approve.map(String.init)),
        ("layout", layout.isEmpty ? nil : layout.joined(separator: ";")),
      ]
      func call(_ more: [(String, String?)]) -> AdminClient.Call {
        AdminClient.Call(
          method: "POST", path: "/admin/v1/bank/statements" + change.bank.query(given + more),
          body: body)
      }
      let client = try change.cluster.client(defaultTimeout: BankCommand.timeout)
      if !change.yes {
        let preview = try client.send(call([("dryRun", "true"), ("limit", "5000")]))
        let question =
          preview["repeated"] == .bool(true)
          ? nil
          : preview["pending"]?.integer.map { "This approves proposal \($0)" }
            ?? "This books the statement"
        guard try change.confirm(preview, Self.text(preview), question) else { return }
      }
      let result = try client.send(call([]))
      change.cluster.printing.show(result) { Self.outcome(result) }
    }

    private static func text(_ preview: JSONValue) -> String {
      if preview["repeated"] == .bool(true) { return outcome(preview) }
      var table = Table(
        "DAY", "AMOUNT", "EFFECT", "CUSTOMER", "CUSTOMER'S NAME", "OTHER PARTY", "IBAN", "TEXT")
      for line in preview["transfers"]?.elements ?? [] {
        table.add(
          line.cell("day"), line.cell("amount"),
          line.cell("effect") + (line["reason"]?.text.map { " (\($0))" } ?? ""),
          line.cell("account"), line.cell("customerName"), line.cell("name"),
          line.cell("iban") + (line["savedIban"] == .bool(true) ? " (saved)" : ""),
          line.cell("text"))
      }
      return table.text + "\n\n" + summary(preview)
    }

    private static func summary(_ json: JSONValue) -> String {
      let asset = json.cell("asset")
      var lines = [
        "\(json.cell("firstDay")) to \(json.cell("lastDay")): \(json.cell("lines")) new line(s), "
          + "\(json.cell("skipped")) "
          + "skipped, from \(json.cell("opening")) to \(json.cell("closing")) \(asset)"
      ]
      lines += (json["effects"]?.elements ?? []).map {
        "  \($0.cell("effect")): \($0.cell("count")), \($0.cell("amount")) \(asset)"
      }
      if Double(json.cell("openingDifference")) != 0 {
        lines.append(
          "  the opening balance less the books, unassigned: \(json.cell("openingDifference")) \(asset)"
        )
      }
      return lines.joined(separator: "\n")
    }

    private static func outcome(_ json: JSONValue) -> String {
      if json["repeated"] == .bool(true) {
        return "the statement is already imported; nothing was changed"
      }
      if let number = json["proposal"]?.integer ?? json["pending"]?.integer {
        return
          "Approval required: another operator must run 'exctl bank import FILE --approve \(number)' "
          + "with their own download"
      }
      let state =
        json["reconciled"] == .bool(true)
        ? "the books equal the bank's"
        : "the bank's balance less the books is \(json.cell("difference")); see 'exctl bank transit'"
      return "imported \(summary(json))\n\(state)"
    }
  }

  struct Transit: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "transit", abstract: "List the bookings that no statement has shown yet.")
    @OptionGroup var bank: BankOptions
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.showAll("bank/transit" + bank.query(), "bookings") { items in
        var table = Table("ID", "BOOKED", "ACCOUNT", "AMOUNT", "BANK'S ID", "OVERDUE")
        for item in items {
          table.add(
            item.cell("id"), item.time("bookedAt"), item.cell("account"), item.cell("amount"),
            item.cell("txId"),
            item.cell("overdue"))
        }
        return table.text
      }
    }
  }

  struct Undo: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "undo", abstract: "Reverse a booking in transit that the bank will never show.",
      discussion: "If the customer has spent a credit, the rest becomes a debt.")
    @Argument(help: "The id that 'exctl bank transit' shows.") var id: String
    @Option(help: "The asset, if several have a booking with this id.") var asset: String?
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("bank/transit/undo") { $0.fields(["id": id, "asset": asset, "note": note]) })
    }
  }
}

/// The options that name a bank account.
struct BankOptions: ParsableArguments {
  @Option(help: "The bank account's asset, if there are several.") var asset: String?
  @Option(help: "The bank account's network, if there are several.") var network: String?

  /// Returns a query with these options, and the other parameters that have a value.
  func query(_ more: [(String, String?)] = []) -> String {
    let all = [("asset", asset), ("network", network)] + more
    return "?"
      + all.compactMap { name, value in
        value.map { "\(name)=\(percentEncoded(component: $0.utf8))" }
      }.joined(separator: "&")
  }
}

/// The options of a command that shows a change before it makes it.
struct BankChangeOptions: ParsableArguments {
  @OptionGroup var bank: BankOptions
  @Flag(help: "Only show what would be done.") var dryRun = false
  @Flag(help: "Do not ask for confirmation.") var yes = false
  @OptionGroup var cluster: ClusterOptions

  func validate() throws {
    guard !dryRun || !yes else { throw ValidationError("specify either --dry-run or --yes") }
  }

  /// Shows a preview, and returns whether to continue. Without a question, there is nothing to do.
  func confirm(_ preview: JSONValue, _ text: String, _ question: String?) throws -> Bool {
    guard let question, !dryRun else {
      cluster.printing.show(preview) { text }
      return false
    }
    if cluster.printing.output == .table, !yes { print(text.printable) }
    if !yes { try confirmOrFail(question) }
    return true
  }
}

extension JSONWriter {
  /// Writes the fields that have a value.
  mutating func fields(_ all: KeyValuePairs<StaticString, String?>) {
    for case (let name, let value?) in all { field(name, value) }
  }
}

extension AdminClient {
  /// Reads every page of a list with offsets. Returns the last page, with all elements in its list.
  func all(_ path: String, _ name: String) throws -> JSONValue {
    var (items, query): ([JSONValue], String) = ([], "")
    while true {
      let page = try send(.get("\(path)&limit=500\(query)"))
      items += page[name]?.elements ?? []
      if let next = page["next"]?.integer {
        query = "&offset=\(next)" + (page["selection"]?.text.map { "&selection=\($0)" } ?? "")
      } else if case .object(let fields) = page {
        return .object(fields.map { $0.name == name ? .init(name, .array(items)) : $0 })
      } else {
        return page
      }
    }
  }
}

extension ClusterOptions {
  /// Prints every page of a list. `path` must have a question mark.
  func showAll(_ path: String, _ name: String, table: ([JSONValue]) -> String) throws {
    let response = try client().all(path, name)
    printing.show(response) { table(response[name]?.elements ?? []) }
  }
}
