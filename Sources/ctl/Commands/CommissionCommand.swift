// CommissionCommand: shows and sets a symbol's standard, tax and special commission rates.

import ArgumentParser
import Support

extension SymbolCommand {
  struct Commission: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "commission", abstract: "Show or set the commission rates of a symbol.",
      discussion: """
        Write rates as MAKER:TAKER or MAKER:TAKER:BUYER:SELLER, each a fraction (0.001) or a \
        percentage (0.1%). Omitted rates are unchanged, and resting orders keep their rates. \
        Without any rates, shows the current ones. A rate above 1% requires confirmation. \
        Fee tiers ('exctl settings fee-tiers') replace the standard rates of accounts that have \
        none of their own.
        """)
    @Argument(help: "The symbol, for example BTCUSDT.") var name: String
    @Option(help: "Apply to this account only. Default: all accounts without their own rates.")
    var account: String?
    @Option(help: "The standard commission rates.") var standard: String?
    @Option(help: "The tax commission rates.") var tax: String?
    @Option(help: "The special commission rates.") var special: String?
    @Flag(
      help: """
        Remove the override. An account reverts to the rates for all accounts, and those \
        revert to the symbol's maker and taker fees.
        """)
    var none = false
    @Flag(help: "Confirm a rate above 1% without a prompt.") var yes = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if none, [standard, tax, special].contains(where: { $0 != nil }) {
        throw ValidationError("--none cannot be combined with rates")
      }
    }

    func run() throws {
      let path = "symbols/\(try pathPart(name))"
      if none { return try removeOverride(path) }
      let given = [
        ("standard", try standard.map(Rate.list)), ("tax", try tax.map(Rate.list)),
        ("special", try special.map(Rate.list)),
      ]
      let current = try effectiveRates(path)
      let rates = Array(given.compactMap(\.1).joined())
      guard !rates.isEmpty else { return cluster.printing.show(current) }
      try Rate.confirm(rates, isConfirmed: yes)
      try cluster.show(
        .post("\(path)/commission") { w in
          if let account { w.field("account", account) }
          for (name, rates) in given {
            let layer = rates.map { Self.layer($0.map { .string($0.fraction) }) } ?? current[name]
            w.key(dynamic: name)
            w.raw(Array((layer ?? .null).indented().utf8))
          }
        })
    }

    /// Removes the override and shows the rates that then apply.
    private func removeOverride(_ path: String) throws {
      _ = try cluster.client().send(
        .post("\(path)/commission") { w in
          if let account { w.field("account", account) }
          w.field("none", true)
        })
      cluster.printing.show(try effectiveRates(path))
    }

    /// Returns the effective rates: the account's own, else those for all accounts, else the
    /// symbol's fees.
    private func effectiveRates(_ path: String) throws -> JSONValue {
      let holder = try account.map { try cluster.read("name", of: "accounts/\(try pathPart($0))") }
      let symbol = try cluster.client().send(.get(path))
      guard let special = symbol["commissions"]?.elements, let maker = symbol["makerFee"],
        let taker = symbol["takerFee"]
      else {
        throw CtlFailure("the node did not report the commission rates, so nothing was changed")
      }
      let terms =
        special.first { holder != nil && $0["account"] == holder }
        ?? special.first { $0["account"] == .null }
        ?? .object([.init("standard", Self.layer([maker, taker]))])
      let layers = ["standard", "tax", "special"].map {
        JSONValue.Field($0, terms[$0] ?? Self.layer([]))
      }
      return .object(
        [
          .init("symbol", .string(name)),
          .init("account", holder ?? .null),
        ] + layers)
    }

    /// Returns one set of rates in the admin API's format. Missing rates are zero.
    private static func layer(_ rates: [JSONValue]) -> JSONValue {
      let roles = ["maker", "taker", "buyer", "seller"]
      return .object(
        roles.enumerated().map { index, role in
          .init(role, index < rates.count ? rates[index] : .string("0.00000000"))
        })
    }
  }
}
