// Sends the account's reports: live while the client keeps up, and otherwise from stored events.
//
// Invariants: reports are sent in the order of their event numbers, without gaps or repeats; none
// follows the revocation of the session's key in the log.
// Not here: switching between live events and pages (BinanceAPI's UserDataSubscription), rendering
// (ReportBatch).

import BinanceAPI
import Gateway
import Market
import Schema

/// A session's position in its account's reports.
struct Reports {
  var subscription: UserDataSubscription
  /// The position after which the session's reports start; `nil` until the first read returns.
  var start: EventMark?
  /// The lines that wait for the Logon to be answered.
  var early: [UInt8] = []
  var isPagePending = false
  /// Whether the last page failed, so that the next must wait for a tick.
  var isPageDelayed = false
  /// The log index up to which the publisher has passed reports to this session.
  var published: UInt64 = 0
  /// The value that `published` takes when the pending progress read returns.
  var awaited: UInt64?

  init(_ key: KeyInfo, after: EventMark?) {
    subscription = UserDataSubscription(
      account: key.account, permit: UserDataPermit(.logon, key: key.id), unit: .microsecond,
      after: after)
  }
}

extension FIXSession {
  /// Handles an item of the account that the session follows.
  public func deliver(_ item: ReportBatch.Item, of batch: ReportBatch) {
    switch item.content {
    case .revoked(let id):
      if id == key?.id { close(.policy, FIXError(APIError.keyRejected)) }
    case .report(let mark, let range):
      let hasCapacity = keepsUp && reports?.early.count ?? 0 < Self.bufferedBytesMax / 2
      // The first read covers every report that arrives before it.
      guard reports?.start != nil,
        reports?.subscription.accepts(mark.number, hasCapacity: hasCapacity) == true
      else { return }
      let number = logon?.isNumbered == true ? mark : nil
      if number == nil, isActive {
        batch.writer.buffer.withBytes(range) { output.append($0, at: clock.time) }
        activity.sent = clock.uptime
        return
      }
      batch.writer.buffer.withBytes(range) { writer.report($0, number) }
      if isActive { return sendWritten() }
      reports?.early += writer.bytes
      writer.removeAll()
    }
  }

  /// Records that all items of a batch have been delivered. Call `advance` next.
  public func finish(_ batch: ReportBatch) { reports?.published = batch.lastIndex }

  private func send(reports lines: [UInt8]) {
    if isActive { send(lines: lines) } else { reports?.early += lines }
  }

  func sendEarlyReports() {
    send(lines: reports?.early ?? [])
    reports?.early = []
  }

  // MARK: Pages

  /// Returns the read that fixes the session's starting position: the first page when resuming, and
  /// otherwise the end of the log.
  func firstRead() -> @Sendable (ReadModel) -> Response {
    if logon?.after != nil { return pageRead() }
    return checkingKey { model in
      var response = Response(body: [])
      response.index = model.appliedIndex
      return response
    }
  }

  func startReports(_ response: Response) throws(FIXError) {
    if let after = logon?.after {
      reports?.start = after
      return try takePage(response)
    }
    guard let index = response.index else { throw FIXError(response) }
    reports?.start = EventMark(EventNumber(index: index, ordinal: .max))
  }

  func requestPage() {
    guard reports?.subscription.isBehind == true, reports?.isPagePending == false,
      reports?.isPageDelayed == false, keepsUp
    else { return }
    reports?.isPagePending = true
    run(.page, .read(linearizable: true, render: pageRead()))
  }

  func receivePage(_ page: Response) {
    reports?.isPagePending = false
    guard page.status < 500 else {
      reports?.isPageDelayed = true
      return
    }
    do throws(FIXError) {
      try takePage(page)
    } catch {
      // Reports must not be skipped, so the session ends if they are no longer stored.
      if error.tag == nil { close(.policy, error) } else { closeSlowReader() }
    }
  }

  private func takePage(_ page: Response) throws(FIXError) {
    guard (try? reports?.subscription.take(page)) != nil else {
      guard let parameter = page.error?.parameter, parameter.name == "after",
        let reason = parameter.reason
      else { throw FIXError(page) }
      let text = "Data sent for \(FIXTag.resumeAfter.label) is not valid: \(reason)."
      throw FIXError(-1130, text, tag: .resumeAfter, reason: .wrongValue)
    }
    send(reports: page.body)
  }

  private func pageRead() -> @Sendable (ReadModel) -> Response {
    guard let subscription = reports?.subscription else { return { _ in .error(.unexpected) } }
    let (account, isNumbered) = (subscription.account, logon?.isNumbered == true)
    return checkingKey(
      subscription.readPage { entries, last, catalog in
        (ReportBatch.page(entries, of: account, after: last, isNumbered: isNumbered, catalog), nil)
      })
  }

  /// Checks the key after the read index, so that a revoked key cannot read through a lagging node.
  private func checkingKey(
    _ read: @escaping @Sendable (ReadModel) -> Response
  ) -> @Sendable (ReadModel) -> Response {
    let (id, address, time) = (key?.id, address, clock.time)
    return { model in
      guard let id, Self.isValid(id, from: address, model.catalog, at: time) else {
        return .error(.keyRejected)
      }
      return read(model)
    }
  }

  // MARK: Ordering answers

  /// The log index up to which all reports have been sent.
  var reportedIndex: UInt64 {
    guard let published = reports?.published else { return .max }
    return reports?.subscription.isBehind == true ? 0 : published
  }

  /// Asks the publisher for an empty response if an answer is still held, as after a request that
  /// caused no report. The read is linearizable because a follower has an outcome before its own
  /// log is synced, and so before it publishes the reports.
  func requestProgress() {
    guard let published = reports?.published, reports?.awaited == nil,
      let index = responses.awaitedIndex, index > published
    else { return }
    reports?.awaited = index
    run(.progress, .read(linearizable: true, payer: .nobody) { _ in Response(body: []) })
  }

  /// Releases the held answers, even if the read failed: late reports are better than no answer.
  func receiveProgress() {
    guard let index = reports?.awaited, let published = reports?.published else { return }
    reports?.published = max(index, published)
    reports?.awaited = nil
  }
}
