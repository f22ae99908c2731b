// Exchange+Commands: the handler, audit subject and audit text of each top-level command.
//
// Invariant: the switches for the admin handler, the audit subject and the audit text have no default case, so a new
// command does not compile until it has all three.
// Not here: privileges (Schema's AdminCommand), user and funds commands (UserState+Commands, FundsState+Commands),
// orders (Exchange).

import Schema

extension Exchange {
  /// Runs a non-order command on behalf of `actor`.
  mutating func execute(
    _ command: Command, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    // Commands of earlier versions check this in their handlers, whose order of rejections is replicated.
    guard command.behaviour < Behaviour.identityChecks || isAt(command.behaviour) else {
      throw .behaviourRefused
    }
    let key = actor.acting
    switch command {
    case .transfer(let transfer):
      return try funds.transfer(transfer, key, stamp, users, symbols, &shared, &events)
    case .requestWithdrawal(let request):
      return try funds.requestWithdrawal(request, key, stamp, users, symbols, &shared, &events)
    case .moveWithdrawal(let move):
      return try funds.moveWithdrawal(move, actor, stamp, &users, &shared, &events)
    case .setAccountDiscount(let set): return try setAccountDiscount(set, key, stamp, &events)
    case .users(let command):
      guard isAt(Behaviour.users) else { throw .behaviourRefused }
      if case .decide(let decision) = command { return try decide(decision, actor, stamp, &events) }
      if case .setUser(let set) = command, set.forfeited != .none {
        return try close(forfeiting: set, actor, stamp, &events)
      }
      return try changeUsers(command, actor, stamp, &events)
    case .funds(.books(let command)): return try apply(books: command, actor, stamp, &events)
    case .funds(let command):
      guard isAt(Behaviour.users) else { throw .behaviourRefused }
      let reply = try funds.apply(command, actor, stamp, &users, symbols, &shared, &events)
      if case .custody(.confirmRestore) = command { beginSweep(stamp, &events) }
      return reply
    case .proven: throw .behaviourRefused
    case .uncross(let command) where key == .edge: return try uncross(command, stamp, &events)
    case .createKey(let create) where key.isSession:
      return try users.createOwnKey(create, actor, stamp, &shared, &events)
    case .revokeKey(let revoke) where key.isSession:
      return try users.revokeOwnKey(revoke, actor, &shared, &events)
    default:
      guard key == .admin else { throw .permissionMissing }
      return try administer(command, stamp, &events)
    }
  }

  /// Runs a user command, and then credits the deposits that have waited for it.
  private mutating func changeUsers(
    _ command: UserCommand, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    if isAt(Behaviour.sweptDeposits) {
      let before = depositLevels(before: command, stamp)
      let reply = try users.apply(command, actor, stamp, &funds, &shared, &events)
      endWaits(since: before, stamp, &events)
      return reply
    }
    let waiting = funds.depositsAwaitingLevel(before: command, stamp, users, shared)
    let reply = try users.apply(command, actor, stamp, &funds, &shared, &events)
    funds.resumeDeposits(waiting, stamp, users, symbols, &shared, &events)
    return reply
  }

