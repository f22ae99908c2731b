// ClusterClock: computes cluster time by slewing the local monotonic clock towards the median wall
// clock of a quorum.
//
// Invariants:
//   * Wall clocks correct cluster time only while a majority agrees within `agreementLimit`.
//     Otherwise it follows the monotonic clock from the last agreed time.
//   * Until the first agreement, it is the lowest known clock. A lag is corrected in one step,
//     whereas a timestamp from the future stays in the log.
//   * A leader slews its time by at most 10 % of the elapsed time, unless it lags by more than
//     `leaderLimit`.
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
  /// A leader transfers leadership if its wall clock differs from the median by more than this. It
  /// steps its cluster time forward if that lags by more, as after a suspend, because slewing would
  /// take ten times the lag and signed requests would be rejected meanwhile.
  public static let leaderLimit: Int64 = 1_000_000
  /// How long a single voter waits before such a step. No other clock can confirm its own.
  static let stepDelay: Int64 = 3_000_000
  /// The age at which a peer's clock sample expires.
  static let sampleLife: Int64 = 3_000_000
  /// The length of a sampling window. The least delayed message of the current and previous windows
  /// determines a peer's offset.
  static let sampleWindow: Int64 = 1_000_000

  /// The wall clock is considered to have jumped if it moves by more than this relative to the
  /// monotonic clock between two calls.
  static let jumpLimit: Int64 = 50_000

  /// The source of cluster time.
  private enum Basis {
    /// The lowest clock, before a majority of the voters has reported.
    case minority
    /// The lowest clock of a majority that disagrees.
    case lowest
    /// A time on which a majority has agreed.
    case agreed
  }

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
  /// The voters' wall clocks minus the local one, in ascending order.
  private var offsets: [Int64] = []
  private var majority: Int
  private var isVoter = true
  private var basis = Basis.minority
  private var anchorTime: Int64?
  private var anchorMonotonic: Int64 = 0
  /// The quorum's median minus the local wall clock, as of the last `advance`.
  private var medianOffset: Int64?
  /// When the leader's time began to lag by more than `leaderLimit`, on the monotonic clock.
  private var behindSince: Int64?
  private var log = LogTime()
  /// How far the log's time was ahead of the clocks at the last `advance`. It is 0 until the
  /// difference exceeds `leadMax`, and returns to 0 when the difference falls below `leadMin`.
  public private(set) var lead: Int64 = 0
  private static let leadMax: Int64 = 1_000_000
  private static let leadMin: Int64 = 100_000
  var injector = BugInjector<ReplicaBug>()

  /// Creates a clock for a cluster of `voters` nodes, including this one.
  public init(voters: Int) {
    precondition(voters > 0, "a cluster needs at least one voter")
    majority = voters / 2 + 1
  }

  /// Follows a membership change. Only the clocks of the other `voters` count, and the local one if
  /// this node `isVoter`.
  public mutating func resize(others voters: [NodeID], isVoter: Bool) {
    precondition(isVoter || !voters.isEmpty, "a cluster needs at least one voter")
    (majority, self.isVoter) = ((voters.count + (isVoter ? 1 : 0)) / 2 + 1, isVoter)
    samples.removeAll { !voters.contains($0.peer) }
  }

  /// Records the wall clock time carried by a message from `peer`.
  public mutating func sample(_ peer: NodeID, wall: Int64, _ now: Moment) {
    noticeJump(now)
    let (difference, overflow) = wall.subtractingReportingOverflow(now.wall)
    // No system clock can be wrong by five centuries, and later arithmetic could overflow.
    guard !overflow, difference.magnitude < 1 << 54 else { return }
    record(difference, of: peer, now)
    // The vote that this message carries can make this node the leader before the next tick.
    if basis != .agreed { move(now, leading: false) }
  }

  private mutating func record(_ difference: Int64, of peer: NodeID, _ now: Moment) {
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

  /// Advances the clock to `now`. Call it on every tick.
  public mutating func advance(_ now: Moment, leading: Bool) {
    noticeJump(now)
    log.advance(now, leading: leading)
    move(now, leading: leading)
    // Only agreed clocks can show that the log's time is ahead.
    guard basis == .agreed else { return }
    let gap = log.at(now) - clockTime(now)
    lead = gap > (lead > 0 ? Self.leadMin : Self.leadMax) ? gap : 0
  }

  /// Advances the clock-based time and corrects it from the samples.
  private mutating func move(_ now: Moment, leading: Bool) {
    collectOffsets(now)
    medianOffset = agreedMedian
    var time = clockTime(now)
    if let medianOffset {
      time = corrected(time, towards: now.wall + medianOffset, now, slews: leading)
      basis = .agreed
    } else if basis != .agreed, !injector.has(.trustsOwnClock) {
      let lowest = now.wall + min(offsets.first ?? 0, 0)
      // The local clock alone must not undo what the others have shown.
      time = offsets.count > (isVoter ? 1 : 0) ? lowest : min(time, lowest)
      if offsets.count >= majority { basis = .lowest }
    }
    if medianOffset == nil { behindSince = nil }
    anchorTime = time
    anchorMonotonic = max(anchorMonotonic, now.monotonic)
  }

  /// Returns `time` corrected towards `median`. Unless it `slews`, any large error is corrected in one step.
  private mutating func corrected(
    _ time: Int64, towards median: Int64, _ now: Moment, slews: Bool
  ) -> Int64 {
    let error = median - time
    behindSince = slews && error > Self.leaderLimit ? behindSince ?? now.monotonic : nil
    let steps =
      if let behindSince {
        majority > 1 || now.monotonic - behindSince >= Self.stepDelay
      } else {
        !slews && error.magnitude > UInt64(Self.agreementLimit / 5)
      }
    if steps || basis != .agreed { return median }
    let slew = max(0, now.monotonic - anchorMonotonic) / 10
    return min(time + min(max(error, -slew), slew), median + Self.aheadLimit)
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

  /// The local wall clock minus the median, or `nil` while no majority agrees.
  public var offset: Int64? { medianOffset.map { -$0 } }

  /// Whether this node's wall clock differs from the majority's by more than `leaderLimit`.
  public var isOff: Bool { (medianOffset ?? 0).magnitude > UInt64(Self.leaderLimit) }

  /// Whether a majority of the voters reports its clocks, but no majority agrees.
  public var isDisputed: Bool { medianOffset == nil && offsets.count >= majority }

  /// Whether cluster time is only the lowest of the clocks, which have disagreed since this node started.
  public var isGuessed: Bool { basis == .lowest }

  /// Whether this node has heard other voters' clocks since it started, but never a majority that agrees.
  var lacksAgreedTime: Bool { isGuessed || basis == .minority && isVoter && !samples.isEmpty }

  /// Returns the other voter whose wall clock is furthest from the local one, and that clock minus the local one.
  func furthestPeer(_ now: Moment) -> (node: NodeID, offset: Int64)? {
    samples.filter { now.monotonic - $0.last <= Self.sampleLife }
      .max { $0.offset.magnitude < $1.offset.magnitude }.map { ($0.peer, $0.offset) }
  }

  private mutating func collectOffsets(_ now: Moment) {
    offsets.clear()
    if isVoter { offsets.append(0) }
    for sample in samples where now.monotonic - sample.last <= Self.sampleLife {
      offsets.append(sample.offset)
    }
    offsets.sort()
  }

  /// The lower median of `offsets`, or `nil` unless a majority of the voters is within
  /// `agreementLimit` of it.
  private var agreedMedian: Int64? {
    guard offsets.count >= majority else { return nil }
    let median = offsets[(offsets.count - 1) / 2]
    let near = offsets.count { ($0 - median).magnitude <= UInt64(Self.agreementLimit) }
    return near >= majority ? median : nil
  }
}
