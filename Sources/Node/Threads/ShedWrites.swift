// Delays the rejections of shed writes while the node paces writes.
//
// A client that sends its next request as soon as it gets a response would otherwise spend the CPU
// of an overloaded node on rejections. The delay slows such a client to the admitted rate.
// Invariant: at most `countMax` rejections are held, each for at most `delay` and one tick.
// Not here: deciding which writes to shed (Replica's WriteThrottle).

/// The tickets of shed writes whose rejections have not been sent yet.
struct ShedWrites {
  /// The interval at which the throttle admits more writes, in microseconds.
  private static let delay: Int64 = 100_000
  /// The limit keeps held rejections from using up an event loop's tickets.
  private static let countMax = 2048

  private var tickets: [UInt64] = []
  private var due: Int64 = 0

  /// Holds a rejection. Returns `false` if it must be sent at once.
  mutating func hold(_ ticket: UInt64, at now: Int64) -> Bool {
    guard tickets.count < Self.countMax else { return false }
    if tickets.isEmpty { due = now + Self.delay }
    tickets.append(ticket)
    return true
  }

  /// Removes and returns the tickets that are due at the monotonic time `now`.
  mutating func take(at now: Int64) -> [UInt64] {
    guard now >= due else { return [] }
    defer { tickets = [] }
    return tickets
  }
}
