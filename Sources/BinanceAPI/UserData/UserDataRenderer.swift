// UserDataRenderer: converts a log entry's events into Binance's user data messages.
//
// Invariants: an entry produces the same messages and numbers on every node, both live and on
// replay; a command's reports come first, then one outboundAccountPosition with all changed
// balances. Clients add each balanceUpdate to their free balance, so one is sent exactly when funds
// enter or leave it.
// Not here: report fields (ExecutionReport), subscriptions (Node).

import Gateway
import Market
import Schema
import Support

/// One user data event of one account.
public struct UserDataMessage: Sendable {
  public let account: AccountID
  public let unit: TimeUnit
  /// Identifies the message, so that a subscriber can resume after it.
  public let number: EventNumber
  /// The event as JSON.
  public let json: [UInt8]
}

/// Renders the events of log entries.
public struct UserDataRenderer {
  private struct Position {
    var account: AccountID
    var number: EventNumber
    var balances: [BalanceChange]
  }

  private let catalog: Catalog
  /// Returns the time units that an account's subscribers use; empty if it has none.
  private let units: (AccountID) -> [TimeUnit]
  private let deliver: (UserDataMessage) -> Void
  /// Receives revocations, in log order with the messages.
  var revoke: (Revocation) -> Void = { _ in }
  /// The messages up to this number are not rendered.
  var skipped: EventNumber?

  private var stamp: Int64 = 0
  /// The `firstExecution` of the entry that is rendered next.
  var firstExecution: Int64 = 0
  /// Balances that the current command changed.
  private var positions: [Position] = []
  private var positionIndexes: [AccountID: Int] = [:]
  /// A funds event whose messages depend on the event that follows it.
  private var deferred: (event: Event, number: EventNumber)?
  /// Lists an account once for each event in this entry that produced two messages for it. Every message needs a unique
  /// number, so each occurrence adds one to the account's later message numbers in the entry.
  private var extraEvents: [AccountID] = []

  /// `units` returns the time units that an account's subscribers use.
  public init(
    _ catalog: Catalog, units: @escaping (AccountID) -> [TimeUnit],
    deliver: @escaping (UserDataMessage) -> Void
  ) {
    self.catalog = catalog
    self.units = units
    self.deliver = deliver
  }

  /// Renders one entry. `events` must be complete and in order, except that price level changes may
  /// be omitted.
  public mutating func render(index: UInt64, stamp: Int64, _ events: some Sequence<Event>) {
    self.stamp = stamp
    var number = EventNumber(index: index, ordinal: 0)
    for event in events {
      add(event, number)
      number.ordinal += event.numbers
    }
    endEntry()
  }

  /// Renders stored events, which may lack those of other accounts.
  mutating func render(_ entry: EntryEvents) {
    (stamp, firstExecution) = (entry.stamp, entry.firstExecution)
    for (ordinal, event) in entry.events {
      if let deferred, deferred.number.ordinal + 1 < ordinal { flushFunds(before: nil) }
      add(event, EventNumber(index: entry.index, ordinal: ordinal))
    }
    endEntry()
  }

  private mutating func add(_ event: Event, _ number: EventNumber) {
    if deferred != nil { flushFunds(before: event) }
    if case .balanceChanged(let change) = event { return note(change, number) }
    flushPositions()
    var isWanted = false
    event.forEachAccount { if !units($0).isEmpty { isWanted = true } }
    if isWanted { publish(event, number) }
    if case .users(.sessionEnded(let id)) = event { revoke(Revocation(session: id)) }
  }

  private mutating func endEntry() {
    flushFunds(before: nil)
    flushPositions()
    extraEvents.removeAll()
  }

  // MARK: Events

  private mutating func publish(_ event: Event, _ number: EventNumber) {
    switch event {
    case .keyChanged(let key): revoke(Revocation(key))
    case .listChanged(let list): publish(list, number)
    case .fundsMoved, .withdrawalChanged: deferred = (event, number)
    default: ExecutionReport.forEach(in: event, number) { report($0, $1) }
    }
  }

  private func report(_ report: ExecutionReport, _ number: EventNumber) {
    guard let symbol = catalog.symbol(report.order.symbol) else { return }
    send(report.order.account, "executionReport", number) { json, unit in
      report.write(
        symbol, catalog, ExecutionNumber(number, first: firstExecution), unit, into: &json)
    }
  }

