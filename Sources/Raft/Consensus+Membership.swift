// Consensus+Membership: membership changes by joint consensus. New nodes join as learners first
// (Raft paper, section 6; thesis, section 4.3).
//
// Invariants:
//   * A configuration takes effect as soon as it is appended to the log.
//   * A leader appends a configuration only after the previous one is committed and the leader has
//     committed an entry in its own term.
//   * Voters change only through a joint configuration, and any later leader completes the change.
//   * A rejected change has no effect.
// Not here: the configuration type (Configuration), and truncation (Consensus+Replication).

extension Consensus {
  /// Starts a membership change and returns the id of its first configuration entry. This leader or
  /// a later one performs the remaining steps.
  public mutating func changeMembership(
    _ change: MembershipChange, _ out: inout Output
  ) throws(MembershipError) -> EntryID {
    let next: Configuration
    do {
      next = try validate(change)
    } catch {
      hit(.membershipRefused)
      throw error
    }
    let entry = append(next, &out)
    finish(&out)
    return entry
  }

  /// The status of each member. Only the leader knows replication progress and last contact.
  public var members: [MemberStatus] {
    guard let configuration = configurations.effective else { return [] }
    return configuration.members.map { member in
      var status = MemberStatus(member: member, standing: .learner)
      if configuration.voters.contains(where: { $0.id == member.id }) {
        status.standing = .voter
      } else if configuration.outgoing.contains(where: { $0.id == member.id }) {
        status.standing = .outgoing
      }
      if let promotion = configuration.promotion, promotion.learner == member.id {
        status.isPromoted = true
        status.replacing = promotion.replacing
      }
      status.priority = priority(of: member.id)
      if member.id == id {
        status.isSuspect = isRecovering
        if role == .leader {
          status.match = durableIndex
          status.ticksSinceContact = 0
        }
      } else if let i = position(of: member.id) {
        status.match = progress[i].match
        status.ticksSinceContact = Int(now - progress[i].contact)
        status.isSuspect = progress[i].isSuspect
        switch progress[i].state {
        case .probe: status.replication = .probe
        case .replicate: status.replication = .replicate
        case .snapshot: status.replication = .snapshot
        }
      }
      return status
    }
  }

  /// The members that this node must stay connected to, without duplicates. Until the effective
  /// configuration is committed this includes the previous members, because a departing node may
  /// still be the leader and need acknowledgements.
  public var contacts: [Member] {
    guard let present = configurations.effective?.members else { return [] }
    let former = configurations.previous?.members ?? []
    return present + former.filter { old in !present.contains { $0.id == old.id } }
  }

  // MARK: Validating a change

  private mutating func validate(
    _ change: MembershipChange
  ) throws(MembershipError) -> Configuration {
    guard role == .leader, let present = configurations.effective else {
      throw MembershipError(.notLeader(leader: leader))
    }
    guard leading.transfer == nil else { throw MembershipError(.handingOver) }
    if commit < leading.termStart, !has(.changeBeforeTermCommit) {
      throw MembershipError(.notCommittedYet)
    }
    guard !present.isJoint, configurations.effectiveIndex <= commit else {
      throw MembershipError(.changeInFlight)
    }
    if let promotion = present.promotion, change != .remove(promotion.learner) {
      throw MembershipError(.bringingUp(promotion.learner, replacing: promotion.replacing))
    }
    switch change {
    case .addLearner(let member, let promote):
      try validate(newcomer: member, replacing: nil, present)
      guard !promote || !member.id.isReader else {
        throw MembershipError(.readerCannotVote(member.id))
      }
      guard !promote || present.voters.count < Configuration.votersMax else {
        throw MembershipError(.tooManyVoters)
      }
      return present.adding(
        member, promotion: promote ? Configuration.Promotion(learner: member.id) : nil)
    case .promote(let node): return try validate(promotion: node, present)
    case .remove(let node): return try validate(removal: node, present)
    case .replace(let old, let member):
      guard let known = present.member(old) else { throw MembershipError(.unknown(old)) }
      guard present.isVoter(old) else { throw MembershipError(.notVoter(old)) }
      guard !member.id.isReader else { throw MembershipError(.readerCannotVote(member.id)) }
      try validate(newcomer: member, replacing: known.id, present)
      let ids = present.voters.map(\.id).filter { $0 != old } + [member.id]
      try validate(quorum: ids, assuming: member.id)
      return present.adding(
        member, promotion: Configuration.Promotion(learner: member.id, replacing: old))
    }
  }

