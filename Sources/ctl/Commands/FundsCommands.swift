// FundsCommands: deposits, transfers, and immediate or two-phase withdrawals.

import ArgumentParser
import Support
import Wire

/// The arguments that deposits and withdrawals share.
struct FundsArguments: ParsableArguments {
  @Argument(help: "The account name or id. The fee account has id 2.") var account: String
  @Argument(help: "The asset, for example USDT.") var asset: String
  @Argument(help: "The amount, a positive decimal number.") var amount: String
  @Option(help: "An idempotency key. Repeating the command with the same id has no effect.") var id:
    String

  func send(to path: String, _ cluster: ClusterOptions) throws {
    try cluster.show(.post(path) { write(to: &$0) })
  }

  func write(to w: inout JSONWriter) {
    w.field("account", account)
    w.field("asset", asset)
    w.field("amount", amount)
    w.field("id", id)
  }
}

struct DepositCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "deposit",
    abstract: "Credit an account manually, or list and review on-chain deposits.",
    subcommands: [
      Create.self, List.self, Hold.self, Release.self, Return.self, Merge.self, Discard.self,
    ],
    defaultSubcommand: Create.self)

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create", abstract: "Credit an account manually. The word 'create' is optional.")
    @OptionGroup var funds: FundsArguments
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try funds.send(to: "deposits", cluster)
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List pending deposits, or the newest of an account.")
    @Option(help: "Show only this account (name or id).") var account: String?
    @Option(
      help: """
        Show only this state: pending or, with --account, also credited, gone (dropped from \
        the chain), small (below the minimum) or returned.
        """)
    var state: String?
    @Option(help: "Show only this review state, such as held, screening or returning.")
    var review: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var filters = ["limit=1000"]
      if let account { filters.append("account=\(try pathPart(account))") }
      if let state { filters.append("state=\(percentEncoded(component: state.utf8))") }
      if let review { filters.append("review=\(percentEncoded(component: review.utf8))") }
      try cluster.show(.get("deposits?\(filters.joined(separator: "&"))")) { response in
        var table = Table(
          "SEEN", "ACCOUNT", "ASSET", "AMOUNT", "NETWORK", "STATE", "CONFIRMATIONS", "TRANSACTION",
          "ID", "REVIEW")
        for item in response["deposits"]?.elements ?? [] {
          table.add(
            item.time("seenAt"), item.cell("account"), item.cell("asset"), item.cell("amount"),
            item.cell("network"), item.cell("state"),
            "\(item.cell("confirmations"))/\(item.cell("needed"))", item.cell("txId"),
            item.cell("id"),
            item.review + (item["levelNeeded"]?.integer.map { "  NEEDS LEVEL \($0)" } ?? "")
              + (item["restoreHold"] == .bool(true) ? "  HELD AFTER RESTORE" : ""))
        }
        return table.text
      }
    }
  }
}

