// NaiveExchange: a simple reference implementation of the engine's newest rules, used as a test oracle.
//
// It follows the specification, not the engine's code. It searches arrays linearly, keeps amounts
// in Int128, and finds changes by comparing copies of the state.
// Not here: accounts, keys and symbols (covered by the engine's own tests), and rows.

import Engine
import Schema

/// The state of an open order.
enum NaiveState {
  case book, waiting, following, fired, pending, called, unfilled
}

struct NaiveOrder {
  var view: OrderView
  var left: Int128
  var state: NaiveState
  /// The quantity visible in the book.
  var shown: Int128 = 0
  var position = 0
  var holdPrice: Int64 = 0
  var extreme: Int64 = 0
}

enum NaiveActivation {
  case order(OrderID)
  case list(OrderListID)
}

struct NaiveList {
  var id: OrderListID
  var account: AccountID
  var s: Int
  var kind: OrderListKind
  var text: ShortText
  var createdAt: Int64
  var legs: [ListLeg]
  var open: [OrderID]
  /// Whether the list has a pair of legs that are both untouched.
  var isPair: Bool
  /// Whether the first leg is unfilled or the other legs still await activation.
  var waits: Bool
  var proceeds: Int128 = 0
}

struct NaiveSymbol {
  var info: SymbolInfo
  var unit: Int128
  var orders: [NaiveOrder] = []
  var nextOrder: Int64 = 1
  var nextTrade: Int64 = 1
  var nextPrevented: Int64 = 1
  var nextExecution: Int64 = 1
  var nextPosition = 1
  var depthUpdate: Int64 = 0
  /// The values of `stopPrices` that have not been checked against waiting orders.
  var uncheckedPrices: [ClosedRange<Int64>] = []
  var activations: [NaiveActivation] = []
  /// The reasons for which accepted orders failed on activation.
  var disarmedBy: Set<Rejection> = []
  var trades: [(stamp: Int64, price: Int64, base: Int128, quote: Int128)] = []
  /// It is meaningless while `pricedTrades` is empty.
  var mark: NaiveMark?
  /// The time of the running call's last indication.
  var indicatedAt: Int64 = 0
  /// Each order's exact commissions in hundred-millionths of a unit, in the received and the discount asset.
  var exactFees: [OrderID: [Int128]] = [:]
  /// Each taker's total rounding loss in lossy fills that completed resting orders, before any repayment.
  var losses: [OrderID: Int128] = [:]

  var watchesPrices: Bool {
    !activations.isEmpty
      || orders.contains { [.waiting, .following, .fired, .unfilled].contains($0.state) }
  }

  /// Returns one side's orders in matching priority.
  func queue(_ side: Side) -> [NaiveOrder] {
    let own = orders.filter { $0.view.side == side && $0.state == .book }
    return own.sorted { a, b in
      if a.view.price != b.view.price {
        return side == .buy ? a.view.price > b.view.price : a.view.price < b.view.price
      }
      return a.position < b.position
    }
  }

  /// Returns the orders that an opposing taker would match, with iceberg slices in queue order.
  func visits(_ side: Side) -> [(order: NaiveOrder, quantity: Int128)] {
    var visits: [(order: NaiveOrder, quantity: Int128)] = []
    var queue = self.queue(side)
    while !queue.isEmpty {
      var order = queue.removeFirst()
      visits.append((order, order.shown))
      order.left -= order.shown
      guard order.left > 0 else { continue }
      order.shown = slice(of: order)
      let end = queue.firstIndex { $0.view.price != order.view.price } ?? queue.count
      queue.insert(order, at: end)
    }
    return visits
  }

  func index(of id: OrderID) -> Int {
    guard let at = orders.firstIndex(where: { $0.view.id == id }) else {
      preconditionFailure("no such order")
    }
    return at
  }

  /// Shows an order's next slice at the back of the queue.
  mutating func show(_ at: Int) {
    orders[at].shown = slice(of: orders[at])
    orders[at].position = nextPosition
    nextPosition += 1
  }

