// Progress: the leader's replication state for one follower.
//
// Invariants: match < next. `match` advances only on an acknowledgement from the leader's current
// term, for a prefix that the follower has checked against the leader's log.
// Not here: deciding when to send (Consensus+Replication).

struct Progress: Sendable {
  enum State: Sendable {
    /// Send one append at a time until the follower's match index is found.
    case probe
    /// Pipeline appends without waiting for responses.
    case replicate
    /// The follower needs compacted entries. Send only heartbeats until it has installed a
    /// snapshot.
    case snapshot
  }

  let id: NodeID
  var state = State.probe
  /// The highest index known to be durably replicated on the follower.
  var match = LogIndex.zero
  /// The next index to send.
  var next: LogIndex
  /// Whether a probe is in flight. A heartbeat response clears this, so a lost probe is resent.
  var probeSent = false
  /// The in-flight appends in the `replicate` state.
  var inflights: Inflights
  /// The commit index sent in the most recent append.
  var sentCommit = LogIndex.zero
  /// The tick of the follower's last response, used for check-quorum.
  var contact: UInt64
  /// The latest heartbeat round that the follower acknowledged.
  var ackedRound: UInt64 = 0
  /// A heartbeat round and the value of `match` when it was sent. If a response to that round or a
  /// later one reports a lower last index, the follower has lost acknowledged entries.
  var regressCheck: (round: UInt64, match: LogIndex)?
  /// The value of `match` at the previous heartbeat response. It detects a stall when the in-flight
  /// entries are too old to be probed with an empty append.
  var stalledMatch: LogIndex?
  /// The entry that the snapshot must include, in the `snapshot` state. The next three fields are
  /// the ticks of the first request, the last progress report and the last request.
  var snapshotBase = EntryID.zero
  var snapshotSince: UInt64 = 0
  var snapshotHeard: UInt64 = 0
  /// Whether the member has installed a snapshot, and still lacks entries that were written meanwhile.
  var followsSnapshot = false
  var snapshotAsked: UInt64 = 0
  /// Whether the follower reported that its log is corrupt.
  var isSuspect = false
  /// The leader's last index at the tick `intervalStart`. `caughtUpIntervals` counts the consecutive
  /// intervals in which the follower reached it.
  var intervalLast = LogIndex.zero
  var intervalStart: UInt64 = 0
  var caughtUpIntervals = 0
  /// The round trip to the follower, in ticks.
  var roundTrip = 0
  /// The tick at which the pending `LogFetch` for this follower was issued, if any.
  var fetchSince: UInt64?

  init(id: NodeID, next: LogIndex, inflightsMax: Int, now: UInt64) {
    self.id = id
    self.next = next
    inflights = Inflights(capacity: inflightsMax)
    contact = now
  }

  mutating func becomeProbe(next: LogIndex) {
    state = .probe
    self.next = max(next, match.next)
    probeSent = false
    stalledMatch = nil
    inflights.removeAll()
  }

  mutating func becomeSnapshot(_ base: EntryID, now: UInt64) {
    if state != .snapshot { (snapshotSince, snapshotHeard) = (now, now) }
    state = .snapshot
    snapshotBase = base
    snapshotAsked = now
    next = match.next
    fetchSince = nil
    stalledMatch = nil
    inflights.removeAll()
  }

  /// Records that the follower acknowledged `index`.
  mutating func accept(_ index: LogIndex) {
    match = max(match, index)
    if state == .snapshot, index < snapshotBase.index { return }
    inflights.free(upTo: match)
    if state != .replicate {
      state = .replicate
      probeSent = false
      inflights.removeAll()
      next = match.next
    } else {
      next = max(next, match.next)
    }
  }
}
