// SymbolSettingsCommands: what is set for one trading pair that is there.

import ArgumentParser
import Gateway

extension SymbolCommand {
  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Show filters, rules, self-trade prevention and commissions of a pair.")
    @Argument(help: "For example BTCUSDT.") var name: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("symbols/\(try pathPart(name))"))
    }
  }

  struct Status: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract:
        "Move a pair to TRADING, HALT, BREAK, CANCEL_ONLY or END_OF_DAY; without one, show the state."
    )
    @OptionGroup var change: Change
    @Argument(help: "The market state.") var status: String?

    func run() throws {
      if let status { return try change.send(status) }
      try change.cluster.show(now: "symbols/\(try pathPart(change.name))") {
        $0.picking(["name": "name", "status": "status"])
      }
    }
  }

  struct Filters: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract:
        "Change filters of a pair, or show them; what is not named stays, and so does what rests.",
      discussion: """
        Amounts: minPrice maxPrice minQuantity maxQuantity marketMinQuantity marketMaxQuantity marketStepSize \
        minNotional maxNotional maxPosition. Yes or no: applyMinToMarket applyMaxToMarket. Counts: \
        maxOpenOrders icebergParts maxAlgoOrders maxIcebergOrders maxOrderLists maxOrderAmends. Bands as \
        UP:DOWN, multipliers of the reference price: percentPrice percentPriceBid percentPriceAsk \
        executionBid executionAsk. trailingDelta as MINABOVE:MAXABOVE:MINBELOW:MAXBELOW. 0 switches a bound \
        off. tickSize and stepSize can change until the pair's first order.
        """)
    @Argument(help: "For example BTCUSDT.") var name: String
    @Argument(help: "For example minNotional=5 percentPriceBid=1.2:0.8")
    var filters: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      guard !filters.isEmpty else { return try cluster.show(.get(path)) }
      let parts = try filters.map(Self.parse)
      try cluster.show(
        .post("\(path)/filters") { w in
          for (name, value) in parts {
            w.key(dynamic: name)
            Self.write(name, value, to: &w)
          }
        })
    }

    private static let counts: Set<String> = [
      "maxOpenOrders", "icebergParts", "maxAlgoOrders", "maxIcebergOrders", "maxOrderLists",
      "maxOrderAmends",
    ]

    private static func parse(_ text: String) throws -> (name: String, value: [String]) {
      let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
      guard parts.count == 2 else { throw ValidationError("'\(text)' is not NAME=VALUE") }
      let value = parts[1].split(separator: ":", omittingEmptySubsequences: false).map(String.init)
      guard parts[0] != "trailingDelta" || value.count == 4 else {
        throw ValidationError("trailingDelta takes four numbers, as 10:2000:10:2000")
      }
      let areCounts = counts.contains(parts[0]) || parts[0] == "trailingDelta"
      guard !areCounts || value.allSatisfy({ UInt32($0) != nil }) else {
        throw ValidationError("'\(text)' is no count")
      }
      return (parts[0], value)
    }

    private static func write(_ name: String, _ value: [String], to w: inout JSONWriter) {
      switch value.count {
      case 2:
        w.object {
          $0.field("up", value[0])
          $0.field("down", value[1])
        }
      case 4:
        w.object { w in
          for (bound, count) in zip(["minAbove", "maxAbove", "minBelow", "maxBelow"], value) {
            w.key(dynamic: bound)
            w.int(UInt32(count) ?? 0)
          }
        }
      default:
        let text = value.joined(separator: ":")
        if text == "true" || text == "false" {
          w.bool(text == "true")
        } else if counts.contains(name) {
          w.int(UInt32(text) ?? 0)
        } else {
          w.string(text)
        }
      }
    }
  }

  struct SelfTrade: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "self-trade",
      abstract: "Set which modes of self-trade prevention orders may ask for, or show them.",
      discussion: """
        NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH, DECREMENT, TRANSFER. What is not given stays.
        """)
    @Argument(help: "For example BTCUSDT.") var name: String
    @Argument(help: "The modes that are allowed from now on.") var allowed: [String] = []
    @Option(help: "The mode of orders that ask for none.") var standard: String?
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
      abstract:
        "Offer commission in the discount asset on a pair, or no more; without on or off, show it.")
    @Argument(help: "For example BTCUSDT.") var name: String
    @Argument(help: "on or off.") var offered: Switch?
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      guard let offered else {
        return try cluster.show(now: path) {
          $0.picking(["name": "name", "offered": "offersDiscount"])
        }
      }
      try cluster.show(.post("\(path)/discount") { $0.field("offered", offered == .on) })
    }
  }
}
