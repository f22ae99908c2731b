// SymbolSettingsCommands: shows and changes the settings of an existing symbol.

import ArgumentParser
import Support

extension SymbolCommand {
  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show",
      abstract: "Show a symbol's filters, rules, self-trade prevention and commission rates.")
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("symbols/\(try pathPart(name))"))
    }
  }

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "status",
      abstract:
        "Show or set a symbol's trading status."
    )
    @OptionGroup var change: Change
    @Argument(
      help: "TRADING, HALT, BREAK, CANCEL_ONLY or END_OF_DAY. Omit it to show the current status.")
    var status: String?

    func run() throws {
      if let status { return try change.send(status) }
      try change.cluster.show(current: "symbols/\(try pathPart(change.name))") {
        $0.picking(["name": "name", "status": "status"])
      }
    }
  }

  struct Filters: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "filters",
      abstract:
        "Show or change a symbol's filters.",
      discussion: """
        Omitted filters are unchanged, and open orders remain. 0 disables a limit. On a terminal, the \
        command asks for confirmation if open orders fall outside the new filters.

        Amounts: minPrice, maxPrice, minQuantity, maxQuantity, marketMinQuantity, \
        marketMaxQuantity, marketStepSize, minNotional, maxNotional, maxPosition.

        Switches (true or false): applyMinToMarket, applyMaxToMarket.

        Counts: maxOpenOrders, icebergParts, maxAlgoOrders, maxIcebergOrders, maxOrderLists, \
        maxOrderAmends.

        Price bands (UP:DOWN, as multipliers of the reference price): percentPrice, \
        percentPriceBid, percentPriceAsk, executionBid, executionAsk.

        trailingDelta has the form MINABOVE:MAXABOVE:MINBELOW:MAXBELOW.

        slippageLimit is how far a market order may trade from the market's price, and a stop-market order \
        from its trigger price. It is 0.1% to 50%, by default 10%, and cannot be disabled.

        While orders are open, a new tickSize or stepSize must divide the old one. \
        averagePriceMinutes cannot change.
        """)
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Argument(help: "NAME=VALUE filters, for example minNotional=5 percentPriceBid=1.2:0.8.")
    var filters: [String] = []
    @Flag(help: "Change nothing, and count the open orders that fall outside the new filters.")
    var dryRun = false
    @Flag(help: "Do not ask for confirmation.") var yes = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      guard !filters.isEmpty else { return try cluster.show(.get(path)) }
      let settings = try filters.map(FilterSetting.init)
      func call(isDryRun: Bool) -> AdminClient.Call {
        .post("\(path)/filters") { w in
          for setting in settings { setting.write(to: &w) }
          if isDryRun { w.field("dryRun", true) }
        }
      }
      if !dryRun, !yes, Terminal.isInteractive {
        let preview = try cluster.client().send(call(isDryRun: true))
        if let outside = preview["outside"]?.integer, outside > 0 {
          try confirmOrFail(
            "\(outside) of \(preview.cell("openOrders")) open orders fall outside the new filters")
        }
      }
      try cluster.show(call(isDryRun: dryRun))
    }
  }

  struct SelfTrade: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "self-trade",
      abstract: "Show or set a symbol's self-trade prevention modes.",
      discussion: """
        The modes are NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH, DECREMENT and TRANSFER. \
        Omitted settings are unchanged.
        """)
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Argument(help: "The modes that orders may use.") var allowed: [String] = []
    @Option(help: "The default mode for orders that specify none.") var standard: String?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      let now = try cluster.read("selfTrade", of: path)
      guard !allowed.isEmpty || standard != nil else {
        let members = now.picking(["allowed": "allowed", "standard": "standard"])
        return cluster.printing.show(members)
      }
      try cluster.show(
        .post("\(path)/self-trade") { w in
          w.key("allowed")
          w.array { w in
            for mode in allowed.isEmpty ? now["allowed"]?.texts ?? [] : allowed { w.string(mode) }
          }
          w.field("standard", standard ?? now["standard"]?.text ?? "")
        })
    }
  }

  struct Discount: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "discount",
      abstract:
        "Show or set whether commission on a symbol can be paid in the discount asset.")
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Argument(help: "The new setting. Omit it to show the current one.") var offered: Switch?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      guard let offered else {
        return try cluster.show(current: path) {
          $0.picking(["name": "name", "offered": "offersDiscount"])
        }
      }
      try cluster.show(.post("\(path)/discount") { $0.field("offered", offered == .on) })
    }
  }
}
