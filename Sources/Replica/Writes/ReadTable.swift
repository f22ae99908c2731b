// ReadTable: groups local clients' linearizable reads into confirmation rounds.
//
// Invariants:
//   * Each ticket is in exactly one state: waiting, in a round, or confirmed.
//   * Round numbers are never reused, so a late response to an abandoned round is ignored.
//   * At most `roundsMax` rounds are in flight.
// Not here: confirming a round (Consensus), and serving the reads (Node).

struct ReadTable {
  private struct Read {
    var ticket: UInt64
    /// When the read arrived, in monotonic microseconds.
    var since: Int64
  }

  private struct Round {
    var number: UInt64
    var started: Int64
    var reads: [Read]
  }

  private static let roundsMax = 8
  let limit: Int
  private var waiting: [Read] = []
  /// The earliest time to start a round after a failure, in monotonic microseconds.
  private var retryAt: Int64 = 0
  /// The rounds in flight, sorted by number.
  private var rounds: [Round] = []
  /// The confirmed reads and their read indexes, in order of confirmation.
  private var confirmed: [(index: UInt64, reads: [Read])] = []
  private var lastRound: UInt64
  private(set) var count = 0
  /// The round timeout, in microseconds. It is twice the duration of the last round and doubles
  /// after each timeout, so reads still succeed over a slow link to the leader.
  private var roundTime: Int64
  private let roundTimeMin: Int64
  private static let roundTimeMax: Int64 = 5_000_000

  /// Creates a table for up to `limit` reads. The random `seed` keeps round numbers distinct across
  /// restarts.
  init(limit: Int, seed: UInt64, roundTimeMin: Int64 = 300_000) {
    self.limit = limit
    self.roundTimeMin = roundTimeMin
    roundTime = roundTimeMin
    lastRound = seed >> 1
  }

  /// Adds a read. Returns `false` if too many are pending.
  mutating func add(_ ticket: UInt64, _ now: Int64) -> Bool {
    guard count < limit else { return false }
    count += 1
    waiting.append(Read(ticket: ticket, since: now))
    return true
  }

  /// Starts a round for all waiting reads and returns its number. Returns `nil` if no reads are
  /// waiting or a round cannot start yet.
  mutating func begin(_ now: Int64) -> UInt64? {
    guard !waiting.isEmpty, now >= retryAt, rounds.count < Self.roundsMax else { return nil }
    lastRound += 1
    rounds.append(Round(number: lastRound, started: now, reads: waiting))
    waiting.removeAll(keepingCapacity: true)
    return lastRound
  }

  /// Records that a round was confirmed with read index `index`.
  mutating func confirm(_ number: UInt64, index: UInt64, _ now: Int64) {
    guard let position = rounds.firstIndex(where: { $0.number == number }) else { return }
    let round = rounds.remove(at: position)
    roundTime = min(max(roundTimeMin, 2 * (now - round.started)), Self.roundTimeMax)
    confirmed.append((index, round.reads))
  }

  /// Records that a round failed. Its reads are retried after `pause` microseconds.
  mutating func fail(_ number: UInt64, _ now: Int64, pause: Int64) {
    guard let position = rounds.firstIndex(where: { $0.number == number }) else { return }
    waiting.insert(contentsOf: rounds.remove(at: position).reads, at: 0)
    retryAt = now + pause
  }

  /// Abandons the rounds that have timed out, and requeues their reads.
  mutating func giveUp(_ now: Int64) {
    let limit = now - roundTime
    while let round = rounds.first, round.started < limit {
      rounds.removeFirst()
      waiting.insert(contentsOf: round.reads, at: 0)
      roundTime = min(2 * (now - round.started), Self.roundTimeMax)
    }
  }

  /// Removes the confirmed reads whose index is at most `index`, and calls `body` for each.
  mutating func take(upTo index: UInt64, _ body: (_ ticket: UInt64, _ index: UInt64) -> Void) {
    guard !confirmed.isEmpty else { return }
    confirmed.removeAll { group in
      guard group.index <= index else { return false }
      for read in group.reads { body(read.ticket, group.index) }
      count -= group.reads.count
      return true
    }
  }

  /// Removes and returns the confirmed reads whose index exceeds `limit`. If there is no leader, it
  /// also removes the waiting reads.
  mutating func takeHeld(above limit: UInt64, isLed: Bool) -> [UInt64] {
    var held = isLed ? [] : waiting.map(\.ticket)
    if !isLed { waiting.removeAll(keepingCapacity: true) }
    confirmed.removeAll { group in
      guard group.index > limit else { return false }
      held += group.reads.map(\.ticket)
      return true
    }
    count -= held.count
    return held
  }

  /// Removes and returns all reads that arrived before `moment`, in any state.
  mutating func takeOlder(than moment: Int64) -> [UInt64] {
    var old: [UInt64] = []
    func removeOld(_ reads: inout [Read]) {
      reads.removeAll { read in
        guard read.since < moment else { return false }
        old.append(read.ticket)
        return true
      }
    }
    removeOld(&waiting)
    for position in rounds.indices { removeOld(&rounds[position].reads) }
    for position in confirmed.indices { removeOld(&confirmed[position].reads) }
    count -= old.count
    return old
  }
}
