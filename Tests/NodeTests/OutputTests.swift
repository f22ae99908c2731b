// OutputTests: the budget of unsent output, the turns of an event loop, and the sending of shared messages.

import BinanceAPI
import Glibc
import Market
import NIOConcurrencyHelpers
import NIOCore
import NIOEmbedded
import Replica
import Schema
import Synchronization
import Testing

@testable import Gateway
@testable import exnode

private let second: Int64 = 1_000_000

@Suite struct OutputBudgetTests {
  private final class Holder: OutputHolder {
    let isChosen = Atomic(false)

    func close(ifStalledFor timeout: Int64) { isChosen.store(true, ordering: .relaxed) }
  }

  /// Reports connections at second 10 and later, and returns which of them are chosen to be closed.
  private func chosen(
    _ holdings: [(mebibytes: Int, isStalled: Bool)], budget: OutputBudget = OutputBudget(),
    inSocket: Bool = false
  ) -> [Bool] {
    let holders = holdings.enumerated().map { index, holding in
      let (holder, now, bytes) = (Holder(), Int64(10 + index) * second, holding.mebibytes << 20)
      budget.report(
        .init(
          bytes: inSocket ? 0 : bytes, socketBytes: inSocket ? bytes : 0,
          progress: holding.isStalled ? 0 : 100 * second), of: holder, at: now)
      return holder
    }
    return holders.map { $0.isChosen.load(ordering: .relaxed) }
  }

  @Test(arguments: [false, true])
  func `the fullest stalled connections are closed until the rest fits`(inSocket: Bool) {
    #expect(chosen([(30, true), (45, true)], inSocket: inSocket) == [false, false])
    #expect(
      chosen([(30, true), (45, true), (20, true)], inSocket: inSocket) == [false, true, false])
  }

  @Test func `a client that reads outlasts every stalled one, and is closed at the ceiling`() {
    #expect(chosen([(1, true), (2, true), (128, false)]) == [true, true, false])
    #expect(chosen([(1, true), (2, true), (100, false)]) == [false, false, false])
    #expect(chosen([(40, false), (70, false), (30, false)]) == [false, true, false])
  }

  @Test func `scarcity that lasts a second closes the fullest readers, until it has clearly ended`()
  {
    #expect(chosen([(20, false), (25, false), (30, false), (35, false)]).allSatisfy { !$0 })
    let budget = OutputBudget()
    let sizes = [15, 16, 17, 18, 19, 20, 1]
    #expect(
      chosen(sizes.map { ($0, false) }, budget: budget) == sizes.map { $0 >= 19 })
    #expect(!budget.isScarce)
  }

  @Test func `scarcity lasts while a reader with old figures is checked`() {
    let (budget, large, small) = (OutputBudget(), Holder(), Holder())
    budget.report(.init(bytes: 60 << 20, progress: 0), of: large, at: 0)
    budget.report(.init(bytes: 50 << 20, progress: 0), of: small, at: 0)
    budget.report(.init(bytes: 50 << 20, progress: second), of: small, at: second)
    #expect(large.isChosen.exchange(false, ordering: .relaxed) == true)
    budget.report(.init(bytes: 60 << 20, progress: second), of: large, at: second)
    #expect(large.isChosen.load(ordering: .relaxed) == true)
    #expect(budget.usedBytes == 50 << 20)
  }

  @Test func `any number of readers may each hold one turn of a stream`() {
    let (budget, holders) = (OutputBudget(), (0..<10_000).map { _ in Holder() })
    for holder in holders {
      budget.report(.init(bytes: OutputMeter.stepBytes + 500, progress: 0), of: holder, at: 0)
    }
    #expect(budget.usedBytes > OutputBudget.ceiling)
    #expect(holders.count { $0.isChosen.load(ordering: .relaxed) } == 0)
  }

  @Test func `queued messages count, but do not close the clients that read them`() {
    let budget = OutputBudget()
    budget.changeMessages(by: 200 << 20)
    #expect(chosen([(1, true), (20, false)], budget: budget) == [true, false])
    #expect(budget.usedBytes == 220 << 20)
  }
}

/// An event loop on which each lane does one step in a turn.
private struct SteppedLoop {
  let events = EmbeddedEventLoop()
  let state: LoopState

