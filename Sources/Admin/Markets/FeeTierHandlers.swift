// FeeTierHandlers: admin routes for the fee schedule and for an account's tier and volume.
//
// A POST replaces the whole schedule.
// Not here: rates per symbol and account (SymbolHandlers), the rules (Schema's FeeSchedule).

import Gateway
import Market
import Schema
import Support

/// The routes for fee tiers.
struct FeeTierHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{asset, days, symbols, tiers, allSymbols, exceptSymbols}`.
  func showSchedule() throws(AdminRequestError) -> Action {
    .reading { model in
      let schedule = try model.feeSchedule()
      return AdminResponse.at(
        model.appliedIndex, .json { $0.object { Self.write(schedule, model.catalog, to: &$0) } })
    }
  }

  /// Returns the schedule with the account's tier and volumes.
  func showStanding(_ name: String) throws(AdminRequestError) -> Action {
    let (account, time) = (try context.account(name), context.time)
    return .reading { model in
      let standing = try model.feeStanding(account.id, at: time)
      return AdminResponse.at(
        model.appliedIndex,
        .json { w in
          w.object { w in
            w.field("account", account.name)
            FeeTierJSON.write(standing, model.catalog, to: &w)
          }
        })
    }
  }

  /// Sets the schedule from `{asset, tiers: [{volume, maker, taker}], symbols?, exceptSymbols?}`.
  /// Without `symbols`, all symbols except `exceptSymbols` use it. `{none: true}` removes it.
  func setSchedule() throws(AdminRequestError) -> Action {
    var schedule = FeeSchedule.none
    if let draft = try context.readBody(Draft.read) {
      let asset = try context.asset(PlainText.trimmed(draft.asset))
      var ids: Set<SymbolID> = []
      for name in draft.symbols { ids.insert(try context.symbol(PlainText.trimmed(name)).id) }
      do throws(AdminFailure) {
        schedule = FeeSchedule(
          asset: asset.id, tiers: try Self.tiers(draft.tiers, in: context.catalog.unit(of: asset)),
          symbols: ids.sorted(), isExclusion: draft.isExclusion)
      } catch {
        throw .failure(error)
      }
    }
    if let problem = schedule.problem { throw .failure(AdminFailure(400, problem)) }
    return context.write(.setFeeSchedule(schedule)) { [schedule, catalog = context.catalog] _, w in
      Self.write(schedule, catalog, to: &w)
    }
  }

  /// Writes the public fields, and those that say how the symbols were chosen.
  static func write(_ schedule: FeeSchedule, _ catalog: Catalog, to w: inout JSONWriter) {
    FeeTierJSON.write(schedule, catalog, to: &w)
    w.field("allSymbols", schedule.isExclusion)
    w.key("exceptSymbols")
    w.array { w in
      for id in schedule.symbols where schedule.isExclusion {
        w.string(catalog.symbol(id)?.name ?? "")
      }
    }
  }

  // MARK: Parsing

  /// A request whose names are not resolved yet.
  private struct Draft {
    var asset: String
    var tiers: [JSONValue]
    var symbols: [String]
    var isExclusion: Bool

    /// Returns `nil` for a request to remove the schedule.
    static func read(_ fields: inout AdminFields) throws(AdminFailure) -> Draft? {
      if try fields.optionalFlag("none") ?? false { return nil }
      let asset = try fields.text("asset")
      guard let tiers = try fields.optionalElements("tiers") else { throw fields.missing("tiers") }
      let only = try fields.optionalElements("symbols")
      let except = try fields.optionalElements("exceptSymbols")
      guard only == nil || except == nil else {
        throw fields.invalid("symbols", "cannot be combined with exceptSymbols")
      }
      let values = only ?? except ?? []
      let names = values.compactMap(\.text)
      guard names.count == values.count else {
        throw fields.invalid(only == nil ? "exceptSymbols" : "symbols", "must contain only names")
      }
      return Draft(asset: asset, tiers: tiers, symbols: names, isExclusion: only == nil)
    }
  }

  private static func tiers(_ values: [JSONValue], in unit: AmountUnit) throws(AdminFailure)
    -> [FeeTier]
  {
    var tiers: [FeeTier] = []
    for (position, value) in values.enumerated() {
      var fields = try AdminFields(value, prefix: "tiers[\(position)].")
      tiers.append(
        FeeTier(
          volume: try fields.amount("volume", in: unit),
          maker: try makerRate(&fields, prefix: "tiers[\(position)]."),
          taker: try fields.fraction("taker", scale: 8)))
      try fields.finish()
    }
    return tiers
  }

  /// Reads `maker`, the only amount in the admin API that may be negative.
  private static func makerRate(
    _ fields: inout AdminFields, prefix: String
  ) throws(AdminFailure) -> Int64 {
    var value = fields.value("maker") ?? .null
    var sign: Int64 = 1
    switch value {
    case .string(let text), .number(let text):
      let trimmed = PlainText.trimmed(text)
      if trimmed.hasPrefix("-") { (sign, value) = (-1, .string(String(trimmed.dropFirst()))) }
    default: break
    }
    var unsigned = try AdminFields(.object([.init(name: "maker", value: value)]), prefix: prefix)
    return sign * (try unsigned.fraction("maker", scale: 8))
  }
}
