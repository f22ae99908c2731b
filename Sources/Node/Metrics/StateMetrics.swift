// Holds the metrics that the publisher computes from the read model, so that `/metrics` never waits for it.
//
// Not here: the figures (FundsMetrics, MarketMetrics).

import Gateway
import Synchronization

/// The latest figures of funds and markets. Thread-safe.
final class StateMetrics: Sendable {
  let funds = Mutex(FundsMetrics())
  let markets = Mutex(MarketMetrics())
  let queries = QueryMetrics()

  /// Formats the figures for `/metrics`. `time` is cluster time.
  func text(at time: Int64) -> String {
    funds.withLock { $0 }.text(at: time) + markets.withLock { $0 }.text + queries.text
  }
}

extension AdminService {
  /// Asks the publisher to refresh `shared.stateMetrics` in the background.
  func refreshStateMetrics() {
    let query = Query(
      ticket: 0,
      kind: .response { [state = shared.stateMetrics] model in
        if let funds = try? FundsMetrics(model) { state.funds.withLock { $0 = funds } }
        let markets = MarketMetrics(model)
        state.markets.withLock { $0 = markets }
        return Response(body: [])
      }, isLinearizable: false, until: SystemClock.monotonic() + LoopState.requestTimeout)
    _ = queues.publisher.offer(.query(query))
  }
}
