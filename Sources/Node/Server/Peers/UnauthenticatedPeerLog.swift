// Rate limits log lines about unauthenticated peer connections, which could otherwise flood the
// log.
//
// Invariant: at most one line per address and `addressesMax` lines in total per minute.
// Not here: the message (PeerConnections), rejections of authenticated peers (PeerNetwork).

/// The addresses logged recently.
struct UnauthenticatedPeerLog {
  private static let addressesMax = 64
  /// The length of the rate limit window, in microseconds.
  private static let interval: Int64 = 60_000_000
  private var lastLogged: [String: Int64] = [:]

  /// Returns whether `address` may be logged, and if so records it. `now` is in monotonic
  /// microseconds.
  mutating func shouldLog(_ address: String, _ now: Int64) -> Bool {
    if let last = lastLogged[address], now - last < Self.interval { return false }
    if lastLogged.count >= Self.addressesMax {
      lastLogged = lastLogged.filter { now - $0.value < Self.interval }
    }
    guard lastLogged.count < Self.addressesMax else { return false }
    lastLogged[address] = now
    return true
  }
}
