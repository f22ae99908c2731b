// AccountList: accounts and API keys, held in memory as encoded rows.
//
// For a million keys, structs with strings and arrays would use twice the memory. The definitions that
// requests used last are also kept decoded, because decoding both rows costs 2 microseconds.
// Invariant: definitions are added in id order.
// Not here: locking (AccountRegister).

import Wire

/// Accounts and their keys.
struct AccountList: ~Copyable {
  private var accounts = RowList()
  private var keys = RowList()
  private var accountNamed = SlotMap()
  private var keyNamed = SlotMap()
  /// Each account's keys form a linked list. These arrays hold each account's newest key and each
  /// key's predecessor, or -1 if there is none.
  private var newestKeys = List<Int32>()
  private var olderKeys = List<Int32>()
  /// The sub-accounts of each account that has any, in id order.
  private(set) var subAccounts: [AccountID: [AccountID]] = [:]
  private var recentAccounts = RecentRows<AccountInfo>()
  private var recentKeys = RecentRows<SharedKey>()

  // MARK: Lookups

  mutating func account(_ id: AccountID) -> AccountInfo? {
    guard let index = accounts.index(of: id.value) else { return nil }
    if let recent = recentAccounts[index] { return recent }
    let info = account(at: index)
    recentAccounts[index] = info
    return info
  }

  func account(named name: String) -> AccountInfo? {
    var probe = accountNamed.probe(Self.hash(name))
    while let at = accountNamed.next(&probe) {
      let found = account(at: Int(at))
      if found.name == name { return found }
    }
    return nil
  }

  func accounts(after: AccountID?, limit: Int) -> [AccountInfo] {
    let start = after.map { accounts.firstIndex(after: $0.value) } ?? 0
    let end = start + min(max(0, limit), accounts.count - start)
    return (start..<end).map { account(at: $0) }
  }

  func accountID(ordinal: UInt64) -> AccountID? {
    let index = Int(clamping: ordinal &- AccountID.firstCustomer.value)
    return index < accounts.count ? AccountID(accounts.id(index)) : nil
  }

  func nextKey(after id: KeyID) -> KeyInfo? {
    let index = keys.firstIndex(after: id.value)
    return index < keys.count ? key(at: index) : nil
  }

  mutating func key(_ id: KeyID) -> KeyInfo? {
    guard let index = keys.index(of: id.value) else { return nil }
    return recentKey(at: index).info
  }

  mutating func key(named name: UnsafeRawBufferPointer) -> SharedKey? {
    var probe = keyNamed.probe(Self.hash(name))
    while let at = keyNamed.next(&probe) {
      let found = recentKey(at: Int(at))
      var own = found.info.apiKey
      if own.withUTF8({ ConstantTime.equal(UnsafeRawBufferPointer($0), name) }) { return found }
    }
    return nil
  }

  /// Returns up to `limit` keys of the account, newest first, starting below `before` if it is
  /// given.
  func keys(of account: AccountID, before: KeyID?, limit: Int) -> [KeyInfo] {
    guard let owner = accounts.index(of: account.value) else { return [] }
    var found: [KeyInfo] = []
    var next =
      before.flatMap { keys.index(of: $0.value) }.map { olderKeys[$0] } ?? newestKeys[owner]
    while next >= 0, found.count < limit {
      found.append(key(at: Int(next)))
      next = olderKeys[Int(next)]
    }
    return found
  }

  func row(of account: AccountID) -> [UInt8]? {
    accounts.index(of: account.value).map { accounts[$0] }
  }

  func row(of key: KeyID) -> [UInt8]? { keys.index(of: key.value).map { keys[$0] } }

  private static func hash(_ name: String) -> UInt64 {
    var name = name
    return name.withUTF8 { hash(UnsafeRawBufferPointer($0)) }
  }

