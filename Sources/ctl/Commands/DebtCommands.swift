// DebtCommands: list and settle the customers' debts.

import ArgumentParser
import Support

struct DebtCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "debt",
    abstract: "Settle the payments and recalls that customers could not cover.",
    discussion:
      "A debtor cannot trade, transfer or withdraw. A deposit of the asset repays the debt.",
    subcommands: [List.self, Settle.self, WriteOff.self])

  struct Debt: ParsableArguments {
    @Argument(help: "The debtor's account name or id.") var account: String
    @Argument(help: "The owed asset, for example EUR.") var asset: String
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the debts.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.showAll("debts?", "debts") { items in
        var table = Table("ACCOUNT", "AMOUNT", "ASSET", "SINCE", "CAUSE")
        for item in items {
          table.add(
            item.cell("account"), item.cell("amount"), item.cell("asset"), item.time("since"),
            item.cell("cause"))
        }
        return table.text
      }
    }
  }

  struct Settle: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "settle", abstract: "End a debt in return for a payment in another asset.",
      discussion: "The named account or sub-account pays the fee account.")
    @OptionGroup var debt: Debt
    @Option(help: ArgumentHelp("The amount that is paid.", valueName: "amount")) var pay: String
    @Option(
      name: .customLong("in"), help: ArgumentHelp("The asset that is paid.", valueName: "asset"))
    var paidAsset: String

    func run() throws {
      try debt.cluster.show(
        .post("debts/settle") {
          $0.fields([
            "account": debt.account, "asset": debt.asset, "paid": pay, "paidAsset": paidAsset,
            "note": debt.note,
          ])
        })
    }
  }

  struct WriteOff: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "write-off", abstract: "End a debt at the fee account's cost.")
    @OptionGroup var debt: Debt

    func run() throws {
      try debt.cluster.show(
        .post("debts/write-off") {
          $0.fields(["account": debt.account, "asset": debt.asset, "note": debt.note])
        })
    }
  }
}