  private mutating func administer(
    _ command: Command, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    switch command {
    case .placeOrder, .cancelOrder, .cancelAllOrders, .cancelReplace, .amendOrder, .batchOrders,
      .placeOrderList, .cancelOrderList, .transfer, .requestWithdrawal, .moveWithdrawal,
      .setAccountDiscount, .setCountdown, .endListening, .uncross, .users, .funds, .proven:
      throw .permissionMissing
    case .createAccount(let create):
      return try shared.createAccount(create, users.secret, stamp, &events)
    case .createKey(let create): return try shared.createKey(create, users.secret, stamp, &events)
    case .revokeKey(let revoke): return try shared.revokeKey(revoke, &events)
    case .setOrderLimits(let set): return try shared.setOrderLimits(set, &events)
    case .deposit(let movement):
      return try funds.bookDeposit(movement, stamp, users, symbols, &shared, &events)
    case .withdraw(let movement):
      return try funds.bookWithdrawal(movement, stamp, users, symbols, &shared, &events)
    case .addAsset(let asset): return try addAsset(asset, &events)
    case .addSymbol(let symbol): return try addSymbol(symbol, stamp, &events)
    case .startAuction(let start): return try startAuction(start, stamp, &events)
    case .delistSymbol(let command): return try delist(command, stamp, &events)
    case .setSymbolStatus(let set): return try setSymbolStatus(set, stamp, &events)
    case .setSymbolFilters(let set): return try setSymbolFilters(set, stamp, &events)
    case .protectSymbol(let command): return try protect(command, stamp, &events)
    case .setAssetLimit(let set): return try setAssetLimit(set, &events)
    case .setExchangeLimits(let limits): return setExchangeLimits(limits, &events)
    case .setCommission(let set): return try setCommission(set, &events)
    case .setFeeSchedule(let schedule): return try setFeeSchedule(schedule, &events)
    case .setDiscount(let set): return try setDiscount(set, &events)
    case .setSymbolDiscount(let set): return try setSymbolDiscount(set, &events)
    case .setBehaviour(let set): return try setBehaviour(set, stamp, &events)
    case .setFeatures(let refused): return try setFeatures(refused, &events)
    case .genesis(let mark): return try markGenesis(mark)
    case .setTradeGroup(let set): return try shared.setTradeGroup(set, &events)
    case .setSelfTradeRules(let set): return try setSelfTradeRules(set, &events)
    }
  }

  // MARK: Audit text

  /// Returns the user whom a command affects. Call this before the command runs, because it may
  /// remove the data needed.
  func subject(of command: Command) -> UserID {
    switch command {
    case .createKey(let create): users.owner(of: create.account, shared)
    case .revokeKey(let revoke):
      shared.accounts.key(apiKey: revoke.apiKey).flatMap { shared.accounts.key($0) }.map {
        users.owner(of: $0.account, shared)
      } ?? .nobody
    case .setOrderLimits(let set): users.owner(of: set.account, shared)
    case .setTradeGroup(let set): users.owner(of: set.account, shared)
    case .setAccountDiscount(let set): users.owner(of: set.account, shared)
    case .setCommission(let set): users.owner(of: set.account, shared)
    case .deposit(let movement), .withdraw(let movement): users.owner(of: movement.account, shared)
    case .transfer(let transfer): users.owner(of: transfer.from, shared)
    case .requestWithdrawal(let request): users.owner(of: request.account, shared)
    case .moveWithdrawal(let move): funds.owner(ofWithdrawal: move.id, users, shared)
    case .cancelOrder(let cancel): users.owner(of: cancel.account, shared)
    case .cancelAllOrders(let cancel): users.owner(of: cancel.account, shared)
    case .cancelOrderList(let cancel): users.owner(of: cancel.account, shared)
    case .users(let command): users.subject(of: command)
    case .funds(let command): funds.subject(of: command, users, shared)
    case .placeOrder, .cancelReplace, .amendOrder, .placeOrderList, .setCountdown, .endListening,
      .batchOrders, .createAccount, .addAsset, .addSymbol, .setSymbolStatus, .setSelfTradeRules,
      .setSymbolFilters, .setAssetLimit, .setExchangeLimits, .setFeeSchedule, .setDiscount,
      .setSymbolDiscount, .setBehaviour, .setFeatures, .startAuction, .uncross, .delistSymbol,
      .protectSymbol, .genesis, .proven:
      .nobody
    }
  }

  /// Returns a prefix of the API key that is long enough to recognise it.
  private static func start(of apiKey: String) -> String { apiKey.prefix(8) + "..." }

