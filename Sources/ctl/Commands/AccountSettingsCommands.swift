// AccountSettingsCommands: shows and changes the settings of an existing account.

import ArgumentParser

extension AccountCommand {
  struct Limits: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "limits", abstract: "Show or set an account's order rate limits.",
      discussion: "Omitted limits are unchanged.")
    @Argument(help: "The account name or id.") var account: String
    @Option(name: .customLong("per-10-seconds"), help: "The maximum orders per 10 seconds.")
    var per10Seconds: UInt32?
    @Option(help: "The maximum orders per day.") var perDay: UInt32?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "accounts/\(try pathPart(account))"
      let named = [("per10Seconds", per10Seconds), ("perDay", perDay)]
      guard named.contains(where: { $0.1 != nil }) else {
        return try cluster.show(current: path) { $0["limits"] ?? .null }
      }
      let now = try cluster.read("limits", of: path)
      try cluster.show(
        .post("\(path)/limits") { now.write(with: named, to: &$0) })
    }
  }

  struct Discount: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "discount",
      abstract:
        "Show or set whether an account pays commission in the discount asset.",
      discussion: "Customers can change the same setting with POST /sapi/v1/bnbBurn."
    )
    @Argument(help: "The account name or id.") var account: String
    @Argument(help: "The new setting. Omit it to show the current one.") var used: Switch?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "accounts/\(try pathPart(account))"
      guard let used else {
        return try cluster.show(current: path) {
          $0.picking(["accountId": "accountId", "used": "usesDiscount"])
        }
      }
      try cluster.show(.post("\(path)/discount") { $0.field("used", used == .on) })
    }
  }

  struct Group: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "group",
      abstract:
        "Show or set an account's trade group.",
      discussion: "Self-trade prevention treats the accounts in a trade group as one account.")
    @Argument(help: "The account name or id.") var account: String
    @Argument(help: "The group number, above 0. Omit it to show the current group.") var group:
      Int64?
    @Flag(help: "Remove the account from its group.") var none = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if none, group != nil { throw ValidationError("--none cannot be combined with a group") }
    }

    func run() throws {
      let path = "accounts/\(try pathPart(account))"
      guard none || group != nil else {
        return try cluster.show(current: path) {
          $0.picking(["accountId": "accountId", "group": "tradeGroup"])
        }
      }
      try cluster.show(
        .post("\(path)/trade-group") { w in
          w.key("group")
          if let group { w.int(group) } else { w.null() }
        })
    }
  }
}
