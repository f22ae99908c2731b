// AccountTable: accounts and keys, with each account's order counts and open orders per symbol.
//
// Accounts are stored contiguously: system accounts first, then customers in creation order.
// Invariants: ids are never reused. Names and API keys are unique. The register holds the exact row
// bytes, so row hashes can be recomputed instead of stored.
// Not here: definitions (AccountRegister), balances (Ledger), orders (OrderSlab).

import Schema
import Wire

/// An account's position in `AccountTable`. Rows and events use its `AccountID` instead.
typealias AccountIndex = SlabIndex<AccountState>

/// The fields of an account that are needed to place and cancel orders.
struct AccountState {
  var limits: OrderLimits
  var tradeGroup = TradeGroupID.none
  var windows = OrderWindows.none
  // Placed here to fill the padding after `windows`.
  var permissions: Permissions = []
  var windowsTag = RowTag()
  // Placed here to fill the padding after `windowsTag`. Space matters because there can be a million accounts.
  var usesDiscount = false
  /// Whether the owner's state or a debt bars the account from trading.
  var isLocked = false
  /// Whether this is a sub-account, to which the parent's lock also applies.
  var isChild = false
  /// The number of open orders on all symbols.
  var openOrders: Int32 = 0
  /// The numbers of open algo orders, iceberg orders and order lists.
  var openAlgorithmic: Int32 = 0
  var openIcebergs: Int32 = 0
  var openLists: Int32 = 0
  /// The location of the account's per-symbol lists of open orders in `AccountTable.openOrderLists`.
  var openOrderLists = Block()
  /// The oldest and newest of the account's retained client order ids (see ClientIDs).
  var oldestClosed: Int32 = -1
  var newestClosed: Int32 = -1
  var closedCount: Int32 = 0
}

/// An account's links to related accounts and its owner.
struct AccountLinks {
  var parent: AccountIndex = .absent
  var newestChild: AccountIndex = .absent
  /// The sub-account of the same parent that was created just before this one.
  var sibling: AccountIndex = .absent
  /// The user who owns the account, or -1.
  var owner: Int32 = -1
}

/// The open orders of one account on one symbol, oldest first.
struct OpenOrderList {
  var head: Int32 = -1
  var tail: Int32 = -1
  var count: Int32 = 0
  /// The number of stop-loss and take-profit orders, triggered or not.
  var algorithmic: Int32 = 0
  /// The number of iceberg orders.
  var icebergs: Int32 = 0
  /// The number of open order lists.
  var lists: Int32 = 0
}

/// The fields of an API key that are needed to authorise an order.
struct KeyState {
  var account: AccountIndex
  var permissions: Permissions
  /// The expiry time: `.min` for a revoked key, `.max` for a key that never expires.
  var end: Int64

  init(account: AccountIndex, _ key: KeyInfo) {
    self.account = account
    permissions = key.permissions
    end = key.revoked ? .min : key.terms.end == 0 ? .max : key.terms.end
  }

  init(account: AccountIndex, permissions: Permissions, end: Int64) {
    self.account = account
    self.permissions = permissions
    self.end = end
  }
}

/// The table of all accounts and API keys.
struct AccountTable: ~Copyable {
  /// The indexes of the system accounts.
  static let custody = AccountIndex(1)
  static let fees = AccountIndex(2)
  static let firstCustomer = AccountIndex(3)
  static let countMax = 4_000_000
  static let keysMax = 8_000_000

  var states = Slab<AccountState>(capacity: 64)
  var openOrderLists = Blocks<OpenOrderList>(blank: OpenOrderList())
  /// Accounts whose order counts changed since their rows were written.
  var dirtyWindows = List<AccountIndex>()
  private(set) var links = List<AccountLinks>()
  private(set) var keyStates = Slab<KeyState>(capacity: 64)
  private(set) var accountIDs = SerialIDs()
  private var keyIDs = SerialIDs()
  /// The main accounts that have a debt, and whether their owners' state locks them too. It is never iterated.
  private var debtors: [AccountIndex: Bool] = [:]
  /// The account and key definitions.
  private let register: AccountRegister

  /// Creates a table that stores its definitions in `register`, which must be empty and have no other writer.
  init(_ register: AccountRegister) {
    self.register = register
    for _ in 0..<Self.firstCustomer.value {
      _ = states.allocate(AccountState(limits: OrderLimits(per10Seconds: 0, perDay: 0)))
      links.append(AccountLinks())
    }
  }

