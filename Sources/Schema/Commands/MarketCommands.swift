// MarketCommands: operator commands that reconfigure a running exchange.
//
// Not here: encoding (CommandCodec+Admin), execution (Exchange+Settings).

/// Replaces the filters of a symbol. Resting orders are unaffected.
///
/// The book is indexed by tick and step size, so these can change only before the symbol's first
/// order, and only from `Behaviour.symbolCorrections` on. `averagePriceMinutes` never changes.
public struct SetSymbolFilters: Hashable, Sendable {
  public var symbol: SymbolID
  public var filters: SymbolFilters
  public init(symbol: SymbolID, filters: SymbolFilters) {
    self.symbol = symbol
    self.filters = filters
  }
}

/// Sets the MAX_ASSET filter, the maximum amount of an asset in one order. 0 removes the limit.
public struct SetAssetLimit: Hashable, Sendable {
  public var asset: AssetID
  public var orderMax: Int64
  public init(asset: AssetID, orderMax: Int64) {
    self.asset = asset
    self.orderMax = orderMax
  }
}

/// Raises the behaviour version. Every replica switches at this command's log index.
///
/// The command is rejected if the version is below the current one or unknown to this binary.
/// Before proposing it, the leader must know that every member supports the version.
public struct SetBehaviour: Hashable, Sendable {
  public var version: UInt32
  public init(version: UInt32) { self.version = version }
}
