// Membership: membership change requests, their rejections, and the status of members.
//
// Not here: performing a change (Consensus+Membership).

/// A membership change. Only one can be in progress at a time.
public enum MembershipChange: Hashable, Sendable {
  /// Adds a learner, which receives the log but does not vote. With `promote`, it becomes a voter
  /// once it has caught up.
  case addLearner(Member, promote: Bool)
  /// Promotes a caught-up learner to voter.
  case promote(NodeID)
  /// Removes a voter or learner. Removing a learner cancels its pending promotion.
  case remove(NodeID)
  /// Adds a learner that atomically replaces the given voter once it has caught up.
  case replace(NodeID, with: Member)
}

/// A rejected membership change. The configuration is unchanged.
public struct MembershipError: Error, Hashable, Sendable, CustomStringConvertible {
  /// The reason for a rejection.
  public enum Reason: Hashable, Sendable {
    case notLeader(leader: NodeID?)
    case handingOver
    case notCommittedYet
    case changeInFlight
    case bringingUp(NodeID, replacing: NodeID?)
    case badMember(NodeID)
    case unknown(NodeID)
    case alreadyMember(NodeID)
    case usedBefore(NodeID, highest: NodeID)
    case sameIncarnation(as: NodeID)
    case sameAddress(as: NodeID, String)
    case alreadyVoter(NodeID)
    case notVoter(NodeID)
    case readerCannotVote(NodeID)
    case silent(NodeID)
    case notHeardFrom(NodeID)
    case lagging(NodeID, behind: Int)
    case lastVoter(NodeID)
    case tooManyVoters
    case tooManyLearners
    case noQuorum(voters: [NodeID], responding: [NodeID])
  }

  public let reason: Reason

  public init(_ reason: Reason) { self.reason = reason }

  /// A one-sentence explanation for the operator.
  public var description: String {
    switch reason {
    case .notLeader(let leader?): "this node does not lead; ask node \(leader)"
    case .notLeader(nil): "there is no leader at the moment; try again"
    case .handingOver: "a leadership transfer is in progress; try again on the new leader"
    case .notCommittedYet: "the leader has not committed in its term yet; try again"
    case .changeInFlight: "another membership change is in progress; wait for it to finish"
    case .bringingUp(let id, let old?):
      "node \(id) is catching up to replace node \(old); wait, or remove node \(id) first"
    case .bringingUp(let id, nil):
      "node \(id) is catching up to become a voter; wait, or remove node \(id) first"
    case .badMember(let id):
      "cannot add node \(id): its id or incarnation is 0, or its address is too long"
    case .unknown(let id): "node \(id) is not a member"
    case .alreadyMember(let id): "node \(id) is already a member"
    case .usedBefore(let id, let highest):
      "id \(id) may have been used before: a new node needs an id above \(highest)"
    case .sameIncarnation(let id):
      "the new node uses the data directory of node \(id): start it with an empty directory"
    case .sameAddress(let id, let address): "node \(id) already has the address \(address)"
    case .alreadyVoter(let id): "node \(id) is already a voter"
    case .notVoter(let id): "node \(id) is a learner: remove it and add the new node instead"
    case .readerCannotVote(let id):
      "node \(id) is a read replica and cannot vote: start a node with an explicit id"
        + " instead"
    case .silent(let id): "node \(id) is not responding"
    case .notHeardFrom(let id):
      "node \(id) has not been heard from: start it first, with this node among its peers,"
        + " and then add it"
    case .lagging(let id, let behind):
      "node \(id) is \(behind) entries behind: wait until it has caught up"
    case .lastVoter(let id): "node \(id) is the last voter and cannot be removed"
    case .tooManyVoters: "the cluster already has the maximum of \(Configuration.votersMax) voters"
    case .tooManyLearners:
      "the cluster already has the maximum of \(Configuration.learnersMax) learners"
    case .noQuorum(let voters, let responding):
      "the new voters (\(Self.list(voters))) would have no responding majority; responding:"
        + " \(Self.list(responding))"
    }
  }

  /// A machine-readable code. Codes are part of the admin API, so never rename one.
  public var code: String {
    switch reason {
    case .notLeader: "notLeader"
    case .handingOver: "handingOver"
    case .notCommittedYet: "notCommittedYet"
    case .changeInFlight: "changeInFlight"
    case .bringingUp: "bringingUp"
    case .badMember: "badMember"
    case .unknown: "notMember"
    case .alreadyMember: "alreadyMember"
    case .usedBefore: "idUsedBefore"
    case .sameIncarnation: "sameDataDirectory"
    case .sameAddress: "sameAddress"
    case .alreadyVoter: "alreadyVoter"
    case .notVoter: "notVoter"
    case .readerCannotVote: "readerCannotVote"
    case .silent: "silent"
    case .notHeardFrom: "notHeardFrom"
    case .lagging: "lagging"
    case .lastVoter: "lastVoter"
    case .tooManyVoters: "tooManyVoters"
    case .tooManyLearners: "tooManyLearners"
    case .noQuorum: "noQuorum"
    }
  }

  private static func list(_ ids: [NodeID]) -> String {
    ids.isEmpty ? "none" : ids.map { "\($0)" }.joined(separator: ", ")
  }
}

/// The status of a member, as seen by this node.
public struct MemberStatus: Hashable, Sendable {
  /// A member's role in the configuration.
  public enum Standing: String, Sendable {
    case voter
    /// Votes only until the joint configuration ends.
    case outgoing
    case learner
  }

  /// The leader's replication mode for a member.
  public enum Replication: String, Sendable {
    case probe, replicate, snapshot
  }

  public var member: Member
  public var standing: Standing
  /// Whether the member is a learner that will be promoted once it has caught up.
  public var isPromoted: Bool
  /// The voter that this learner will replace.
  public var replacing: NodeID?
  public var priority: UInt8
  /// The highest index known to be durably replicated on the member. Set only on the leader.
  public var match: LogIndex?
  /// The replication mode. Set only on the leader, and only for other members.
  public var replication: Replication?
  /// The ticks since the member last responded. Set only on the leader, which reports 0 for itself.
  public var ticksSinceContact: Int?
  /// Whether the member's log is corrupt and being repaired. Only the leader knows this for other
  /// members.
  public var isSuspect: Bool

  public init(
    member: Member, standing: Standing, isPromoted: Bool = false, replacing: NodeID? = nil,
    priority: UInt8 = 100, match: LogIndex? = nil, replication: Replication? = nil,
    ticksSinceContact: Int? = nil, isSuspect: Bool = false
  ) {
    self.member = member
    self.standing = standing
    self.isPromoted = isPromoted
    self.replacing = replacing
    self.priority = priority
    self.match = match
    self.replication = replication
    self.ticksSinceContact = ticksSinceContact
    self.isSuspect = isSuspect
  }
}
