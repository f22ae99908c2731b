// Coordinator+Auctions: the leader ends each call auction at a random time after its minimum duration.
//
// Invariant: the time is derived from the leader's random process id, which only the nodes know, and
// is not in the log before the call ends. A new leader derives its own, and the engine rejects a second command.
// Not here: the auction (Engine/Auctions).

import Engine
import Schema
import Wire

extension Coordinator {
  /// The time that an `Uncross` may wait in the queue, in microseconds. If it expires, the leader sends another.
  private static let uncrossTimeout: Int64 = 10_000_000

  mutating func enqueueUncrosses(_ now: Moment) {
    guard machine.exchange.nextDeadline != nil else { return }
    let stamp = nextStamp(now)
    for uncross in machine.exchange.runningCalls where uncross.ends <= stamp {
      let secret = "\(forwarding.boot) \(uncross.symbol.value) \(uncross.ends)"
      let delay = ShortHash(SHA256.of(secret.utf8)).word % UInt64(CallAuction.randomEndMax)
      guard stamp >= uncross.ends + Int64(delay) else { continue }
      // All copies of a request must share one deadline, so the id covers it.
      let deadline = (stamp / Self.uncrossTimeout + 2) * Self.uncrossTimeout
      let id = RequestID(bytes: SHA256.of("\(secret) \(deadline)".utf8))
      guard machine.outcomeRow(of: id) == nil else { continue }
      let header = CommandHeader(requestID: id, key: .edge, timestamp: 0, deadline: deadline)
      _ = queue.add(id, Request(header: header, command: .uncross(uncross)).encoded[...])
    }
  }
}
