// ClusterClock: computes cluster time by slewing the local monotonic clock towards the median wall
// clock of a quorum.
//
// Invariants:
//   * On the leader, wall clocks only slew cluster time, by at most 10 % of the elapsed time, and
//     only while a majority agrees within `agreementLimit`. Otherwise it follows the monotonic
//     clock.
//   * Cluster time is never before the newest entry timestamp. If that timestamp is ahead of the
//     clocks, time continues from it (LogTime).
//   * Otherwise the leader's time is at most `aheadLimit` past the median, so the time reported to
//     clients matches future entry timestamps.
// Not here: reading the system clocks (Node), and timestamping entries (Coordinator uses the later
// of the last timestamp and `stamp(now)`).

import Raft
import Wire

/// One node's estimate of cluster time. All times are in microseconds.
public struct ClusterClock: Sendable {
  /// The maximum difference between two wall clocks that are considered to agree.
  public static let agreementLimit: Int64 = 500_000
  /// How far an entry timestamp may be ahead of the quorum's median.
  public static let aheadLimit: Int64 = 500_000
  /// A leader transfers leadership if its wall clock differs from the median by more than this, or
  /// its cluster time lags the median by more than this. Slewing would take ten times the lag, and
  /// signed requests would be rejected meanwhile.
  public static let leaderLimit: Int64 = 1_000_000
  /// The age at which a peer's clock sample expires.
  static let sampleLife: Int64 = 3_000_000
  /// The length of a sampling window. The least delayed message of the current and previous windows
  /// determines a peer's offset.
  static let sampleWindow: Int64 = 1_000_000

  /// The wall clock is considered to have jumped if it moves by more than this relative to the
  /// monotonic clock between two calls.
  static let jumpLimit: Int64 = 50_000

  private struct Samples {
    var peer: NodeID
    /// The largest offset (peer's wall clock minus the local one) in the current and previous
    /// windows. Network delay only reduces the offset, so the largest is the most accurate.
    var current: Int64
    var previous: Int64?
    var windowStart: Int64
    var last: Int64

    var offset: Int64 { max(current, previous ?? current) }
  }

  /// The local wall clock minus the monotonic clock. A jump invalidates all samples, because they
  /// are relative to the wall clock.
  private var drift: Int64?
  /// The recent clock samples of each peer, sorted by peer id.
  private var samples: [Samples] = []
  /// Scratch space for `agreedMedian`, which runs on every tick.
  private var offsets: [Int64] = []
  private var majority: Int
  private var anchorTime: Int64?
  private var anchorMonotonic: Int64 = 0
  /// The local wall clock minus the median, or `nil` while no majority agrees.
  public private(set) var offset: Int64?
  /// The quorum's median minus the local wall clock, as of the last `advance`.
  private var medianOffset: Int64?
  /// How far cluster time was behind that median. The lag is large after a machine is suspended,
  /// because the monotonic clock stops.
  private var lag: Int64 = 0
  private var log = LogTime()
  /// How far the log's time was ahead of the clocks at the last `advance`. It is 0 until the
  /// difference exceeds `leadMax`, and returns to 0 when the difference falls below `leadMin`.
  public private(set) var lead: Int64 = 0
  private static let leadMax: Int64 = 1_000_000
  private static let leadMin: Int64 = 100_000

  /// Creates a clock for a cluster of `voters` nodes, including this one.
  public init(voters: Int) {
    precondition(voters > 0, "a cluster needs at least one voter")
    majority = voters / 2 + 1
  }

  /// Updates the majority size after a membership change.
  public mutating func resize(voters: Int) {
    precondition(voters > 0, "a cluster needs at least one voter")
    majority = voters / 2 + 1
  }

  /// Records the wall clock time carried by a message from `peer`.
  public mutating func sample(_ peer: NodeID, wall: Int64, _ now: Moment) {
    noticeJump(now)
    let (difference, overflow) = wall.subtractingReportingOverflow(now.wall)
    // Ignore differences of over a century, which could overflow later arithmetic.
    guard !overflow, difference.magnitude < 1 << 52 else { return }
    let position = samples.firstIndex { $0.peer >= peer } ?? samples.count
    guard position < samples.count, samples[position].peer == peer else {
      samples.insert(
        Samples(
          peer: peer, current: difference, previous: nil, windowStart: now.monotonic,
          last: now.monotonic), at: position)
      return
    }
    if now.monotonic - samples[position].windowStart >= Self.sampleWindow {
      let stale = now.monotonic - samples[position].last > Self.sampleWindow
      samples[position].previous = stale ? nil : samples[position].current
      samples[position].current = difference
      samples[position].windowStart = now.monotonic
    } else {
      samples[position].current = max(samples[position].current, difference)
    }
    samples[position].last = now.monotonic
  }

