// Reuses the large public responses about all markets while many clients request them.
//
// Invariants: a response is reused only within the second in which it was rendered, and never after a change of the
// markets or settings. The first few requests of each second get their own, so a quiet node is always current.
// Not here: rate limits, which apply before (BinanceAPI), and compression (Compression).

import BinanceAPI
import Gateway
import Market
import Synchronization

/// The responses of the current second. Thread-safe.
final class SharedResponses: Sendable {
  private struct Key: Hashable {
    /// A path, or a method of the WebSocket API.
    let name: String
    let query: [UInt8]
    let timeUnit: String?
  }

  private struct State {
    var second: Int64 = 0
    var catalog: Catalog?
    var responses: [Key: (response: Response, renderings: Int)] = [:]
  }

  static let renderingsMax = 5
  private static let keysMax = 32
  /// The queries that select all markets. Others are not shared, so that clients cannot displace these.
  private static let queries = [
    "/api/v3/exchangeInfo": ["", "showPermissionSets=false"],
    "/api/v3/ticker/24hr": ["", "type=FULL", "type=MINI"],
    "/castle/v1/rates": [""],
    "exchangeInfo": [""],
    "ticker.24hr": ["", "type=FULL", "type=MINI"],
  ]

  private let state = Mutex(State())

  /// Returns the action, changed to reuse an equal request's response if it is one of the shared ones.
  func sharing(
    _ action: Action, of request: HTTPRequest,
    clock: @escaping @Sendable () -> Int64 = SystemClock.monotonic
  ) -> Action {
    guard request.method == "GET" else { return action }
    return sharing(
      action, as: Key(name: request.path, query: Array(request.query), timeUnit: request.timeUnit),
      clock)
  }

  func sharing(
    _ action: Action, of request: WebSocketRequest, _ unit: TimeUnit,
    clock: @escaping @Sendable () -> Int64 = SystemClock.monotonic
  ) -> Action {
    guard action.isPublicRead else { return action }
    let key = Key(
      name: request.method, query: request.signedText(),
      timeUnit: unit == .millisecond ? nil : "MICROSECOND")
    return sharing(action, as: key, clock)
  }

  private func sharing(_ action: Action, as key: Key, _ clock: @escaping @Sendable () -> Int64)
    -> Action
  {
    guard Self.queries[key.name]?.contains(where: { $0.utf8.elementsEqual(key.query) }) == true,
      action.isPublicRead
    else { return action }
    return .read(linearizable: false) { [self] model in
      let (second, catalog) = (clock() / 1_000_000, model.catalog)
      let known = state.withLock { state in
        if state.second != second || state.catalog?.isIdentical(to: catalog) != true {
          state = State(second: second, catalog: catalog)
        }
        return state.responses[key]
      }
      if let known, known.renderings >= Self.renderingsMax { return known.response }
      let response = action.response(from: model)
      state.withLock { state in
        guard response.status == 200, known != nil || state.responses.count < Self.keysMax else {
          return
        }
        state.responses[key] = (response, (known?.renderings ?? 0) + 1)
      }
      return response
    }
  }
}

extension Action {
  /// Whether the action reads market data, which needs no leader.
  var isPublicRead: Bool {
    switch self {
    case .read(linearizable: false, _, _), .readState(linearizable: false, _, _, _): true
    default: false
    }
  }

  /// Runs all steps of a public read at once. Otherwise each request of a crowd would start its own rendering before
  /// the first had finished.
  fileprivate func response(from model: ReadModel) -> Response {
    switch self {
    case .respond(let response): response
    case .read(_, _, let render): render(model)
    case .readState(_, _, let then, _): then(model).response(from: model)
    default: ServiceResponse.readFailed
    }
  }
}
