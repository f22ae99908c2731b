// Catalog: the symbols, assets and commissions that the APIs need to parse a request.
//
// It is a value type, so readers keep a snapshot while the publisher builds the next one.
// Invariants: each list is in id order; the indexes match the lists.
// Not here: accounts and keys (Directory), balances and orders (ReadModel), permission to make
// changes (Engine).

import Schema
import Wire

/// Reference data that is small and rarely changes. Copying is O(1); the first change after a copy
/// is O(n), except for a commission.
public struct Catalog: Sendable {
  fileprivate struct Terms: Comparable {
    var account: AccountID
    var symbol: SymbolID

    static func < (a: Self, b: Self) -> Bool {
      (a.symbol.value, a.account) < (b.symbol.value, b.account)
    }
  }

  fileprivate struct Contents {
    var symbols: [SymbolInfo] = []
    var assets: [AssetInfo] = []
    var networks: [Network] = []
    var symbolAt: [SymbolID: Int] = [:]
    /// The names of `symbols`, which never change.
    var symbolNames = NameIndex()
    var assetNamed: [String: Int] = [:]
    var commissions = SortedMap<Terms, Commission>()
    var discount = DiscountSettings.none
    var behaviour = Behaviour.first
    var disabledFeatures: Features = []
    var restore = Restore.none
    var restoreSteps = RestoreSteps.none
  }

  /// Every request copies the catalog several times, which must cost only one reference.
  private final class Shared: Sendable {
    let contents: Contents
    let directory: Directory

    init(_ contents: Contents, _ directory: Directory) {
      (self.contents, self.directory) = (contents, directory)
    }
  }

  private var shared: Shared

  /// All symbols, in id order.
  public var symbols: [SymbolInfo] { shared.contents.symbols }
  /// All assets, in id order.
  public var assets: [AssetInfo] { shared.contents.assets }
  /// The deposit and withdrawal networks, ordered by asset and name.
  public var networks: [Network] { shared.contents.networks }
  /// Accounts, keys and users. All copies of the catalog share it.
  public var directory: Directory { shared.directory }
  /// The discount asset and its commission factor.
  public var discount: DiscountSettings { shared.contents.discount }
  /// The behaviour version in force.
  public var behaviour: UInt32 { shared.contents.behaviour }
  /// The features that an operator has disabled.
  public var disabledFeatures: Features { shared.contents.disabledFeatures }
  /// The last restore or forced recovery.
  package var restore: Restore { shared.contents.restore }
  /// The open steps of that restore.
  package var restoreSteps: RestoreSteps { shared.contents.restoreSteps }
  /// Whether a restored exchange keeps customers out.
  package var isClosed: Bool { shared.contents.restoreSteps.isClosed }

  /// An empty catalog.
  public init() { shared = Shared(Contents(), Directory(accounts: nil)) }

  /// Loads the definitions from the engine's rows. If `accounts` is given, shares that register
  /// instead of loading accounts and keys. Throws if a row cannot be read or decoded.
  public init(rows: any RowReader, accounts: AccountRegister? = nil) throws {
    var contents = Contents()
    for asset in try rows.collect(prefix: EngineRows.assetPrefix, EngineRows.decodeAsset) {
      guard asset.scale <= Amounts.scaleMax else { throw WireError.invalid("asset row") }
      contents.put(asset: asset)
    }
    for symbol in try rows.collect(prefix: EngineRows.symbolPrefix, EngineRows.decodeSymbol) {
      contents.put(symbol: symbol)
    }
    for entry in try rows.collect(prefix: EngineRows.commissionPrefix, EngineRows.decodeCommission)
    {
      contents.put(entry)
    }
    contents.networks = try rows.collect(prefix: EngineRows.networkPrefix, EngineRows.decodeNetwork)
    if let row = try rows.row(EngineRows.settingsKey) {
      let settings = try EngineRows.decodeSettings(value: row)
      contents.discount = settings.discount
      (contents.behaviour, contents.disabledFeatures) = (
        settings.behaviour, settings.disabledFeatures
      )
    }
    if let row = try rows.row(EngineRows.restoreKey) {
      contents.restore = try EngineRows.decodeRestore(value: row)
    }
    if let row = try rows.row(EngineRows.restoreStepsKey) {
      contents.restoreSteps = try EngineRows.decodeRestoreSteps(value: row)
    }
    shared = Shared(contents, Directory(accounts: accounts))
    try directory.load(rows)
  }

