// Per-client rate and connection limits.
//
// Not here: enforcing them (Gateway/Limits, AddressConnections).

import FIX

/// The validated client limits.
struct LimitSettings {
  /// Request weight that one address may use in a minute.
  var requestWeightPerMinute: Int?
  /// Requests that one address may send in five minutes.
  var rawRequestsPer5Minutes: Int?
  /// WebSocket connections that one address may open in five minutes.
  var connectionAttemptsPer5Minutes: Int
  /// HTTP connections that one address may have open.
  var connectionsPerAddress: Int
  /// WebSocket connections that one address may have open.
  var streamConnectionsPerAddress: Int
  /// Messages that a WebSocket client may send in a second.
  var streamMessagesPerSecond: Int
  var fix: FIXLimits

  init(_ sources: SettingSources) throws(SettingError) {
    requestWeightPerMinute = try sources.number(.requestWeight, 1...1_000_000_000)
    rawRequestsPer5Minutes = try sources.number(.rawRequests, 1...1_000_000_000)
    connectionAttemptsPer5Minutes =
      try sources.number(.connectionAttempts, 1...1_000_000_000) ?? 300
    connectionsPerAddress = try sources.number(.connections, 1...1_000_000) ?? 1024
    streamConnectionsPerAddress =
      try sources.number(.streamConnections, 1...1_000_000) ?? 300
    streamMessagesPerSecond = try sources.number(.streamMessages, 1...1_000_000) ?? 5
    fix = try FIXLimits(sources)
  }
}
