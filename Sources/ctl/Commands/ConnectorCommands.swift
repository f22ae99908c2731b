// ConnectorCommands: the networks, wallets and findings of custody connectors, and the network fees that they book.
//
// Not here: setting one up (ConnectorSetup), the reserves (ReportCommands).

import ArgumentParser
import Support

struct ConnectorCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "connector",
    abstract:
      "Set up custody connectors, and show their wallets, findings and network fees.",
    subcommands: [
      Setup.self, List.self, Bind.self, Unbind.self, Wallets.self, ForgetWallet.self, Findings.self,
      Dismiss.self, Fees.self, BookFee.self,
    ])

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "list", abstract: "List the connectors that are bound to networks.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/connectors")) { response in
        var table = Table("USER", "SERVICE", "NETWORKS")
        for item in response["connectors"]?.elements ?? [] {
          let networks = (item["networks"]?.elements ?? []).map(\.cell).joined(separator: ",")
          table.add(item.cell("person"), item.cell("name"), networks)
        }
        return table.text
      }
    }
  }

  struct Bind: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "bind", abstract: "Make a connector's token valid only on the given networks.",
      discussion: "Connectors that are not bound can no longer act on these networks.")
    @Argument(help: "The service's name or user id.") var service: String
    @Argument(help: "The networks, for example BTC. They replace any earlier ones.")
    var networks: [String]
    @OptionGroup var cluster: ClusterOptions

    func run() throws { try cluster.show(ConnectorCommand.bind(service, to: networks)) }
  }

  struct Unbind: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "unbind", abstract: "Remove a connector's binding.",
      discussion: "Its token is then valid on every network that has no bound connector.")
    @Argument(help: "The service's name or user id.") var service: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws { try cluster.show(ConnectorCommand.bind(service, to: [])) }
  }

  static func bind(_ service: String, to networks: [String]) -> AdminClient.Call {
    .post("custody/connectors") { w in
      w.field("service", service)
      w.key("networks")
      w.array { w in
        for name in networks.flatMap({ $0.split(separator: ",") }) { w.string(String(name)) }
      }
    }
  }

  struct Wallets: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "wallets",
      abstract: "Show the latest report of each wallet, and unpaid network fees.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("custody/holdings")) { response in
        var table = Table("ASSET", "NETWORK", "WALLET", "HELD", "IN FLIGHT", "HEIGHT", "REPORTED")
        var notes: [String] = []
        for item in response["holdings"]?.elements ?? [] {
          let asset = item.cell("asset")
          for wallet in item["wallets"]?.elements ?? [] {
            table.add(
              asset, wallet.cell("network"), wallet.cell("wallet"), wallet.cell("amount"),
              wallet.cell("inFlight"), wallet.cell("height"), wallet.time("toldAt"))
            guard wallet["counted"] == .bool(false) else { continue }
            notes.append(
              "the \(asset) in \(wallet.cell("wallet")) of \(wallet.cell("network")) counts once, under the other network"
            )
          }
          let sums = [
            ("arrears", "of network fees wait for funds in the fee account"),
            ("uncredited", "of confirmed deposits are not credited"),
          ]
          for (key, text) in sums where Double(item.cell(key)) ?? 0 > 0 {
            notes.append("\(item.cell(key)) \(asset) \(text)")
          }
        }
        return ([table.text] + notes).joined(separator: "\n")
      }
    }
  }

  struct ForgetWallet: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "forget-wallet",
      abstract: "Remove the last report of a wallet that is no longer used.")
    @Argument(help: "The asset, for example BTC.") var asset: String
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "The wallet's name in 'exctl connector wallets'.") var wallet: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("custody/holdings/remove") { w in
          w.field("asset", asset)
          w.field("network", network)
          w.field("wallet", wallet)
        })
    }
  }

  struct Findings: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "findings",
      abstract: "List the problems that connectors have found, oldest first.")
    @Option(help: "Show only this network.") var network: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .get(
          "custody/findings"
            + (network.map { "?network=\(percentEncoded(component: $0.utf8))" } ?? ""))
      ) { response in
        let entries = (response["findings"]?.elements ?? []).map {
          "\($0.time("foundAt"))  \($0.cell("network"))  \($0.cell("id"))\n  \($0.cell("text"))"
        }
        return entries.isEmpty ? "no findings" : entries.joined(separator: "\n")
      }
    }
  }

  struct Dismiss: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "dismiss",
      abstract: "Dismiss a connector's finding that you have settled by hand.")
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "The id in 'exctl connector findings'.") var id: String
    @Option(help: "The reason, for the audit log.") var note: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("custody/findings/dismiss") { w in
          w.field("network", network)
          w.field("id", id)
          if let note { w.field("note", note) }
        })
    }
  }

  struct BookFee: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "book-fee", abstract: "Book a network fee that exceeds the limit for connectors."
    )
    @Argument(help: "The asset, for example BTC.") var asset: String
    @Argument(help: "The network, for example BTC.") var network: String
    @Argument(help: "The id of the transaction that paid the fee.") var transaction: String
    @Argument(help: "The fee, for example 0.002.") var amount: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("custody/fees") { w in
          w.field("asset", asset)
          w.field("network", network)
          w.field("txId", transaction)
          w.field("amount", amount)
        })
    }
  }

  struct Fees: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fees",
      abstract: "List the network fees that connectors have booked, oldest first.")
    @Option(help: "Show only this network.") var network: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let filter = network.map { "&network=\(percentEncoded(component: $0.utf8))" } ?? ""
      let fees = try cluster.client().allPages(of: "fees", "custody/fees?limit=1000\(filter)")
        .sorted { $0["bookedAt"]?.integer ?? 0 < $1["bookedAt"]?.integer ?? 0 }
      cluster.printing.show(.object([.init("fees", .array(fees))])) {
        var table = Table("BOOKED", "ASSET", "AMOUNT", "NETWORK", "TRANSACTION")
        for fee in fees {
          table.add(
            fee.time("bookedAt"), fee.cell("asset"), fee.cell("amount"), fee.cell("network"),
            fee.cell("txId"))
        }
        return table.text
      }
    }
  }
}

extension AdminClient {
  /// Returns the elements of the list `name` from every page of `path`, which must have a query.
  func allPages(of name: String, _ path: String) throws -> [JSONValue] {
    var (all, after) = ([JSONValue](), "")
    while true {
      let page = try send(.get(path + after))
      all += page[name]?.elements ?? []
      guard let next = page["next"]?.text else { return all }
      after = "&after=\(percentEncoded(component: next.utf8))"
    }
  }
}
