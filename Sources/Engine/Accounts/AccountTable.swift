// AccountTable: accounts and keys, and each account's order counts and open orders per symbol.
//
// Accounts lie densely: the venue's own first, then customers in the order of their creation.
// Invariants: ids are never reused; names and API keys are unique; the register has the very bytes of their rows, so
// that a row's hash is known without being kept.
// Not here: definitions (AccountRegister), balances (Ledger), orders (OrderSlab).

import Schema
import Wire

/// What the order path needs of an account.
struct AccountState {
  var limits: OrderLimits
  var tradeGroup = TradeGroupID.none
  var windows = OrderWindows.none
  // Stored here because the windows leave padding.
  var permissions: Permissions = []
  var windowsTag = RowTag()
  // Stored here because the tag leaves padding, and there can be a million of these.
  var usesDiscount = false
  /// Its owner may not trade at present.
  var isLocked = false
  /// It stands under another account, whose lock holds for it, too.
  var isChild = false
  /// Its open orders on all symbols.
  var openOrders: Int32 = 0
  /// Of them, stop and take-profit orders, and icebergs; and its open lists.
  var openAlgorithmic: Int32 = 0
  var openIcebergs: Int32 = 0
  var openLists: Int32 = 0
  /// Open orders per symbol.
  var sheets = Block()
  /// The ids of its closed orders that are still refused, oldest and newest (ClientIDs).
  var oldestClosed: Int32 = -1
  var newestClosed: Int32 = -1
  var closedCount: Int32 = 0
}

/// What belongs to an account, as indexes, or -1.
struct AccountLinks {
  var parent: Int32 = -1
  var newestChild: Int32 = -1
  /// The one that the same parent got before it.
  var sibling: Int32 = -1
  /// The person who owns it.
  var owner: Int32 = -1
}

/// The open orders of one account on one symbol, oldest first.
struct Sheet {
  var head: Int32 = -1
  var tail: Int32 = -1
  var count: Int32 = 0
  /// Of them, stop and take-profit orders, parked or not.
  var algorithmic: Int32 = 0
  /// Of them, iceberg orders.
  var icebergs: Int32 = 0
  /// Open lists.
  var lists: Int32 = 0
}

/// What the order path needs of a key.
struct KeyState {
  var account: Int32
  var permissions: Permissions
  /// From when on it is refused; a revoked one always is.
  var end: Int64

  init(account: Int32, _ key: KeyInfo) {
    self.account = account
    permissions = key.permissions
    end = key.revoked ? .min : key.terms.end == 0 ? .max : key.terms.end
  }

  init(account: Int32, permissions: Permissions, end: Int64) {
    self.account = account
    self.permissions = permissions
    self.end = end
  }
}

/// Accounts and keys.
struct AccountTable: ~Copyable {
  /// Indexes of the venue's own accounts.
  static let custody: Int32 = 1
  static let fees: Int32 = 2
  static let firstCustomer: Int32 = 3
  static let countMax = 4_000_000
  static let keysMax = 8_000_000

  var states = Slab<AccountState>(capacity: 64)
  var sheets = Blocks<Sheet>(blank: Sheet())
  /// Accounts whose order counts changed since their rows were written.
  var dirtyWindows = List<Int32>()
  private(set) var links = List<AccountLinks>()
  private(set) var keyStates = Slab<KeyState>(capacity: 64)
  /// The definitions of customers and keys.
  private let register: AccountRegister

  /// `register`: an empty one that nobody else writes.
  init(_ register: AccountRegister) {
    self.register = register
    for _ in 0..<Self.firstCustomer {
      _ = states.allocate(AccountState(limits: OrderLimits(per10Seconds: 0, perDay: 0)))
      links.append(AccountLinks())
    }
  }

  /// The index of an account, or `nil` if there is none.
  @inline(__always)
  func index(of id: AccountID) -> Int32? {
    if id >= AccountID.firstCustomer {
      let index = id.value - AccountID.firstCustomer.value
      return index < UInt64(count) ? Int32(index) + Self.firstCustomer : nil
    }
    return id.value < UInt64(Self.firstCustomer) ? Int32(id.value) : nil
  }

  /// The account at an index.
  @inline(__always)
  func id(_ index: Int32) -> AccountID { Self.id(index) }

  /// The same: accounts are numbered without gaps.
  @inline(__always)
  static func id(_ index: Int32) -> AccountID {
    index < firstCustomer
      ? AccountID(UInt64(index))
      : AccountID(AccountID.firstCustomer.value + UInt64(index - firstCustomer))
  }

  /// How many customers and keys there are.
  var count: Int { Int(states.count - Self.firstCustomer) }
  var keyCount: Int { Int(keyStates.count) }

  /// The account's definition, decoded from its row: for what is rare.
  func info(_ index: Int32) -> AccountInfo {
    guard let info = register.account(id(index)) else { preconditionFailure("no such account") }
    return info
  }

  /// The value of the account's row.
  func row(_ index: Int32) -> [UInt8] {
    guard let row = register.row(of: id(index)) else { preconditionFailure("no such account") }
    return row
  }

  func isNameTaken(_ name: String) -> Bool { register.account(named: name) != nil }

  func key(apiKey: String) -> KeyID? { register.key(named: apiKey)?.id }

