// WorkerPoolTests: the order, bounds and isolation of work that leaves the event loops.

import Dispatch
import Gateway
import NIOCore
import NIOPosix
import Synchronization
import Testing

@testable import exnode

/// Submits jobs from an event loop, and collects the statuses of their responses.
private final class Client: ResponseSink, Sendable {
  static let failure = 503

  private let queues = NodeQueues()
  private let metrics = Metrics()
  private let loop: LoopState
  private let threads: [WorkerThread]
  private let statuses = Mutex<[Int]>([])
  private let responded = DispatchSemaphore(value: 0)

  init() {
    loop = LoopState(
      loop: MultiThreadedEventLoopGroup.singleton.next(), index: 0, metrics: metrics,
      requests: RequestLog(), feed: StreamFeed())
    threads = queues.workers.start(metrics)
  }

  /// Runs a job that responds with `status` after `work`.
  func run(on queue: WorkQueue, status: Int, _ work: @escaping @Sendable () -> Void = {}) throws {
    let action = Action.offload(
      queue,
      then: {
        work()
        return .respond(Response(status: status, body: []))
      }, failure: Response(status: Self.failure, body: []))
    try loop.loop.submit { [self] in
      ActionRunner(queues: queues, metrics: metrics)
        .run(action, ResponseSlot(connection: self, number: 0), on: loop) {}
    }.wait()
  }

  /// Waits for the next responses and returns their statuses.
  func next(_ count: Int) throws -> [Int] {
    for _ in 0..<count { try #require(responded.wait(timeout: .now() + 60) == .success) }
    return statuses.withLock { all in
      defer { all.removeFirst(count) }
      return Array(all.prefix(count))
    }
  }

  func stop() {
    queues.workers.stop()
    for thread in threads { thread.join() }
  }

  func respond(_ number: UInt64, _ response: Response) {
    statuses.withLock { $0.append(response.status) }
    responded.signal()
  }

  func flushIfNeeded() {}
}

@Suite struct WorkerPoolTests {
  @Test func `signatures are verified in request order`() throws {
    let client = Client()
    defer { client.stop() }
    for status in 1000..<1500 { try client.run(on: .signature, status: status) }
    #expect(try client.next(500) == Array(1000..<1500))
  }

  @Test func `a blocked queue rejects work beyond its capacity and delays no other queue`() throws {
    let client = Client()
    defer { client.stop() }
    let (started, gate) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0))
    defer { gate.signal() }
    try client.run(on: .proof, status: 200) {
      started.signal()
      gate.wait()
    }
    started.wait()
    let capacity = WorkerPool.Settings.of(.proof).capacity
    for _ in 0...capacity { try client.run(on: .proof, status: 200) }
    #expect(try client.next(1) == [Client.failure])
    for queue in WorkQueue.allCases where queue != .proof {
      try client.run(on: queue, status: 201)
      #expect(try client.next(1) == [201])
    }
    gate.signal()
    #expect(try client.next(capacity + 1).allSatisfy { $0 == 200 })
  }
}