  /// Returns the audit action and details, or `nil` if the command is not recorded.
  func auditText(_ command: Command, _ reply: Reply) -> (String, String)? {
    switch command {
    case .createAccount(let create):
      guard case .account(let id, _) = reply else {
        return ("account.create", "name=\(create.name)")
      }
      return ("account.create", "name=\(create.name) account=\(id.value)")
    case .createKey(let create):
      return ("key.create", "account=\(create.account.value) key=\(Self.start(of: create.apiKey))")
    case .revokeKey(let revoke): return ("key.revoke", "key=\(Self.start(of: revoke.apiKey))")
    case .setOrderLimits(let set):
      return (
        "account.limits",
        "account=\(set.account.value) per10s=\(set.limits.per10Seconds) perDay=\(set.limits.perDay)"
      )
    case .setTradeGroup(let set):
      return ("account.group", "account=\(set.account.value) group=\(set.group.value)")
    case .setAccountDiscount(let set):
      return ("account.discount", "account=\(set.account.value) used=\(set.isUsed)")
    case .deposit, .withdraw, .transfer, .requestWithdrawal, .moveWithdrawal:
      return funds.movementAuditText(command, reply, symbols)
    case .funds(let command): return funds.auditText(command, reply, symbols)
    case .addAsset(let asset): return ("asset.add", "asset=\(asset.name) scale=\(asset.scale)")
    case .addSymbol(let symbol): return ("symbol.add", "symbol=\(symbol.name)")
    case .setSymbolStatus(let set):
      return ("symbol.status", "symbol=\(symbols.name(of: set.symbol)) status=\(set.status)")
    case .startAuction: return ("symbol.auction", "")
    case .protectSymbol: return ("symbol.protect", "")
    case .delistSymbol(let delist):
      return (
        delist.time == nil ? "symbol.keep" : reply == .done ? "symbol.schedule" : "symbol.delist",
        ""
      )
    case .setSelfTradeRules(let set):
      return ("symbol.selfTrade", "symbol=\(symbols.name(of: set.symbol))")
    case .setSymbolFilters(let set):
      return ("symbol.filters", "symbol=\(symbols.name(of: set.symbol))")
    case .setAssetLimit(let set):
      return (
        "asset.limit",
        "asset=\(symbols.name(of: set.asset)) max=\(symbols.decimal(set.orderMax, set.asset))"
      )
    case .setExchangeLimits: return ("settings.limits", "")
    case .setCommission(let set):
      return (
        "symbol.commission", "symbol=\(symbols.name(of: set.symbol)) account=\(set.account.value)"
      )
    case .setFeeSchedule: return ("settings.feeTiers", "")
    case .setDiscount: return ("settings.discount", "")
    case .setSymbolDiscount(let set):
      return ("symbol.discount", "symbol=\(symbols.name(of: set.symbol)) offered=\(set.isOffered)")
    case .setBehaviour(let set): return ("settings.level", "level=\(set.version)")
    case .setFeatures(let refused): return ("settings.refuse", "features=\(refused.rawValue)")
    case .cancelOrder(let cancel): return cancelText(cancel.account, cancel.symbol)
    case .cancelAllOrders(let cancel): return cancelText(cancel.account, cancel.symbol)
    case .cancelOrderList(let cancel): return cancelText(cancel.account, cancel.symbol)
    case .placeOrder, .cancelReplace, .amendOrder, .placeOrderList, .setCountdown, .endListening,
      .batchOrders, .uncross, .genesis, .users, .proven:
      return nil
    }
  }

  private func cancelText(_ account: AccountID, _ symbol: SymbolID) -> (String, String) {
    ("order.cancel", "account=\(account.value) symbol=\(symbols.name(of: symbol))")
  }
}

extension UserState {
  /// Returns the privilege that `actor` needs for `command` in the current state.
  func privilege(for command: Command, _ actor: Actor, _ shared: borrowing SharedState) -> Privilege
  {
    switch command.requiredPrivilege {
    case .fixed(let privilege): privilege
    case .dependsOnUsers(let command): privilege(for: command, actor, shared)
    }
  }
}