  @inline(__always)
  func keyState(_ id: KeyID) -> KeyState? {
    id.value >= 1 && id.value <= UInt64(keyStates.count) ? keyStates[Int32(id.value - 1)] : nil
  }

  /// The key's definition, decoded from its row: for what is rare.
  func key(_ id: KeyID) -> KeyInfo? { register.key(id) }

  /// Returns all keys of an account and of its sub-accounts, including revoked ones.
  func keys(under index: Int32) -> [KeyInfo] {
    var keys = register.keys(of: id(index))
    var child = links[Int(index)].newestChild
    while child >= 0 {
      keys += register.keys(of: id(child))
      child = links[Int(child)].sibling
    }
    return keys
  }

  /// The value of the key's row.
  func keyRow(_ id: KeyID) -> [UInt8] {
    guard let row = register.row(of: id) else { preconditionFailure("no such key") }
    return row
  }

  /// The id of the next account and of the next key.
  var nextAccount: AccountID { AccountID(AccountID.firstCustomer.value + UInt64(count)) }
  var nextKey: KeyID { KeyID(UInt64(keyCount) + 1) }

  /// Adds an account under `nextAccount`; `row` is the value of its row.
  mutating func add(_ info: AccountInfo, row: [UInt8]) {
    precondition(info.id == nextAccount, "accounts are numbered in order")
    register.put(info, row: row)
    let index = states.allocate(
      AccountState(
        limits: info.limits, tradeGroup: info.tradeGroup, permissions: info.permissions,
        usesDiscount: info.usesDiscount))
    links.append(AccountLinks())
    guard info.parent != .operator, let parent = self.index(of: info.parent) else { return }
    links[Int(index)].parent = parent
    links[Int(index)].sibling = links[Int(parent)].newestChild
    links[Int(parent)].newestChild = index
    states[index].isChild = true
  }

  /// Notes whose account it is, and whether that person may trade.
  mutating func own(_ index: Int32, by person: Int32, isLocked: Bool) {
    links[Int(index)].owner = person
    states[index].isLocked = isLocked
  }

  /// Whether its owner, who may own the account above it, may not trade at present.
  @inline(__always)
  func isLocked(_ index: Int32) -> Bool {
    if states[index].isLocked { return true }
    return states[index].isChild && states[links[Int(index)].parent].isLocked
  }

  /// The person who owns it, or the account above it; -1: nobody.
  func owner(_ index: Int32) -> Int32 {
    let parent = links[Int(index)].parent
    return links[Int(parent >= 0 ? parent : index)].owner
  }

  /// Adds a key under `nextKey`; `row` is the value of its row.
  mutating func add(_ key: KeyInfo, account: Int32, row: [UInt8]) {
    precondition(key.id == nextKey, "keys are numbered in order")
    register.put(key, row: row)
    _ = keyStates.allocate(KeyState(account: account, key))
  }

  /// Takes what changed in a key, which may be that it is revoked.
  mutating func change(_ key: KeyInfo) {
    let slot = Int32(key.id.value - 1)
    keyStates[slot] = KeyState(account: keyStates[slot].account, key)
    register.put(key, row: EngineRows.row(key))
  }

  /// Takes what changed in an account: anything but its name.
  mutating func change(_ index: Int32, _ info: AccountInfo) {
    states[index].limits = info.limits
    states[index].tradeGroup = info.tradeGroup
    states[index].permissions = info.permissions
    states[index].usesDiscount = info.usesDiscount
    register.put(info, row: EngineRows.row(info))
  }

  /// Counts a new order at `stamp`.
  mutating func countOrder(_ index: Int32, at stamp: Int64) {
    states[index].windows = states[index].windows.counting(at: stamp)
    markWindows(index)
  }

  /// Lowers the counts of unfilled orders for an order's first fill. They never go below zero.
  mutating func countFirstFill(_ index: Int32, isMaker: Bool, at stamp: Int64) {
    let counts = states[index].windows.counts(at: stamp)
    guard counts.in10Seconds > 0 || counts.inDay > 0 else { return }
    states[index].windows = states[index].windows.filling(isMaker: isMaker, at: stamp)
    markWindows(index)
  }

  private mutating func markWindows(_ index: Int32) {
    if !states[index].windowsTag.dirty {
      states[index].windowsTag.dirty = true
      dirtyWindows.append(index)
    }
  }

  /// Prefetches a key.
  @inline(__always)
  func prefetch(key id: KeyID) { keyStates.prefetch(Int32(truncatingIfNeeded: id.value) &- 1) }

  /// Prefetches what an account has open on a symbol.
  @inline(__always)
  func prefetchSheet(_ index: Int32, _ symbol: Int32) {
    sheets.prefetch(states[index].sheets, symbol)
  }

  /// The open orders of an account on a symbol.
  @inline(__always)
  func sheet(_ index: Int32, _ symbol: Int32) -> Sheet {
    let found = sheets.find(states[index].sheets, symbol)
    return found >= 0 ? sheets[found] : Sheet()
  }

  /// Makes room for a sheet, so that it can be changed in place. Answers its index in `sheets`.
  @inline(__always)
  mutating func openSheet(_ index: Int32, _ symbol: Int32) -> Int {
    sheets.findOrInsert(&states[index].sheets, symbol)
  }
}
