// ReversalCommands: lists and clears credited deposits that the chain no longer confirms.

import ArgumentParser

struct ReversalCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reversal",
    abstract: "Review credited deposits that disappeared, changed or lost confirmations.",
    discussion:
      "Until a reversal is cleared, every withdrawal of its account needs manual approval.",
    subcommands: [List.self, Clear.self])

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the open reversals.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/reversals")) { response in
        var table = Table(
          "ID", "STATUS", "REPORTED", "ACCOUNT", "ASSET", "AMOUNT", "NETWORK", "TRANSACTION")
        for item in response["reversals"]?.elements ?? [] {
          table.add(
            item.cell("id"), item.cell("status"), item.time("reportedAt"), item.cell("account"),
            item.cell("asset"), item.cell("amount"), item.cell("network"), item.cell("txId"))
        }
        return table.text
      }
    }
  }

  struct Clear: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "clear",
      abstract: "Clear a reversal, so that the account's withdrawals follow the usual rules again.",
      discussion: """
        This moves no funds. To take the credit back, run 'exctl withdrawal create' first. It \
        neither unlocks the customer nor reopens the network's withdrawals.
        """)
    @Argument(help: "The id that 'exctl reversal list' shows.") var id: String
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("custody/reversals/clear") { w in
          w.field("id", id)
          if let note { w.field("note", note) }
        })
    }
  }
}