  /// Discards all samples if the local wall clock has jumped.
  private mutating func noticeJump(_ now: Moment) {
    let present = now.wall &- now.monotonic
    if let drift, (present &- drift).magnitude > UInt64(Self.jumpLimit) { samples.removeAll() }
    drift = present
  }

  /// Returns the peer's wall clock minus the local one, or `nil` without a recent sample.
  public func offset(of peer: NodeID, _ now: Moment) -> Int64? {
    samples.first { $0.peer == peer && now.monotonic - $0.last <= Self.sampleLife }?.offset
  }

  /// Advances the clock to `now`. Call it on every tick. A leader only slews its time, while a
  /// follower corrects a large error in one step.
  public mutating func advance(_ now: Moment, leading: Bool) {
    noticeJump(now)
    log.advance(now, leading: leading)
    medianOffset = agreedMedian(now)
    offset = medianOffset.map { -$0 }
    move(now, leading: leading)
    lag = medianOffset.map { now.wall + $0 - time(now) } ?? 0
    // A follower's clock alone, for example just after startup, cannot show that the log's time is
    // ahead.
    guard medianOffset != nil || leading else { return }
    let gap = log.at(now) - clockTime(now)
    lead = gap > (lead > 0 ? Self.leadMin : Self.leadMax) ? gap : 0
  }

  /// Advances the clock-based time and corrects it towards the median.
  private mutating func move(_ now: Moment, leading: Bool) {
    guard let anchor = anchorTime else {
      anchorTime = now.wall + (medianOffset ?? 0)
      anchorMonotonic = now.monotonic
      return
    }
    let elapsed = max(0, now.monotonic - anchorMonotonic)
    var time = anchor + elapsed
    if let medianOffset {
      let median = now.wall + medianOffset
      let error = median - time
      let slew = elapsed / 10
      if !leading && error.magnitude > UInt64(Self.agreementLimit / 5) {
        time += error
      } else {
        time = min(time + min(max(error, -slew), slew), median + Self.aheadLimit)
      }
    }
    anchorTime = time
    anchorMonotonic = max(anchorMonotonic, now.monotonic)
  }

  /// Records the timestamp of an applied entry.
  public mutating func follow(stamp: Int64, _ now: Moment) { log.take(stamp, now) }

  /// Returns the current cluster time.
  public func time(_ now: Moment) -> Int64 { max(clockTime(now), log.at(now)) }

  /// Returns the time according to the clocks alone, ignoring the log.
  private func clockTime(_ now: Moment) -> Int64 {
    guard let anchorTime else { return now.wall }
    return anchorTime + max(0, now.monotonic - anchorMonotonic)
  }

  /// Returns the timestamp for a new entry. It is at most `aheadLimit` past the median, unless the
  /// log is already further ahead.
  public func stamp(_ now: Moment) -> Int64 {
    guard let medianOffset else { return time(now) }
    return max(min(clockTime(now), now.wall + medianOffset + Self.aheadLimit), log.at(now))
  }

  /// Whether cluster time on this node lags the majority by more than `leaderLimit`.
  public var isBehind: Bool { lag > Self.leaderLimit }

  /// Whether this node's cluster time lags the majority, or its wall clock differs from the
  /// majority's, by more than `leaderLimit`.
  public var isOff: Bool { isBehind || (offset ?? 0).magnitude > UInt64(Self.leaderLimit) }

  /// Returns the lower median of the recent clock offsets, or `nil` unless a majority of the voters
  /// is within `agreementLimit` of it.
  private mutating func agreedMedian(_ now: Moment) -> Int64? {
    offsets.clear()
    offsets.append(0)
    for sample in samples where now.monotonic - sample.last <= Self.sampleLife {
      offsets.append(sample.offset)
    }
    guard offsets.count >= majority else { return nil }
    offsets.sort()
    let median = offsets[(offsets.count - 1) / 2]
    let near = offsets.count { ($0 - median).magnitude <= UInt64(Self.agreementLimit) }
    return near >= majority ? median : nil
  }
}
