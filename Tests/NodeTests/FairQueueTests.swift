// FairQueueTests: the shares of the publisher's time, with simulated costs.

import Schema
import TestSupport
import Testing
import Wire

@testable import exnode

/// A backlog whose queries cost what the test says.
private struct Publisher {
  var backlog = QueryBacklog()
  private var queries: [(client: Int, cost: Int64)] = []

  @discardableResult mutating func send(
    _ client: Int, from address: String?, account: Int? = nil, cost: Int64 = 10,
    isLogin: Bool = false, isContinuation: Bool = false
  ) -> Bool {
    queries.append((client, cost))
    let sender = address.map {
      QuerySender(address: $0, account: account.map { AccountID(UInt64($0)) })
    }
    return backlog.add(
      Query(
        ticket: UInt64(queries.count - 1), kind: .passage,
        isLinearizable: account != nil || isLogin, until: 0, sender: sender,
        isContinuation: isContinuation))
  }

  mutating func run(_ kind: QueryBacklog.Class = .client) -> (client: Int, cost: Int64)? {
    var query: (client: Int, cost: Int64)?
    _ = backlog.run(kind, upTo: 0) { [queries] in
      query = queries[Int($0.ticket)]
      return query?.cost ?? 0
    }
    return query
  }

  mutating func next() throws -> (client: Int, cost: Int64) {
    let query = run()
    return try #require(query)
  }

  /// Returns the number of queries that run before the next one of `client`.
  mutating func count(before client: Int) throws -> Int {
    var count = 0
    while try next().client != client { count += 1 }
    return count
  }
}

/// A client that always has queries waiting.
private struct Flooder {
  enum Shape: CaseIterable { case anonymous, account, manyAddresses, manyAccounts, mixed }

  let number: Int
  let shape: Shape
  let costMax: Int64
  /// The address that it has in common with others, if any.
  var address: String?

  func send(to publisher: inout Publisher, _ random: inout SeededRandom) {
    let variant = Int.random(in: 0..<20, using: &random)
    let account: Int? =
      switch shape {
      case .anonymous: nil
      case .account, .manyAddresses: 100 * number
      case .manyAccounts: 100 * number + variant
      case .mixed: variant < 10 ? nil : 100 * number + variant
      }
    let isAdded = publisher.send(
      number, from: address ?? "\(number).\(shape == .manyAddresses ? variant : 0)",
      account: account, cost: Int64.random(in: 1...costMax, using: &random),
      isContinuation: random.oneIn(3))
    #expect(isAdded)
  }
}

@Suite struct FairQueueTests {
  private static let step: Int64 = 5000

  /// Keeps the flooders' queues full, and returns the time that each got.
  private func flood(
    _ flooders: [Flooder], _ publisher: inout Publisher, _ random: inout SeededRandom,
    queries: Int
  ) throws -> [Int64] {
    for flooder in flooders {
      for _ in 0..<Int.random(in: 2...60, using: &random) { flooder.send(to: &publisher, &random) }
    }
    var times = flooders.map { _ in Int64(0) }
    for _ in 0..<queries {
      let (client, cost) = try publisher.next()
      times[client] += cost
      flooders[client].send(to: &publisher, &random)
    }
    return times
  }

  private func flooders(_ random: inout SeededRandom) -> [Flooder] {
    (0..<Int.random(in: 2...7, using: &random)).map {
      Flooder(
        number: $0, shape: Flooder.Shape.allCases[Int.random(in: 0..<5, using: &random)],
        costMax: [200, 1000, Self.step][Int.random(in: 0..<3, using: &random)])
    }
  }