  /// Applies an event. Returns true if existing copies of the catalog are now stale.
  public mutating func fold(_ event: Event) -> Bool {
    switch event {
    case .assetAdded(let asset): change { $0.put(asset: asset) }
    case .symbolChanged(let symbol): change { $0.put(symbol: symbol) }
    case .accountChanged(let account):
      directory.put(account)
      return false
    case .keyChanged(let key):
      directory.put(key)
      return false
    case .users(let event):
      directory.fold(event)
      return false
    case .commissionChanged(let entry): change { $0.put(entry) }
    case .discountChanged(let discount): change { $0.discount = discount }
    case .settingsChanged(let settings):
      change {
        ($0.behaviour, $0.disabledFeatures) = (settings.behaviour, settings.disabledFeatures)
      }
    case .funds(.networkChanged(let network)): change { $0.put(network) }
    case .restored(let restore): change { $0.restore = restore }
    case .funds(.restoreStepsChanged(let steps)): change { $0.restoreSteps = steps }
    default: return false
    }
    return true
  }

  /// Returns whether both are copies of the same version. O(1).
  package func isIdentical(to other: Catalog) -> Bool { shared === other.shared }

  // MARK: Lookups, all O(1)

  /// The symbol with this id.
  public func symbol(_ id: SymbolID) -> SymbolInfo? {
    shared.contents.symbolAt[id].map { symbols[$0] }
  }
  /// The symbol with this name, in upper case as stored.
  public func symbol(named name: String) -> SymbolInfo? {
    var name = name
    return name.withUTF8 { position(ofSymbol: UnsafeRawBufferPointer($0)) }.map { symbols[$0] }
  }
  /// The position in `symbols` of the symbol with this name. Reading it there saves copies of a large value.
  package func position(ofSymbol name: UnsafeRawBufferPointer) -> Int? {
    shared.contents.symbolNames.position(of: name)
  }
  /// The asset with this id.
  public func asset(_ id: AssetID) -> AssetInfo? { assets.asset(id) }
  /// The asset with this name.
  public func asset(named name: String) -> AssetInfo? {
    shared.contents.assetNamed[name].map { assets[$0] }
  }

  /// Returns the asset's network with this name. Without a name, returns its default or only
  /// network.
  public func network(_ asset: AssetID, _ name: String?) -> Network? {
    let known = networks.filter { $0.asset == asset }
    if let name { return known.first { $0.name == name } }
    return known.first { $0.isDefault } ?? (known.count == 1 ? known.first : nil)
  }

  /// Returns the number of decimal places in the symbol's quantities, or 8 if its base asset is unknown.
  public func baseScale(_ symbol: SymbolInfo) -> Int { scale(symbol.base) }
  /// Returns the number of decimal places in the symbol's prices, or 8 if its quote asset is unknown.
  public func quoteScale(_ symbol: SymbolInfo) -> Int { scale(symbol.quote) }

  private func scale(_ id: AssetID) -> Int {
    assets.position(of: id).map { Int(assets[$0].scale) } ?? 8
  }

  /// Returns the MAX_ASSET limits of the symbol's assets.
  package func assetLimits(_ symbol: SymbolInfo) -> AssetLimits {
    AssetLimits(base: asset(symbol.base)?.orderMax ?? 0, quote: asset(symbol.quote)?.orderMax ?? 0)
  }

