// Consensus+Reads: linearizable reads without log entries (ReadIndex; Raft thesis, section 6.4).
//
// Invariants:
//   * A read index is the commit index of a leader that has committed an entry in its term.
//   * Only responses to heartbeats sent after the read request can confirm it. Round numbers
//     increase and are never reused.
//   * At most one confirmation round is in flight. Reads that arrive meanwhile share the next one.
//   * Each read completes exactly once, as either ready or failed.
// Not here: waiting for the index to be applied, and serving the read (Replica).

/// Identifies a read request.
struct ReadTicket: Sendable {
  /// The node that requested the read, which may be this node.
  var origin: NodeID
  var ticket: UInt64
}

/// The reads that the leader has yet to confirm.
struct ReadRounds: Sendable {
  /// Reads waiting for the next round.
  var waiting: [ReadTicket] = []
  /// Reads in the current round.
  var asked: [ReadTicket] = []
  var askedRound: UInt64 = 0
  var askedIndex = LogIndex.zero

  var count: Int { waiting.count + asked.count }
}

/// Read index requests that this node has forwarded to the leader.
struct ForwardedReads: Sendable {
  var items: [(wire: UInt64, ticket: UInt64, since: UInt64)] = []
  /// The next ticket to send. Tickets count up from a random value, so a response to an earlier
  /// boot of this node cannot match.
  var nextWire: UInt64 = 0
}

extension Consensus {
  /// Requests a read index for a linearizable read. A follower forwards the request to the leader.
  /// The ticket appears in `Output.readsReady`, or in `Output.readsFailed` if the caller should
  /// retry.
  ///
  /// - Precondition: No other read with this ticket is in progress (not checked).
  public mutating func requestRead(_ ticket: UInt64, _ out: inout Output) {
    if role == .leader {
      enqueueRead(ticket, from: id, &out)
    } else if let leader, following.reads.items.count < Settings.readsWaitingMax {
      let wire = following.reads.nextWire
      following.reads.nextWire &+= 1
      following.reads.items.append((wire, ticket, now))
      hit(.readForwarded)
      send(.readRequest(ticket: wire), to: leader, &out)
    } else {
      out.readsFailed.append(ticket)
    }
    finish(&out)
  }

  // MARK: Leader

  /// Queues a read from this node or a follower.
  mutating func enqueueRead(_ ticket: UInt64, from origin: NodeID, _ out: inout Output) {
    let read = ReadTicket(origin: origin, ticket: ticket)
    guard role == .leader, leading.reads.count < Settings.readsWaitingMax else {
      return fail(read, &out)
    }
    if commit >= leading.termStart, leading.reads.asked.isEmpty, has(.reuseReadRound) {
      leading.reads.askedRound = leading.round
      leading.reads.askedIndex = commit
      leading.reads.asked.append(read)
      return confirmReads(&out)
    }
    leading.reads.waiting.append(read)
    startReadRound(&out)
  }

  /// Starts a round for all waiting reads, provided that no round is in flight and the leader has
  /// committed an entry in its term.
  mutating func startReadRound(_ out: inout Output) {
    guard role == .leader, leading.reads.asked.isEmpty, !leading.reads.waiting.isEmpty else {
      return
    }
    if commit < leading.termStart, !has(.readBeforeTermCommit) { return }
    swap(&leading.reads.asked, &leading.reads.waiting)
    leading.reads.askedIndex = commit
    sendHeartbeats(&out)
    leading.reads.askedRound = leading.round
    confirmReads(&out)
  }

  /// Completes the current round if a quorum has acknowledged it.
  mutating func confirmReads(_ out: inout Output) {
    guard let configuration = configurations.effective, !leading.reads.asked.isEmpty else { return }
    let responded = Quorum.reached(configuration) { node in
      node == id ? leading.round : position(of: node).map { progress[$0].ackedRound } ?? 0
    }
    guard responded >= leading.reads.askedRound else { return }
    for read in leading.reads.asked {
      if read.origin == id {
        out.readsReady.append(ReadReady(ticket: read.ticket, index: leading.reads.askedIndex))
      } else {
        send(
          .readResponse(ticket: read.ticket, index: leading.reads.askedIndex), to: read.origin, &out
        )
      }
    }
    leading.reads.asked.removeAll(keepingCapacity: true)
    startReadRound(&out)
  }

  private func fail(_ read: ReadTicket, _ out: inout Output) {
    if read.origin == id {
      out.readsFailed.append(read.ticket)
    } else {
      send(.readResponse(ticket: read.ticket, index: nil), to: read.origin, &out)
    }
  }

  /// Fails all pending reads when this node loses leadership.
  mutating func failReads(_ out: inout Output) {
    if leading.reads.count > 0 { hit(.readFailedWithLeadership) }
    for read in leading.reads.asked { fail(read, &out) }
    for read in leading.reads.waiting { fail(read, &out) }
    leading.reads.asked.removeAll(keepingCapacity: true)
    leading.reads.waiting.removeAll(keepingCapacity: true)
  }

  // MARK: Follower

  mutating func receiveRead(
    _ wire: UInt64, _ index: LogIndex?, _ from: NodeID, _ out: inout Output
  ) {
    guard let i = following.reads.items.firstIndex(where: { $0.wire == wire }) else { return }
    if index != nil, from != leader { return }
    let ticket = following.reads.items.remove(at: i).ticket
    if let index {
      out.readsReady.append(ReadReady(ticket: ticket, index: index))
    } else {
      out.readsFailed.append(ticket)
    }
  }

  /// Fails all forwarded reads when the leader changes.
  mutating func failForwardedReads(_ out: inout Output) {
    for item in following.reads.items { out.readsFailed.append(item.ticket) }
    following.reads.items.removeAll(keepingCapacity: true)
  }

  /// Fails forwarded reads whose request or response was probably lost. The timeout is generous
  /// because a response takes two round trips, possibly over a slow link.
  mutating func expireForwardedReads(_ out: inout Output) {
    var expired = 0
    while expired < following.reads.items.count,
      now - following.reads.items[expired].since > UInt64(4 * settings.electionTicks)
    {
      hit(.readExpired)
      out.readsFailed.append(following.reads.items[expired].ticket)
      expired += 1
    }
    following.reads.items.removeFirst(expired)
  }
}