  @Test(arguments: 1...25 as ClosedRange<UInt64>)
  func `clients get equal time, whatever their costs, addresses and accounts`(seed: UInt64) throws {
    var (random, publisher) = (SeededRandom(seed), Publisher())
    let flooders = flooders(&random)
    let times = try flood(flooders, &publisher, &random, queries: 4000)
    let (least, most) = (try #require(times.min()), try #require(times.max()))
    #expect(most - least <= Self.step + FairQueue.lead, "\(flooders) \(times)")
    #expect(least > 3 * Self.step)

    // A newcomer waits for at most one step of each.
    for (client, account) in [(50, nil), (51, 5100)] {
      publisher.send(client, from: "new\(client)", account: account)
      var waited = flooders.map { _ in Int64(0) }
      while case let next = try publisher.next(), next.client != client {
        waited[next.client] += next.cost
      }
      #expect(waited.allSatisfy { $0 <= 2 * Self.step }, "\(waited)")
    }
    while publisher.run() != nil {}
    #expect(publisher.backlog.isEmpty)
  }

  @Test(arguments: 1...25 as ClosedRange<UInt64>)
  func `the accounts behind one address divide its share equally`(seed: UInt64) throws {
    var (random, publisher) = (SeededRandom(seed), Publisher())
    var flooders = flooders(&random).map {
      Flooder(
        number: $0.number, shape: $0.number == 0 ? .anonymous : .account, costMax: $0.costMax,
        address: "office")
    }
    flooders.append(Flooder(number: flooders.count, shape: .anonymous, costMax: Self.step))
    let times = try flood(flooders, &publisher, &random, queries: 4000)
    let (inside, outside) = (times.dropLast(), try #require(times.last))
    let (least, most) = (try #require(inside.min()), try #require(inside.max()))
    #expect(most - least <= Self.step + FairQueue.lead, "\(times)")
    #expect(abs(inside.reduce(0, +) - outside) <= Self.step + FairQueue.lead, "\(times)")
  }

  @Test(arguments: [nil, 1])
  func `no costly query runs ahead of another client, a neighbour, a login or the node`(
    account: Int?
  ) throws {
    var publisher = Publisher()
    for _ in 0..<1000 { publisher.send(0, from: "a", account: account, cost: Self.step) }
    for _ in 0..<10 { _ = publisher.run() }
    #expect(publisher.backlog.delayed == 0)
    publisher.send(1, from: "b")
    #expect(try publisher.count(before: 1) == 0)
    publisher.send(2, from: "a", account: 2)
    #expect(try publisher.count(before: 2) == 0)
    publisher.send(3, from: "a", isLogin: true)
    #expect(try publisher.count(before: 3) == 0)
    publisher.send(4, from: nil)
    #expect(publisher.run(.node)?.client == 4)
    publisher.send(0, from: "a", account: account, isContinuation: true)
    while publisher.run() != nil {}
    #expect(publisher.backlog.delayed == 990)
  }

  @Test func `an account's long reads and short ones alternate`() {
    var publisher = Publisher()
    for client in [0, 0, 0, 1, 1] {
      publisher.send(client, from: "a", account: 1, isContinuation: client == 0)
    }
    #expect((0..<5).map { _ in publisher.run()?.client } == [1, 0, 1, 0, 0])
  }

  @Test(arguments: [30, 300])
  func `a client has few unfinished reads, however many it sends`(reads: Int) {
    // The client's number is the step of its read.
    var (publisher, unfinished, most, finished) = (Publisher(), 0, 0, 0)
    for _ in 0..<reads { publisher.send(1, from: "a") }
    while let step = publisher.run()?.client {
      if step == 1 { unfinished += 1 }
      most = max(most, unfinished)
      if step < 5 {
        publisher.send(step + 1, from: "a", isContinuation: true)
      } else {
        (unfinished, finished) = (unfinished - 1, finished + 1)
      }
    }
    #expect(most == FairQueue.unfinishedMax && finished == reads)
  }

  @Test(arguments: [(1, 0, 4096), (1, 1, 4096), (1000, 1, 4096), (1, 100, 8111)])
  func `a client that fills the queue leaves room for others`(
    addresses: Int, accounts: Int, expected: Int
  ) {
    var publisher = Publisher()
    let added = (0..<FairQueue.countMax).count {
      publisher.send(0, from: "a\($0 % addresses)", account: accounts == 0 ? nil : $0 % accounts)
    }
    #expect(added == expected)
    let others = [
      publisher.send(1, from: "a0", account: 1000), publisher.send(2, from: nil),
      (0..<1000).allSatisfy { _ in publisher.send(3, from: "b") },
    ]
    #expect(others == [true, true, true])
  }

  @Test func `endless new addresses neither starve a client nor use more memory`() throws {
    var (queue, served, most) = (FairQueue(), 0, 0)
    func send(_ ticket: UInt64, from address: String) {
      let query = Query(ticket: ticket, kind: .passage, isLinearizable: false, until: 0)
      let isAdded = queue.add(query, from: QuerySender(address: address))
      #expect(isAdded)
    }
    send(1, from: "regular")
    for number in 0..<9 { send(0, from: "first\(number)") }
    for number in 0..<20_000 {
      var ticket: UInt64 = 0
      _ = queue.run(upTo: 0) {
        ticket = $0.ticket
        return Self.step
      }
      send(ticket, from: ticket == 1 ? "regular" : "\(number)")
      (served, most) = (served + Int(ticket), max(most, queue.partyCount))
    }
    #expect(served > 20_000 / 25)
    #expect(most < FairQueue.sweepInterval + 30)
  }

  @Test func `many anonymous addresses do not hold up a signed read`() throws {
    var publisher = Publisher()
    for number in 0..<2000 { publisher.send(0, from: "\(number)", cost: Self.step) }
    for _ in 0..<500 { _ = publisher.run() }
    publisher.send(1, from: "b", account: 1)
    #expect(try publisher.count(before: 1) == 0)
  }

  @Test(arguments: [nil, "a"])
  func `a query waits for the entries before it`(address: String?) {
    var backlog = QueryBacklog()
    let sender = address.map { QuerySender(address: $0) }
    _ = backlog.add(
      Query(ticket: 2, kind: .passage, isLinearizable: true, until: 0, sender: sender, index: 7))
    let ran = [6, 7].map { backlog.run(sender == nil ? .node : .client, upTo: $0) { _ in 1 } }
    #expect(ran == [false, true])
  }
}