  /// Returns whether the account has its own rates on the symbol, which replace its fee tier.
  public func hasOwnRates(_ account: AccountID, _ symbol: SymbolID) -> Bool {
    ownRates(account, symbol) != nil
  }

  func ownRates(_ account: AccountID, _ symbol: SymbolID) -> Commission? {
    shared.contents.commissions[Terms(account: account, symbol: symbol)]
  }

  /// The number of commission overrides on all symbols.
  package var commissionCount: Int { shared.contents.commissions.count }

  /// Returns the account's commission rates on the symbol without its fee tier, which
  /// `FeeStanding.commission` adds.
  public func commission(_ account: AccountID, _ symbol: SymbolInfo) -> Commission {
    shared.contents.commissions[Terms(account: account, symbol: symbol.id)]
      ?? shared.contents.commissions[Terms(account: .operator, symbol: symbol.id)]
      ?? Commission(
        standard: CommissionRates(maker: symbol.makerRate, taker: symbol.takerRate))
  }

  /// Returns the symbol's commission overrides in account order. The entry for `.operator` applies
  /// to all accounts without their own.
  public func commissions(of symbol: SymbolID) -> [AccountCommission] {
    var found: [AccountCommission] = []
    shared.contents.commissions.each(from: Terms(account: AccountID(0), symbol: symbol)) {
      terms, rates in
      guard terms.symbol == symbol else { return false }
      found.append(AccountCommission(account: terms.account, symbol: symbol, commission: rates))
      return true
    }
    return found
  }

  /// Returns the account's parent, or the account itself if it has none.
  public func mainAccount(of account: AccountID) -> AccountID {
    let parent = directory.account(account)?.parent ?? .operator
    return parent == .operator ? account : parent
  }

  private mutating func change(_ body: (inout Contents) -> Void) {
    var contents = shared.contents
    let directory = shared.directory
    // Release the arrays, so that they are copied only if another catalog shares them.
    shared = Shared(Contents(), directory)
    body(&contents)
    shared = Shared(contents, directory)
  }
}

extension Catalog.Contents {
  fileprivate mutating func put(_ entry: AccountCommission) {
    let terms = Catalog.Terms(account: entry.account, symbol: entry.symbol)
    if entry.commission == .ended {
      commissions.remove(terms)
    } else {
      commissions.set(terms, entry.commission)
    }
  }

  fileprivate mutating func put(_ network: Network) {
    func isBefore(_ a: Network, _ b: Network) -> Bool { (a.asset, a.name) < (b.asset, b.name) }
    let at = networks.firstIndex { !isBefore($0, network) } ?? networks.count
    let isKnown = at < networks.count && !isBefore(network, networks[at])
    networks.replaceSubrange(at..<(isKnown ? at + 1 : at), with: [network])
  }

  fileprivate mutating func put(asset: AssetInfo) {
    let at = Self.place(asset, at: assets.position(of: asset.id), in: &assets)
    assetNamed[asset.name] = at
  }

  fileprivate mutating func put(symbol: SymbolInfo) {
    let at = Self.place(symbol, at: symbolAt[symbol.id], in: &symbols)
    if symbolAt.updateValue(at, forKey: symbol.id) == nil { symbolNames.append(symbol.name) }
  }

  /// Ids come from counters, so a new entry belongs at the end; rows are read in id order too.
  private static func place<T>(_ value: T, at position: Int?, in list: inout [T]) -> Int {
    if let position {
      list[position] = value
      return position
    }
    list.append(value)
    return list.count - 1
  }
}

extension [AssetInfo] {
  /// Returns the asset with this id. The assets must be in id order.
  package func asset(_ id: AssetID) -> AssetInfo? { position(of: id).map { self[$0] } }

  fileprivate func position(of id: AssetID) -> Int? {
    // Ids count up from 1, so a search is rarely needed.
    let guess = Int(id.value) - 1
    return indices.contains(guess) && self[guess].id == id ? guess : firstIndex { $0.id == id }
  }
}
