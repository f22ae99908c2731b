// Configuration: the cluster's voters and learners, including both halves of a joint configuration
// (Raft paper, section 6).
//
// Invariants (checked by the initialiser):
//   * There are 1 to 7 voters, ids are unique, and no learner is also a voter. A node in both
//     halves is the same member in each.
//   * A promotion names a learner that can become a voter, and can replace only a voter. A joint
//     configuration has no promotion.
//   * `highestID` is at least every member's id, excluding read replicas, so the id of a removed
//     node is never reused.
//   * Read replicas are always learners.
// Not here: membership changes (Consensus+Membership).

import Wire

/// A member of the cluster.
public struct Member: Hashable, Sendable {
  public var id: NodeID
  /// A random number generated when the data directory is created. A node that lost its disk
  /// returns with a different incarnation and is rejected.
  public var incarnation: UInt64
  /// The node's peer address as `host:port`. If empty, peers use the address in their own settings.
  public var address: String

  public init(id: NodeID, incarnation: UInt64, address: String = "") {
    self.id = id
    self.incarnation = incarnation
    self.address = address
  }
}

/// The cluster's members. Each set is sorted by id.
public struct Configuration: Hashable, Sendable {
  /// A learner that becomes a voter once it has caught up. It is recorded in the configuration so
  /// that a later leader can complete the promotion.
  public struct Promotion: Hashable, Sendable {
    public var learner: NodeID
    /// The voter to remove in the same step, if any.
    public var replacing: NodeID?

    public init(learner: NodeID, replacing: NodeID? = nil) {
      self.learner = learner
      self.replacing = replacing
    }
  }

  public static let votersMax = 7
  public static let learnersMax = 64
  /// The maximum length of a member's address, in bytes.
  public static let addressBytesMax = 256

  public private(set) var voters: [Member]
  /// The old voters during a joint change; empty otherwise.
  public private(set) var outgoing: [Member]
  public private(set) var learners: [Member]
  public private(set) var promotion: Promotion?
  /// The highest id that any member has had, excluding read replicas. New members need a higher id.
  public private(set) var highestID: NodeID
  /// Distinguishes clusters that share a genesis. It is 0 for the original cluster, and is
  /// generated when a new cluster is recovered from a single node. Nodes of different lineages
  /// reject each other.
  public private(set) var lineage: UInt64

  /// Returns `nil` if the arguments violate the invariants.
  public init?(
    voters: [Member], outgoing: [Member] = [], learners: [Member] = [],
    promotion: Promotion? = nil, highestID: NodeID = NodeID(0), lineage: UInt64 = 0
  ) {
    func unique(_ members: [Member]) -> Bool { Set(members.map(\.id)).count == members.count }
    let learnerIDs = learners.map(\.id)
    guard !voters.isEmpty, voters.count <= Self.votersMax, outgoing.count <= Self.votersMax,
      learners.count <= Self.learnersMax, unique(voters), unique(outgoing), unique(learners),
      Set((voters + outgoing).map(\.id)).isDisjoint(with: learnerIDs),
      outgoing.allSatisfy({ old in voters.allSatisfy { $0.id != old.id || $0 == old } }),
      (voters + outgoing + learners).allSatisfy({
        $0.id.value > 0 && $0.address.utf8.count <= Self.addressBytesMax
      }), !(voters + outgoing).contains(where: \.id.isReader)
    else { return nil }
    if let promotion {
      guard outgoing.isEmpty, learnerIDs.contains(promotion.learner), !promotion.learner.isReader,
        promotion.replacing.map({ old in voters.contains { $0.id == old } })
          ?? (voters.count < Self.votersMax)
      else { return nil }
    }
    self.voters = voters.sorted { $0.id < $1.id }
    self.outgoing = outgoing.sorted { $0.id < $1.id }
    self.learners = learners.sorted { $0.id < $1.id }
    self.promotion = promotion
    self.highestID = (voters + outgoing + learners).map(\.id).filter { !$0.isReader }
      .reduce(highestID, max)
    self.lineage = lineage
  }

