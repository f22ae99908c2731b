// SymbolTable: assets and symbols, with each symbol's counters, bid and ask ladders, and recent
// prices.
//
// Assets and symbols are numbered from 1 without gaps, and a symbol's index is its id minus 1.
// Invariants: ids are never reused. Names are unique. Dictionaries are never iterated.
// Not here: orders and levels (Book), filter checks (Schema's SymbolFilters+Checks).

import Schema
import Wire

/// A symbol's position in `SymbolTable`. Rows and events use its `SymbolID` instead.
typealias SymbolIndex = SlabIndex<SymbolState>

/// The fields of a symbol that are needed to validate and match orders.
struct SymbolState {
  let id: SymbolID
  let base: AssetID
  let quote: AssetID
  /// The number of units in one whole base asset: 10^scale.
  let baseUnit: Int64
  let quoteUnit: Int64
  let makerRate: Int64
  let takerRate: Int64
  var filters: SymbolFilters
  /// The cached value of `filters.rules.hasOptionalRules`.
  var hasRules = false
  /// Whether the symbol has a `PriceAnchor`.
  var isProtected = false
  var status: SymbolStatus
  var selfTrade = SelfTradeRules.all
  var offersDiscount = false
  /// Whether the fee schedule covers the symbol.
  var usesTiers = false
  /// The number of untriggered orders and queued activations.
  var waitingOrders: Int32 = 0
  var counters = SymbolCounters()
  var countersTag = RowTag()
  var bids = Ladder()
  var asks = Ladder()
  /// The index of the first of the symbol's `filters.averagePriceMinutes` price buckets.
  var buckets: Int32
}

/// The table of all assets and symbols.
struct SymbolTable: ~Copyable {
  static let assetsMax = 10_000
  static let symbolsMax = 10_000
  static let minute: Int64 = 60_000_000

  var states = Slab<SymbolState>(capacity: 8)
  /// The indexes of symbols whose counters changed since their rows were written.
  private(set) var dirtyCounters = List<SymbolIndex>()
  private(set) var buckets: [PriceBucket] = []
  /// Each bucket's symbol and its position among that symbol's buckets.
  private(set) var bucketOwners: [(symbol: SymbolIndex, number: UInt32)] = []
  private(set) var dirtyBuckets = List<Int32>()
  private(set) var assets: [AssetInfo] = []
  private(set) var infos: [SymbolInfo] = []
  /// The orders that wait for each symbol's call auction.
  var calls: [CallBook] = []
  var marks: [Mark] = []
  /// The symbols whose marks differ from their market prices, in ascending order.
  var lagging: [SymbolIndex] = []
  var anchors = AnchorTable()
  /// The symbols that have a call or a delisting time, in ascending order.
  private(set) var scheduled: [SymbolIndex] = []
  /// The earliest `deadline(of:)` of all symbols.
  private(set) var deadline = Int64.max
  /// The ids that each unfinished delisting has still to visit. This is a cache, and has no rows.
  var expiring: [SymbolIndex: [OrderID]] = [:]
  private var orderMaxes: [Int64] = []
  /// Whether a MAX_ASSET limit has been set for any asset.
  private(set) var hasOrderMaxes = false
  /// The result of `lowestMinNotional` for each asset. It is derived from the symbols, and has no rows.
  private var lowestMinNotionals: [Int64] = []
  private var assetByName: [String: Int] = [:]
  private var symbolByName: [String: Int] = [:]

  /// Returns the index of a symbol, or `nil`.
  @inline(__always)
  func index(of id: SymbolID) -> SymbolIndex? {
    id.value >= 1 && id.value <= UInt32(states.count) ? SymbolIndex(Int32(id.value - 1)) : nil
  }

  /// Computes a symbol's id from its index. Symbols are numbered without gaps.
  @inline(__always)
  static func id(_ index: SymbolIndex) -> SymbolID { SymbolID(UInt32(index.value) + 1) }

  func asset(_ id: AssetID) -> AssetInfo? {
    id.value >= 1 && id.value <= UInt32(assets.count) ? assets[Int(id.value) - 1] : nil
  }

  func asset(named name: String) -> AssetInfo? { assetByName[name].map { assets[$0] } }
  func symbol(named name: String) -> SymbolInfo? { symbolByName[name].map { infos[$0] } }

  /// The ids of the next asset and symbol.
  var nextAsset: AssetID { AssetID(UInt32(assets.count) + 1) }
  var nextSymbol: SymbolID { SymbolID(UInt32(infos.count) + 1) }

  mutating func add(_ asset: AssetInfo) {
    precondition(asset.id == nextAsset, "asset ids must be consecutive")
    assetByName[asset.name] = assets.count
    assets.append(asset)
    orderMaxes.append(asset.orderMax)
    lowestMinNotionals.append(0)
    if asset.orderMax > 0 { hasOrderMaxes = true }
  }

  /// Returns the asset's MAX_ASSET limit, or 0 if it has none.
  @inline(__always)
  func orderMax(_ asset: AssetID) -> Int64 { orderMaxes[Int(asset.value) - 1] }

