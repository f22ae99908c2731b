// UnassignedCommands: list and settle the money without an owner.

import ArgumentParser
import Support

struct UnassignedCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "unassigned",
    abstract: "Settle money that has arrived or left without a known owner.",
    subcommands: [List.self, Assign.self, Return.self, Dismiss.self])

  struct Item: ParsableArguments {
    @Argument(help: "The id that 'exctl unassigned list' shows.") var id: String
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func submit(_ path: String, _ more: (inout JSONWriter) -> Void = { _ in }) throws {
      try cluster.show(
        .post(path) { w in
          w.fields(["id": id, "note": note])
          more(&w)
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list",
      abstract: "List the unassigned items, oldest first. A negative amount has left.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.showAll("unassigned?", "items") { items in
        var table = Table(
          "ID", "NETWORK", "AMOUNT", "ASSET", "REASON", "MAYBE", "TRANSACTION", "DETAILS")
        for item in items {
          let details = ["name", "iban", "text", "address", "tag"].compactMap { item[$0]?.text }
            .filter { !$0.isEmpty }
          table.add(
            item.cell("id"), item.cell("network"), item.cell("amount"), item.cell("asset"),
            item["confirmed"] == .bool(true) ? item.cell("reason") : "unconfirmed",
            item.cell("hint"), item.cell("txId"),
            JSONValue.string(details.joined(separator: ", ")).cell)
        }
        return table.text
      }
    }
  }

  struct Assign: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "assign",
      abstract: "Book an item to an account, or to the record that explains it.",
      discussion:
        "Give exactly one destination. The part of a debit that a customer cannot cover becomes a debt."
    )
    @OptionGroup var item: Item
    @Option(help: "Credit or debit this account: its name, id or payment reference, or 'fees'.")
    var account: String?
    @Option(help: ArgumentHelp("Confirm this open withdrawal. Can be repeated.", valueName: "id"))
    var withdrawal: [String] = []
    @Option(help: ArgumentHelp("Confirm the open payouts of this batch.", valueName: "number"))
    var batch: Int64?
    @Option(help: ArgumentHelp("Take this deposit back.", valueName: "id")) var recall: String?
    @Option(
      help: ArgumentHelp(
        "Replace this booking in transit, and book any difference to its account.", valueName: "id")
    )
    var booking: String?
    @Option(help: ArgumentHelp("Offset this item in the other direction.", valueName: "id"))
    var offset: String?
    @Flag(help: "Book a charge or a loss, which the fee account bears.") var charge = false
    @Option(help: "Settle only this part of the item.") var amount: String?

    func run() throws {
      try item.submit("unassigned/assign") { w in
        w.fields([
          "account": account, "recall": recall, "booking": booking, "item": offset,
          "amount": amount,
        ])
        if let batch { w.field("batch", batch) }
        if charge { w.field("charge", true) }
        guard !withdrawal.isEmpty else { return }
        w.key("withdrawals")
        w.array { w in for id in withdrawal { w.string(id) } }
      }
    }
  }

  struct Return: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "return",
      abstract: "Pay an incoming item back, with the next batch or by the connector.")
    @OptionGroup var item: Item
    @Option(help: "The recipient's address. Default: the IBAN that has sent it.") var address:
      String?
    @Option(help: "The recipient's tag, if the network has tags.") var tag: String?
    @Option(help: "The name of the bank account's holder. Default: the sender's.") var holder:
      String?

    func run() throws {
      try item.submit("unassigned/return") {
        $0.fields(["address": address, "tag": tag, "holder": holder])
      }
    }
  }

  struct Dismiss: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "dismiss",
      abstract: "Remove a connector's item that is already in the books. No funds move.")
    @OptionGroup var item: Item

    func run() throws { try item.submit("deposits/dismiss") }
  }
}
