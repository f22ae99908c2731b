// Consensus+Suspect: recovery of a node whose log is corrupt (suspect) or whose vote is unreadable.
//
// The node's claim is the last entry that it may have acknowledged before the corruption.
// Invariants:
//   * The node never campaigns, and votes as if it still held every entry up to its claim. If the
//     claim is unknown, it does not vote (docs/internals/decisions/0006).
//   * Normal replication repairs the log. Recovery completes when an entry at or above the claim is
//     durable or, if the claim is unknown, an entry of a term that the node had not seen.
//   * The claim is lowered only after all other voters of the newest configuration have replied to
//     a query from this boot, and only to the latest entry that any of them may hold. A voter with
//     a suspect log reports its own claim.
//   * The surviving log may end in entries that were later overwritten. At startup only the stored
//     state therefore counts as committed, and the leader discards the node's acknowledgements.
//   * With an unreadable vote, the node ignores Raft messages until all voters have reported their
//     terms. It then starts in a higher term, in which it cannot have voted.
// Not here: detecting corruption and persisting the claim (Storage).

/// A query for the terms and log positions of the other voters.
struct RecoveryQuery: Sendable {
  /// A random value for each query, so that a response to an earlier boot cannot match.
  var nonce: UInt64
  var since: UInt64
  var asked: UInt64
  var responses: [(from: NodeID, term: Term, standing: Message.Standing)] = []
}

extension Consensus {
  /// Whether this node is still recovering from a corrupt log or an unreadable vote.
  public var isRecovering: Bool { suspect != nil || voteUnreadable }

  /// The last entry that this node holds or may have held before the corruption.
  private var claimedLast: EntryID {
    if case .upTo(let claim)? = suspect { return max(claim, log.last) }
    return log.last
  }

  /// Starts recovery if corruption was found at startup.
  mutating func startRecovery() {
    if suspect != nil { hit(.suspectStarted) }
    if voteUnreadable { hit(.voteUnreadableStarted) }
    recovery.mustReportCleared = isRecovering
    recovery.term = term
  }

  /// Returns whether a candidate's log covers every entry that this node may have lost.
  mutating func mayVoteThoughSuspect(_ last: EntryID) -> Bool {
    guard let suspect, !has(.suspectVotesByRest) else { return true }
    if case .upTo(let claim) = suspect, last >= claim { return true }
    hit(.suspectVoteRefused)
    return false
  }

  // MARK: Querying the other voters

  mutating func tickRecovery(_ out: inout Output) {
    if voteUnreadable, has(.voteUnreadably) { voteUnreadable = false }
    clearSuspectIfRepaired()
    guard isRecovering else { return }
    if recovery.query.map({ now - $0.since >= UInt64(4 * settings.electionTicks) }) ?? true {
      recovery.query = RecoveryQuery(nonce: jitter.next(), since: now, asked: 0)
    }
    guard var present = recovery.query else { return }
    if present.asked == 0 || now - present.asked >= UInt64(settings.heartbeatTicks) {
      present.asked = now
      for peer in votersToQuery where !present.responses.contains(where: { $0.from == peer }) {
        send(.standingRequest(nonce: present.nonce), to: peer, &out)
      }
    }
    recovery.query = present
    conclude(&out)
  }

  /// The nodes to query: the other voters of the newest configuration known locally or reported by
  /// a peer.
  private var votersToQuery: [NodeID] {
    guard let configuration = configurations.effective else { return [] }
    var newest = configurations.effectiveIndex
    var ids = (configuration.voters + configuration.outgoing).map(\.id)
    for response in recovery.query?.responses ?? []
    where response.standing.configurationIndex > newest {
      newest = response.standing.configurationIndex
      ids = response.standing.voters
    }
    var others: [NodeID] = []
    for node in ids where node != id && !others.contains(node) { others.append(node) }
    return others
  }

  mutating func respondWithStanding(_ nonce: UInt64, to peer: NodeID, _ out: inout Output) {
    guard let configuration = configurations.effective else { return }
    var voters = configuration.voters.map(\.id)
    for old in configuration.outgoing where !voters.contains(old.id) { voters.append(old.id) }
    let standing = Message.Standing(
      nonce: nonce, last: claimedLast, isLogUnknown: suspect == .unknown,
      isTermUnknown: voteUnreadable, configurationIndex: configurations.effectiveIndex,
      voters: voters)
    send(.standingResponse(standing), to: peer, &out)
  }

  mutating func receive(
    _ standing: Message.Standing, term other: Term, _ from: NodeID, _ out: inout Output
  ) {
    guard let present = recovery.query, present.nonce == standing.nonce,
      !present.responses.contains(where: { $0.from == from })
    else { return }
    recovery.query?.responses.append((from, other, standing))
    conclude(&out)
  }

  // MARK: Completing recovery

  /// Once all queried voters have responded, uses their responses to recover this node's term and
  /// to lower its claim (the last entry that it may have acknowledged).
  private mutating func conclude(_ out: inout Output) {
    guard let query = recovery.query else { return }
    let needed = votersToQuery
    let responses = query.responses.filter { needed.contains($0.from) }
    guard responses.count == needed.count else { return }
    if voteUnreadable {
      guard !responses.contains(where: { $0.standing.isTermUnknown }) else { return }
      let highest = responses.map(\.term).reduce(term, max)
      voteUnreadable = false
      recovery.term = max(recovery.term, highest)
      hit(.voteUnreadableEnded)
      becomeFollower(highest.next, leader: nil, &out)
    }
    guard let present = suspect, !needed.isEmpty,
      !responses.contains(where: { $0.standing.isLogUnknown })
    else { return }
    let held = responses.map(\.standing.last).reduce(EntryID.zero, max)
    if case .upTo(let claim) = present, claim <= held { return }
    hit(.suspectLowered)
    suspect = .upTo(held)
    clearSuspectIfRepaired()
  }

  /// Clears the suspect state once the durable log again reaches the last entry that this node may
  /// have acknowledged (its claim).
  mutating func clearSuspectIfRepaired() {
    guard let present = suspect, let lastTerm = log.term(at: durableIndex) else { return }
    let isIntact =
      switch present {
      case .upTo(let claim): EntryID(term: lastTerm, index: durableIndex) >= claim
      case .unknown: lastTerm > recovery.term
      }
    guard isIntact else { return }
    hit(.suspectRepaired)
    suspect = nil
    recovery.query = nil
  }

  /// Sets `Output.suspectCleared` once, when recovery is complete and the hard state is durable.
  mutating func reportCleared(_ out: inout Output) {
    guard recovery.mustReportCleared, !isRecovering, isHardStateDurable else { return }
    recovery.mustReportCleared = false
    out.suspectCleared = true
  }
}