  func levels() -> [NaiveLevel: Int128] {
    var levels: [NaiveLevel: Int128] = [:]
    for order in orders where order.state == .book {
      levels[NaiveLevel(side: order.view.side, price: order.view.price), default: 0] += order.shown
    }
    return levels
  }
}

struct NaiveLevel: Hashable {
  var side: Side
  var price: Int64
}

struct NaiveName: Hashable {
  var account: AccountID
  var asset: AssetID
}

struct NaiveBalance: Equatable {
  var free: Int128 = 0
  var locked: Int128 = 0
}

struct NaiveClosed {
  var account: AccountID
  var symbol: SymbolID
  var text: ShortText
  var at: Int64
}

struct NaiveCountdown: Equatable {
  var account: AccountID
  var symbol: SymbolID?
  var end: Int64
  var session: UInt64
  var yields: Bool
  var start: Int64
}

struct NaiveExchange {
  var symbols: [NaiveSymbol] = []
  var balances: [NaiveName: NaiveBalance] = [:]
  var limits: [AccountID: OrderLimits] = [:]
  var counted = NaiveCounts()
  var settings = ExchangeSettings()
  /// A later entry for the same account and symbol overrides an earlier one.
  var commissions: [AccountCommission] = []
  var tiers = NaiveTiers()
  /// Accounts that pay in the discount asset where they can.
  var discounted: Set<AccountID> = []
  /// The commission that the current taker may still pay from the asset that it spends. `nil` means
  /// its whole free balance.
  var feeBudget: Int128?
  var orderMax: [AssetID: Int64] = [:]
  var closed: [NaiveClosed] = []
  /// The funds movements booked so far, by kind and id.
  var funds: [String: AnyHashable] = [:]
  var withdrawals: [String: Withdrawal] = [:]
  var parents: [AccountID: AccountID] = [:]
  var horizon: ClientIDHorizon
  var events: [Event] = []
  var groups: [AccountID: TradeGroupID] = [:]
  var lists: [NaiveList] = []
  var nextList: Int64 = 1
  var countdowns: [NaiveCountdown] = []
  /// Whether the checks are those of an accepted order.
  var isActivating = false
  /// The fills of the current order.
  var fills: [Fill] = []
  var preventions: [Prevention] = []

  init(horizon: ClientIDHorizon) { self.horizon = horizon }

  static func floorDivide(_ a: Int128, _ b: Int128) -> Int128 { a / b }
  static func ceilDivide(_ a: Int128, _ b: Int128) -> Int128 { (a + b - 1) / b }

  mutating func apply(_ command: Command, _ stamp: Int64) -> Reply {
    events = []
    let before = self
    do {
      switch command {
      case .placeOrder(let order): return .placed(try place(order, stamp))
      case .cancelOrder(let cancel): return try self.cancel(single: cancel, stamp)
      case .cancelAllOrders(let cancel): return try cancelAll(cancel, stamp)
      case .cancelReplace(let replace): return .replaced(try self.replace(replace, stamp))
      case .amendOrder(let amend): return .amended(try self.amend(amend, stamp))
      case .placeOrderList(let list): return .listPlaced(try place(list, stamp))
      case .cancelOrderList(let cancel): return .cancelledList(try self.cancel(cancel, stamp))
      case .batchOrders(let batch): return apply(batch, stamp)
      case .setCountdown(let set): return count(down: set, stamp)
      case .setTradeGroup(let set):
        groups[set.account] = set.group
        return .done
      case .setSelfTradeRules(let set):
        symbols[Int(set.symbol.value) - 1].info.selfTrade = set.rules
        return .done
      case .deposit(let funds): return try move(funds, isDeposit: true)
      case .withdraw(let funds): return try move(funds, isDeposit: false)
      case .transfer(let transfer): return try self.transfer(transfer)
      case .requestWithdrawal(let request): return try self.request(request, stamp)
      case .moveWithdrawal(let move): return try transition(move, stamp)
      case .setSymbolStatus(let set): return try apply(set, stamp)
      case .startAuction(let start): return try apply(start, stamp)
      case .uncross(let uncross): return try apply(uncross, stamp)
      case .delistSymbol(let delist): return try apply(delist, stamp)
      case .setAccountDiscount(let set):
        counted.add(set.account, short: 0, stamp)
        return try applySetting(command)
      default: return try applySetting(command)
      }
    } catch {
      self = before
      return .rejected(error)
    }
  }

