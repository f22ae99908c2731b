// OrderNotice: finds the open orders that the exchange has ended or reduced, and the triggered stops that remain open.
//
// Invariant: `NoticeEntries` may include log entries without a notice, but never omits one that has a notice.
// Not here: the emails to the owners (Gateway's OrderMails).

import Schema

/// An order that ended, shrank or stayed open against its owner's expectation.
package struct OrderNotice: Equatable, Sendable {
  package enum Cause: Equatable, Sendable {
    case ended(ExpiryReason)
    case selfTrade
    /// A stop has triggered, and is still open.
    case rests
    /// The owner's funds did not cover the whole order.
    case reduced
  }

  package let cause: Cause
  package let account: AccountID
  package let symbol: SymbolID
  package let order: OrderID
  package let side: Side
  /// The limit price, or 0.
  package let price: Int64
  package let quantity: Int64
  package let executed: Int64
  /// The time of the event, in microseconds since 1970.
  package let time: Int64

  fileprivate init(_ cause: Cause, _ view: OrderView, at time: Int64) {
    (self.cause, self.time) = (cause, time)
    (account, symbol, order, side) = (view.account, view.symbol, view.id, view.side)
    (price, quantity, executed) = (view.price, view.quantity, view.executed)
  }

  /// Returns why a closed order is worth a notice, or `nil` if it is not.
  @inline(__always) static func cause(closing order: OrderView) -> Cause? {
    guard order.expiryReason != .none || order.status == .expiredInMatch else { return nil }
    let cause = order.status == .expiredInMatch ? Cause.selfTrade : .ended(order.expiryReason)
    // An exit can fail in the very command that placed its entry.
    let isExit = order.extras.list != .none && (order.workingAt < 0 || order.type.waitsForPrice)
    let hasWaited =
      order.createdAt < order.updatedAt || isExit && order.expiryReason != .otoPhaseOneExpired
    return hasWaited && order.expiryReason != .ocoTrigger ? cause : nil
  }

  /// Returns the order for which an event may be worth a notice. The state decides that for an open order.
  static func candidate(_ event: Event) -> (order: OrderView, cause: Cause)? {
    switch event {
    case .orderClosed(let order, _): cause(closing: order).map { (order, $0) }
    case .orderTriggered(let order) where order.type.waitsForPrice && order.workingAt >= 0:
      (order, .rests)
    case .orderAmended(let amendment) where amendment.mayLackFunds: (amendment.order, .reduced)
    default: nil
    }
  }
}

extension Amendment {
  /// Whether the engine may have made it. The engine reduces a stop as it triggers, or just before it leaves the
  /// pending state, and keeps its client order id.
  fileprivate var mayLackFunds: Bool {
    order.type.waitsForPrice && order.clientOrderID == originalClientOrderID
      && (order.workingAt == stamp || order.status == .pendingNew)
  }
}

/// The log entries that may have notices. It spares the search from decoding every event of a busy exchange.
struct NoticeEntries {
  static let rangesMax = 4096

  /// In ascending order.
  private var ranges: [ClosedRange<UInt64>]

  /// Nothing is known about the entries up to `index`, which were applied before the process started.
  init(unknownUpTo index: UInt64) { ranges = [0...index] }

  mutating func insert(_ index: UInt64) {
    let last = ranges[ranges.count - 1]
    guard index > last.upperBound else { return }
    guard index > last.upperBound + 1 else {
      ranges[ranges.count - 1] = last.lowerBound...index
      return
    }
    if ranges.count == Self.rangesMax {
      // The search has normally passed the older half.
      ranges.replaceSubrange(
        ...(Self.rangesMax / 2), with: [0...ranges[Self.rangesMax / 2].upperBound])
    }
    ranges.append(index...index)
  }

  /// Returns the first such entry from `index` on.
  func first(from index: UInt64) -> UInt64? {
    ranges.first { $0.upperBound >= index }.map { max($0.lowerBound, index) }
  }
}

/// The notices of a part of the event log.
package struct OrderNoticePage: Sendable {
  package var notices: [OrderNotice] = []
  /// Where the next page starts.
  package var next: EventNumber
  /// Whether no further event meets the search's conditions yet.
  package var isLast = true
}

extension ReadModel {
  private static let eventsPerNoticePage = 500

  /// Returns the notices of the next events from `start` on, as far as they precede `end` and the time `until`.
  ///
  /// - Complexity: one page of the event log, and one row for each triggered stop in it.
  package func orderNotices(from start: EventNumber, before end: EventNumber?, until: Int64) throws
    -> OrderNoticePage
  {
    let end = end ?? EventNumber(index: appliedIndex + 1, ordinal: 0)
    let index = market.noticeEntries.first(from: max(start.index, oldestEvent)) ?? .max
    let first = max(start, EventNumber(index: index, ordinal: 0))
    var page = OrderNoticePage(next: max(start, end))
    guard first < end else { return page }
    let entries = try events(
      from: first.index, ordinal: first.ordinal, limit: Self.eventsPerNoticePage)
    for entry in entries {
      for (ordinal, event) in entry.events {
        let number = EventNumber(index: entry.index, ordinal: ordinal)
        if number < first { continue }
        guard number < end, entry.stamp <= until else {
          page.next = min(number, end)
          return page
        }
        if let notice = try notice(of: event, at: entry.stamp) { page.notices.append(notice) }
      }
    }
    guard let last = entries.last else { return page }
    let next =
      last.nextOrdinal.map { EventNumber(index: last.index, ordinal: $0) }
      ?? EventNumber(index: last.index + 1, ordinal: 0)
    (page.next, page.isLast) = (min(next, end), next >= end)
    return page
  }

  private func notice(of event: Event, at stamp: Int64) throws -> OrderNotice? {
    guard let (order, cause) = OrderNotice.candidate(event) else { return nil }
    if cause == .rests {
      let open = try openOrder(OpenKey(order.account, order.symbol, id: order.id.value))
      return open.map { OrderNotice(cause, $0, at: stamp) }
    }
    // Until the entry has filled, only the owner amends a pending leg.
    if order.status == .pendingNew, try !hasFilledEntry(order, at: stamp) { return nil }
    return OrderNotice(cause, order, at: stamp)
  }

  private func hasFilledEntry(_ leg: OrderView, at stamp: Int64) throws -> Bool {
    guard let first = try orderList(leg.account, id: leg.extras.list)?.legs.first,
      let entry = try order(leg.account, leg.symbol, id: first.order)
    else { return false }
    return entry.status == .filled && entry.updatedAt <= stamp
  }
}
