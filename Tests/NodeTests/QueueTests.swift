// QueueTests: the queues between threads, stream subscriptions and pending requests.

import BinanceAPI
import Gateway
import NIOEmbedded
import Testing

@testable import exnode

@Suite struct StreamFeedTests {
  private let trades = StreamKey(name: "btcusdt@trade", unit: .millisecond)
  private let depth = StreamKey(name: "btcusdt@depth", unit: .millisecond)

  @Test func `opposite subscription changes cancel out`() {
    let feed = StreamFeed()
    #expect(feed.add(trades, for: "a") && feed.add(trades, for: "b") && feed.add(depth, for: "a"))
    feed.remove(depth, for: "a")
    #expect(feed.takeChanges() == [trades: 2])
    feed.remove(trades, for: "a")
    #expect(feed.takeChanges() == [trades: -1])
    #expect(feed.count == 1)
  }

  @Test func `subscriptions are limited per address`() {
    let feed = StreamFeed()
    for _ in 0..<WebSocketLimits.subscriptionsPerAddress { _ = feed.add(trades, for: "a") }
    #expect(!feed.add(depth, for: "a"))
    #expect(feed.add(depth, for: "b"))
    feed.remove(trades, for: "a")
    #expect(feed.add(depth, for: "a"))
  }
}

@Suite struct PendingRequestTests {
  private final class Sink: ResponseSink {
    var statuses: [Int] = []

    func respond(_ number: UInt64, _ response: Response) { statuses.append(response.status) }
    func flushIfNeeded() {}
  }

  /// Runs `body` with the ticket of a pending read, and returns the statuses of its responses.
  private func statuses(_ body: (LoopState, UInt64) -> Void) throws -> [Int] {
    let events = EmbeddedEventLoop()
    let loop = LoopState(
      loop: events, index: 5, metrics: Metrics(), requests: RequestLog(), feed: StreamFeed())
    let sink = Sink()
    let ticket = try #require(loop.issue(.read(ResponseSlot(connection: sink, number: 0))))
    #expect(LoopState.index(of: ticket) == 5)
    body(loop, ticket)
    events.run()
    #expect(loop.pendingRequests == 0)
    return sink.statuses
  }

  @Test func `a request gets exactly one response`() throws {
    let sent = try statuses { loop, ticket in
      loop.deliver([.response(ticket, Response(body: [])), .readFailed(ticket)])
    }
    #expect(sent == [200])
  }

  @Test func `a late result does not complete the request that has taken its place`() {
    var table = TicketTable<String>()
    let (first, second) = (table.insert("first", until: 1), table.insert("second", until: 3))
    #expect(table.remove(first) == "first")
    let third = table.insert("third", until: 2)
    #expect(table.remove(first) == nil && table.remove(.max) == nil)
    #expect(
      table.tickets(dueBefore: 4) == [second, third] && table.tickets(dueBefore: 3) == [third])
    #expect(table.remove(third) == "third" && table.remove(0) == nil)
  }

  @Test func `the scrubber passes over a store of any size within a week`() {
    #expect(Scrubber.stepBytes(storeBytes: 1 << 30) == 256 << 10)
    #expect(Scrubber.stepBytes(storeBytes: 3 << 40) * 7 * 86_400 >= 3 << 40)
  }

  @Test func `a shutdown fails pending requests and ignores their late results`() throws {
    let sent = try statuses { loop, ticket in
      loop.failPendingRequests()
      loop.deliver([.response(ticket, Response(body: []))])
    }
    #expect(sent == [503])
  }

  @Test func `a full inbox rejects offered items but accepts posted ones`() {
    let inbox = Inbox<Int>(capacity: 2)
    #expect(inbox.offer(contentsOf: [1, 2, 3]) == 2)
    #expect(!inbox.offer(4))
    inbox.post(5)
    var batch: [Int] = []
    inbox.take(into: &batch, until: 0)
    #expect(batch == [1, 2, 5])
    #expect(inbox.offer(6))
  }
}
