// SharedWorkTests: the responses, messages and queues that clients share, and the measurement of steps.

import BinanceAPI
import Gateway
import Market
import NIOPosix
import Schema
import TestSupport
import Testing
import Wire

@testable import exnode

@Suite struct SharedWorkTests {
  @Test func `a response about all markets is shared until the second ends or the catalog changes`()
    throws
  {
    let (responses, renderings) = (SharedResponses(), Counter())
    let model = try ReadModel(rows: RowTable(), appliedIndex: 0, stamp: 0)
    func count(_ query: String, at time: Int64) -> UInt64 {
      let before = renderings.current
      let request = HTTPRequest(
        method: "GET", path: "/api/v3/ticker/24hr", query: utf8(query), body: [], apiKey: nil,
        timeUnit: nil, authorization: nil, address: ClientAddress("192.0.2.1"))
      let action = Action.read(linearizable: false) { _ in
        renderings.add()
        return Response(body: [])
      }
      for _ in 0..<100 {
        if case .read(_, _, let render) = responses.sharing(action, of: request, clock: { time }) {
          _ = render(model)
        }
      }
      return renderings.current - before
    }
    #expect([count("", at: 0), count("", at: 999_999), count("", at: 1_000_000)] == [5, 0, 5])
    #expect(count("symbol=BTCUSDT", at: 1_000_000) == 100)
    var (events, rows, updates) = (EventBatch(), RowBatch(), [MarketUpdate]())
    events.begin(index: 1, stamp: 0)
    events.append(.settingsChanged(ExchangeSettings()))
    _ = model.fold(events, into: &rows, updates: &updates)
    #expect(count("", at: 1_000_000) == 5)
  }

  @Test(arguments: [("{}", 5), (#"{"symbol":"BTCUSDT"}"#, 20)])
  func `the WebSocket API shares only responses about all markets`(
    parameters: String, expected: UInt64
  ) throws {
    let (responses, renderings) = (SharedResponses(), Counter())
    let model = try ReadModel(rows: RowTable(), appliedIndex: 0, stamp: 0)
    let request = WebSocketRequest(
      utf8(#"{"id":1,"method":"ticker.24hr","params":\#(parameters)}"#))
    let action = Action.read(linearizable: false) { _ in
      renderings.add()
      return Response(body: [])
    }
    for _ in 0..<20 {
      if case .read(_, _, let render) = responses.sharing(
        action, of: request, .millisecond, clock: { 0 })
      {
        _ = render(model)
      }
    }
    #expect(renderings.current == expected)
  }

  @Test(arguments: [20, 200])
  func `the steps of a shared response do not grow with the crowd`(requests: Int) throws {
    let (responses, steps) = (SharedResponses(), Counter())
    let model = try ReadModel(rows: RowTable(), appliedIndex: 0, stamp: 0)
    @Sendable func read(steps left: Int) -> Action {
      guard left > 0 else { return .respond(Response(body: [])) }
      return .readState(
        linearizable: false,
        then: { _ in
          steps.add()
          return read(steps: left - 1)
        }, failure: ServiceResponse.readFailed)
    }
    let request = WebSocketRequest(utf8(#"{"id":1,"method":"exchangeInfo"}"#))
    var actions = (0..<requests).map { _ in
      responses.sharing(read(steps: 2), of: request, .millisecond, clock: { 0 })
    }
    // The publisher runs the first step of each address before any later step.
    for _ in 0..<2 {
      actions = actions.map {
        switch $0 {
        case .read(_, _, let render): .respond(render(model))
        case .readState(_, _, let then, _): then(model)
        default: $0
        }
      }
    }
    #expect(steps.current == 2 * 5)
    #expect(
      actions.allSatisfy {
        if case .respond(let response) = $0 { response.status == 200 } else { false }
      })
  }

  @Test func `a read in steps reports overload when too many requests wait`() {
    final class Client: ResponseSink {
      var codes: [Int?] = []
      func respond(_ number: UInt64, _ response: Response) {
        codes.append(response.error.map { Int($0.code) })
      }
      func flushIfNeeded() {}
    }
    let (client, runner) = (Client(), ActionRunner(queues: NodeQueues(), metrics: Metrics()))
    let slot = ResponseSlot(connection: client, number: 0)
    let loop = LoopState(
      loop: MultiThreadedEventLoopGroup.singleton.next(), index: 0, metrics: runner.metrics,
      requests: RequestLog(), feed: StreamFeed())
    while loop.issue(.read(slot)) != nil {}
    // A request that may have been executed keeps its own error.
    for failure in [ErrorCode.noLeader, ErrorCode.unknown] {
      runner.run(.readState(then: { _ in .barrier }, failure: .error(failure)), slot, on: loop) {}
    }
    #expect(client.codes == [-1008, -1007])
  }

  @Test func `a long step is reported for 30 to 60 seconds`() {
    let longest = LongestStep()
    let steps: [(duration: Int64, second: Int64)] = [(9, 29), (2, 59), (1, 60), (0, 120)]
    #expect(steps.map { longest.add($0.duration, at: $0.second * 1_000_000) } == [9, 9, 2, 0])
  }
}
