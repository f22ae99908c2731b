// FeeSchedule: commission rates by 30-day trading volume, with maker rebates.
//
// An account's tier is a function of the schedule and of its volume on complete days. The engine and
// the read model both use these functions, so reported rates equal charged rates.
// Not here: counting volume and paying rebates (Engine's FeeTiers), volumes and rows (TradingVolume).

import Wire

/// The standard commission of accounts that have reached a trading volume.
public struct FeeTier: Hashable, Sendable {
  /// The minimum 30-day volume, in units of the schedule's asset.
  public var volume: Int64
  /// The maker rate in units of 10^-8. A negative rate is a rebate.
  public var maker: Int64
  /// The taker rate in units of 10^-8.
  public var taker: Int64

  public init(volume: Int64, maker: Int64, taker: Int64) {
    self.volume = volume
    self.maker = maker
    self.taker = taker
  }
}

extension FeeTier: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(volume: c.field(v?.volume), maker: c.field(v?.maker), taker: c.field(v?.taker))
  }
}

/// The fee tiers and the symbols that use them.
public struct FeeSchedule: Hashable, Sendable {
  /// The valuation asset, in which volume is counted.
  public var asset: AssetID
  /// The tiers in order of volume. Accounts below the first tier have none.
  public var tiers: [FeeTier]
  /// The symbols that use the tiers or, if `isExclusion` is set, those that do not. In id order.
  public var symbols: [SymbolID]
  /// Whether all symbols except `symbols` use the tiers, including those listed later.
  public var isExclusion: Bool

  public static let tiersMax = 16
  /// The most symbols that a schedule can name. With more, its audit record could be truncated.
  public static let symbolsMax = 32

  /// No tiers.
  public static let none = FeeSchedule(asset: AssetID(0), tiers: [], isExclusion: false)

  public init(asset: AssetID, tiers: [FeeTier], symbols: [SymbolID] = [], isExclusion: Bool = true)
  {
    self.asset = asset
    self.tiers = tiers
    self.symbols = symbols
    self.isExclusion = isExclusion
  }

  /// Returns whether orders on the symbol pay tier rates.
  public func covers(_ symbol: SymbolID) -> Bool { symbols.contains(symbol) != isExclusion }

  /// Returns the position of the highest tier that `volume` reaches, or `nil` if it reaches none.
  public func position(for volume: Int64) -> Int? { tiers.lastIndex { $0.volume <= volume } }

  /// The reason why the schedule is invalid, or `nil`. Messages number the tiers from 1.
  public var problem: String? {
    if self == .none { return nil }
    guard (1...Self.tiersMax).contains(tiers.count) else {
      return "a schedule needs 1 to \(Self.tiersMax) tiers, not \(tiers.count)"
    }
    guard symbols.count <= Self.symbolsMax else {
      return "a schedule can name at most \(Self.symbolsMax) symbols, not \(symbols.count)"
    }
    guard zip(symbols, symbols.dropFirst()).allSatisfy({ $0.value < $1.value }) else {
      return "the symbols must be distinct and in id order"
    }
    for (position, tier) in tiers.enumerated() {
      let name = "tier \(position + 1)"
      guard (0...Amounts.amountMax).contains(tier.volume) else {
        return "the volume of \(name) is out of range"
      }
      guard position == 0 || tiers[position - 1].volume < tier.volume else {
        return "the volume of \(name) must be higher than that of tier \(position)"
      }
      guard (0...Amounts.rateMax).contains(tier.taker) else {
        return "the taker rate of \(name) must be from 0 to 0.1"
      }
      guard tier.maker <= Amounts.rateMax else {
        return "the maker rate of \(name) must not exceed 0.1"
      }
    }
    let lowest = tiers.map(\.taker).min() ?? 0
    return tiers.firstIndex { $0.maker < -lowest }.map {
      "the rebate of tier \($0 + 1) must not exceed the lowest taker rate, "
        + CommandFields.decimal(lowest, scale: 8)
    }
  }
}

extension FeeSchedule: AdminCommand {
  var privilege: Privilege { .setCommission }
  var behaviour: UInt32 { Behaviour.feeTiers }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      asset: c.field(v?.asset), tiers: c.list(v?.tiers, countMax: tiersMax),
      symbols: c.list(v?.symbols, countMax: symbolsMax), isExclusion: c.field(v?.isExclusion))
  }

  func describe(in fields: inout CommandFields) {
    guard self != .none else { return fields.add("none", true) }
    // A proposal is described before it is validated, so any number may be negative.
    func text(_ units: Int64, _ scale: Int) -> String {
      (units < 0 ? "-" : "") + CommandFields.decimal(Int64(clamping: units.magnitude), scale: scale)
    }
    fields.add(asset: asset)
    let scale = fields.scale(asset)
    for (position, tier) in tiers.enumerated() {
      fields.add(
        "tier\(position + 1)",
        "volume:\(text(tier.volume, scale)),maker:\(text(tier.maker, 8)),taker:\(text(tier.taker, 8))"
      )
    }
    let names = symbols.map { fields.name(of: $0) }.joined(separator: ",")
    fields.add("symbols", isExclusion ? "all" : symbols.isEmpty ? "none" : names)
    if isExclusion { fields.add(optional: "exceptSymbols", names) }
  }
}

extension Commission {
  /// Returns these rates with the standard component replaced by the tier's, if there is a tier.
  /// The tier's rates are lowered as far as needed to keep each total within `Amounts.rateMax`.
  public func applying(_ tier: FeeTier?) -> Commission {
    guard let tier else { return self }
    var result = Commission(standard: .none, tax: tax, special: special)
    let (buy, sell) = (result.rates(.buy), result.rates(.sell))
    result.standard.maker = min(tier.maker, Amounts.rateMax - max(buy.maker, sell.maker))
    result.standard.taker = min(tier.taker, Amounts.rateMax - max(buy.taker, sell.taker))
    return result
  }
}
