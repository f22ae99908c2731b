// Rate limits log lines about unauthenticated peer connections, which could otherwise flood the
// log.
//
// Invariant: at most one line per address and `addressesMax` lines in total per minute.
// Not here: the message (PeerConnections), rejections of authenticated peers (PeerNetwork).

/// The addresses logged recently.
struct UnprovenPeerLog {
  private static let addressesMax = 64
  /// Microseconds.
  private static let pause: Int64 = 60_000_000
  private var named: [String: Int64] = [:]

  /// Returns whether `address` may be logged, and if so records it. `now` is in monotonic
  /// microseconds.
  mutating func mayName(_ address: String, _ now: Int64) -> Bool {
    if let last = named[address], now - last < Self.pause { return false }
    if named.count >= Self.addressesMax { named = named.filter { now - $0.value < Self.pause } }
    guard named.count < Self.addressesMax else { return false }
    named[address] = now
    return true
  }
}