  private func validate(
    newcomer member: Member, replacing: NodeID?, _ present: Configuration
  ) throws(MembershipError) {
    guard member.id.value > 0, member.incarnation > 0,
      member.address.utf8.count <= Configuration.addressBytesMax
    else { throw MembershipError(.badMember(member.id)) }
    guard present.member(member.id) == nil else {
      throw MembershipError(.alreadyMember(member.id))
    }
    for other in present.members {
      if other.incarnation == member.incarnation {
        throw MembershipError(.sameIncarnation(as: other.id))
      }
      if !member.address.isEmpty, other.address == member.address, other.id != replacing {
        throw MembershipError(.sameAddress(as: other.id, member.address))
      }
    }
    guard member.id > present.highestID || member.id.isReader else {
      throw MembershipError(.usedBefore(member.id, highest: present.highestID))
    }
    guard present.learners.count < Configuration.learnersMax else {
      throw MembershipError(.tooManyLearners)
    }
  }

  private func validate(
    promotion node: NodeID, _ present: Configuration
  ) throws(MembershipError) -> Configuration {
    guard present.member(node) != nil, let i = position(of: node) else {
      throw MembershipError(node == id ? .alreadyVoter(node) : .unknown(node))
    }
    guard !present.isVoter(node) else { throw MembershipError(.alreadyVoter(node)) }
    guard !node.isReader else { throw MembershipError(.readerCannotVote(node)) }
    guard present.voters.count < Configuration.votersMax else {
      throw MembershipError(.tooManyVoters)
    }
    guard isResponsive(node) else { throw MembershipError(.silent(node)) }
    guard hasCaughtUp(i) else {
      throw MembershipError(.lagging(node, behind: log.last.index - progress[i].match))
    }
    try validate(quorum: present.voters.map(\.id) + [node], assuming: nil)
    return present.promoting(node, replacing: nil)
  }

  private func validate(
    removal node: NodeID, _ present: Configuration
  ) throws(MembershipError) -> Configuration {
    guard present.member(node) != nil else { throw MembershipError(.unknown(node)) }
    guard present.isVoter(node) else { return present.removing(learner: node) }
    guard present.voters.count > 1 else { throw MembershipError(.lastVoter(node)) }
    try validate(quorum: present.voters.map(\.id).filter { $0 != node }, assuming: nil)
    return present.removing(voter: node)
  }

  /// Throws unless a majority of `voters` is responsive, since otherwise nothing could commit.
  private func validate(quorum voters: [NodeID], assuming: NodeID?) throws(MembershipError) {
    let responding = voters.filter { $0 == assuming || isResponsive($0) }
    guard responding.count * 2 > voters.count else {
      throw MembershipError(
        .noQuorum(voters: voters.sorted(), responding: responding.sorted()))
    }
  }

  /// Returns whether `node` has responded within the election timeout. Valid only on the leader.
  func isResponsive(_ node: NodeID) -> Bool {
    if node == id { return true }
    return position(of: node).map { now - progress[$0].contact <= UInt64(settings.electionTicks) }
      ?? false
  }

  /// Returns whether a member has the whole log, or kept up during the last interval.
  func hasCaughtUp(_ i: Int) -> Bool {
    progress[i].state == .replicate && !progress[i].isSuspect
      && (progress[i].match == log.last.index || progress[i].caughtUpIntervals > 0)
  }

  // MARK: Completing a change

  /// Appends a configuration and starts tracking its members. Removed members are also sent the
  /// entry once, so that they stop campaigning.
  mutating func append(_ next: Configuration, _ out: inout Output) -> EntryID {
    require(
      configurations.effectiveIndex <= commit, "the previous configuration is not committed")
    let entry = append(next.encoded, .configuration)
    for i in progress.indices { replicate(to: i, &out) }
    follow(members: next)
    for i in progress.indices { replicate(to: i, &out) }
    hit(next.isJoint ? .jointEntered : next.learners.isEmpty ? .jointLeft : .learnerAdded)
    return entry
  }

  /// Updates `progress` so that it has one entry for each member of `configuration` other than this
  /// node.
  mutating func follow(members configuration: Configuration) {
    progress.removeAll { configuration.member($0.id) == nil }
    for member in configuration.members
    where member.id != id && position(of: member.id) == nil {
      progress.append(
        Progress(
          id: member.id, next: log.last.index.next, inflightsMax: settings.inflightAppendsMax,
          now: now))
    }
  }