  init() {
    state = LoopState(
      loop: events, index: 0, metrics: Metrics(), requests: RequestLog(), feed: StreamFeed())
    state.work.turnTime = 0
  }

  func turn() {
    events.advanceTime(by: .microseconds(LoopWork.pause))
  }

  func finish() {
    events.run()
    while !LoopWork.Lane.allCases.allSatisfy(state.work.isIdle) { turn() }
  }
}

@Suite struct DeliveryTests {
  private final class Sink: ResponseSink {
    func respond(_ number: UInt64, _ response: Response) {}
    func flushIfNeeded() {}
  }

  @Test(arguments: 62...64)
  func `a write keeps its stages wherever a step ends`(position: Int) throws {
    let loop = SteppedLoop()
    loop.state.requests.configure(nil, slowMilliseconds: 1)
    let slot = ResponseSlot(connection: Sink(), number: 0)
    let ticket = try #require(
      loop.state.issue(.write(slot, WriteRenderer { _ in Response(body: []) })))
    usleep(2000)
    let stages = OrderStages(
      request: RequestID(1, 2, 3, 4), received: 1, logged: 2, synced: 3, committed: 4, applied: 5)
    let (other, records) = (Delivery.readFailed(.max), loop.state.requests.queue.count)
    loop.state.deliver(Array(repeating: other, count: 10))
    loop.state.deliver(
      Array(repeating: other, count: position) + [
        .stages(ticket, stages), .completion(Completion(ticket: ticket, outcome: .unknown)),
      ])
    loop.finish()
    #expect(loop.state.requests.queue.count == records + 1)
  }
}