  mutating func cancel(_ cancel: CancelOrder, _ stamp: Int64) throws(Rejection) -> Reply {
    let found = try find(
      cancel.orderID, cancel.originalClientOrderID, cancel.account, cancel.symbol)
    if cancel.restriction == .onlyNew, found.view.status != .new { throw .cancelRestricted }
    if cancel.restriction == .onlyPartiallyFilled, found.view.status != .partiallyFilled {
      throw .cancelRestricted
    }
    if let l = lists.firstIndex(where: { $0.id == found.view.extras.list }) {
      return .cancelledList(cancelList(l, cancel.cancelClientOrderID, stamp))
    }
    return .cancelled(end(found, cancel.cancelClientOrderID, stamp))
  }

  private mutating func cancel(
    single cancel: CancelOrder, _ stamp: Int64
  ) throws(Rejection) -> Reply {
    let reply = try self.cancel(cancel, stamp)
    runActivations(Int(cancel.symbol.value) - 1, stamp)
    return reply
  }

  func find(
    _ id: OrderID?, _ text: ShortText, _ account: AccountID, _ symbol: SymbolID
  ) throws(Rejection) -> NaiveOrder {
    let own = symbols[Int(symbol.value) - 1].orders.filter { $0.view.account == account }
    let found: NaiveOrder?
    if let id {
      found = own.first { $0.view.id == id }
      if let found, !text.isEmpty, found.view.clientOrderID != text { throw .cancelIDsDisagree }
    } else {
      found = own.first { $0.view.clientOrderID == text }
    }
    guard let found else { throw .orderUnknown }
    return found
  }

  private mutating func cancelAll(
    _ cancel: CancelAllOrders, _ stamp: Int64
  ) throws(Rejection) -> Reply {
    let s = Int(cancel.symbol.value) - 1
    let (all, ended) = endAll(of: cancel.account, s, cancel.cancelClientOrderID, stamp)
    guard !all.isEmpty else { throw .noOpenOrders }
    runActivations(s, stamp)
    return .cancelledAll(all, lists: ended)
  }

  private mutating func endAll(
    of account: AccountID, _ s: Int, _ text: ShortText, _ stamp: Int64
  ) -> ([Cancelled], [OrderListView]) {
    let own = symbols[s].orders.filter { $0.view.account == account }
    var all: [Cancelled] = []
    var ended: [OrderListView] = []
    for order in own.sorted(by: { $0.view.id < $1.view.id }) {
      guard symbols[s].orders.contains(where: { $0.view.id == order.view.id }) else { continue }
      if let l = lists.firstIndex(where: { $0.id == order.view.extras.list }) {
        let list = cancelList(l, text, stamp)
        all += list.orders
        ended.append(list.list)
      } else {
        all.append(end(order, text, stamp))
      }
    }
    return (all, ended)
  }

  private mutating func count(
    down set: SetCountdown, _ stamp: Int64
  ) -> Reply {
    countdowns.removeAll {
      ($0.account, $0.symbol, $0.session) == (set.account, set.symbol, set.session)
    }
    if set.duration > 0 {
      countdowns.append(
        NaiveCountdown(
          account: set.account, symbol: set.symbol, end: stamp + set.duration, session: set.session,
          yields: set.yields, start: stamp))
    }
    return .done
  }

