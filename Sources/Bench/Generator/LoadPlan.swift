// LoadPlan: the shape of one run of the load generator.
//
// Not here: the flags that produce a plan (each command).

import Support

/// The transport, concurrency, rate and duration of a load.
struct LoadPlan: Sendable {
  enum Transport: Sendable {
    case rest, webSocket
    /// FIX order entry at these addresses. Each connection has its own account.
    case fix([NodeURL], acknowledgementsOnly: Bool)
  }

  /// Periods in which the rate does not apply. A burst starts in the middle of each period.
  struct Bursts: Sendable {
    var period: Double
    var seconds: Double
    /// The number of admitted requests that ends a burst early.
    var requests: Int
  }

  var transport = Transport.rest
  /// The number of connections, spread over the nodes.
  var connections: Int
  /// The maximum number of outstanding requests, spread over the connections. The default is one on each.
  var inFlight: Int?
  /// Requests per second, or `nil` for a closed loop. A batch is one request.
  var rate: Double?
  /// The measured duration, which follows the warm-up.
  var seconds: Double
  var warmUpSeconds = 0.0
  /// The number of orders and cancels in each request, or `nil` for single ones. Requires the WebSocket API.
  var batchSize: Int?
  /// Whether each connection has one account of its own.
  var pinsAccounts = false
  var readPercent = 0
  /// Whether a request that finds no free connection within a second is dropped, so that an outage does not turn into
  /// a burst. Otherwise its wait counts as latency.
  var dropsOverdue = false
  var bursts: Bursts?
  /// The number of market stream clients. With any, each WebSocket API connection also receives user data.
  var watchers = 0
  /// If set, a sample is printed every second, and its latency covers intervals of this many seconds.
  var sampleInterval: Int?

  /// Returns the maximum number of outstanding requests on the connection with this index.
  func window(of connection: Int) -> Int {
    let (each, rest) = (inFlight ?? connections).quotientAndRemainder(dividingBy: connections)
    return each + (connection < rest ? 1 : 0)
  }
}