  /// Returns the lowest positive `minNotional` of the symbols with this quote asset, or 0 if none has one.
  @inline(__always)
  func lowestMinNotional(_ quote: AssetID) -> Int64 { lowestMinNotionals[Int(quote.value) - 1] }

  private mutating func includeMinNotional(of info: SymbolInfo) {
    let (new, old) = (info.filters.minNotional, lowestMinNotional(info.quote))
    if new > 0, old == 0 || new < old { lowestMinNotionals[Int(info.quote.value) - 1] = new }
  }

  func assetLimits(_ index: SymbolIndex) -> AssetLimits {
    AssetLimits(base: orderMax(states[index].base), quote: orderMax(states[index].quote))
  }

  mutating func setOrderMax(_ asset: AssetID, _ most: Int64) {
    orderMaxes[Int(asset.value) - 1] = most
    if most > 0 { hasOrderMaxes = true }
    assets[Int(asset.value) - 1].orderMax = most
  }

  /// Adds a symbol whose assets exist and whose definition is valid.
  mutating func add(_ info: SymbolInfo) {
    precondition(info.id == nextSymbol, "symbol ids must be consecutive")
    guard let base = asset(info.base), let quote = asset(info.quote) else {
      preconditionFailure("an asset of the symbol does not exist")
    }
    symbolByName[info.name] = infos.count
    infos.append(info)
    includeMinNotional(of: info)
    let state = SymbolState(
      id: info.id, base: info.base, quote: info.quote,
      baseUnit: Amounts.unit(scale: base.scale), quoteUnit: Amounts.unit(scale: quote.scale),
      makerRate: info.makerRate,
      takerRate: info.takerRate, filters: info.filters, status: info.status,
      selfTrade: info.selfTrade, buckets: Int32(buckets.count))
    let index = SymbolIndex(states.allocate(state))
    states[index].hasRules = info.filters.rules.hasOptionalRules
    states[index].offersDiscount = info.offersDiscount
    for number in 0..<info.filters.averagePriceMinutes {
      buckets.append(PriceBucket())
      bucketOwners.append((index, number))
    }
    calls.append(CallBook())
    marks.append(Mark())
    anchors.addSymbol()
    reschedule(index)
  }

  func hasOpenOrders(_ index: SymbolIndex) -> Bool {
    // A pending leg has a first leg in the book or the call, or its list counts as waiting.
    states[index].bids.count + states[index].asks.count + states[index].waitingOrders > 0
      || calls[Int(index)].count > 0
  }

  mutating func setFilters(_ index: SymbolIndex, _ filters: SymbolFilters) {
    let (old, quote) = (states[index].filters.minNotional, states[index].quote)
    states[index].filters = filters
    states[index].hasRules = filters.rules.hasOptionalRules
    infos[Int(index)].filters = filters
    guard filters.minNotional != old else { return }
    lowestMinNotionals[Int(quote.value) - 1] = 0
    for info in infos where info.quote == quote { includeMinNotional(of: info) }
  }

  mutating func setStatus(_ index: SymbolIndex, _ status: SymbolStatus) {
    states[index].status = status
    infos[Int(index)].status = status
  }

  mutating func setSelfTrade(_ index: SymbolIndex, _ rules: SelfTradeRules) {
    infos[Int(index)].selfTrade = rules
    states[index].selfTrade = rules
  }

  mutating func setDiscount(_ index: SymbolIndex, _ isOffered: Bool) {
    infos[Int(index)].offersDiscount = isOffered
    states[index].offersDiscount = isOffered
  }

  @inline(__always)
  mutating func markCounters(_ index: SymbolIndex) {
    if !states[index].countersTag.dirty {
      states[index].countersTag.dirty = true
      dirtyCounters.append(index)
    }
  }

  /// Marks a symbol's counter row as written.
  mutating func cleanCounters(_ index: SymbolIndex, hash: UInt128) {
    states[index].countersTag.dirty = false
    states[index].countersTag.hash = hash
  }

  mutating func cleanBucket(_ bucket: Int32, hash: UInt128) {
    buckets[Int(bucket)].hash.dirty = false
    buckets[Int(bucket)].hash.hash = hash
  }

  mutating func forgetDirty() {
    dirtyCounters.removeAll()
    dirtyBuckets.removeAll()
  }

  mutating func load(_ index: SymbolIndex, _ counters: SymbolCounters, _ mark: Mark, hash: UInt128)
  {
    (states[index].counters, marks[Int(index)]) = (counters, mark)
    if mark.isLagging { lagging.append(index) }
    states[index].countersTag.hash = hash
  }

  mutating func load(_ index: SymbolIndex, number: UInt32, _ bucket: PriceBucket, hash: UInt128) {
    var bucket = bucket
    bucket.hash.hash = hash
    buckets[Int(states[index].buckets) + Int(number)] = bucket
  }
}

// MARK: Schedules
extension SymbolTable {
  subscript(schedule index: SymbolIndex) -> MarketSchedule {
    get { infos[Int(index)].schedule }
    set {
      infos[Int(index)].schedule = newValue
      reschedule(index)
    }
  }

