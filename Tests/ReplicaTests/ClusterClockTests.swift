// ClusterClockTests: cluster time when node clocks disagree, jump or stop reporting.

import Raft
import Testing

@testable import Replica

@Suite struct ClusterClockTests {
  static let wall: Int64 = 1_800_000_000_000_000
  static let hour: Int64 = 3_600_000_000

  /// Returns a three-voter clock whose peers' wall clocks differ by `offsets`, after sampling every
  /// 50 ms for `seconds`.
  static func clock(
    _ offsets: [Int64], leading: Bool = false, seconds: Int64 = 2
  ) -> (ClusterClock, Moment) {
    var clock = ClusterClock(voters: 3)
    var now = Moment(monotonic: 1_000, wall: wall)
    run(&clock, &now, offsets, leading: leading, seconds: seconds)
    return (clock, now)
  }

  static func run(
    _ clock: inout ClusterClock, _ now: inout Moment, _ offsets: [Int64], leading: Bool,
    seconds: Int64
  ) {
    for _ in 0..<(seconds * 20) {
      now.monotonic += 50_000
      now.wall += 50_000
      for (i, offset) in offsets.enumerated() {
        clock.sample(NodeID(UInt64(i) + 2), wall: now.wall + offset, now)
      }
      clock.advance(now, leading: leading)
    }
  }

  @Test func `without samples, cluster time follows the local clocks`() {
    let (clock, now) = Self.clock([])
    #expect(clock.time(now) == now.wall)
    #expect(clock.offset == nil)
  }

  @Test func `cluster time is the median of three clocks`() {
    let (clock, now) = Self.clock([200_000, 300_000])
    #expect(clock.time(now) == now.wall + 200_000)
    #expect(clock.offset == -200_000)
  }

  @Test func `a follower steps to a distant median`() {
    let (clock, now) = Self.clock([5_000_000, 5_000_000])
    #expect(clock.time(now) == now.wall + 5_000_000)
    #expect(clock.isOff)
  }

