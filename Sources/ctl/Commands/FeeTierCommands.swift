// FeeTierCommands: shows and sets the fee tiers, and shows an account's tier and volume.

import Admin
import ArgumentParser
import Support

extension SettingsCommand {
  struct FeeTiers: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fee-tiers",
      abstract: "Show or set the commission rates by 30-day volume, and maker rebates.",
      discussion: """
        Write each tier as VOLUME:MAKER:TAKER, in order of volume, for example \
        --tier 0:0.1%:0.1% --tier 10M:-0.01%:0.08%. A rate is a fraction (0.001) or a percentage \
        (0.1%), and a negative maker rate is a rebate. The given tiers replace all current ones. \
        Omitted settings are unchanged, and resting orders keep their rates. A rate above 1% or \
        another valuation asset, which resets all volumes, requires confirmation.
        """)
    @Option(help: "The valuation asset, in which volume is counted, for example USDT.")
    var asset: String?
    @Option(help: "A tier as VOLUME:MAKER:TAKER. Repeat the option for up to 16 tiers.")
    var tier: [String] = []
    @Option(help: "Use the tiers only on these comma-separated symbols.") var symbols: String?
    @Option(help: "Use the tiers on all symbols except these.") var exceptSymbols: String?
    @Flag(help: "Use the tiers on all symbols, including future ones. This is the initial setting.")
    var allSymbols = false
    @Flag(help: "Remove the tiers. Volumes are kept, but no longer counted.") var none = false
    @Flag(help: "Confirm without a prompt.") var yes = false
    @OptionGroup var cluster: ClusterOptions

    private var scopes: Int { [symbols != nil, exceptSymbols != nil, allSymbols].count { $0 } }
    private var isChange: Bool { asset != nil || !tier.isEmpty || scopes > 0 }

    func validate() throws {
      if none, isChange { throw ValidationError("--none cannot be combined with other settings") }
      if scopes > 1 {
        throw ValidationError("pass only one of --symbols, --except-symbols and --all-symbols")
      }
    }

    func run() throws {
      if none {
        return try cluster.show(.post("fee-tiers") { $0.field("none", true) }, table: Self.text)
      }
      guard isChange else { return try cluster.show(.get("fee-tiers"), table: Self.text) }
      let tiers = try tier.map(TierArgument.init)
      let current = try cluster.client().send(.get("fee-tiers"))
      let oldAsset = current["asset"]?.text
      guard let asset = asset ?? oldAsset, oldAsset != nil || !tiers.isEmpty else {
        throw CtlFailure("there are no fee tiers yet; pass --asset and at least one --tier")
      }
      try Rate.confirm(tiers.flatMap { [$0.maker, $0.taker] }, isConfirmed: yes)
      if let oldAsset, PlainText.trimmed(asset).uppercased() != oldAsset {
        guard !tiers.isEmpty else {
          throw CtlFailure("the current volumes are in \(oldAsset); pass --tier for the new asset")
        }
        let warning = "replacing \(oldAsset) as the valuation asset resets all 30-day volumes"
        if !yes { try confirmOrFail(warning) }
      }
      let scope = scope(current)
      try cluster.show(
        .post("fee-tiers") { w in
          w.field("asset", asset)
          w.key("tiers")
          w.array { w in
            for tier in tiers { tier.write(to: &w) }
            for old in tiers.isEmpty ? current["tiers"]?.elements ?? [] : [] {
              w.object { w in
                w.field("volume", old.cell("volume"))
                w.field("maker", old.cell("maker"))
                w.field("taker", old.cell("taker"))
              }
            }
          }
          w.key(scope.isExclusion ? "exceptSymbols" : "symbols")
          w.array { w in for name in scope.names { w.string(name) } }
        }, table: Self.text)
    }

    /// Returns the symbols that were passed, or else those of the current schedule.
    private func scope(_ current: JSONValue) -> (isExclusion: Bool, names: [String]) {
      if let list = symbols ?? exceptSymbols {
        let names = list.split { $0 == "," || $0 == ";" || $0.isWhitespace }
        return (symbols == nil, names.map(String.init))
      }
      if allSymbols || current["asset"]?.text == nil { return (true, []) }
      let isExclusion = current["allSymbols"] == .bool(true)
      return (isExclusion, current[isExclusion ? "exceptSymbols" : "symbols"]?.texts ?? [])
    }

    /// Formats a schedule as a table, followed by its symbols.
    static func text(_ schedule: JSONValue) -> String {
      guard let asset = schedule["asset"]?.text else { return "No fee tiers." }
      var table = Table("TIER", "30-DAY VOLUME (\(asset))", "MAKER", "TAKER")
      for tier in schedule["tiers"]?.elements ?? [] {
        table.add(
          tier.cell("tier"), tier.cell("volume"), percent(tier.cell("maker")),
          percent(tier.cell("taker")))
      }
      var names = (schedule["symbols"]?.texts ?? []).joined(separator: ", ")
      if schedule["allSymbols"] == .bool(true) {
        let except = (schedule["exceptSymbols"]?.texts ?? []).joined(separator: ", ")
        names = except.isEmpty ? "all" : "all except \(except)"
      }
      return table.text + "\nSymbols: \(names.isEmpty ? "none" : names)"
    }

    private static func percent(_ fraction: String) -> String {
      let isRebate = fraction.hasPrefix("-")
      guard let rate = try? Rate(String(fraction.dropFirst(isRebate ? 1 : 0))) else {
        return fraction
      }
      return (isRebate ? "-" : "") + Genesis.percent(rate.units) + "%"
    }
  }
}

extension AccountCommand {
  struct FeeTier: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "fee-tier", abstract: "Show an account's fee tier and 30-day volume.",
      discussion: "A sub-account shares the tier and the volume of its main account.")
    @Argument(help: "The account name or id.") var account: String
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("accounts/\(try pathPart(account))/fee-tier")) { standing in
        guard standing["asset"]?.text != nil else { return "No fee tiers." }
        var table = Table("TIER", "30-DAY VOLUME", "TODAY", "TIER TOMORROW", "OWN RATES ON")
        let own = (standing["ownRates"]?.texts ?? []).joined(separator: ",")
        table.add(
          standing.cell("tier"), standing.cell("volume"), standing.cell("volumeToday"),
          standing.cell("tierTomorrow"), own.isEmpty ? "-" : own)
        return table.text + "\n\n" + SettingsCommand.FeeTiers.text(standing)
      }
    }
  }
}