  /// Whether decisions require a majority of both the old and the new voters.
  public var isJoint: Bool { !outgoing.isEmpty }

  /// All members without duplicates: voters, then outgoing voters, then learners.
  public var members: [Member] {
    voters + outgoing.filter { old in !voters.contains { $0.id == old.id } } + learners
  }

  /// Returns whether the node is a voter in either half of the configuration.
  public func isVoter(_ id: NodeID) -> Bool {
    for voter in voters where voter.id == id { return true }
    for voter in outgoing where voter.id == id { return true }
    return false
  }

  /// Returns the voter or learner with this id.
  public func member(_ id: NodeID) -> Member? {
    (voters + outgoing + learners).first { $0.id == id }
  }

  /// Returns the incarnation of the voter or learner with this id.
  public func incarnation(of id: NodeID) -> UInt64? { member(id)?.incarnation }

  /// Returns whether `next` can safely follow this configuration, so that their quorums overlap.
  /// That holds if the voters are unchanged, `next` enters a joint configuration from the current
  /// voters, or `next` leaves a joint configuration with its new voters.
  public func allowsTransition(to next: Configuration) -> Bool {
    if next.voters == voters, next.outgoing == outgoing { return true }
    if isJoint { return !next.isJoint && next.voters == voters }
    return next.isJoint && next.outgoing == voters
  }

  // MARK: Encoding

  /// The payload of a configuration entry.
  ///
  /// Layout: version u16 (3, or 2 if the lineage is 0); voters, outgoing voters and learners, each
  /// as a count u16 followed by members (id u64, incarnation u64, address text); promotion (learner
  /// u64, replaced voter u64; 0 for none); highest id u64; lineage u64 (version 3 only).
  public var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 256)
    writer.u16(lineage == 0 ? 2 : 3)
    for set in [voters, outgoing, learners] {
      writer.u16(UInt16(set.count))
      for member in set {
        writer.u64(member.id.value)
        writer.u64(member.incarnation)
        writer.text(member.address)
      }
    }
    writer.u64(promotion?.learner.value ?? 0)
    writer.u64(promotion?.replacing?.value ?? 0)
    writer.u64(highestID.value)
    if lineage != 0 { writer.u64(lineage) }
    return writer.bytes
  }

  /// Decodes versions 1 to 3. Version 1 has no addresses, promotion or highest id.
  public init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    let version = try reader.u16()
    guard (1...3).contains(version) else { throw .invalid("configuration version") }
    var sets: [[Member]] = []
    for _ in 0..<3 {
      var set: [Member] = []
      let count = Int(try reader.u16())
      guard count <= Self.learnersMax else {
        throw .tooLong(length: count, limit: Self.learnersMax)
      }
      for _ in 0..<count {
        var member = Member(id: NodeID(try reader.u64()), incarnation: try reader.u64())
        if version > 1 { member.address = try reader.text(limit: Self.addressBytesMax) }
        set.append(member)
      }
      sets.append(set)
    }
    var promotion: Promotion?
    var highest = NodeID(0)
    if version > 1 {
      let learner = try reader.u64()
      let replaced = try reader.u64()
      guard learner > 0 || replaced == 0 else { throw .invalid("configuration promotion") }
      if learner > 0 {
        promotion = Promotion(
          learner: NodeID(learner), replacing: replaced == 0 ? nil : NodeID(replaced))
      }
      highest = NodeID(try reader.u64())
    }
    let lineage = version > 2 ? try reader.u64() : 0
    try reader.finish()
    guard
      let valid = Configuration(
        voters: sets[0], outgoing: sets[1], learners: sets[2], promotion: promotion,
        highestID: highest, lineage: lineage)
    else {
      throw .invalid("configuration members")
    }
    self = valid
  }
}
