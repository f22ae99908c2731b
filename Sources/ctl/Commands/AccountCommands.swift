// AccountCommands: creates, lists and shows accounts.
// Not here: API keys (KeyCommands).

import ArgumentParser
import Support

/// A permission of an account or an API key.
enum Permission: String, ExpressibleByArgument, CaseIterable {
  case trade
  case withdraw
  case transfer

  /// Writes the list as the `permissions` field.
  static func write(_ list: [Permission], to writer: inout JSONWriter) {
    writer.key("permissions")
    writer.array { w in for permission in list { w.string(permission.rawValue) } }
  }
}

struct AccountCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "account", abstract: "Create, inspect and configure accounts.",
    subcommands: [
      Create.self, List.self, Show.self, Limits.self, Discount.self, Group.self, Movements.self,
      FeeTier.self, Writers.self,
    ])

  struct Create: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "create",
      abstract: "Create an account and print its first API key. The secret is shown only once.")
    @Argument(
      help: "The account name: 1 to 64 of A-Z, a-z, 0-9, '.', '_' and '-', and not only digits.")
    var name: String
    @Option(help: "A permission to grant. Can be repeated. Default: trade.")
    var permission: [Permission] = []
    @Option(help: "Create a sub-account of this account (name or id).") var parent: String?
    @Option(
      name: .customLong("per-10-seconds"), help: "The maximum orders per 10 seconds. Default: 100.")
    var per10Seconds: UInt32?
    @Option(help: "The maximum orders per day. Default: 200000.") var perDay: UInt32?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("accounts", isIdempotent: false) { w in
          w.field("name", name)
          if !permission.isEmpty { Permission.write(permission, to: &w) }
          if let parent { w.field("parent", parent) }
          guard per10Seconds != nil || perDay != nil else { return }
          w.key("limits")
          w.object { w in
            w.field("per10Seconds", per10Seconds ?? 100)
            w.field("perDay", perDay ?? 200_000)
          }
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List accounts.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let client = try cluster.client()
      var accounts: [JSONValue] = []
      var after = ""
      while true {
        let page = try client.send(.get("accounts" + after))["accounts"]?.elements ?? []
        accounts += page
        guard page.count >= 10_000, let last = page.last?.cell("accountId") else { break }
        after = "?after=\(last)"
      }
      cluster.printing.show(.object([.init("accounts", .array(accounts))])) {
        var table = Table("ID", "NAME", "PERMISSIONS", "ORDERS PER 10 S", "ORDERS PER DAY")
        for account in accounts {
          let limits = account["limits"] ?? .null
          table.add(
            account.cell("accountId"), account.cell("name"), account.cell("permissions"),
            limits.cell("per10Seconds"), limits.cell("perDay"))
        }
        return table.text
      }
    }
  }

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show", abstract: "Show an account's balances and API keys.")
    @Argument(help: "The account name or id.") var account: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("accounts/\(try pathPart(account))")) { response in
        var head = Table("ID", "NAME", "PERMISSIONS", "LIMITS")
        head.add(
          response.cell("accountId"), response.cell("name"), response.cell("permissions"),
          response.cell("limits"))
        var balances = Table("ASSET", "FREE", "LOCKED")
        for balance in response["balances"]?.elements ?? [] {
          balances.add(balance.cell("asset"), balance.cell("free"), balance.cell("locked"))
        }
        var keys = Table(
          "API KEY", "PERMISSIONS", "REVOKED", "KIND", "LABEL", "IP ALLOWLIST", "EXPIRES")
        for key in response["keys"]?.elements ?? [] {
          keys.add(
            key.cell("apiKey"), key.cell("permissions"), key.cell("revoked"), key.cell("kind"),
            key.cell("label"), key.cell("addresses"),
            key["until"]?.integer.map(CivilTime.text) ?? "-")
        }
        return [head.text, balances.text, keys.text].joined(separator: "\n\n")
      }
    }
  }
}

extension AccountCommand {
  struct Movements: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "movements",
      abstract: "List an account's latest deposits (+) and withdrawals (-).")
    @Argument(help: "The account name or id.") var account: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "accounts/\(try pathPart(account))/transfers"
      try cluster.show(.get(path)) { response in
        var table = Table("INDEX", "ASSET", "AMOUNT", "ID", "TRANSACTION", "REFERENCE", "CORRECTS")
        for item in response["transfers"]?.elements ?? [] {
          table.add(
            item.cell("index"), item.cell("asset"), item.cell("amount"), item.cell("id"),
            item.cell("txId"), item.cell("reference"), item.cell("corrects"))
        }
        return table.text
      }
    }
  }
}
