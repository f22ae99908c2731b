// Consensus+Election: elects a leader. Covers election timeouts, pre-votes, votes and a new
// leader's first entries.
//
// Invariants:
//   * A node votes once per term, and the vote is durable before it is sent. A candidate's own vote
//     counts only once it is durable.
//   * A leader, or a node that recently heard from one, grants no votes except for a leadership
//     transfer (leader stickiness).
//   * A pre-vote changes neither the term nor the vote of its receiver (Raft thesis, section 9.6).
//   * Only voters campaign, including those whose removal is not yet committed. A node whose disk
//     hangs does not campaign.
// Not here: stepping down (Consensus+Commit), and leadership transfer (Consensus+Transfer).

extension Consensus {
  /// Whether this node is the leader or has heard from one within the election timeout.
  var hasRecentLeader: Bool {
    role == .leader || (leader != nil && election.elapsed < settings.electionTicks)
  }

  /// Sets the round trip that an election must allow for, which is capped at an election timeout.
  public mutating func learnRoundTrip(ticks: Int) {
    election.roundTrip = min(max(ticks, 0), settings.electionTicks)
  }

  /// Restarts the election timer with a random duration of one to two election timeouts, plus a round trip.
  mutating func resetElectionTimer() {
    election.elapsed = 0
    election.timeout = settings.electionTicks + Int(jitter.next() % UInt64(settings.electionTicks))
    election.timeout += election.roundTrip
    if !priorities.isEmpty || settings.priority != 100 { election.timeout += priorityWait() }
  }

  /// Reports that `peer` closed its connection.
  ///
  /// If `peer` is the leader, this node campaigns early, at most once per term.
  public mutating func peerLost(_ peer: NodeID, _ out: inout Output) {
    guard role == .follower, leader == peer, election.lostTerm != term else { return }
    election.lostTerm = term
    hit(.lostConnectionHurried)
    suspectLeader(&out)
    finish(&out)
  }

  /// Forgets the leader and campaigns early. Followers stagger their campaigns by priority and id,
  /// and a message from the leader cancels the early election, which needs a majority that has lost
  /// contact. This is safe because reads rely on heartbeat rounds, not on leases.
  private mutating func suspectLeader(_ out: inout Output) {
    guard let configuration = configurations.effective, let peer = leader else { return }
    election.fastAttempts = 8
    leader = nil
    failForwardedReads(&out)
    let rank = rank(among: configuration.voters.filter { $0.id != peer }, ties: true)
    election.elapsed = 0
    election.timeout = 1 + (2 + election.roundTrip) * rank
  }

  mutating func tickElection(_ out: inout Output) {
    election.elapsed += 1
    if leader != nil, election.elapsed >= settings.silenceTicks {
      hit(.silenceHurried)
      return suspectLeader(&out)
    }
    guard election.elapsed >= election.timeout else { return }
    election.timeoutsWithoutLeader += 1
    if mayCampaign {
      startPreVote(&out)
    } else {
      leader = nil
      resetElectionTimer()
    }
  }

  /// Whether this node may campaign: it must be a voter with a working disk and an intact log. A
  /// voter that is being removed may campaign until it knows that the removal is committed, because
  /// it may be the only node with an up-to-date log (Raft thesis, section 4.2.2).
  @inline(__always) var mayCampaign: Bool {
    guard !isCampaignSuppressed, let configuration = configurations.effective else { return false }
    let isLeaving =
      configurations.effectiveIndex > commit && configurations.previous?.isVoter(id) ?? false
    guard configuration.isVoter(id) || isLeaving else { return false }
    let isIntact = !isRecovering || settings.injector.bug == .suspectCampaigns
    return isIntact && !isDiskHanging
  }

  /// Whether the oldest pending write has taken longer than an election timeout.
  var isDiskHanging: Bool {
    guard let oldest = emitted.pendingWrites.first else { return false }
    return now - oldest.tick > UInt64(settings.electionTicks)
  }

  // MARK: Campaigns

  private mutating func startPreVote(_ out: inout Output) {
    if isRecovering { _ = has(.suspectCampaigns) }
    becomeFollower(term, leader: nil, &out)
    role = .preCandidate
    shortenTimeout()
    election.votes.removeAll()
    election.votes.record(id, granted: true)
    if electionResult == .won { return startElection(transfer: false, &out) }
    for peer in otherVoters {
      out.messages.append(
        Message(from: id, to: peer, term: term.next, body: .preVoteRequest(last: log.last)))
    }
  }

  /// Shortens the election timeout for the first attempts after the leader disconnects or falls silent:
  /// to between 2 and 6 ticks after the responses are due, and proportionally more if timeouts are long.
  private mutating func shortenTimeout() {
    guard election.fastAttempts > 0 else { return }
    election.fastAttempts -= 1
    election.timeout = (2 + Int(jitter.next() % 5)) * max(1, settings.electionTicks / 40)
    election.timeout += election.roundTrip
  }

  /// The time to allow for a vote's two syncs, and for one that is already in progress.
  private var voteTicks: Int { min(3 * emitted.syncTicks, settings.electionTicks) }

