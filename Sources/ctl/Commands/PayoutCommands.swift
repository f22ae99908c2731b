// PayoutCommands: review a bank account's withdrawals together, export them as a batch, and show the batches.

import ArgumentParser
import Support

extension BankCommand {
  struct Review: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "review",
      abstract: "List the withdrawals that await your approval, and approve them together.",
      discussion:
        "Those that are held or follow a reversed deposit must be decided with 'exctl withdrawal'.")
    @OptionGroup var payouts: PayoutOptions

    func run() throws {
      guard let result = try payouts.submit(stage: "review", verb: "approve") else { return }
      payouts.change.cluster.printing.show(result) {
        "approved \(result.cell("approved")) withdrawal(s); \(result.cell("waiting")) need another operator's approval"
      }
    }
  }

  struct Export: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "export",
      abstract: "Export the approved withdrawals as a batch, and write its pain.001 file.",
      discussion:
        "The withdrawals can then no longer be cancelled. A later statement confirms them.")
    @Option(help: "The file to write. Default: the batch's id with '.xml'.") var file: String?
    @OptionGroup var payouts: PayoutOptions

    func run() throws {
      // An unusable path must not leave a batch without a file.
      _ = try OutputFile(file ?? "batch.xml")
      guard let batch = try payouts.submit(stage: "export", verb: "export") else { return }
      do {
        try Batch.save(batch, as: file ?? "\(batch.cell("id")).xml", payouts.change.cluster)
      } catch {
        throw CtlFailure(
          "the batch is exported, but its file is not written (\(error)); "
            + "run 'exctl bank batch \(batch.cell("number")) --file FILE'"
        )
      }
    }
  }

  struct Batches: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "batches", abstract: "List the newest batches of payouts.")
    @Option(help: "The number of batches, up to 500.") var limit = 20
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("bank/batches?limit=\(limit)")) { response in
        var table = Table("ID", "EXPORTED", "NETWORK", "PAYOUTS", "AMOUNT", "ASSET")
        for item in response["batches"]?.elements ?? [] {
          table.add(
            item.cell("id"), item.time("createdAt"), item.cell("network"), item.cell("count"),
            item.cell("amount"),
            item.cell("asset"))
        }
        return table.text
      }
    }
  }

  struct Batch: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "batch", abstract: "List the payouts of a batch, or write its file again.")
    @Argument(help: "The batch's id, or the number at its end.") var batch: String
    @Option(help: "Write the pain.001 file of the payouts that are still open.") var file: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let response = try cluster.client().send(.get("bank/batches/\(try pathPart(batch))"))
      if let file { return try Self.save(response, as: file, cluster) }
      cluster.printing.show(response) {
        var table = Table("WITHDRAWAL", "STATE", "HOLDER", "IBAN", "AMOUNT", "REFERENCE")
        for item in response["withdrawals"]?.elements ?? [] {
          table.add(
            item.cell("id"), item.cell("state"), item.cell("holder"), item.cell("address"),
            item.cell("amount"),
            item.cell("reference"))
        }
        return table.text
      }
    }

    static func save(_ batch: JSONValue, as path: String, _ cluster: ClusterOptions) throws {
      let output = try OutputFile(path)
      let client = try cluster.client(defaultTimeout: BankCommand.timeout)
      try output.append(
        try client.rawResponse(.get("bank/batches/\(batch.cell("number"))/file")).0.body)
      try output.finish()
      let names = ["number", "id", "count", "amount", "asset"]
      cluster.printing.show(
        .object(names.map { .init($0, batch[$0] ?? .null) } + [.init("file", .string(path))]))
    }
  }

  struct Late: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "late",
      abstract: "List the payouts that no statement has confirmed within five days.")
    @OptionGroup var bank: BankOptions
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.showAll(
        "bank/payouts" + bank.query([("stage", "late")]), "withdrawals", table: PayoutOptions.table)
    }
  }
}

/// The options of a review or an export.
struct PayoutOptions: ParsableArguments {
  @Option(help: ArgumentHelp("Leave this withdrawal out. Can be repeated.", valueName: "id"))
  var except: [String] = []
  @OptionGroup var change: BankChangeOptions

  /// Lists the withdrawals of a stage, and submits exactly those. Returns `nil` if nothing was submitted.
  func submit(stage: String, verb: String) throws -> JSONValue? {
    let client = try change.cluster.client(defaultTimeout: BankCommand.timeout)
    let list = try client.all("bank/payouts" + change.bank.query([("stage", stage)]), "withdrawals")
    let items = (list["withdrawals"]?.elements ?? []).filter { !except.contains($0.cell("id")) }
    var text = items.isEmpty ? "there is no withdrawal to \(verb)" : Self.table(items)
    if list["others"]?.integer ?? 0 > 0 {
      text +=
        "\n\(list.cell("others")) other(s) must be decided singly; see 'exctl withdrawal list'"
    }
    let total = except.isEmpty ? " of \(list.cell("amount")) \(list.cell("asset"))" : ""
    guard
      try change.confirm(
        list, text, items.isEmpty ? nil : "This \(verb)s \(items.count) withdrawal(s)\(total)")
    else {
      return nil
    }
    return try client.send(
      .post("bank/payouts/\(verb)") { w in
        w.fields([
          "asset": list["asset"]?.text, "network": list["network"]?.text,
          "selection": list["selection"]?.text,
        ])
        w.key("except")
        w.array { w in for id in except { w.string(id) } }
      })
  }

  static func table(_ items: [JSONValue]) -> String {
    var table = Table("ID", "REQUESTED", "ACCOUNT", "AMOUNT", "HOLDER", "IBAN", "CAUSES")
    for item in items {
      table.add(
        item.cell("id"), item.time("requestedAt"), item.cell("account"), item.cell("amount"),
        item.cell("holder"),
        item.cell("address"), item.cell("causes"))
    }
    return table.text
  }
}