  /// Returns the index of an account, or `nil` if it does not exist.
  @inline(__always)
  func index(of id: AccountID) -> AccountIndex? {
    if id >= AccountID.firstCustomer {
      let first = AccountID.firstCustomer.value
      guard let ordinal = accountIDs.ordinal(of: id.value, in: first..<nextAccountOrdinal) else {
        return nil
      }
      return AccountIndex(Int32(ordinal - first) + Self.firstCustomer.value)
    }
    return id.value < UInt64(Self.firstCustomer.value) ? AccountIndex(Int32(id.value)) : nil
  }

  /// Returns the id of the account at `index`.
  @inline(__always)
  func id(_ index: AccountIndex) -> AccountID { AccountID(index, accountIDs) }

  /// The numbers of customer accounts and keys.
  var count: Int { Int(states.count - Self.firstCustomer.value) }
  var keyCount: Int { Int(keyStates.count) }

  /// Decodes the account's definition from its row. Avoid this on hot paths.
  func info(_ index: AccountIndex) -> AccountInfo {
    guard let info = register.account(id(index)) else { preconditionFailure("no such account") }
    return info
  }

  /// Returns the account's definition, encoded as it is stored.
  func row(_ index: AccountIndex) -> [UInt8] {
    guard let row = register.row(of: id(index)) else { preconditionFailure("no such account") }
    return row
  }

  func isNameTaken(_ name: String) -> Bool { register.account(named: name) != nil }

  func key(apiKey: String) -> KeyID? { register.key(named: apiKey)?.id }

  @inline(__always)
  func keyState(_ id: KeyID) -> KeyState? {
    guard let ordinal = keyIDs.ordinal(of: id.value, in: 1..<nextKeyOrdinal) else { return nil }
    return keyStates[Int32(ordinal - 1)]
  }

  /// Decodes the key's definition from its row. Avoid this on hot paths.
  func key(_ id: KeyID) -> KeyInfo? { register.key(id) }

  /// Returns all keys of an account and of its sub-accounts, including revoked ones.
  func keys(under index: AccountIndex) -> [KeyInfo] {
    family(of: index).flatMap { register.keys(of: id($0)) }
  }

  /// Returns the key's definition, encoded as it is stored.
  func keyRow(_ id: KeyID) -> [UInt8] {
    guard let row = register.row(of: id) else { preconditionFailure("no such key") }
    return row
  }

  /// The id of the next account and of the next key.
  var nextAccount: AccountID { AccountID(accountIDs[nextAccountOrdinal]) }
  var nextKey: KeyID { KeyID(keyIDs[nextKeyOrdinal]) }

  @inline(__always)
  private var nextAccountOrdinal: UInt64 { AccountID.firstCustomer.value + UInt64(count) }
  @inline(__always)
  private var nextKeyOrdinal: UInt64 { UInt64(keyCount) + 1 }

  /// Gives this epoch to all new accounts and keys.
  mutating func start(epoch: UInt32) {
    accountIDs.start(at: SerialID.id(epoch: epoch, ordinal: nextAccountOrdinal))
    keyIDs.start(at: SerialID.id(epoch: epoch, ordinal: nextKeyOrdinal))
  }

  /// Makes a stored id the next one. Returns `false` if it cannot follow the last.
  mutating func continues(with id: AccountID) -> Bool {
    accountIDs.load(id.value, ordinal: nextAccountOrdinal)
  }

  mutating func continues(with id: KeyID) -> Bool { keyIDs.load(id.value, ordinal: nextKeyOrdinal) }

  /// Adds an account, whose id must be `nextAccount`. `row` is its encoded row value.
  mutating func add(_ info: AccountInfo, row: [UInt8]) {
    precondition(info.id == nextAccount, "account ids must be consecutive")
    register.put(info, row: row)
    let state = AccountState(
      limits: info.limits, tradeGroup: info.tradeGroup, permissions: info.permissions,
      usesDiscount: info.usesDiscount)
    let index = AccountIndex(states.allocate(state))
    links.append(AccountLinks())
    guard info.parent != .operator, let parent = self.index(of: info.parent) else { return }
    links[Int(index)].parent = parent
    links[Int(index)].sibling = links[Int(parent)].newestChild
    links[Int(parent)].newestChild = index
    states[index].isChild = true
  }

  /// Sets the account's owner and lock state.
  mutating func own(_ index: AccountIndex, by user: Int32, isLocked: Bool) {
    links[Int(index)].owner = user
    if debtors[index] == nil {
      states[index].isLocked = isLocked
    } else {
      debtors[index] = isLocked
    }
  }

  /// Locks a main account for a debt, or returns it to the lock state of its owner.
  mutating func set(_ main: AccountIndex, hasDebt: Bool) {
    let isOwnerLocked = debtors[main] ?? states[main].isLocked
    debtors[main] = hasDebt ? isOwnerLocked : nil
    states[main].isLocked = hasDebt || isOwnerLocked
  }