  /// Performs the next step of a membership change, even if an earlier leader started it.
  mutating func advanceMembershipChange(_ out: inout Output) {
    guard role == .leader, let present = configurations.effective, configurations.isLogged else {
      return
    }
    let isSettled = configurations.effectiveIndex <= commit && commit >= leading.termStart
    guard isSettled || (present.isJoint && has(.leaveJointEarly)) else { return }
    if present.isJoint {
      leaveJoint(present, &out)
    } else if !present.isVoter(id) {
      stepDownAfterRemoval(present, &out)
    } else if let promotion = present.promotion {
      promote(promotion, present, &out)
    }
  }

  private mutating func leaveJoint(_ present: Configuration, _ out: inout Output) {
    let isLeaving = !present.voters.contains { $0.id == id }
    if isLeaving, leading.removalTransferIndex != configurations.effectiveIndex {
      leading.removalTransferIndex = configurations.effectiveIndex
      beginTransfer(to: bestTarget(among: present.voters), &out)
    }
    guard leading.transfer == nil, role == .leader else { return }
    if log.term(at: configurations.effectiveIndex) != term {
      if has(.neverLeaveJoint) { return }
      hit(.jointLeftBySuccessor)
    }
    _ = append(present.left, &out)
  }

  /// Steps down after this leader's removal is committed. If a voter is fully caught up, asks it to
  /// campaign immediately.
  private mutating func stepDownAfterRemoval(_ present: Configuration, _ out: inout Output) {
    hit(.leaderRemoved)
    if let target = bestTarget(among: present.voters), match(target) == log.last.index {
      send(.timeoutNow, to: target, &out)
    }
    becomeFollower(term, leader: nil, &out)
  }

  private mutating func promote(
    _ promotion: Configuration.Promotion, _ present: Configuration, _ out: inout Output
  ) {
    guard leading.transfer == nil, let i = position(of: promotion.learner),
      isResponsive(promotion.learner),
      hasCaughtUp(i), progress[i].caughtUpIntervals >= Self.intervalsForPromotion
    else { return }
    let next = present.promoting(promotion.learner, replacing: promotion.replacing)
    let responding = next.voters.filter { isResponsive($0.id) }
    guard responding.count * 2 > next.voters.count else { return }
    hit(.promotedAutomatically)
    _ = append(next, &out)
  }

  /// The number of consecutive intervals that a learner must keep up before promotion.
  static let intervalsForPromotion = 3

  /// Tells the leader its round trip to a member, which is capped at an election timeout.
  public mutating func learnRoundTrip(to node: NodeID, ticks: Int) {
    guard role == .leader, let i = position(of: node) else { return }
    progress[i].roundTrip = min(max(ticks, 0), settings.electionTicks)
  }

  /// Records which members kept up during the last interval. An interval is that of the heartbeats, plus the
  /// member's round trip if it needs that: under load, a distant member never has the newest entries.
  mutating func measureIntervals() {
    for i in progress.indices {
      let isReplicating = progress[i].state == .replicate
      let keptUp = isReplicating && progress[i].match >= progress[i].intervalLast
      let end = progress[i].intervalStart + UInt64(settings.heartbeatTicks + progress[i].roundTrip)
      if isReplicating, !keptUp, now < end { continue }
      progress[i].caughtUpIntervals = keptUp ? progress[i].caughtUpIntervals + 1 : 0
      (progress[i].intervalLast, progress[i].intervalStart) = (log.last.index, now)
    }
  }
}

extension Configuration {
  private func changed(
    voters: [Member], outgoing: [Member], learners: [Member], promotion: Promotion? = nil
  ) -> Configuration {
    guard
      let next = Configuration(
        voters: voters, outgoing: outgoing, learners: learners, promotion: promotion,
        highestID: highestID, lineage: lineage)
    else { preconditionFailure("a validated change produced an invalid configuration") }
    return next
  }

  fileprivate func adding(_ member: Member, promotion: Promotion?) -> Configuration {
    changed(voters: voters, outgoing: [], learners: learners + [member], promotion: promotion)
  }

  fileprivate func removing(learner: NodeID) -> Configuration {
    changed(
      voters: voters, outgoing: [], learners: learners.filter { $0.id != learner },
      promotion: promotion?.learner == learner ? nil : promotion)
  }

  fileprivate func removing(voter: NodeID) -> Configuration {
    changed(voters: voters.filter { $0.id != voter }, outgoing: voters, learners: learners)
  }

  fileprivate func promoting(_ learner: NodeID, replacing: NodeID?) -> Configuration {
    changed(
      voters: voters.filter { $0.id != replacing } + learners.filter { $0.id == learner },
      outgoing: voters, learners: learners.filter { $0.id != learner })
  }

  /// The configuration that results from leaving this joint configuration.
  fileprivate var left: Configuration {
    changed(voters: voters, outgoing: [], learners: learners)
  }
}
