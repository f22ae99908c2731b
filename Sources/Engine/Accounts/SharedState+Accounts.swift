// SharedState+Accounts: creates and changes accounts and API keys.
//
// Invariants: names and API keys are unique. A key's permissions never exceed its account's.
// Definitions are fully validated before anything is added. An unchanged definition writes no row.
// Not here: customers' limits on creating keys (UserState+OwnKeys), funds (FundsState).

import Schema
import Wire

extension SharedState {
  private static let knownPermissions: Permissions = [.trade, .withdraw, .transfer]

  mutating func createAccount(
    _ create: CreateAccount, _ secret: SecretName, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard Names.isValid(create.name, Names.isAccountByte, CommandCodec.Limit.name),
      Self.knownPermissions.isSuperset(of: create.permissions)
    else { throw .invalidDefinition }
    try checkKey(create.apiKey, create.sealedSecret, secret)
    if create.parent != .operator {
      // Sub-accounts cannot be nested.
      guard let parent = customer(create.parent), accounts.info(parent).parent == .operator else {
        throw .accountUnknown
      }
    }
    guard !accounts.isNameTaken(create.name) else { throw .accountExists }
    guard accounts.key(apiKey: create.apiKey) == nil else { throw .apiKeyExists }
    guard accounts.count < AccountTable.countMax else { throw reached(.accounts) }
    guard accounts.keyCount < AccountTable.keysMax else { throw reached(.apiKeys) }
    let info = AccountInfo(
      id: accounts.nextAccount, name: create.name, permissions: create.permissions,
      limits: create.limits, createdAt: stamp,
      parent: create.parent)
    add(info, &events)
    let key = addKey(
      info.id, create.permissions, create.apiKey, create.sealedSecret, .plain, stamp, &events)
    return .account(info.id, key)
  }

  mutating func add(_ info: AccountInfo, _ events: inout EventBatch) {
    let row = EngineRows.row(info)
    accounts.add(info, row: row)
    ledger.addAccount()
    writer.write(EngineRows.accountKey(info.id), row, replacing: 0)
    events.append(.accountChanged(info))
  }

  mutating func createKey(
    _ create: CreateKey, _ secret: SecretName, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(create.account) else { throw .accountUnknown }
    try checkKey(create.apiKey, create.sealedSecret, secret)
    try checkTerms(create, stamp)
    guard accounts.info(account).permissions.isSuperset(of: create.permissions) else {
      throw .permissionsExceedAccount
    }
    guard accounts.key(apiKey: create.apiKey) == nil else { throw .apiKeyExists }
    guard accounts.keyCount < AccountTable.keysMax else { throw reached(.apiKeys) }
    return .key(
      addKey(
        create.account, create.permissions, create.apiKey, create.sealedSecret, create.terms, stamp,
        &events))
  }

  private func checkTerms(_ create: CreateKey, _ stamp: Int64) throws(Rejection) {
    if create.terms == .plain { return }
    guard isAt(Behaviour.publicKeys) else { throw .behaviourRefused }
    let (terms, secret) = (create.terms, create.sealedSecret)
    guard terms.isValid, terms.kind == .hmac || secret.isEmpty,
      terms.end == 0 || terms.end > stamp
    else { throw .invalidDefinition }
  }

  private mutating func addKey(
    _ account: AccountID, _ permissions: Permissions, _ apiKey: String, _ sealedSecret: [UInt8],
    _ terms: KeyTerms, _ stamp: Int64, _ events: inout EventBatch
  ) -> KeyID {
    guard let index = accounts.index(of: account) else {
      preconditionFailure("the key's account does not exist")
    }
    let key = KeyInfo(
      id: accounts.nextKey, account: account, apiKey: apiKey, sealedSecret: sealedSecret,
      permissions: permissions, revoked: false, createdAt: stamp, terms: terms)
    let row = EngineRows.row(key)
    accounts.add(key, account: index, row: row)
    writer.write(EngineRows.keyKey(key.id), row, replacing: 0)
    events.append(.keyChanged(key))
    return key.id
  }

  mutating func revokeKey(
    _ revoke: RevokeKey, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let id = accounts.key(apiKey: revoke.apiKey), var key = accounts.key(id) else {
      throw .keyUnknown
    }
    if key.revoked { return .done }
    key.revoked = true
    rewrite(key, &events)
    return .done
  }

  // Stores a changed key, updates the state hash and emits an event.
  mutating func rewrite(_ key: KeyInfo, _ events: inout EventBatch) {
    let rowKey = EngineRows.keyKey(key.id)
    let old = RowHash.of(key: rowKey, value: accounts.keyRow(key.id))
    accounts.change(key)
    writer.write(rowKey, accounts.keyRow(key.id), replacing: old)
    events.append(.keyChanged(key))
  }

  mutating func setOrderLimits(
    _ set: SetOrderLimits, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(set.account) else { throw .accountUnknown }
    var info = accounts.info(account)
    if info.limits == set.limits { return .done }
    info.limits = set.limits
    rewrite(account, info, &events)
    return .done
  }

  mutating func setTradeGroup(
    _ set: SetTradeGroup, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let account = customer(set.account) else { throw .accountUnknown }
    guard set.group == .none || set.group.value > 0 else { throw .invalidDefinition }
    var info = accounts.info(account)
    if info.tradeGroup == set.group { return .done }
    info.tradeGroup = set.group
    rewrite(account, info, &events)
    return .done
  }

  // Stores a changed account, updates the state hash and emits an event.
  mutating func rewrite(
    _ account: AccountIndex, _ info: AccountInfo, _ events: inout EventBatch
  ) {
    let key = EngineRows.accountKey(info.id)
    let old = RowHash.of(key: key, value: accounts.row(account))
    accounts.change(account, info)
    writer.write(key, accounts.row(account), replacing: old)
    events.append(.accountChanged(info))
  }

  /// Returns the index of a customer account, or `nil` for a system account or an unknown id.
  func customer(_ id: AccountID) -> AccountIndex? {
    guard id >= AccountID.firstCustomer else { return nil }
    return accounts.index(of: id)
  }

  private func checkKey(_ apiKey: String, _ sealedSecret: [UInt8], _ secret: SecretName)
    throws(Rejection)
  {
    guard Names.isValid(apiKey, Names.isAccountByte, CommandCodec.Limit.apiKey),
      sealedSecret.count <= CommandCodec.Limit.sealedSecret
    else { throw .invalidDefinition }
    if !sealedSecret.isEmpty { try secret.checkCurrent(SecretName(in: sealedSecret) ?? .first) }
  }
}
