// Reuses the large public responses about all markets while many clients request them.
//
// Invariants: a response is reused only within the second in which it was finished, and never after a change of the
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
    switch action {
    case .read(linearizable: false, _, _), .readState(linearizable: false, _, _, _): break
    default: return action
    }
    let key = Key(
      name: request.method, query: request.signedText(),
      timeUnit: unit == .millisecond ? nil : "MICROSECOND")
    return sharing(action, as: key, clock)
  }

  private func sharing(_ action: Action, as key: Key, _ clock: @escaping @Sendable () -> Int64)
    -> Action
  {
    guard Self.queries[key.name]?.contains(where: { $0.utf8.elementsEqual(key.query) }) == true
    else { return action }
    guard case .read(linearizable: false, _, let render) = action else {
      return sharingSteps(action, as: key, since: nil, clock)
    }
    return .read(linearizable: false) { [self] model in
      if let known = known(key, model.catalog, at: clock()) { return known }
      let response = render(model)
      keep(response, as: key)
      return response
    }
  }

  /// Lets each step end with a response that another request has finished meanwhile. `first` is the catalog at the
  /// first step.
  private func sharingSteps(
    _ action: Action, as key: Key, since first: Catalog?, _ clock: @escaping @Sendable () -> Int64
  ) -> Action {
    guard case .readState(linearizable: false, _, let then, let failure) = action else {
      return action
    }
    return .readState(
      linearizable: false,
      then: { [self] model in
        if let known = known(key, model.catalog, at: clock()) { return .respond(known) }
        let (next, first) = (then(model), first ?? model.catalog)
        if case .respond(let response) = next, first.isIdentical(to: model.catalog) {
          keep(response, as: key)
        }
        return sharingSteps(next, as: key, since: first, clock)
      }, failure: failure)
  }

  /// Returns the response to reuse, if there is one.
  private func known(_ key: Key, _ catalog: Catalog, at time: Int64) -> Response? {
    state.withLock { state in
      let second = time / 1_000_000
      if state.second != second || state.catalog?.isIdentical(to: catalog) != true {
        state = State(second: second, catalog: catalog)
      }
      return state.responses[key].flatMap {
        $0.renderings >= Self.renderingsMax ? $0.response : nil
      }
    }
  }

  private func keep(_ response: Response, as key: Key) {
    state.withLock { state in
      let renderings = state.responses[key]?.renderings ?? 0
      guard response.status == 200, renderings > 0 || state.responses.count < Self.keysMax else {
        return
      }
      state.responses[key] = (response, renderings + 1)
    }
  }
}