/// Serialised, because all messages share one sequence.
@Suite(.serialized) struct FanoutTests {
  private final class FullSocket: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func flush(context: ChannelHandlerContext) {}
  }

  private final class Client: StreamSink, MeteredConnection {
    let subscriber = Subscriber()
    let meter: OutputMeter
    var unflushedBytes = 0
    var taken: [Int] = []
    var missed: [Int] = []
    var closings: [Bool] = []

    init(_ loop: SteppedLoop, _ topics: [TopicKey], isReading: Bool = true) {
      meter = OutputMeter(loop.state)
      subscriber.sink = self
      for topic in topics { loop.state.fanout.subscribe(subscriber, to: topic) }
      guard !isReading else { return }
      let channel = EmbeddedChannel(handler: FullSocket())
      meter.attach(channel, owner: self)
      channel.write(ByteBuffer(repeating: 0, count: 1), promise: nil)
      meter.wrote(1)
      meter.sweep()
    }

    func take(_ message: Broadcast) {
      taken.append(message.sequence)
      unflushedBytes += message.length
    }

    func miss(from message: Broadcast) { missed.append(message.sequence) }
    func flushIfNeeded() { unflushedBytes = 0 }
    func closeAfterGap(isSlow: Bool) { closings.append(isSlow) }
    func outputDrained() {}
    func willBeReset() {}
  }

  private let loop = SteppedLoop()
  private let trades = StreamKey(name: "btcusdt@trade", unit: .millisecond)
  private let depth = StreamKey(name: "btcusdt@depth", unit: .millisecond)
  private let account = StreamKey(account: AccountID(7), unit: .millisecond)

  private func content(_ key: StreamKey, bytes: Int) -> Broadcast.Content {
    .stream(
      StreamMessage(
        key: key, payload: [UInt8](repeating: 0, count: bytes),
        number: key == account ? EventNumber(index: 1, ordinal: 0) : nil))
  }

  /// Publishes a message for each key, and returns their sequence numbers.
  @discardableResult private func publish(_ keys: [StreamKey], bytes: Int = 100) -> [Int] {
    let messages = keys.map { Broadcast(content($0, bytes: bytes), at: 0, loop.state.budget) }
    loop.state.publish(messages)
    return messages.map(\.sequence)
  }

  @Test func `a turn's work depends neither on the subscribers nor on the messages`() throws {
    let clients = (0..<20).map { _ in Client(loop, [.stream(trades)]) }
    let sent = publish(Array(repeating: trades, count: 1000), bytes: 1)
    var (total, most) = (0, 0)
    loop.events.run()
    while total < 20_000 {
      loop.turn()
      let now = clients.reduce(0) { $0 + $1.taken.count }
      try #require(now > total)
      (total, most) = (now, max(most, now - total))
    }
    #expect(most <= Fanout.stepMessages)
    #expect(clients.allSatisfy { $0.taken == sent })
    #expect(loop.state.budget.messageBytes == 0)
  }

  @Test func `a subscriber that is behind gets its topics in the order of publication`() {
    let client = Client(loop, [trades, depth, account].map { .stream($0) })
    let keys = (0..<300).map { [trades, depth, account][$0 * $0 / 7 % 3] }
    let messages = keys.map { Broadcast(content($0, bytes: 100), at: 0, loop.state.budget) }
    for message in messages { loop.state.fanout.add(message) }
    loop.state.fanout.unsubscribe(client.subscriber, from: .stream(depth))
    loop.finish()
    #expect(client.taken == zip(keys, messages).filter { $0.0 != depth }.map(\.1.sequence))
  }

  @Test func `market data is kept up to a size, and only who needs more is closed`() {
    let reader = Client(loop, [.stream(trades)])
    let stalled = Client(loop, [.stream(trades)], isReading: false)
    var sent = publish(Array(repeating: trades, count: 60), bytes: 1 << 20)
    loop.finish()
    #expect(stalled.closings.isEmpty && loop.state.budget.messageBytes >= 60 << 20)
    sent += publish(Array(repeating: trades, count: 10), bytes: 1 << 20)
    loop.finish()
    #expect(stalled.closings == [true] && stalled.taken.isEmpty)
    #expect(reader.taken == sent && reader.closings.isEmpty)
    #expect(loop.state.budget.messageBytes == 0)
  }

  /// Returns the second at which a subscriber that gets no turn is closed, if that happens within ten.
  private func secondOfClosing(bytes: Int, isReading: Bool) -> Int64? {
    let client = Client(loop, [.stream(trades)], isReading: isReading)
    client.subscriber.isQueued = true
    publish([trades], bytes: bytes)
    loop.finish()
    return (1...10).first { seconds in
      loop.state.fanout.checkLag(of: client.subscriber, at: seconds * second)
      loop.finish()
      return !client.closings.isEmpty
    }
  }

  @Test func `a subscriber may be behind by five seconds and one mebibyte of its own`() {
    #expect(secondOfClosing(bytes: 1_100_000, isReading: false) == 6)
    #expect(secondOfClosing(bytes: 1_000_000, isReading: false) == nil)
    #expect(secondOfClosing(bytes: 1_100_000, isReading: true) == nil)
  }

  @Test func `a subscriber that is far behind in user data learns where to resume`() {
    let stalled = Client(loop, [.stream(account)], isReading: false)
    let sent = publish(Array(repeating: account, count: 5), bytes: 1 << 20)
    loop.finish()
    #expect(stalled.missed == [sent[0]] && stalled.closings.isEmpty)
    #expect(loop.state.budget.messageBytes <= Fanout.accountBytesMax)
  }

  @Test func `a paused subscription keeps no messages, and does not affect the others`() {
    let (reader, paused) = (Client(loop, [.stream(account)]), Client(loop, [.stream(account)]))
    let waiting = Broadcast(content(account, bytes: 100), at: 0, loop.state.budget)
    loop.state.fanout.add(waiting)
    for _ in 0..<2 { loop.state.fanout.pause(paused.subscriber, .stream(account)) }
    let skipped = publish([account, account])
    loop.finish()
    withExtendedLifetime(waiting) { #expect(loop.state.budget.messageBytes == waiting.footprint) }
    loop.state.fanout.resume(paused.subscriber, .stream(account))
    let later = publish([account])
    loop.finish()
    #expect(paused.taken == later && reader.taken == [waiting.sequence] + skipped + later)
  }

  @Test(arguments: [false, true])
  func `a held action runs between the earlier messages and the later ones`(hasArrived: Bool) {
    let client = Client(loop, [.stream(account)])
    var sent = publish(Array(repeating: account, count: 100), bytes: 10_000)
    if hasArrived { loop.events.run() }
    loop.state.fanout.afterPublished(to: client.subscriber) { client.taken.append(0) }
    sent += [0] + publish([account, account])
    loop.finish()
    #expect(client.taken == sent)
  }

  @Test func `nothing is held for a client that has been too slow for three seconds`() {
    let stalled = Client(loop, [.stream(trades)], isReading: false)
    publish([trades])
    loop.finish()
    var isDone = false
    loop.state.fanout.afterMessages(of: stalled.subscriber) { isDone = true }
    let released = (1...10).first { (seconds: Int64) in
      loop.state.fanout.checkLag(of: stalled.subscriber, at: seconds * second)
      loop.finish()
      return isDone
    }
    #expect(released == 3 && stalled.taken.isEmpty)
  }

  @Test(arguments: [false, true])
  func `above the budget of all loops, the oldest blocked subscriber is closed`(isSweep: Bool) {
    let older = Client(loop, [.stream(trades)], isReading: false)
    let newer = Client(loop, [.stream(depth)], isReading: false)
    let reader = Client(loop, [.stream(trades)])
    let sent = publish(Array(repeating: trades, count: 10), bytes: 1 << 20)
    publish([depth], bytes: 1 << 20)
    loop.finish()
    loop.state.budget.changeMessages(by: OutputBudget.bytesMax - (5 << 20))
    if isSweep { loop.state.fanout.sweep() } else { publish([depth], bytes: 1 << 20) }
    loop.finish()
    #expect(older.closings == [true] && newer.closings.isEmpty)
    #expect(reader.taken == sent && reader.closings.isEmpty)
    #expect(loop.state.budget.messageBytes <= OutputBudget.bytesMax)
  }

  @Test func `above the budget of all loops, only blocked subscribers miss user data`() {
    let reader = Client(loop, [.stream(account)])
    let stalled = Client(loop, [.stream(account)], isReading: false)
    loop.state.budget.changeMessages(by: OutputBudget.bytesMax + 1)
    let burst = (0..<100).map { _ in
      Broadcast(content(account, bytes: 10_000), at: 0, loop.state.budget)
    }
    for message in burst { loop.state.fanout.add(message) }
    loop.finish()
    #expect(reader.taken == burst.map(\.sequence) && reader.missed.isEmpty)
    #expect(stalled.missed.first == burst[0].sequence)
  }

  @Test func `messages that the publisher drops never leave a silent gap`() {
    let market = Client(loop, [.stream(trades)])
    let user = Client(loop, [.stream(account)])
    let other = Client(loop, [.stream(depth)])
    loop.state.budget.changeMessages(by: OutputBudget.messageBytesMax + 1)
    [loop.state].publish([trades, account, trades, account].map { content($0, bytes: 100) })
    loop.finish()
    #expect(market.closings == [false] && market.taken.isEmpty)
    #expect(user.missed.count == 1 && user.taken.isEmpty && user.closings.isEmpty)
    #expect(other.closings.isEmpty)
  }

  @Test func `a large message waits while the budget is scarce, and a small one does not`() {
    let (small, large) = (Client(loop, [.stream(trades)]), Client(loop, [.stream(depth)]))
    let hoarder = Client(loop, [], isReading: false)
    hoarder.meter.retainedBytes = OutputBudget.scarceBytes
    publish([depth], bytes: 100_000)
    publish([trades])
    loop.finish()
    #expect((small.taken.count, large.taken.count) == (1, 0))
    hoarder.meter.detach()
    loop.events.advanceTime(by: .seconds(1))
    #expect(large.taken.count == 1)
  }
}

@Suite struct AccountSeatsTests {
  @Test func `at the limit, only the connection that has been silent the longest yields`() {
    let (seats, account) = (AccountSeats(), AccountID(7))
    let closed = NIOLockedValueBox<[Int]>([])
    let holders = (0..<AccountSeats.seatsMax + 3).map { number in
      AccountSeats.Holder { closed.withLockedValue { $0.append(number) } }
    }
    func take(_ number: Int, at time: Int64) -> Bool {
      seats.take(account, for: holders[number], at: time)
    }
    #expect((0..<100).allSatisfy { take($0, at: 0) })
    holders[3].silentSince.store(2 * second, ordering: .relaxed)
    holders[8].silentSince.store(1 * second, ordering: .relaxed)
    #expect(!take(100, at: 5 * second))
    #expect(take(100, at: 9 * second) && take(101, at: 9 * second) && !take(102, at: 99 * second))
    #expect(closed.withLockedValue { $0 } == [8, 3])
    // A connection that has lost its seat frees no other.
    seats.release(account, of: holders[8])
    #expect(!take(102, at: 99 * second))
    seats.release(account, of: holders[0])
    #expect(take(102, at: 99 * second))
  }
}
