// SettingsCommands: the exchange-wide settings: behaviour version, features, limits and the
// discount asset.

import ArgumentParser
import Support

struct SettingsCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "settings", abstract: "Show and change exchange-wide settings.",
    discussion: """
      Without a value, each subcommand shows the current setting. Omitted settings are \
      unchanged.
      """,
    subcommands: [
      Show.self, Refuse.self, Serve.self, Limits.self, Discount.self, FeeTiers.self,
      RaiseBehaviour.self,
    ],
    defaultSubcommand: Show.self)

  struct Show: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "show",
      abstract: "Show the behaviour version, disabled features, limits and discount.")
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      try cluster.show(.get("settings"))
    }
  }

  struct Refuse: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "refuse", abstract: "Disable features, or list the disabled ones.",
      discussion: """
        The features are limitOrders, marketOrders, stopOrders, trailingStops, icebergs, \
        peggedOrders, orderLists, cancelReplace, amendments, deposits, withdrawals and \
        transfers. A feature stays disabled until 'exctl settings serve' or --none enables it. \
        Resting orders remain and can always be cancelled.
        """)
    @Argument(help: "The feature names.") var features: [String] = []
    @Flag(help: "Enable all features.") var none = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      if none, !features.isEmpty {
        throw ValidationError("--none cannot be combined with feature names")
      }
    }

    func run() throws {
      if none { return try cluster.setDisabledFeatures([]) }
      guard !features.isEmpty else { return try cluster.showFeatures() }
      try cluster.setDisabledFeatures(try cluster.read("refused", of: "settings").texts + features)
    }
  }

  struct Serve: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "serve", abstract: "Enable features again, or list the enabled ones.",
      discussion: "See 'exctl settings refuse' for the feature names.")
    @Argument(help: "The feature names.") var features: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard !features.isEmpty else { return try cluster.showFeatures() }
      let disabled = try cluster.read("refused", of: "settings").texts
      let known = try cluster.read("served", of: "settings").texts + disabled
      if let unknown = features.first(where: { !known.contains($0) }) {
        throw CtlFailure(
          "unknown feature '\(unknown)'; expected one of \(known.joined(separator: ", "))")
      }
      try cluster.setDisabledFeatures(disabled.filter { !features.contains($0) })
    }
  }

  struct Limits: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "limits",
      abstract: "Show or set the open order limits per account, across all symbols.",
      discussion: "Omitted limits are unchanged. 0 means no limit.")
    @Option(help: "The maximum open orders.") var maxOrders: UInt32?
    @Option(help: "The maximum open stop and take-profit orders.") var maxAlgoOrders: UInt32?
    @Option(help: "The maximum open iceberg orders.") var maxIcebergOrders: UInt32?
    @Option(help: "The maximum open order lists.") var maxOrderLists: UInt32?
    @Flag(help: "Remove all limits except those set in this command.") var none = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      let named = [
        ("maxOrders", maxOrders), ("maxAlgoOrders", maxAlgoOrders),
        ("maxIcebergOrders", maxIcebergOrders), ("maxOrderLists", maxOrderLists),
      ]
      guard none || named.contains(where: { $0.1 != nil }) else {
        return try cluster.show(current: "settings") { $0["limits"] ?? .null }
      }
      let now = none ? JSONValue.null : try cluster.read("limits", of: "settings")
      try cluster.show(.post("limits") { now.write(with: named, to: &$0) })
    }
  }

  struct Discount: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "discount",
      abstract:
        "Show or set the asset in which commission can be paid at a discount.",
      discussion:
        "Enable the discount with 'exctl symbol discount' and 'exctl account discount'.")
    @Argument(help: "The discount asset, for example BNB.") var asset: String?
    @Option(help: "The multiplier for the standard commission, for example 0.75.")
    var factor: String?
    @Flag(help: "Remove the discount.") var none = false
    @OptionGroup var cluster: ClusterOptions

    func validate() throws {
      guard (asset == nil) == (factor == nil) else {
        throw ValidationError("specify both an asset and --factor")
      }
      if none, asset != nil { throw ValidationError("--none cannot be combined with an asset") }
    }

    func run() throws {
      guard none || asset != nil else {
        return try cluster.show(current: "settings") { $0["discount"] ?? .null }
      }
      try cluster.show(
        .post("discount") { w in
          w.key("asset")
          if let asset { w.string(asset) } else { w.null() }
          if let factor { w.field("factor", factor) }
        })
    }
  }

  struct RaiseBehaviour: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "behaviour",
      abstract:
        "Show or raise the behaviour version. It cannot be lowered.",
      discussion: """
        The cluster raises the version by itself, 24 hours after the last voter was upgraded. This \
        command raises it sooner. That ends the rollback, and stops the backups, connectors and other \
        clients that 'exctl status' names. It first checks that every node in --admin-urls supports the \
        version. The leader also rejects the change if a member has not reported support for it.
        """)
    @Argument(help: "The new version. Omit it to show the current one.") var version: UInt32?
    @Flag(help: "Skip the check of the nodes in --admin-urls.") var force = false
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      guard let version else {
        return try cluster.show(current: "settings") {
          $0.picking(["level": "level", "newestLevel": "newestLevel"])
        }
      }
      if !force { try check(version) }
      try cluster.show(.post("behaviour") { $0.field("level", version) })
    }

    private func check(_ version: UInt32) throws {
      let client = try cluster.client()
      for url in client.urls {
        let status = try client.query(.get("status"), at: url).get()
        guard let newest = status["newestLevel"]?.integer, newest >= Int64(version) else {
          let id = status["id"]?.integer.map { "node \($0)" } ?? "this node"
          throw CtlFailure(
            """
            \(url): \(id) does not support behaviour version \(version), so nothing was \
            changed; upgrade it first
            """
          )
        }
      }
    }
  }
}

extension ClusterOptions {
  fileprivate func showFeatures() throws {
    try show(current: "settings") { $0.picking(["refused": "refused", "served": "served"]) }
  }

  /// Replaces the list of disabled features.
  fileprivate func setDisabledFeatures(_ features: [String]) throws {
    try show(
      .post("features") { w in
        w.key("refused")
        w.array { w in for feature in features { w.string(feature) } }
      })
  }
}