  /// Increments the term and requests votes. The requests are sent once this node's own vote is
  /// durable.
  mutating func startElection(transfer: Bool, _ out: inout Output) {
    let hurried = election.fastAttempts
    becomeFollower(term.next, leader: nil, &out)
    role = .candidate
    vote = id
    election.votes.removeAll()
    election.fastAttempts = hurried
    shortenTimeout()
    // A timeout costs a term and two more round trips, so a late vote is worth that wait.
    if hurried > 0 { election.timeout += voteTicks + 2 * election.roundTrip }
    election.sequence = emitted.lastSequence + 1
    for peer in otherVoters {
      let request = message(.voteRequest(last: log.last, transfer: transfer), to: peer)
      if has(.voteBeforeDurable) {
        out.messages.append(request)
      } else {
        nextWrite.afterDurable.append(request)
      }
    }
    if settings.injector.bug == .voteBeforeDurable { election.votes.record(id, granted: true) }
  }

  /// Counts the candidate's own vote once it is durable.
  mutating func countOwnVote(_ out: inout Output) {
    guard role == .candidate, election.sequence <= emitted.persistedSequence else { return }
    election.votes.record(id, granted: true)
    if electionResult == .won { becomeLeader(&out) }
  }

  mutating func countPreVote(_ message: Message, _ granted: Bool, _ out: inout Output) {
    guard role == .preCandidate, !granted || message.term == term.next else { return }
    election.votes.record(message.from, granted: granted)
    switch electionResult {
    case .won: startElection(transfer: false, &out)
    case .lost: role = .follower
    case .pending: break
    }
  }

  mutating func countVote(_ from: NodeID, _ granted: Bool, _ out: inout Output) {
    guard role == .candidate else { return }
    election.votes.record(from, granted: granted)
    switch electionResult {
    case .won: becomeLeader(&out)
    case .lost: role = .follower
    case .pending: break
    }
  }

  private var electionResult: VoteResult {
    guard let configuration = configurations.effective else { return .lost }
    return Quorum.result(configuration, election.votes)
  }

  /// The other voters, from both halves of a joint configuration.
  private var otherVoters: [NodeID] {
    guard let configuration = configurations.effective else { return [] }
    var ids = configuration.voters.map(\.id).filter { $0 != id }
    for member in configuration.outgoing where member.id != id && !ids.contains(member.id) {
      ids.append(member.id)
    }
    return ids
  }

  // MARK: Granting votes

  /// Returns whether a candidate's log is at least as up to date as this node's (Raft paper,
  /// section 5.4.1).
  private mutating func isUpToDate(_ last: EntryID) -> Bool {
    guard mayVoteThoughSuspect(last) else { return false }
    if last >= log.last { return true }
    if last.index >= log.last.index, has(.ignoreLastTermInVote) { return true }
    hit(.voteRefusedByLog)
    return false
  }

  mutating func respondToPreVote(_ request: Message, _ last: EntryID, _ out: inout Output) {
    let isOpen =
      request.term > term || vote == request.from || (vote == nil && leader == nil)
    var holds = hasRecentLeader
    if holds {
      hit(.preVoteRefusedSticky)
      if has(.forgetStickiness) { holds = false }
    }
    guard !holds, isOpen, isUpToDate(last) else {
      return send(.preVoteResponse(granted: false), to: request.from, &out)
    }
    if election.fastAttempts > 0, role == .follower {
      hit(.campaignHeldForAnother)
      election.elapsed = 0  // Delay this node's campaign in favour of the other one.
      election.timeout = max(election.timeout, 6 + voteTicks + election.roundTrip)
    }
    out.messages.append(
      Message(
        from: id, to: request.from, term: request.term, body: .preVoteResponse(granted: true)))
  }

  mutating func respondToVote(_ candidate: NodeID, _ last: EntryID, _ out: inout Output) {
    if vote == candidate, !nextWrite.hasHardState { return repeatVote(candidate, &out) }
    let isFree = (vote == nil && leader == nil) || has(.voteTwice)
    guard role == .follower || role == .preCandidate, isFree, isUpToDate(last) else {
      return send(.voteResponse(granted: false), to: candidate, &out)
    }
    vote = candidate
    nextWrite.hasHardState = true
    role = .follower
    resetElectionTimer()
    if has(.voteBeforeDurable) {
      send(.voteResponse(granted: true), to: candidate, &out)
    } else {
      nextWrite.afterDurable.append(message(.voteResponse(granted: true), to: candidate))
    }
  }

  /// Grants the same vote again for a repeated request, unless the vote is not yet durable.
  private mutating func repeatVote(_ candidate: NodeID, _ out: inout Output) {
    guard isHardStateDurable else { return }
    hit(.voteRepeated)
    send(.voteResponse(granted: true), to: candidate, &out)
  }

  // MARK: Becoming leader

  /// Resets follower progress and appends a no-op entry, which lets the leader commit in its new
  /// term (Raft paper, section 8). The cluster's first leader also logs the initial configuration.
  private mutating func becomeLeader(_ out: inout Output) {
    precondition(role == .candidate && vote == id, "only an elected candidate can lead")
    guard let configuration = configurations.effective else {
      preconditionFailure("a leader needs a configuration")
    }
    role = .leader
    leader = id
    leading.transfer = nil
    leading.heartbeatElapsed = 0
    election.fastAttempts = 0
    election.timeoutsWithoutLeader = 0
    leading.servesSince = now
    leading.priorityTransferDelay = UInt64(settings.stableTicks)
    leading.removalTransferIndex = .zero
    leading.termStart = log.last.index.next
    progress.removeAll(keepingCapacity: true)
    follow(members: configuration)
    if !configurations.isLogged { append(configuration.encoded, .configuration) }
    append([], .noop)
    for i in progress.indices { replicate(to: i, &out) }
  }
}