struct WithdrawalCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "withdrawal", abstract: "Request, review and settle withdrawals.",
    discussion: """
      A withdrawal passes through the states requested, approved, sending (claimed by a \
      custody connector), sent and confirmed. It can be rejected or cancelled until it is \
      claimed, and can fail afterwards. The amount and fee are held from the request until \
      they are debited or released.
      """,
    subcommands: [
      Request.self, List.self, Approve.self, Reject.self, Sent.self, Confirm.self, Fail.self,
      Release.self, Cancel.self, Create.self,
    ])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create",
      abstract: "Debit an account immediately, without the withdrawal workflow.")
    @OptionGroup var funds: FundsArguments
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try funds.send(to: "withdrawals", cluster)
    }
  }

  struct Request: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "request",
      abstract: "Request a withdrawal for an account, and hold the amount and fee.")
    @OptionGroup var funds: FundsArguments
    @Option(help: "The destination address.") var address: String
    @Option(help: "The destination's tag (memo).") var tag: String?
    @Option(help: "The fee, charged when the withdrawal is confirmed. Default: 0.") var fee: String?
    @Option(help: "The network, for example BTC. Without it, an operator must pay by hand.")
    var network: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("withdrawals/request") { w in
          funds.write(to: &w)
          w.field("address", address)
          if let tag { w.field("tag", tag) }
          if let fee { w.field("fee", fee) }
          if let network { w.field("network", network) }
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List withdrawal requests, ordered by id.")
    @Option(
      help: """
        Show only this state: requested, approved, sending, sent, confirmed, cancelled, \
        rejected or failed.
        """)
    var state: String?
    @Option(help: "Show only this network.") var network: String?
    @Option(help: "Show only this account (name or id).") var account: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var filter = "limit=1000"
      if let state { filter += "&state=\(percentEncoded(component: state.utf8))" }
      if let network { filter += "&network=\(percentEncoded(component: network.utf8))" }
      if let account { filter += "&account=\(try pathPart(account))" }
      let all = try client.allPages(of: "withdrawals", "withdrawals?\(filter)")
      cluster.printing.show(.object([.init("withdrawals", .array(all))])) {
        var table = Table(
          "ID", "STATE", "APPROVALS", "ACCOUNT", "ASSET", "AMOUNT", "FEE", "ADDRESS", "NOTE")
        for item in all {
          var marks = item["depositReversed"] == .bool(true) ? ["DEPOSIT REVERSED"] : []
          if ["screening", "held"].contains(item.cell("review")) { marks.append(item.review) }
          let isUnpaid = ["requested", "approved"].contains(item.cell("state"))
          if item["restoreHold"] == .bool(true) {
            marks.append("HELD AFTER RESTORE")
          } else if isUnpaid, item["network"]?.text == "" {
            marks.append("PAY BY HAND")
          }
          for name in ["network", "tag"] where item[name]?.text?.isEmpty == false {
            marks.append("\(name.uppercased()) \(item.cell(name))")
          }
          if item["holder"] != nil { marks.append("HOLDER \(item.cell("holder"))") }
          table.add(
            item.cell("id"), item.cell("state"), "\(item.cell("agreed"))/\(item.cell("needed"))",
            item.cell("account"), item.cell("asset"), item.cell("amount"), item.cell("fee"),
            item.cell("address"), item.cell("note") + marks.map { "  " + $0 }.joined())
        }
        return table.text
      }
    }
  }

  /// The arguments that all withdrawal state changes share.
  struct Step: ParsableArguments {
    @Argument(help: "The withdrawal id.") var id: String
    @Option(
      help: "A note for the audit log: the transaction hash for 'sent', otherwise the reason.")
    var note: String?
    @OptionGroup var cluster: ClusterOptions

    func send(_ action: String, fields: [(String, String?)] = []) throws {
      try cluster.show(
        .post("withdrawals/\(action)") { w in
          w.field("id", id)
          if let note { w.field("note", note) }
          for case (let name, let value?) in fields {
            w.key(dynamic: name)
            w.string(value)
          }
        }, table: Self.text)
    }

    private static func text(_ response: JSONValue) -> String {
      let state = response.cell("state")
      let verb = response["repeated"] == .bool(true) ? "was already" : "is"
      guard state == "requested" else { return "\(response.cell("id")) \(verb) \(state)" }
      return
        """
        \(response.cell("agreed")) of \(response.cell("needed")) approvals: another operator \
        must approve
        """
    }
  }

  struct Approve: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "approve", abstract: "Approve a requested withdrawal.",
      discussion: "It stays in the state requested until it has all required approvals.")
    @OptionGroup var step: Step
    func run() throws { try step.send("approve") }
  }

  struct Reject: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "reject",
      abstract: "Reject a withdrawal that no connector has claimed, and release its funds.")
    @OptionGroup var step: Step
    func run() throws { try step.send("reject") }
  }

  struct Sent: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "sent", abstract: "Mark an approved withdrawal as sent.",
      discussion: "The customer sees --note as the txId once the withdrawal is confirmed.")
    @OptionGroup var step: Step
    @Option(help: "The earlier transaction hash that --note replaces, after a fee bump.")
    var replaces: String?
    func run() throws { try step.send("sent", fields: [("replaces", replaces)]) }
  }

  struct Confirm: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "confirm",
      abstract: "Mark a sent withdrawal as confirmed, and debit the held funds.")
    @OptionGroup var step: Step
    @Option(help: "The hash of the mined transaction, if the withdrawal has several.")
    var transaction: String?
    func run() throws { try step.send("confirm", fields: [("txId", transaction)]) }
  }

  struct Fail: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fail",
      abstract: "Mark an approved or sent withdrawal as failed, and release its funds.",
      discussion:
        "One that a connector has sent can fail only after that connector's finding says so.")
    @OptionGroup var step: Step
    func run() throws { try step.send("fail") }
  }

  struct Release: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "release",
      abstract: "Release a connector's claim so that another connector can send the withdrawal.",
      discussion: "It needs the state sending, in which a connector has broadcast nothing.")
    @OptionGroup var step: Step
    func run() throws { try step.send("release") }
  }

  struct Cancel: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "cancel", abstract: "Cancel an unclaimed withdrawal and release its funds.")
    @OptionGroup var step: Step
    func run() throws { try step.send("cancel") }
  }
}

struct TransferCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "transfer", abstract: "Transfer available funds between any two accounts.")
  @Argument(help: "The source account (name or id).") var from: String
  @Argument(help: "The destination account (name or id).") var to: String
  @Argument(help: "The asset, for example USDT.") var asset: String
  @Argument(help: "The amount, a positive decimal number.") var amount: String
  @Option(help: "An idempotency key. Repeating the command with the same id has no effect.") var id:
    String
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

extension JSONValue {
  /// The review state of a deposit or withdrawal with its reason, or a dash if it was not reviewed.
  fileprivate var review: String {
    guard let state = self["review"]?.text, state != "none" else { return "-" }
    if let other = self["similarTo"] {
      return "\(state) (id resembles \(other.cell("txId")) of \(other.cell("account")))"
    }
    return (self["reason"]?.text ?? "").isEmpty ? state : "\(state) (\(cell("reason")))"
  }
}
