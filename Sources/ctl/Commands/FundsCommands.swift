// FundsCommands: deposits, transfers, and withdrawals, booked at once or in two phases.

import ArgumentParser
import Gateway
import Wire

/// What a deposit and a withdrawal say.
struct FundsArguments: ParsableArguments {
  @Argument(help: "Name or id of the account; the fee account is 2.") var account: String
  @Argument(help: "For example USDT.") var asset: String
  @Argument(help: "A decimal number above 0.") var amount: String
  @Option(help: "Names the booking: it is made once, however often it is sent.") var id: String

  func call(_ path: String) -> AdminClient.Call { .post(path) { write(to: &$0) } }

  func write(to w: inout JSONWriter) {
    w.field("account", account)
    w.field("asset", asset)
    w.field("amount", amount)
    w.field("id", id)
  }
}

struct DepositCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "deposit", abstract: "Credit an account, or see what chains bring.",
    subcommands: [Create.self, List.self], defaultSubcommand: Create.self)

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Credit an account, once per id. The word 'create' can be left out.")
    @OptionGroup var funds: FundsArguments
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(funds.call("deposits"))
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "List deposits that wait for confirmations, or all of an account.")
    @Option(help: "Name or id of an account.") var account: String?
    @Option(help: "pending; of an account also credited, gone (dropped by the chain) or small.")
    var state: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var filters = ["limit=1000"]
      if let account { filters.append("account=\(try pathPart(account))") }
      if let state { filters.append("state=\(escaped(state))") }
      try cluster.show(.get("deposits?\(filters.joined(separator: "&"))")) { answer in
        var table = Table(
          "SEEN", "ACCOUNT", "ASSET", "AMOUNT", "NETWORK", "STATE", "CONFIRMATIONS", "TRANSACTION")
        for item in answer["deposits"]?.elements ?? [] {
          table.add(
            item.time("seenAt"), item.cell("account"), item.cell("asset"), item.cell("amount"),
            item.cell("network"), item.cell("state"),
            "\(item.cell("confirmations"))/\(item.cell("needed"))", item.cell("txId"))
        }
        return table.text
      }
    }
  }
}