  @Test func `a leader slews a small error by a tenth`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    let before = clock.time(now)
    Self.run(&clock, &now, [400_000, 400_000], leading: true, seconds: 1)
    #expect(clock.time(now) - before > 1_000_000)
    #expect(clock.time(now) - before <= 1_100_000)
    Self.run(&clock, &now, [400_000, 400_000], leading: true, seconds: 6)
    #expect(clock.time(now) == now.wall + 400_000)
  }

  @Test func `a leader's time does not go back when its wall clock does`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    var last = clock.time(now)
    now.wall -= 3_600_000_000
    for _ in 0..<100 {
      now.monotonic += 50_000
      now.wall += 50_000
      clock.sample(NodeID(2), wall: now.wall + 3_600_000_000, now)
      clock.sample(NodeID(3), wall: now.wall + 3_600_000_000, now)
      clock.advance(now, leading: true)
      #expect(clock.time(now) > last)
      last = clock.time(now)
    }
  }

  /// Models suspending all machines together (a laptop or a migrated host).
  @Test func `a leader far behind a majority steps forward`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    now.wall += Self.hour
    Self.run(&clock, &now, [0, 0], leading: true, seconds: 1)
    #expect(!clock.isOff && clock.stamp(now) == now.wall)
  }

  @Test func `a single voter follows a jump of its clock only if it lasts`() {
    var clock = ClusterClock(voters: 1)
    var now = Moment(monotonic: 0, wall: Self.wall)
    for _ in 0..<3 {
      Self.run(&clock, &now, [], leading: true, seconds: 3)
      now.wall += Self.hour
      Self.run(&clock, &now, [], leading: true, seconds: 2)
      now.wall -= Self.hour
      #expect(clock.stamp(now) - now.wall < ClusterClock.aheadLimit)
    }
    now.wall += Self.hour
    Self.run(&clock, &now, [], leading: true, seconds: 4)
    #expect(!clock.isOff && clock.stamp(now) == now.wall)
  }

  @Test(arguments: [8 * hour, -8 * hour, 200 * 365 * 24 * hour])
  func `a cold start takes the lower of two clocks, and steps once a majority agrees`(error: Int64)
  {
    var clock = ClusterClock(voters: 3)
    var now = Moment(monotonic: 0, wall: Self.wall + error)
    clock.advance(now, leading: false)
    clock.sample(NodeID(2), wall: Self.wall, now)
    #expect(clock.stamp(now) == min(now.wall, Self.wall), "a vote can precede the next tick")
    Self.run(&clock, &now, [-error], leading: true, seconds: 2)
    #expect(clock.isGuessed && clock.stamp(now) == min(now.wall, now.wall - error))
    Self.run(&clock, &now, [], leading: true, seconds: 5)
    #expect(clock.stamp(now) == min(now.wall, now.wall - error), "expired samples change nothing")
    Self.run(&clock, &now, [-error, -error], leading: true, seconds: 1)
    #expect(!clock.isGuessed && clock.stamp(now) == now.wall - error)
  }

  @Test func `a node that hears only a minority uses no clock above theirs`() {
    var clock = ClusterClock(voters: 5)
    var now = Moment(monotonic: 0, wall: Self.wall + Self.hour)
    Self.run(&clock, &now, [-Self.hour], leading: false, seconds: 1)
    #expect(clock.time(now) == now.wall - Self.hour)
    Self.run(&clock, &now, [-Self.hour - 5_000_000], leading: false, seconds: 3)
    Self.run(&clock, &now, [-Self.hour], leading: false, seconds: 1)
    #expect(clock.time(now) == now.wall - Self.hour, "delayed messages leave no lag")
  }

  @Test func `the clock of a removed voter no longer counts`() {
    var (clock, now) = Self.clock([0], leading: true)
    Self.run(&clock, &now, [-Self.hour], leading: true, seconds: 3)
    clock.resize(others: [], isVoter: true)
    Self.run(&clock, &now, [], leading: true, seconds: 1)
    #expect(!clock.isOff && clock.time(now) == now.wall)
  }

  @Test func `a learner's own clock does not count`() {
    var clock = ClusterClock(voters: 1)
    clock.resize(others: [NodeID(2)], isVoter: false)
    var now = Moment(monotonic: 0, wall: Self.wall - Self.hour)
    Self.run(&clock, &now, [Self.hour], leading: false, seconds: 1)
    #expect(clock.time(now) == now.wall + Self.hour && clock.isOff)
  }

  @Test(arguments: [
    (2_000_000, "2 s", "20 s"), (3_600_000_000, "60 min", "10 h"),
    (30 * 24 * hour, "30 days", "300 days"),
  ])
  func `the fault names the lead and the wait`(ahead: Int64, lead: String, wait: String) throws {
    var status = ReplicaStatus.Clock()
    #expect(status.fault == nil)
    status.ahead = ahead
    let fault = try #require(status.fault)
    #expect(fault.contains("is \(lead) ahead") && fault.contains("wait \(wait) or"))
  }

  @Test func `cluster time follows the monotonic clock while the wall clocks disagree`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    let before = clock.time(now)
    now.wall += 7_200_000_000
    Self.run(&clock, &now, [-9_000_000, 12_000_000], leading: true, seconds: 5)
    #expect(clock.isDisputed && !clock.isGuessed)
    #expect(clock.time(now) == before + 5_000_000)
    #expect(!clock.isOff)
  }

  @Test func `a timestamp is at most half a second past the median`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    Self.run(&clock, &now, [-2_000_000, -2_000_000], leading: true, seconds: 2)
    #expect(clock.stamp(now) <= now.wall - 2_000_000 + ClusterClock.aheadLimit)
    #expect(clock.isOff)
  }

  /// Either all clocks were an hour ahead when entries were timestamped and are then corrected, or
  /// all nodes restart with clocks an hour behind.
  @Test(arguments: [true, false])
  func `after the clocks are corrected, time continues slowly from the last timestamp`(isNew: Bool)
  {
    let hour = Self.hour
    var (leader, now) =
      isNew
      ? (ClusterClock(voters: 3), Moment(monotonic: 0, wall: Self.wall))
      : Self.clock([0, 0], leading: true)
    var follower = leader
    var stamp = now.wall + (isNew ? hour : 0)
    if !isNew { now.wall -= hour }
    leader.follow(stamp: stamp, now)
    follower.follow(stamp: stamp, now)
    let start = (stamp: stamp, monotonic: now.monotonic)
    var told = stamp
    for tick in 0..<3_000 as Range<Int64> {
      now.monotonic += 10_000
      now.wall += 10_000
      for peer in 2...3 as ClosedRange<UInt64> where tick % 5 == 0 {
        leader.sample(NodeID(peer), wall: now.wall, now)
        follower.sample(NodeID(peer), wall: now.wall, now)
      }
      leader.advance(now, leading: true)
      follower.advance(now, leading: false)
      if tick % 50 == 0 {
        #expect(leader.stamp(now) > stamp || tick == 0)
        stamp = leader.stamp(now)
        leader.follow(stamp: stamp, now)
        follower.follow(stamp: stamp, now)
      }
      #expect(follower.time(now) >= told, "it never goes back")
      told = follower.time(now)
      #expect(abs(told - leader.time(now)) < 100_000, "a follower reports the leader's time")
      #expect(leader.time(now) == leader.stamp(now))
    }
    let elapsed = now.monotonic - start.monotonic
    #expect((elapsed * 89 / 100...elapsed).contains(stamp - start.stamp + 500_000))
    #expect(leader.lead > hour * 9 / 10 && follower.lead > hour * 9 / 10)
    #expect(!leader.isOff, "no other node has a better clock")
  }

  @Test func `the clocks catch up with the log, and time follows them again`() {
    var (clock, now) = Self.clock([0, 0], leading: true)
    var stamp = now.wall + 3_000_000
    clock.follow(stamp: stamp, now)
    var leads: [Bool] = []
    for _ in 0..<80 {
      Self.run(&clock, &now, [0, 0], leading: true, seconds: 1)
      #expect(clock.stamp(now) > stamp)
      stamp = clock.stamp(now)
      clock.follow(stamp: stamp, now)
      if leads.last != (clock.lead > 0) { leads.append(clock.lead > 0) }
    }
    #expect(leads == [true, false])
    #expect(clock.time(now) == now.wall)
  }

  @Test func `one slow local clock does not make the log count as ahead`() {
    var clock = ClusterClock(voters: 3)
    var now = Moment(monotonic: 0, wall: Self.wall)
    clock.follow(stamp: now.wall + 3_600_000_000, now)
    clock.advance(now, leading: false)
    #expect(clock.lead == 0)
    Self.run(&clock, &now, [3_600_000_000, 3_600_000_000], leading: false, seconds: 2)
    #expect(clock.lead == 0 && clock.time(now) == now.wall + 3_600_000_000)
  }

  @Test func `old samples are ignored`() {
    var (clock, now) = Self.clock([100_000, 100_000])
    #expect(clock.offset == -100_000)
    Self.run(&clock, &now, [], leading: false, seconds: 5)
    #expect(clock.offset == nil)
  }

  @Test func `the least delayed message of the last second is used`() {
    var clock = ClusterClock(voters: 3)
    var now = Moment(monotonic: 0, wall: Self.wall)
    for i in 0..<40 as Range<Int64> {
      now.monotonic += 50_000
      now.wall += 50_000
      let delay = i % 10 == 0 ? 1_000 : 80_000
      clock.sample(NodeID(2), wall: now.wall - Int64(delay), now)
      clock.advance(now, leading: false)
    }
    #expect(clock.offset(of: NodeID(2), now) == -1_000)
  }

  @Test func `an implausible wall clock is ignored`() {
    var clock = ClusterClock(voters: 3)
    let now = Moment(monotonic: 0, wall: Self.wall)
    clock.sample(NodeID(2), wall: Int64.min, now)
    clock.sample(NodeID(3), wall: Int64.max, now)
    clock.advance(now, leading: true)
    #expect(clock.offset == nil)
  }
}