  /// Returns the time of the symbol's delisting, planned call or next indication, whichever is first.
  func deadline(of index: SymbolIndex) -> Int64 {
    let schedule = self[schedule: index]
    let nextSecond = calls[Int(index)].indication.map { ($0.time / 1_000_000 + 1) * 1_000_000 }
    return min(
      schedule.delistsAt == 0 ? .max : schedule.delistsAt,
      nextSecond ?? schedule.auction?.begins ?? .max)
  }

  /// Updates `scheduled` and `deadline` after a change to the symbol. O(scheduled symbols).
  mutating func reschedule(_ index: SymbolIndex) {
    scheduled.removeAll { $0 == index }
    if deadline(of: index) != .max {
      scheduled.insert(index, at: scheduled.partitionPoint { $0 < index })
    }
    deadline = scheduled.reduce(.max) { min($0, deadline(of: $1)) }
  }
}

// MARK: Average price
extension SymbolTable {
  /// Discards the last price, the mark and the average price. The caller publishes the symbol.
  mutating func restartPrices(_ index: SymbolIndex) {
    self[schedule: index].firstPricedTrade = states[index].counters.nextTrade
    states[index].counters.lastPrice = 0
    changeMark(index) { $0.restart(at: 0) }
    let first = Int(states[index].buckets)
    for at in first..<first + Int(states[index].filters.averagePriceMinutes)
    where buckets[at].base > 0 {
      buckets[at].clear()
      markBucket(at)
    }
  }

  @inline(__always)
  private mutating func markBucket(_ at: Int) {
    guard !buckets[at].hash.dirty else { return }
    buckets[at].hash.dirty = true
    dirtyBuckets.append(Int32(at))
  }

  /// Records a trade at `stamp` for the symbol's average price.
  @inline(__always)
  mutating func recordTrade(
    _ index: SymbolIndex, price: Int64, base: Int64, quote: Int64, stamp: Int64, behaviour: UInt32
  ) {
    states[index].counters.lastPrice = price
    let width = states[index].filters.averagePriceMinutes
    guard width > 0 else { return }
    let minute = stamp / Self.minute
    // Timestamps before 1970 share one bucket. They do not occur in practice.
    let bucket = states[index].buckets + Int32(max(0, minute) % Int64(width))
    let at = Int(bucket)
    if buckets[at].minute != minute {
      buckets[at].minute = minute
      buckets[at].clear()
    }
    let isFirst = buckets[at].base == 0
    if behaviour >= Behaviour.fairRounding, isFirst || buckets[at].high > 0 {
      buckets[at].high = max(buckets[at].high, price)
    }
    if behaviour >= Behaviour.takerRounding {
      buckets[at].low = isFirst ? price : min(buckets[at].low, price)
    }
    buckets[at].quote += UInt128(UInt64(quote))
    buckets[at].base += UInt128(UInt64(base))
    markBucket(at)
  }

  /// Returns the volume-weighted average price over `averagePriceMinutes`, or the last price if
  /// that window has no trades. Returns `nil` before the first trade since the symbol was listed.
  func referencePrice(_ index: SymbolIndex, at stamp: Int64) -> Int64? {
    let last = states[index].counters.lastPrice
    return last > 0 ? averagePrice(index, at: stamp) ?? last : nil
  }

  /// Returns the volume-weighted average price over `averagePriceMinutes`, or `nil` if that window has no trades.
  func averagePrice(_ index: SymbolIndex, at stamp: Int64) -> Int64? {
    let width = Int64(states[index].filters.averagePriceMinutes)
    let minute = stamp / Self.minute
    var quote: UInt128 = 0
    var base: UInt128 = 0
    var (low, high): (Int64, Int64) = (.max, 0)
    for i in 0..<Int(width) {
      let bucket = buckets[Int(states[index].buckets) + i]
      let (age, overflow) = minute.subtractingReportingOverflow(bucket.minute)
      if overflow || age < 0 || age >= width { continue }
      quote &+= bucket.quote
      base &+= bucket.base
      guard bucket.base > 0 else { continue }
      (low, high) = (min(low, bucket.low), max(high, bucket.high == 0 ? .max : bucket.high))
    }
    let unit = UInt128(UInt64(states[index].baseUnit))
    let (product, overflow) = quote.multipliedReportingOverflow(by: unit)
    guard base > 0 else { return nil }
    guard !overflow, let price = Int64(exactly: product / base) else {
      return states[index].counters.lastPrice
    }
    // The rounding of tiny fills must not move the average beyond every trade.
    return min(max(price, low), high)
  }

  /// Returns the calendar minutes since the last trade, or `nil` if the symbol has no price
  /// buckets.
  func priceAge(_ index: SymbolIndex, at stamp: Int64) -> Int64? {
    let first = Int(states[index].buckets)
    let width = Int(states[index].filters.averagePriceMinutes)
    guard let last = buckets[first..<first + width].lazy.map(\.minute).max() else { return nil }
    let (age, overflow) = (stamp / Self.minute).subtractingReportingOverflow(last)
    return overflow ? .max : age
  }
}
