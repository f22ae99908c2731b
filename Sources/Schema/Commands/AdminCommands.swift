// AdminCommands: what the operator may change of a running exchange, as values.
//
// Not here: their bytes (CommandCodec+Admin), what they do (Exchange+Settings).

/// Replaces the filters of a symbol. Resting orders stay.
///
/// The book is indexed by tick and step size, so these can change only before the symbol's first order, and only from
/// `Behaviour.symbolCorrections` on. `averagePriceMinutes` never changes.
public struct SetSymbolFilters: Hashable, Sendable {
  public var symbol: SymbolID
  public var filters: SymbolFilters
  public init(symbol: SymbolID, filters: SymbolFilters) {
    self.symbol = symbol
    self.filters = filters
  }
}

/// MAX_ASSET: the most of an asset in one order; 0: no bound.
public struct SetAssetLimit: Hashable, Sendable {
  public var asset: AssetID
  public var orderMax: Int64
  public init(asset: AssetID, orderMax: Int64) {
    self.asset = asset
    self.orderMax = orderMax
  }
}

/// Raises the behaviour version. Every replica changes at this command's log index. Refused if it
/// is lower than the present one, or higher than this program knows; the leader must know that
/// every member can apply it before it is proposed.
public struct SetBehaviour: Hashable, Sendable {
  public var version: UInt32
  public init(version: UInt32) { self.version = version }
}