  /// Returns whether the account or its parent has a debt.
  func hasDebt(_ index: AccountIndex) -> Bool { debtors[main(index)] != nil }

  /// Returns a main account, followed by its sub-accounts from the newest.
  func family(of main: AccountIndex) -> [AccountIndex] {
    var (all, child) = ([main], links[Int(main)].newestChild)
    while child != .absent {
      all.append(child)
      child = links[Int(child)].sibling
    }
    return all
  }

  /// Returns whether the account or its parent is locked.
  @inline(__always)
  func isLocked(_ index: AccountIndex) -> Bool {
    if states[index].isLocked { return true }
    return states[index].isChild && states[links[Int(index)].parent].isLocked
  }

  /// Returns the index of the account's parent, or `index` itself for a main account.
  @inline(__always)
  func main(_ index: AccountIndex) -> AccountIndex {
    states[index].isChild ? links[Int(index)].parent : index
  }

  /// Returns the index of the user who owns the account or its parent, or -1.
  func owner(_ index: AccountIndex) -> Int32 {
    let parent = links[Int(index)].parent
    return links[Int(parent != .absent ? parent : index)].owner
  }

  /// Adds a key, whose id must be `nextKey`. `row` is its encoded row value.
  mutating func add(_ key: KeyInfo, account: AccountIndex, row: [UInt8]) {
    precondition(key.id == nextKey, "key ids must be consecutive")
    register.put(key, row: row)
    _ = keyStates.allocate(KeyState(account: account, key))
  }

  /// Updates a key, for example after revocation.
  mutating func change(_ key: KeyInfo) {
    let slot = Int32(SerialID.ordinal(of: key.id.value) - 1)
    keyStates[slot] = KeyState(account: keyStates[slot].account, key)
    register.put(key, row: EngineRows.row(key))
  }

  /// Updates an account. Its name must not change.
  mutating func change(_ index: AccountIndex, _ info: AccountInfo) {
    states[index].limits = info.limits
    states[index].tradeGroup = info.tradeGroup
    states[index].permissions = info.permissions
    states[index].usesDiscount = info.usesDiscount
    register.put(info, row: EngineRows.row(info))
  }

  /// Counts an order placed at `stamp` towards the account's order rate limits.
  mutating func countOrder(_ index: AccountIndex, at stamp: Int64) {
    states[index].windows = states[index].windows.counting(at: stamp)
    markWindows(index)
  }

  /// Counts further writes at `stamp` towards the account's order rate limits.
  mutating func addCounts(_ added: OrderCounts, _ index: AccountIndex, at stamp: Int64) {
    states[index].windows = states[index].windows.adding(added, at: stamp)
    markWindows(index)
  }

  /// Lowers the account's rate limit counts of unfilled orders after an order's first fill, but not below zero.
  mutating func countFirstFill(
    _ index: AccountIndex, isMaker: Bool, lowersDay: Bool = true, at stamp: Int64
  ) {
    let counts = states[index].windows.counts(at: stamp)
    guard counts.in10Seconds > 0 || counts.inDay > 0 else { return }
    states[index].windows = states[index].windows.filling(
      isMaker: isMaker, lowersDay: lowersDay, at: stamp)
    markWindows(index)
  }

  /// Marks the account's order counts row as out of date.
  @inline(__always)
  mutating func markWindows(_ index: AccountIndex) {
    if !states[index].windowsTag.dirty {
      states[index].windowsTag.dirty = true
      dirtyWindows.append(index)
    }
  }

  /// Prefetches an API key's state into the CPU cache.
  @inline(__always)
  func prefetch(key id: KeyID) { keyStates.prefetch(Int32(SerialID.ordinal(of: id.value)) - 1) }

  /// Prefetches the account's list of open orders on a symbol.
  @inline(__always)
  func prefetchOpenOrders(_ index: AccountIndex, _ symbol: SymbolIndex) {
    openOrderLists.prefetch(states[index].openOrderLists, symbol.value)
  }

  /// Returns the account's list of open orders on a symbol.
  @inline(__always)
  func openOrderList(_ index: AccountIndex, _ symbol: SymbolIndex) -> OpenOrderList {
    let found = openOrderLists.find(states[index].openOrderLists, symbol.value)
    return found >= 0 ? openOrderLists[found] : OpenOrderList()
  }

  /// Returns the index in `openOrderLists` of the account's open orders on a symbol, creating the entry if
  /// needed.
  @inline(__always)
  mutating func ensureOpenOrderList(_ index: AccountIndex, _ symbol: SymbolIndex) -> Int {
    openOrderLists.findOrInsert(&states[index].openOrderLists, symbol.value)
  }
}
