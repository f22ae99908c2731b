// NetworkCommands: blockchain networks, daily withdrawal limits and deposit addresses.
//
// Not here: individual funds movements (FundsCommands), the custody connector, which calls the
// admin API directly.

import ArgumentParser
import Support

struct NetworkCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "network",
    abstract: "Configure the blockchain networks for deposits and withdrawals.",
    subcommands: [Set.self, List.self])

  struct Set: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "set", abstract: "Add a network to an asset, or change its settings.",
      discussion: """
        Omitted settings are unchanged. To open, a network needs confirmations, creditMax, networkFeeMax, and \
        addressFormat or addressPattern. A bank needs only creditMax and addressFormat.

          deposits, withdrawals  on or off
          default                on: this is the asset's default network
          needsTag               on: addresses require a tag (memo)
          fee                    the withdrawal fee
          min, max, step         withdrawal amount limits; max=0 means no maximum
          exactStep              on: step also binds fees and operators' withdrawals
          depositMin             the minimum deposit
          aloneMax               the 24-hour total that needs no approval
          oneMax                 the 24-hour total for one approval; more needs two
          confirmations          the confirmations required to credit a deposit
          sharedAddress          one deposit address for all; tags identify customers
          holder                 the name in which a bank keeps sharedAddress
          addressPattern         a regular expression for valid addresses
          tagPattern             a regular expression for valid tags
          addressFormat          address kinds, such as segwit:bc,base58check:0 or iban
          creditMax              the 24-hour deposit total that needs no release
          networkFeeMax          the 24-hour total of fees that connectors may book
          screening              on: ask the screening endpoint first
        """)
    @Argument(help: "The asset, for example BTC.") var asset: String
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "KEY=VALUE settings, for example deposits=on withdrawals=on fee=0.0001.")
    var terms: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let terms = try terms.map(NetworkSetting.init)
      try cluster.show(NetworkCommand.set(asset, network, terms))
    }
  }

  static func set(
    _ asset: String, _ network: String, _ terms: [NetworkSetting], isDryRun: Bool = false
  ) -> AdminClient.Call {
    .post("networks") { w in
      w.field("asset", asset)
      w.field("network", network)
      for term in terms { term.write(to: &w) }
      if isDryRun { w.field("dryRun", true) }
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List networks and their settings.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("networks")) { response in
        var table = Table(
          "ASSET", "NETWORK", "DEPOSITS", "WITHDRAWALS", "FEE", "MIN", "MAX", "NO APPROVAL MAX",
          "ONE APPROVAL MAX",
          "CONFIRMATIONS")
        for item in response["networks"]?.elements ?? [] {
          table.add(
            item.cell("asset"), item.cell("network"), item.cell("deposits"),
            item.cell("withdrawals"), item.cell("fee"), item.cell("min"), Self.bound(item["max"]),
            item.cell("aloneMax"), item.cell("oneMax"), item.cell("confirmations"))
        }
        return table.text
      }
    }

    /// Formats a limit, showing 0 (no limit) as a dash.
    private static func bound(_ value: JSONValue?) -> String {
      value?.text?.contains { ("1"..."9").contains($0) } == true ? value?.cell ?? "-" : "-"
    }
  }
}

struct WithdrawalLimitCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "allowance",
    abstract: "Show or set the daily withdrawal limits.",
    discussion: """
      A limit applies to one asset and verification level (see 'exctl person level'). It \
      covers 24 hours and includes fees. Customers cannot withdraw until a limit is set. \
      Without arguments, shows all limits.
      """)
  @Argument(help: "The asset, for example BTC.") var asset: String?
  @Option(
    parsing: .upToNextOption,
    help: ArgumentHelp(
      "A verification level and its limit, as in --level 1 0.1 --level 2 2.", valueName: "n amount")
  )
  var level: [String] = []
  @OptionGroup var cluster: ClusterOptions

  func validate() throws {
    guard level.count.isMultiple(of: 2), (asset == nil) == level.isEmpty else {
      throw ValidationError(
        "specify an asset and an amount for each level, as in BTC --level 1 0.1")
    }
  }

  func run() throws {
    guard let asset else {
      return try cluster.show(.get("allowances")) { response in
        var table = Table("ASSET", "LEVEL", "24-HOUR LIMIT")
        for item in response["allowances"]?.elements ?? [] {
          table.add(item.cell("asset"), item.cell("level"), item.cell("amount"))
        }
        return table.text
      }
    }
    let pairs = try stride(from: 0, to: level.count, by: 2).map { at in
      guard let number = UInt8(level[at]) else {
        throw ValidationError("'\(level[at])' is not a verification level; expected 0 to 3")
      }
      return (number, level[at + 1])
    }
    try cluster.show(
      .post("allowances") { w in
        w.field("asset", asset)
        w.key("levels")
        w.array { w in
          for (number, amount) in pairs {
            w.object {
              $0.field("level", number)
              $0.field("amount", amount)
            }
          }
        }
      }
    ) { response in
      let levels = response["levels"]?.elements ?? []
      return levels.map {
        "level \($0.cell("level")): \($0.cell("amount")) \(response.cell("asset")) within 24 hours"
      }.joined(separator: "\n")
    }
  }
}

struct AddressCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "address", abstract: "Manage the pool of unused deposit addresses.",
    discussion: "A custody connector that can generate addresses refills the pool automatically.",
    subcommands: [Add.self, List.self, Retire.self, Fees.self])

  struct Retire: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "retire", abstract: "Remove unused addresses from the pool permanently.",
      discussion: """
        After restoring a backup, retire all of them: some may have been assigned after the \
        backup was taken. A deposit to a retired address is not credited.
        """)
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "Up to 7 addresses.") var addresses: [String] = []
    @Flag(help: "Retire every unused address of the network.") var all = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard all == addresses.isEmpty else { throw ValidationError("specify addresses or --all") }
    }

    func run() throws {
      try cluster.show(
        .post("custody/addresses/retire") { w in
          w.field("network", network)
          guard !all else { return w.field("all", true) }
          w.key("addresses")
          w.array { w in for address in addresses { w.string(address) } }
        })
    }
  }

  struct Fees: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fees",
      abstract: "Show the address that funds the fee account. The first call assigns one.")
    @Argument(help: "The network, for example BTC.") var network: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.post("custody/fees/address") { $0.field("network", network) })
    }
  }

  struct Add: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add",
      abstract: "Add unused wallet addresses to the pool. Known addresses are skipped.")
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "The addresses: up to 7 with an operator login, or 1,000 with the admin token.")
    var addresses: [String]
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("custody/addresses") { w in
          w.field("network", network)
          w.key("addresses")
          w.array { w in for address in addresses { w.string(address) } }
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "Show the number of unused addresses on each network.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/addresses")) { response in
        var table = Table("NETWORK", "UNUSED ADDRESSES")
        for item in response["stock"]?.elements ?? [] {
          table.add(item.cell("network"), item.cell("unused"))
        }
        return table.text
      }
    }
  }
}