struct WithdrawalCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "withdrawal", abstract: "Withdrawals, in two phases or at once.",
    discussion: """
      requested, approved, sending (claimed by the wallets' connector), sent, confirmed; or rejected, cancelled before \
      it is claimed, or failed after. Amount and fee are held from the request on, and posted or given back once.
      """,
    subcommands: [
      Request.self, List.self, Approve.self, Reject.self, Sent.self, Confirm.self, Fail.self,
      Release.self, Cancel.self, Create.self,
    ])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Debit an account at once, once per id.")
    @OptionGroup var funds: FundsArguments
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(funds.call("withdrawals"))
    }
  }

  struct Request: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Ask for a withdrawal of an account: holds amount and fee, once per id.")
    @OptionGroup var funds: FundsArguments
    @Option(help: "Where it goes.") var address: String
    @Option(help: "Kept by the venue when it is confirmed. Default: 0.") var fee: String?
    @Option(help: "For example BTC.") var network: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("withdrawals/request") { w in
          funds.write(to: &w)
          w.field("address", address)
          if let fee { w.field("fee", fee) }
          if let network { w.field("network", network) }
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "List withdrawals in two phases, by id.")
    @Option(
      help: "requested, approved, sending, sent, confirmed, cancelled, rejected or failed.")
    var state: String?
    @Option(help: "Name or id of an account.") var account: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var filter = "limit=1000"
      if let state { filter += "&state=\(escaped(state))" }
      if let account { filter += "&account=\(try pathPart(account))" }
      var all: [JSONValue] = []
      var after = ""
      while true {
        let page = try client.send(.get("withdrawals?\(filter)\(after)"))
        all += page["withdrawals"]?.elements ?? []
        guard let next = page["next"]?.text else { break }
        after = "&after=\(escaped(next))"
      }
      cluster.printing.show(.object([.init("withdrawals", .array(all))])) {
        var table = Table(
          "ID", "STATE", "AGREED", "ACCOUNT", "ASSET", "AMOUNT", "FEE", "ADDRESS", "NOTE")
        for item in all {
          let isAtRisk = item["depositReversed"] == .bool(true)
          table.add(
            item.cell("id"), item.cell("state"), "\(item.cell("agreed"))/\(item.cell("needed"))",
            item.cell("account"), item.cell("asset"), item.cell("amount"), item.cell("fee"),
            item.cell("address"), item.cell("note") + (isAtRisk ? "  DEPOSIT REVERSED" : ""))
        }
        return table.text
      }
    }
  }

  /// The arguments of every step.
  struct Step: ParsableArguments {
    @Argument(help: "The id under which it was asked for.") var id: String
    @Option(help: "The transaction's hash of one that was sent; else why. The trail keeps it.")
    var note: String?
    @OptionGroup var cluster: ClusterOptions

    func send(_ verb: String) throws {
      try cluster.show(
        .post("withdrawals/\(verb)") { w in
          w.field("id", id)
          if let note { w.field("note", note) }
        }, table: Self.text)
    }

    private static func text(_ answer: JSONValue) -> String {
      let state = answer.cell("state")
      guard state == "requested" else { return "\(answer.cell("id")) is \(state)" }
      return
        "\(answer.cell("agreed")) of \(answer.cell("needed")) agreed: another person has to look"
    }
  }

  struct Approve: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "A requested one may go out.")
    @OptionGroup var step: Step
    func run() throws { try step.send("approve") }
  }

  struct Reject: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Reject a withdrawal that no connector has claimed, and release its funds.")
    @OptionGroup var step: Step
    func run() throws { try step.send("reject") }
  }

  struct Sent: ParsableCommand {
    static let configuration = CommandConfiguration(abstract: "An approved one is on its way.")
    @OptionGroup var step: Step
    func run() throws { try step.send("sent") }
  }

  struct Confirm: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "One that was sent arrived: it is posted.")
    @OptionGroup var step: Step
    func run() throws { try step.send("confirm") }
  }

  struct Fail: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "An approved or sent one did not arrive; what it held is free again.")
    @OptionGroup var step: Step
    func run() throws { try step.send("fail") }
  }

  struct Release: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "A claimed one may be claimed by another connector.",
      discussion: "Only after a look at the chain: if it was sent, it would be paid twice.")
    @OptionGroup var step: Step
    func run() throws { try step.send("release") }
  }

  struct Cancel: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "One that nobody has claimed ends for its owner; what it held is free again.")
    @OptionGroup var step: Step
    func run() throws { try step.send("cancel") }
  }
}

struct TransferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "transfer", abstract: "Move free money between two accounts, once per id.")
  @Argument(help: "Name or id of who pays.") var from: String
  @Argument(help: "Name or id of who receives.") var to: String
  @Argument(help: "For example USDT.") var asset: String
  @Argument(help: "A decimal number above 0.") var amount: String
  @Option(help: "Names the booking: it is made once, however often it is sent.") var id: String
  @OptionGroup var cluster: ClusterOptions

  func run() throws {
    try cluster.show(
      .post("transfers") { w in
        w.field("from", from)
        w.field("to", to)
        w.field("asset", asset)
        w.field("amount", amount)
        w.field("id", id)
      })
  }
}

/// `text` as the value of a query.
func escaped(_ text: String) -> String {
  var out = ""
  for byte in text.utf8 {
    let isPlain =
      (0x30...0x39).contains(byte) || (0x41...0x5A).contains(byte) || (0x61...0x7A).contains(byte)
    if isPlain {
      out.unicodeScalars.append(Unicode.Scalar(byte))
    } else {
      out += "%" + Hex.encode(byte)
    }
  }
  return out
}
