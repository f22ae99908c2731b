// Keeps the kernel's BBR congestion control off the connections that carry consensus.
//
// Every ten seconds, BBR allows only four packets in flight for 200 ms, to measure the round trip. On a link between
// regions, that delays every order behind them, and makes a healthy voter seem slow.

import Glibc
import NIOCore

extension Channel {
  /// Replaces BBR with CUBIC or, if the kernel does not permit that, with Reno. Any other algorithm stays.
  func avoidBBR() {
    guard let socket = self as? any SocketOptionProvider else { return }
    // The option is a name that is padded with zeros. Eight bytes hold these ones.
    func value(_ name: String) -> UInt64 { name.utf8.reversed().reduce(0) { $0 << 8 | UInt64($1) } }
    @Sendable func select(_ name: UInt64) -> EventLoopFuture<Void> {
      socket.unsafeSetSocketOption(
        level: .tcp, name: .init(rawValue: TCP_CONGESTION), value: name.littleEndian)
    }
    let (bbr, cubic, reno) = (value("bbr"), value("cubic"), value("reno"))
    let current: EventLoopFuture<UInt64> = socket.unsafeGetSocketOption(
      level: .tcp, name: .init(rawValue: TCP_CONGESTION))
    current.whenSuccess { name in
      // The prefix also matches later versions, such as bbr2.
      guard UInt64(littleEndian: name) & 0xFF_FFFF == bbr else { return }
      select(cubic).whenFailure { _ in _ = select(reno) }
    }
  }
}