  private func publish(_ list: OrderListView, _ number: EventNumber) {
    guard let symbol = catalog.symbol(list.symbol) else { return }
    send(list.account, "listStatus", number) { json, unit in
      json.field("s", symbol.name)
      json.field("g", list.id.value)
      json.field("c", list.kind.contingency)
      json.field("l", list.statusType.text)
      json.field("L", list.status.text)
      json.field("r", "NONE")
      json.field("C", list.clientListID)
      json.time("T", list.updatedAt, unit)
      json.key("O")
      json.array {
        for leg in list.legs {
          $0.object {
            $0.field("s", symbol.name)
            $0.field("i", leg.order.value)
            $0.field("c", leg.clientOrderID)
          }
        }
      }
    }
  }

  // MARK: Funds

  /// Sends the messages of the deferred event.
  private mutating func flushFunds(before next: Event?) {
    guard let (event, number) = deferred else { return }
    deferred = nil
    switch (event, next) {
    // A confirmed withdrawal is paid from locked funds.
    case (.fundsMoved(let funds), .withdrawalChanged(let paid)?)
    where paid.state == .confirmed && paid.id == funds.id:
      return
    case (.fundsMoved(let funds), _):
      publish(funds.account, "balanceUpdate", funds.asset, funds.amount, number)
    case (.withdrawalChanged(let ended), _) where !ended.state.isOpen:
      publish(ended, locking: -ended.amount - ended.fee, number)
    // While a withdrawal is open, only the initial request changes a balance.
    case (.withdrawalChanged(let new), .balanceChanged?):
      publish(new, locking: new.amount + new.fee, number)
    default: return
    }
  }

  /// Reports that a withdrawal locks `amount`, or unlocks it if negative.
  private mutating func publish(
    _ withdrawal: Withdrawal, locking amount: Int64, _ number: EventNumber
  ) {
    publish(withdrawal.account, "externalLockUpdate", withdrawal.asset, amount, number)
    guard withdrawal.state != .confirmed else { return }
    extraEvents.append(withdrawal.account)
    publish(withdrawal.account, "balanceUpdate", withdrawal.asset, -amount, number)
  }

  private func publish(
    _ account: AccountID, _ name: String, _ asset: AssetID, _ change: Int64, _ number: EventNumber
  ) {
    let asset = catalog.asset(asset)
    send(account, name, number) { json, unit in
      json.field("a", asset?.name ?? "")
      json.field("d", decimal: change, scale: asset.map { Int($0.scale) } ?? 8)
      json.time("T", stamp, unit)
    }
  }

  // MARK: Balances

  private mutating func note(_ change: BalanceChange, _ number: EventNumber) {
    if let at = positionIndexes[change.account] {
      positions[at].balances.append(change)
      positions[at].number = number
    } else if !units(change.account).isEmpty {
      positionIndexes[change.account] = positions.count
      positions.append(Position(account: change.account, number: number, balances: [change]))
    }
  }

  private mutating func flushPositions() {
    for position in positions {
      positionIndexes[position.account] = nil
      send(position.account, "outboundAccountPosition", position.number) { json, unit in
        json.time("u", stamp, unit)
        json.key("B")
        json.array {
          for balance in position.balances {
            let asset = catalog.asset(balance.asset)
            let scale = asset.map { Int($0.scale) } ?? 8
            $0.object {
              $0.field("a", asset?.name ?? "")
              $0.field("f", decimal: balance.free, scale: scale)
              $0.field("l", decimal: balance.locked, scale: scale)
            }
          }
        }
      }
    }
    positions.removeAll(keepingCapacity: true)
  }

  private func send(
    _ account: AccountID, _ name: String, _ number: EventNumber,
    _ fields: (inout JSONWriter, TimeUnit) -> Void
  ) {
    var number = number
    number.ordinal += UInt32(extraEvents.count { $0 == account })
    if let skipped, number <= skipped { return }
    for unit in units(account) {
      var json = JSONWriter(capacity: 768)
      json.object {
        $0.field("e", name)
        $0.time("E", stamp, unit)
        fields(&$0, unit)
        $0.field("sequence", EventMark(number, time: stamp).description)
      }
      deliver(
        UserDataMessage(account: account, unit: unit, number: number, json: json.bytes))
    }
  }
}
