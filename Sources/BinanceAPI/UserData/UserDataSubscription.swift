// UserDataSubscription: the user data stream. Delivers one account's events on one connection, live
// or from a given event number.
//
// Past events are read in pages. The publisher thread emits pages and live events in one order, so
// dropping live events until the last page causes no gaps or duplicates. A slow client falls back
// to pages and misses nothing.
// Invariants: event numbers only increase; a subscription ends with its last permit.
// Not here: authorisation (UserDataPermit), sockets (Node), message formats (the transports).

import Gateway
import Market
import Schema

/// A connection's subscription to one account.
public struct UserDataSubscription: Sendable {
  public let account: AccountID
  public let unit: TimeUnit
  /// The permits, oldest first. A client may use several listen keys for one account.
  public private(set) var permits: [UserDataPermit]
  /// The last event that was sent.
  private var last: EventNumber
  /// The client's resume position, until the first page validates it.
  private var claim: EventMark?
  /// Whether the client's resume position has yet to be validated.
  public var isClaimed: Bool { claim != nil }
  /// Whether the subscription is catching up from pages.
  public private(set) var isBehind: Bool
  /// The size at which `nextPage` ends. It doubles with each page, so a client that does not read costs little.
  private var pageBytes = pageBytesRange.lowerBound

  /// `after` is the last event that the client received; `nil` for new events only.
  public init(
    account: AccountID, permit: UserDataPermit, unit: TimeUnit, after: EventMark? = nil
  ) {
    self.account = account
    self.unit = unit
    permits = [permit]
    last = after?.number ?? EventNumber(index: 0, ordinal: 0)
    claim = after
    isBehind = after != nil
  }

  /// The key to subscribe to before requesting the first page.
  public var streamKey: StreamKey { StreamKey(account: account, unit: unit) }

  /// Returns whether to send a live event, and if so records it as sent. If `hasCapacity` is false, the
  /// client is too slow, and the subscription switches to pages from this event on.
  public mutating func accepts(_ number: EventNumber, hasCapacity: Bool = true) -> Bool {
    guard !isBehind, number > last else { return false }
    if hasCapacity { last = number } else { fallBehind(at: number) }
    return hasCapacity
  }

  /// Switches to pages because this live event and possibly later ones will not arrive.
  public mutating func fallBehind(at number: EventNumber) {
    guard !isBehind else { return }
    (isBehind, pageBytes) = (true, Self.pageBytesRange.lowerBound)
    guard number > last else { return }
    // Step back by one event number, so that the next page begins with this event.
    last =
      number.ordinal > 0
      ? EventNumber(index: number.index, ordinal: number.ordinal - 1)
      : EventNumber(index: number.index - 1, ordinal: .max)
  }

  /// Adds another permit for the same account.
  public mutating func add(_ permit: UserDataPermit) { permits.append(permit) }

  /// Removes and returns the permits that match `isOver`.
  public mutating func revoke(_ isOver: (UserDataPermit) -> Bool) -> [UserDataPermit] {
    let gone = permits.filter(isOver)
    permits.removeAll(where: isOver)
    return gone
  }

  // MARK: Pages

  /// The target number of events per page. A page has at least one stored row, so it may be longer.
  private static let pageEvents = 500
  private static let pageBytesRange = 16 << 10...512 << 10

  /// Reads the next page, with one event per line. Pass the result to `take`.
  ///
  /// Run it on the publisher thread after a read index. A number beyond the log is then known to be
  /// invalid, whichever node the client used before.
  public var nextPage: @Sendable (ReadModel) -> Response {
    let (account, unit, pageBytes) = (account, unit, pageBytes)
    return readPage { entries, last, catalog in
      var (lines, cut) = ([UInt8](), EventNumber?.none)
      var renderer = UserDataRenderer(
        catalog, units: { $0 == account && cut == nil ? [unit] : [] },
        deliver: { event in
          lines += event.json
          lines.append(UInt8(ascii: "\n"))
          if lines.count >= pageBytes { cut = event.number }
        })
      renderer.skipped = last
      for entry in entries where cut == nil { renderer.render(entry) }
      return (lines, cut)
    }
  }

  /// Like `nextPage`, in another format. `render` returns a line for each of the account's messages
  /// whose number is greater than `last`, and the number of its last line if it has stopped early.
  package func readPage(
    _ render:
      @escaping @Sendable ([EntryEvents], _ last: EventNumber, Catalog) -> (
        lines: [UInt8], cut: EventNumber?
      )
  ) -> @Sendable (ReadModel) -> Response {
    let (account, last, claim) = (account, last, claim)
    return { model in
      guard last.index <= model.appliedIndex else { return .error(.eventAhead(last)) }
      // The client may have received only some of the events of its last log entry.
      let start = last.next
      guard start.index >= model.oldestEvent else {
        return .error(.eventsGone(oldest: model.oldestEvent))
      }
      guard let isKnown = try? claim.map(model.contains) ?? true,
        let entries = try? model.events(
          from: start.index, ordinal: start.ordinal, of: account, limit: Self.pageEvents)
      else { return .error(.unexpected) }
      guard isKnown else { return .error(.eventReplaced(last)) }
      let (lines, cut) = render(entries, last, model.catalog)
      // Stop at the end of the log, so that even an account active in every entry catches up.
      let isLast =
        entries.last.map { $0.index >= model.appliedIndex && $0.nextOrdinal == nil } ?? true
      var response = Response(status: isLast && cut == nil ? 200 : 206, body: lines)
      let end =
        entries.last.map {
          EventNumber(index: $0.index, ordinal: $0.nextOrdinal.map { max($0, 1) - 1 } ?? .max)
        } ?? last
      response.headers = [("Next", (cut ?? end).description)]
      return response
    }
  }

  /// Advances past a page and returns its events, or throws the page's error response.
  public mutating func take(_ page: Response) throws(PageFailure) -> [ArraySlice<UInt8>] {
    guard page.status == 200 || page.status == 206,
      let next = page.headers.first.flatMap({ EventNumber($0.1) })
    else { throw PageFailure(response: page) }
    last = max(last, next)
    claim = nil
    isBehind = page.status == 206
    pageBytes = min(2 * pageBytes, Self.pageBytesRange.upperBound)
    // `split` would call a closure for each byte, which takes longer than sending the page.
    var (lines, start, body) = ([ArraySlice<UInt8>](), 0, page.body)
    for end in body.indices where body[end] == UInt8(ascii: "\n") {
      lines.append(body[start..<end])
      start = end + 1
    }
    return lines
  }

  /// A page could not be read, which ends the subscription.
  public struct PageFailure: Error {
    public let response: Response
  }
}

extension APIError {
  /// The requested events are outside the retention period.
  static func eventsGone(oldest: UInt64) -> APIError {
    .invalid("after", reason: "events before \(oldest)-0 are no longer kept", status: 410)
  }

  /// The exchange was rolled back, and the number now identifies a different event.
  static func eventReplaced(_ number: EventNumber) -> APIError {
    .invalid(
      "after",
      reason: "\(number) now identifies a different event, because the exchange was rolled back")
  }

  /// The exchange was rolled back, or the number never existed.
  static func eventAhead(_ number: EventNumber) -> APIError {
    .invalid("after", reason: "\(number) has not happened")
  }
}