  /// Applies an empty entry, which cancels the orders of accounts whose countdown expired.
  mutating func passTime(_ stamp: Int64) {
    events = []
    for s in symbols.indices { symbols[s].moveMark(timePasses: true, stamp) }
    let watched = symbols.map(\.watchesPrices)
    runSchedules(stamp)
    let due = countdowns.filter { own in
      let isOutlasted = countdowns.contains {
        $0.account == own.account && $0.yields && $0.start >= own.start && $0.end > own.end
      }
      return own.end <= stamp && !(own.yields && isOutlasted)
    }.sorted {
      ($0.end, $0.account.value, $0.symbol?.value ?? 0) < (
        $1.end, $1.account.value, $1.symbol?.value ?? 0
      )
    }
    countdowns.removeAll { $0.end <= stamp }
    for countdown in due {
      for s in symbols.indices
      where countdown.symbol == nil || countdown.symbol == symbols[s].info.id {
        _ = endAll(of: countdown.account, s, World.text("countdown"), stamp)
      }
    }
    explainCountdowns()
    for s in symbols.indices where !watched[s] || !symbols[s].watchesPrices {
      symbols[s].uncheckedPrices = []
    }
    // The markets take turns to go first.
    let busy = symbols.indices.filter(hasTriggerWork)
    let first = Int(stamp) % max(1, busy.count)
    for s in busy[first...] + busy[..<first] { runActivations(s, stamp) }
  }

  private mutating func explainCountdowns() {
    for case (let at, .orderClosed(var view, let text)) in events.enumerated()
    where view.status == .canceled {
      view.expiryReason = .countdownCanceled
      events[at] = .orderClosed(view, cancelClientOrderID: text)
    }
  }

  private mutating func end(
    _ order: NaiveOrder, _ text: ShortText, _ stamp: Int64
  ) -> Cancelled {
    let s = Int(order.view.symbol.value) - 1
    lock(order.view.id, s, -1)
    symbols[s].orders.removeAll { $0.view.id == order.view.id }
    symbols[s].activations.removeAll { if case .order(order.view.id) = $0 { true } else { false } }
    var view = order.view
    view.status = .canceled
    view.updatedAt = stamp
    reserve(view, stamp)
    events.append(.orderClosed(view, cancelClientOrderID: text))
    return Cancelled(order: view, cancelClientOrderID: text)
  }

  func held(_ view: OrderView) -> NaiveName {
    let info = symbols[Int(view.symbol.value) - 1].info
    return NaiveName(account: view.account, asset: view.side == .buy ? info.quote : info.base)
  }

  func hold(_ view: OrderView, _ left: Int128) -> Int128 {
    let unit = symbols[Int(view.symbol.value) - 1].unit
    return view.side == .sell ? left : Self.ceilDivide(Int128(view.price) * left, unit)
  }

  mutating func reserve(_ view: OrderView, _ stamp: Int64) {
    guard horizon.duration > 0 else { return }
    closed.removeAll { stamp - $0.at >= horizon.duration }
    closed.removeAll {
      $0.account == view.account && $0.symbol == view.symbol && $0.text == view.clientOrderID
    }
    closed.append(
      NaiveClosed(
        account: view.account, symbol: view.symbol, text: view.clientOrderID, at: stamp))
    while closed.count > horizon.totalMax { closed.removeFirst() }
    while closed.filter({ $0.account == view.account }).count > horizon.perAccountMax {
      if let first = closed.firstIndex(where: { $0.account == view.account }) {
        closed.remove(at: first)
      }
    }
  }

  func isReserved(_ order: PlaceOrder, _ stamp: Int64) -> Bool {
    isReserved(order.account, order.symbol, order.clientOrderID, stamp)
  }

  func isReserved(
    _ account: AccountID, _ symbol: SymbolID, _ text: ShortText, _ stamp: Int64
  ) -> Bool {
    let isOpen = symbols[Int(symbol.value) - 1].orders.contains {
      $0.view.account == account && $0.view.clientOrderID == text
    }
    return isOpen
      || closed.contains {
        $0.account == account && $0.symbol == symbol && $0.text == text
          && stamp - $0.at < horizon.duration
      }
  }
}
