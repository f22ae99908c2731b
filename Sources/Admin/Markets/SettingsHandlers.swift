// SettingsHandlers: admin routes for exchange-wide settings: the behaviour version, feature switches,
// limits and the discount asset.
//
// A POST to `features` or `limits` replaces the whole set, regardless of its previous values.
// Not here: per-symbol settings (SymbolHandlers), enforcement (Engine).

import Gateway
import Market
import Schema
import Support

extension Features {
  /// The features' names in the admin API, in bit order.
  static let named: [(name: String, feature: Features)] = [
    ("limitOrders", .limitOrders), ("marketOrders", .marketOrders), ("stopOrders", .stopOrders),
    ("trailingStops", .trailingStops), ("icebergs", .icebergs), ("peggedOrders", .peggedOrders),
    ("orderLists", .orderLists), ("cancelReplace", .cancelReplace), ("amendments", .amendments),
    ("deposits", .deposits), ("withdrawals", .withdrawals), ("transfers", .transfers),
  ]

  var names: [String] { Self.named.filter { contains($0.feature) }.map(\.name) }
}

/// The routes for exchange-wide settings.
struct SettingsHandlers: AdminHandlers {
  let context: AdminContext

  // MARK: Reads

  /// Returns the exchange-wide settings as
  /// `{level, newestLevel, refused, served, limits, discount}`.
  func showSettings() throws(AdminRequestError) -> Action {
    let newestBehaviour = context.status.newestBehaviour
    return .read(linearizable: true) { model in
      guard let settings = try? model.settings() else { return AdminResponse.unreadable }
      return AdminResponse.at(
        model.appliedIndex,
        .json { w in
          w.object { w in
            w.field("level", settings.behaviour)
            w.field("newestLevel", newestBehaviour)
            Self.write(settings, model.catalog, to: &w)
          }
        })
    }
  }

  // MARK: Writes

  /// Raises the behaviour version to `{level}`.
  func raiseBehaviour() throws(AdminRequestError) -> Action {
    let level = try context.readBody { fields throws(AdminFailure) in
      try fields.integer("level", in: 1...Int64(UInt32.max))
    }
    guard !context.request.isExposed || level < Behaviour.adminTLS else {
      throw .failure(
        AdminFailure(
          409,
          "behaviour version \(level) would lock out this client, which comes from another machine without TLS; "
            + "set admin-tls-certificate on the nodes, and give all clients https URLs first",
          code: "tls"))
    }
    return context.write(.setBehaviour(SetBehaviour(version: UInt32(level)))) { _, w in
      w.field("level", level)
    }
  }

  /// Disables the features in `{refused: [names]}` and enables all others. Returns `{refused,
  /// served}`.
  func setFeatures() throws(AdminRequestError) -> Action {
    let disabled = try context.readBody { fields throws(AdminFailure) in
      guard let names = try fields.optionalElements("refused") else {
        throw fields.missing("refused")
      }
      var disabled: Features = []
      for name in names {
        guard let feature = Features.named.first(where: { .string($0.name) == name }) else {
          let known = Features.named.map(\.name).joined(separator: ", ")
          throw fields.invalid("refused", "may contain only \(known)")
        }
        disabled.insert(feature.feature)
      }
      return disabled
    }
    return context.write(.setFeatures(disabled)) { _, w in Self.write(disabled: disabled, to: &w) }
  }

  /// Sets `{maxOrders?, maxAlgoOrders?, maxIcebergOrders?, maxOrderLists?}`. Omitted limits are
  /// disabled.
  func setExchangeLimits() throws(AdminRequestError) -> Action {
    let limits = try context.readBody { fields throws(AdminFailure) in
      let range = 0...Int64(UInt32.max)
      func count(_ name: String) throws(AdminFailure) -> UInt32 {
        UInt32(try fields.optionalInteger(name, in: range) ?? 0)
      }
      return ExchangeLimits(
        maxOrders: try count("maxOrders"), maxAlgoOrders: try count("maxAlgoOrders"),
        maxIcebergOrders: try count("maxIcebergOrders"),
        maxOrderLists: try count("maxOrderLists"))
    }
    return context.write(.setExchangeLimits(limits)) { _, w in Self.write(limits, to: &w) }
  }

  /// Sets the commission discount from `{asset, factor}`. `{asset: null}` removes it.
  func setDiscount() throws(AdminRequestError) -> Action {
    let (name, factor) = try context.readBody { fields throws(AdminFailure) in
      guard let name = try fields.optionalText("asset") else {
        _ = fields.value("factor")
        return (String?.none, Int64(0))
      }
      return (name, try SymbolDefinition.factor(&fields))
    }
    var discount = DiscountSettings.none
    if let name { discount = DiscountSettings(asset: try context.asset(name).id, factor: factor) }
    return context.write(.setDiscount(discount)) { _, w in Self.write(name, factor, to: &w) }
  }

  /// Sets the maximum amount of the asset per order from `{orderMax}`. "0" means no limit.
  func setAssetLimit(_ name: String) throws(AdminRequestError) -> Action {
    let asset = try context.asset(name)
    let maximum = try context.readBody { fields throws(AdminFailure) in
      try fields.amount("orderMax", in: context.catalog.unit(of: asset))
    }
    return context.write(.setAssetLimit(SetAssetLimit(asset: asset.id, orderMax: maximum))) {
      _, w in
      w.field("name", asset.name)
      w.field("orderMax", decimal: maximum, scale: Int(asset.scale))
    }
  }

  // MARK: Writing

  /// Writes every setting except the behaviour version.
  static func write(_ settings: ExchangeSettings, _ catalog: Catalog, to w: inout JSONWriter) {
    write(disabled: settings.disabledFeatures, to: &w)
    w.key("limits")
    w.object { write(settings.limits, to: &$0) }
    w.key("discount")
    let asset = catalog.asset(settings.discount.asset)?.name
    w.object { write(asset, settings.discount.factor, to: &$0) }
  }

  private static func write(disabled: Features, to w: inout JSONWriter) {
    for (member, features) in [
      ("refused" as StaticString, disabled), ("served", Features.all.subtracting(disabled)),
    ] {
      w.key(member)
      w.array { w in for name in features.names { w.string(name) } }
    }
  }

  private static func write(_ limits: ExchangeLimits, to w: inout JSONWriter) {
    w.field("maxOrders", limits.maxOrders)
    w.field("maxAlgoOrders", limits.maxAlgoOrders)
    w.field("maxIcebergOrders", limits.maxIcebergOrders)
    w.field("maxOrderLists", limits.maxOrderLists)
  }

  static func write(_ asset: String?, _ factor: Int64, to w: inout JSONWriter) {
    w.key("asset")
    if let asset { w.string(asset) } else { w.null() }
    w.field("factor", decimal: factor, scale: 8)
  }
}
