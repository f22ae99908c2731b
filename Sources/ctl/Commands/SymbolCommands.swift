// SymbolCommands: adds and lists assets and symbols, and halts and resumes trading.

import ArgumentParser

struct AssetCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "asset", abstract: "Add, list and limit assets.",
    subcommands: [Add.self, List.self, Limit.self])

  struct Add: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add", abstract: "Add an asset.",
      discussion: """
        The scale cannot be changed, and determines the capacity: all balances of the asset together. It is 23 \
        billion at scale 8, and ten times as much for each decimal less. Deposits beyond it are held. Use a smaller \
        scale for an asset whose unit is worth very little, such as SHIB or IDR.
        """)
    @Argument(help: "The asset name: 1 to 20 of A-Z and 0-9.") var name: String
    @Option(help: "The number of decimal places, 0 to 8.") var scale: UInt8 = 8
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(
        .post("assets") { w in
          w.field("name", name)
          w.field("scale", scale)
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List assets.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("assets")) { response in
        var table = Table("ID", "NAME", "SCALE", "CAPACITY")
        for asset in response["assets"]?.elements ?? [] {
          table.add(
            asset.cell("assetId"), asset.cell("name"), asset.cell("scale"), asset.cell("capacity"))
        }
        return table.text
      }
    }
  }
}

extension AssetCommand {
  struct Limit: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "limit",
      abstract: "Show or set the maximum amount of an asset in one order (the MAX_ASSET filter).")
    @Argument(help: "The asset, for example BTC.") var name: String
    @Argument(help: "The maximum amount, or 0 for no limit. Omit it to show the current limit.")
    var orderMax: String?
    @Flag(help: "Remove the limit.") var none = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if none, orderMax != nil { throw ValidationError("--none cannot be combined with an amount") }
    }

    func run() throws {
      let path = "assets/\(try pathPart(name))/limit"
      if let limit = none ? "0" : orderMax {
        return try cluster.show(.post(path) { $0.field("orderMax", limit) })
      }
      let assets = try cluster.read("assets", of: "assets").elements ?? []
      guard let asset = assets.first(where: { $0["name"]?.text == name }) else {
        throw CtlFailure("no such asset: \(name)")
      }
      cluster.printing.show(asset.picking(["name": "name", "orderMax": "orderMax"]))
    }
  }
}

struct SymbolCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "symbol",
    abstract: "Add, configure, halt, resume and delist symbols (trading pairs).",
    subcommands: [
      Add.self, List.self, Show.self, Halt.self, Resume.self, CancelOnly.self,
      Status.self,
      Auction.self, Delist.self,
      Filters.self, SelfTrade.self, Commission.self, Discount.self,
    ])

  struct Add: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "add",
      abstract: "Add a symbol. Trading starts immediately unless you pass --halted or --auction.",
      discussion: """
        Amounts are decimal numbers, and 0 disables a limit. 'exctl symbol filters' can \
        change them later.
        """)
    @Argument(help: "The symbol name, usually base plus quote, for example BTCUSDT.") var name:
      String
    @Option(help: "The base asset, for example BTC.") var base: String
    @Option(help: "The quote asset, for example USDT.") var quote: String
    @Option(help: "The price increment.") var tickSize: String
    @Option(help: "The quantity increment.") var stepSize: String
    @Option(help: "The minimum price. Default: one tick.") var minPrice: String?
    @Option(help: "The maximum price. Default: 1000000, or 10^8 ticks.") var maxPrice: String?
    @Option(help: "The minimum quantity. Default: one step.") var minQuantity: String?
    @Option(help: "The maximum quantity. Default: 9000, or 10^9 steps.") var maxQuantity: String?
    @Option(help: "The minimum order value (price times quantity). Default: 0.") var minNotional:
      String?
    @Option(help: "The maximum open orders per account. Default: 200.") var maxOpenOrders: UInt32?
    @Option(help: "The maker fee, written as 0.001 or 0.1%. Default: 0.001.") var makerFee: String?
    @Option(help: "The taker fee, written as 0.001 or 0.1%. Default: 0.001.") var takerFee: String?
    @Flag(help: "Accept no orders until 'exctl symbol resume'.")
    var halted = false
    @Option(
      help:
        "Open with a call auction of this duration, such as 10min.",
      transform: Period.parse
    )
    var auction: Period?
    @Option(help: "The start of the auction (UTC), such as 2030-06-02T12:00. Default: now.") var at:
      String?
    @Flag(help: "Confirm a rate above 1% without a prompt.") var yes = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if at != nil, auction == nil { throw ValidationError("--at requires --auction") }
    }

    func run() throws {
      let (makerFee, takerFee) = (try makerFee.map(Rate.init), try takerFee.map(Rate.init))
      try Rate.confirm([makerFee, takerFee].compactMap { $0 }, isConfirmed: yes)
      let optional = [
        ("minPrice", minPrice), ("maxPrice", maxPrice), ("minQuantity", minQuantity),
        ("maxQuantity", maxQuantity), ("minNotional", minNotional),
        ("makerFee", makerFee?.fraction), ("takerFee", takerFee?.fraction),
      ]
      try cluster.show(
        .post("symbols", isIdempotent: false) { w in
          w.field("name", name)
          w.field("base", base)
          w.field("quote", quote)
          w.field("tickSize", tickSize)
          w.field("stepSize", stepSize)
          for (member, value) in optional {
            guard let value else { continue }
            w.key(dynamic: member)
            w.string(value)
          }
          if let maxOpenOrders { w.field("maxOpenOrders", maxOpenOrders) }
          if halted { w.field("halted", true) }
          guard let auction else { return }
          w.key("auction")
          w.object {
            $0.field("seconds", auction.seconds)
            $0.field("at", optional: at)
          }
        })
    }
  }

  struct List: ParsableCommand {
    static let configuration = CommandConfiguration(commandName: "list", abstract: "List symbols.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("symbols")) { response in
        var table = Table(
          "ID", "NAME", "STATUS", "TICK", "STEP", "MIN NOTIONAL", "MAKER FEE", "TAKER FEE",
          "SLIPPAGE LIMIT")
        for symbol in response["symbols"]?.elements ?? [] {
          table.add(
            symbol.cell("symbolId"), symbol.cell("name"), symbol.cell("status"),
            symbol.cell("tickSize"), symbol.cell("stepSize"), symbol.cell("minNotional"),
            symbol.cell("makerFee"), symbol.cell("takerFee"), symbol.cell("slippageLimit"))
        }
        return table.text
      }
    }
  }

  /// The argument and request that all changes of trading status share.
  struct Change: ParsableArguments {
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @OptionGroup var cluster: ClusterOptions

    func send(_ status: String) throws {
      let path = "symbols/\(try pathPart(name))/status"
      try cluster.show(.post(path) { $0.field("status", status) })
    }
  }

  struct Halt: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "halt", abstract: "Halt trading on a symbol.")
    @OptionGroup var change: Change
    func run() throws { try change.send("HALT") }
  }

  struct Resume: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "resume", abstract: "Resume trading on a symbol.")
    @OptionGroup var change: Change
    func run() throws { try change.send("TRADING") }
  }

  struct CancelOnly: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "cancel-only", abstract: "Accept only cancellations on a symbol.")
    @OptionGroup var change: Change
    func run() throws { try change.send("CANCEL_ONLY") }
  }
}