  private static func hash(_ name: UnsafeRawBufferPointer) -> UInt64 {
    var state = RowHash.State()
    state.mix(name)
    return UInt64(truncatingIfNeeded: state.finish())
  }

  private func account(at index: Int) -> AccountInfo {
    let key = EngineRows.accountKey(AccountID(accounts.id(index)))
    guard let info = try? EngineRows.decodeAccount(key: key, value: accounts[index]) else {
      preconditionFailure("cannot decode a stored account row")
    }
    return info
  }

  private mutating func recentKey(at index: Int) -> SharedKey {
    if let recent = recentKeys[index] { return recent }
    let key = SharedKey(key(at: index))
    recentKeys[index] = key
    return key
  }

  private func key(at index: Int) -> KeyInfo {
    let key = EngineRows.keyKey(KeyID(keys.id(index)))
    guard let info = try? EngineRows.decodeKey(key: key, value: keys[index]) else {
      preconditionFailure("cannot decode a stored key row")
    }
    return info
  }

  // MARK: Changes

  mutating func put(_ info: AccountInfo, row: [UInt8]) {
    if let index = accounts.index(of: info.id.value) { recentAccounts[index] = nil }
    guard let at = accounts.put(info.id.value, row) else { return }
    newestKeys.append(-1)
    if info.parent != .operator { subAccounts[info.parent, default: []].append(info.id) }
    accountNamed.insert(Self.hash(info.name), Int32(at))
  }

  mutating func put(_ info: KeyInfo, row: [UInt8]) {
    if let index = keys.index(of: info.id.value) { recentKeys[index] = nil }
    guard let at = keys.put(info.id.value, row) else { return }
    let owner = accounts.index(of: info.account.value)
    olderKeys.append(owner.map { newestKeys[$0] } ?? -1)
    if let owner { newestKeys[owner] = Int32(at) }
    keyNamed.insert(Self.hash(info.apiKey), Int32(at))
  }
}

/// A direct-mapped cache of decoded rows, by their index in a `RowList`.
private struct RecentRows<Value> {
  private static var count: Int { 1024 }
  /// Allocated on first use, because most registers never serve requests.
  private var slots: [(index: Int, value: Value?)] = []

  subscript(index: Int) -> Value? {
    get {
      let slot = index % Self.count
      return !slots.isEmpty && slots[slot].index == index ? slots[slot].value : nil
    }
    set {
      if slots.isEmpty {
        guard newValue != nil else { return }
        slots = Array(repeating: (-1, nil), count: Self.count)
      }
      slots[index % Self.count] = (index, newValue)
    }
  }
}

/// Rows with ascending ids.
struct RowList: ~Copyable {
  private var ids = List<UInt64>()
  private var rows = DefinitionRows()

  var count: Int { ids.count }

  func id(_ index: Int) -> UInt64 { ids[index] }

  subscript(index: Int) -> [UInt8] { rows[index] }

  /// Stores a row. Returns its index if the id is new, or `nil` if it replaced an existing row.
  mutating func put(_ id: UInt64, _ row: [UInt8]) -> Int? {
    let isNewest = count == 0 || id > ids[count - 1]
    if !isNewest, let at = index(of: id) {
      rows.replace(at, row)
      return nil
    }
    ids.append(id)
    rows.append(row)
    return ids.count - 1
  }

  /// Returns the index of the first id above `id`, or `count` if there is none.
  func firstIndex(after id: UInt64) -> Int {
    (0..<count).partitionPoint { ids[$0] <= id }
  }

  func index(of id: UInt64) -> Int? {
    guard count > 0, id >= ids[0] else { return nil }
    // Ordinals are usually contiguous, so try the position that the id implies before searching.
    let guess = Int(clamping: SerialID.ordinal(of: id) &- SerialID.ordinal(of: ids[0]))
    if guess < count, ids[guess] == id { return guess }
    let at = firstIndex(after: id) - 1
    return at >= 0 && ids[at] == id ? at : nil
  }
}
