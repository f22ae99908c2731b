// PeerProbes: the round trip to each member, and what each one last reported.
//
// Invariant: only members are tracked, which bounds the size.
// Not here: this node's own progress (Staleness), and decisions (SlowVoter, LeaderPlacement).

import Raft

/// The measurements of the other members. Times are in monotonic microseconds.
struct PeerProbes {
  /// One member.
  struct Peer {
    let id: NodeID
    /// The time between probes to this member.
    var interval = Probe.interval
    var probedAt: Int64?
    /// The times at which it has lost leadership, and at which it was taken out of service as slow.
    var lostLeadership = Backoff()
    var wasSlow = Backoff()
    fileprivate(set) var roundTrips = LatencyWindow()
    /// When its latest interruption ended.
    fileprivate(set) var interruptedAt: Int64 = .min / 2
    fileprivate var response: (sentAt: Int64, at: Int64)?
    fileprivate var lastReport: (report: Probe.Report, at: Int64)?

    /// Returns the round trip, which is unknown while the member does not respond.
    func roundTrip(_ now: Int64) -> Latency {
      hasResponded(since: now - Probe.lifetime) ? roundTrips.latency : .unknown
    }

    func hasResponded(since time: Int64) -> Bool { response?.at ?? .min > time }

    /// Returns the member's report, unless it has expired.
    func report(_ now: Int64) -> Probe.Report? {
      lastReport.flatMap { now - $0.at < Probe.lifetime ? $0.report : nil }
    }
  }

  /// The delay of a response that counts as an interruption.
  static let interruption: Int64 = 400_000

  var all: [Peer] = []

  /// The member with this ID. An assignment changes only a member that is tracked.
  subscript(node: NodeID) -> Peer? {
    get { all.first { $0.id == node } }
    set { if let i = position(of: node), let newValue { all[i] = newValue } }
  }

  private func position(of node: NodeID) -> Int? { all.firstIndex { $0.id == node } }

  func roundTrip(to node: NodeID, _ now: Int64) -> Latency {
    self[node]?.roundTrip(now) ?? .unknown
  }

  func report(of node: NodeID, _ now: Int64) -> Probe.Report? {
    self[node]?.report(now)
  }

  /// Tracks the members that `own` probes. Members without a vote do not probe each other.
  mutating func follow(_ configuration: Configuration, own: NodeID, _ now: Int64) {
    let isVoter = configuration.isVoter(own)
    all.removeAll {
      configuration.member($0.id) == nil || !isVoter && !configuration.isVoter($0.id)
    }
    for member in configuration.members where member.id != own {
      let votes = configuration.isVoter(member.id)
      guard isVoter || votes else { continue }
      if position(of: member.id) == nil { all.append(Peer(id: member.id)) }
      guard let i = position(of: member.id) else { continue }
      all[i].interval = Probe.interval(amongVoters: isVoter && votes)
      all[i].roundTrips.advance(now)
    }
  }

  /// Records a member's message. Returns whether it is a response that is newer than all before it.
  mutating func take(_ probe: Probe, from node: NodeID, since start: Int64, _ now: Int64) -> Bool {
    guard let i = position(of: node) else { return false }
    all[i].lastReport = (probe.report, now)
    // A response to an earlier process has a time from another clock.
    guard probe.isResponse, probe.sentAt >= start, probe.sentAt <= now,
      probe.sentAt > all[i].response?.sentAt ?? .min
    else { return false }
    // The probe after the last answered one may have been lost, or may not have been sent in time.
    let longest = all[i].response.map { now - $0.sentAt - all[i].interval } ?? 0
    all[i].roundTrips.add(now - probe.sentAt, longest: longest, now)
    if longest >= Self.interruption { all[i].interruptedAt = now }
    all[i].response = (probe.sentAt, now)
    return true
  }
}
