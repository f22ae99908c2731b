// HashAgreement: the replicated tally of the state hashes that voters report at fixed log indexes,
// called comparison points.
//
// Invariants:
//   * The tally is a pure function of the reports and the configuration applied before each one.
//   * Only a voter's first report for an index counts. Learners' reports never count.
//   * The newest `pointsMax` points are kept. An older point is kept only if it is the newest
//     unresolved disagreement between some pair of voters, which bounds their number by `heldMax`.
//   * A point holds at most one report per member.
// Not here: computing and reporting hashes (Coordinator+Hashes), and fencing this node
// (StateFence).

import Raft
import Wire

/// Whether the voters' hash reports confirm or dispute one replica's state, or are still undecided.
enum StateTrust: Equatable, Sendable {
  /// A majority reported the same hash.
  case agreed
  /// There is no majority yet, and no other hash has as many reports as this one.
  case open
  /// Another hash has at least as many reports.
  case disputed
}

/// Tracks the majority state hash at each comparison point.
public struct HashAgreement: Hashable, Sendable {
  /// The number of recent comparison points to keep.
  public static let pointsMax = 8
  /// The maximum number of older points to keep: one per pair of voters, counting both halves of a
  /// joint configuration.
  static let heldMax = Configuration.votersMax * (2 * Configuration.votersMax - 1)

  /// The hash that one member reported.
  public struct Vote: Hashable, Sendable {
    public var node: NodeID
    public var hash: UInt128
  }

  /// The reports and result for one log index.
  public struct Point: Hashable, Sendable {
    public var index: UInt64
    /// The reports, sorted by node.
    public var votes: [Vote] = []
    /// The hash that a majority reported, if any.
    public var agreed: UInt128?
    /// Whether it has become impossible for any hash to reach a majority.
    public var isDivided = false

    /// The nodes whose hash differs from the majority's.
    public var dissenters: [NodeID] {
      guard let agreed else { return [] }
      return votes.filter { $0.hash != agreed }.map(\.node)
    }

    /// Returns whether the two nodes reported different hashes.
    func differ(_ one: NodeID, _ other: NodeID) -> Bool {
      guard let mine = votes.first(where: { $0.node == one }),
        let theirs = votes.first(where: { $0.node == other })
      else { return false }
      return mine.hash != theirs.hash
    }
  }

  /// The comparison points in index order: any held older points, then the newest `pointsMax`.
  ///
  /// An old point is held if it is undecided, is newer than the last agreement, and is the newest
  /// point at which some pair of current voters disagrees. A disagreement is therefore remembered
  /// until a majority resolves it, however many points follow.
  public private(set) var points: [Point] = []
  /// The newest index at which a majority agreed, and its hash. It is kept after the comparison
  /// point has been discarded.
  public var lastAgreed: HashSample? {
    agreedIndex == 0 ? nil : HashSample(index: agreedIndex, hash: agreedHash)
  }
  private var agreedIndex: UInt64 = 0
  private var agreedHash: UInt128 = 0
  /// The newest index at which no majority is possible, or 0 if there is none.
  private var dividedIndex: UInt64 = 0

  public init() {}

  /// The index at which no majority is possible, unless a later point was agreed. Writes are halted
  /// while this is set.
  public var divided: UInt64? { dividedIndex > agreedIndex ? dividedIndex : nil }

  /// Returns the newest point after the last agreement at which the reports differ and the missing
  /// reports could still decide the result.
  ///
  /// - Parameter counts: Selects the nodes whose reports count.
  func dispute(counts: (NodeID) -> Bool) -> Point? {
    for var point in points.reversed() where point.index > agreedIndex && !point.isDivided {
      point.votes.removeAll { !counts($0.node) }
      if Set(point.votes.map(\.hash)).count > 1 { return point }
    }
    return nil
  }

  /// Returns whether `node` has an undecided report that no longer describes its state, because the
  /// report predates `index` or differs from the node's sample in `samples`.
  func hasOldReport(of node: NodeID, before index: UInt64, _ samples: [HashSample]) -> Bool {
    points.contains { point in
      guard point.index > agreedIndex, let vote = point.votes.first(where: { $0.node == node })
      else { return false }
      let sample = samples.first { $0.index == point.index }
      return point.index < index || sample.map { $0.hash != vote.hash } ?? false
    }
  }

  /// Returns whether `node` has reported for `index`, or the index is too old to matter.
  func hasReport(of node: NodeID, at index: UInt64) -> Bool {
    if let point = points.first(where: { $0.index == index }) {
      return point.votes.contains { $0.node == node }
    }
    return points.count >= Self.pointsMax && index < points[points.count - Self.pointsMax].index
  }

  /// Whether any comparison points older than the newest `pointsMax` are kept because their
  /// disagreement is unresolved.
  var holdsOld: Bool { points.count > Self.pointsMax }

  /// Discards the older comparison points that were kept as unresolved. Used only by an injected
  /// bug.
  mutating func forgetOld() { points.removeFirst(points.count - Self.pointsMax) }

  /// Counts a report and returns whether the tally changed.
  mutating func count(_ report: HashReport, _ configuration: Configuration) -> Bool {
    guard configuration.incarnation(of: report.node) == report.incarnation,
      configuration.isVoter(report.node),
      !hasReport(of: report.node, at: report.index)
    else { return false }
    var slot = points.firstIndex { $0.index >= report.index } ?? points.count
    if slot == points.count || points[slot].index != report.index {
      points.insert(Point(index: report.index), at: slot)
      let old = max(0, points.count - Self.pointsMax)
      let held = (0..<old).filter { isHeld($0, configuration) }.map { points[$0] }
      precondition(held.count <= Self.heldMax, "more held points than pairs of voters")
      points.replaceSubrange(..<old, with: held)
      slot -= old - held.count
    }
    let vote = Vote(node: report.node, hash: report.hash)
    let position =
      points[slot].votes.firstIndex { $0.node > report.node } ?? points[slot].votes.count
    points[slot].votes.insert(vote, at: position)
    evaluate(slot, configuration)
    return true
  }

  /// Returns whether an old comparison point must be kept (see `points`).
  private func isHeld(_ slot: Int, _ configuration: Configuration) -> Bool {
    guard points[slot].agreed == nil, points[slot].index > agreedIndex else { return false }
    let votes = points[slot].votes.filter { configuration.isVoter($0.node) }
    for (position, one) in votes.enumerated() {
      for other in votes[..<position] where other.hash != one.hash {
        let isShownLater = points[(slot + 1)...].contains { $0.differ(one.node, other.node) }
        if !isShownLater { return true }
      }
    }
    return false
  }

  /// Returns whether the voters confirm or dispute a replica's state at `index`, given its hash
  /// `samples` from before and after that index.
  ///
  /// Divergence is assumed to be permanent. An earlier disagreement keeps the state disputed until
  /// a majority agrees with it, which is why disputed points and their samples are held. Once a
  /// majority agrees at or after `index`, later samples are irrelevant.
  ///
  /// - Parameter counts: Selects the nodes whose reports count while there is no majority.
  func trust(
    in samples: [HashSample], since index: UInt64, counts: (NodeID) -> Bool
  ) -> StateTrust {
    var trust = StateTrust.open
    for sample in samples {
      let point = points.first { $0.index == sample.index }
      if lastAgreed == sample || point?.agreed == sample.hash {
        if sample.index >= index { return .agreed }
        trust = .open
        continue
      }
      let votes = point?.votes.filter { counts($0.node) } ?? []
      let others = Set(votes.map(\.hash)).subtracting([sample.hash])
      let most = others.map { hash in votes.count { $0.hash == hash } }.max() ?? 0
      if most > 0, most >= votes.count(where: { $0.hash == sample.hash }) { trust = .disputed }
    }
    return trust
  }

  private mutating func evaluate(_ slot: Int, _ configuration: Configuration) {
    guard points[slot].agreed == nil else { return }
    let votes = points[slot].votes
    var sets = [configuration.voters.map(\.id)]
    if configuration.isJoint { sets.append(configuration.outgoing.map(\.id)) }
    /// Returns whether `hash` has a majority in every voter set. If `withSilent` is set, voters
    /// that have not reported count as agreeing. A `nil` hash stands for one that no voter has
    /// reported.
    func reaches(_ hash: UInt128?, withSilent: Bool) -> Bool {
      sets.allSatisfy { set in
        let holders = set.count { node in
          guard let vote = votes.first(where: { $0.node == node }) else { return withSilent }
          return vote.hash == hash
        }
        return holders * 2 > set.count
      }
    }
    for vote in votes where reaches(vote.hash, withSilent: false) {
      points[slot].agreed = vote.hash
      points[slot].isDivided = false
      if points[slot].index > agreedIndex {
        agreedIndex = points[slot].index
        agreedHash = vote.hash
      }
      return
    }
    let mayAgree =
      reaches(nil, withSilent: true) || votes.contains { reaches($0.hash, withSilent: true) }
    points[slot].isDivided = !mayAgree
    if !mayAgree { dividedIndex = max(dividedIndex, points[slot].index) }
  }

  // MARK: Encoding

  /// The tally, encoded as the value of its row in the state store.
  ///
  /// Layout: version u16 (1, or 2 with more than `pointsMax` points), agreed index u64, agreed hash
  /// u128, divided index u64, count u16, then the points. Each point is index u64, flags u8, agreed
  /// hash u128, count u16, then the votes (node u64, hash u128).
  var encoded: [UInt8] {
    var writer = ByteWriter(capacity: 64 + points.count * 100)
    writer.u16(points.count > Self.pointsMax ? 2 : 1)
    writer.u64(agreedIndex)
    writer.u128(agreedHash)
    writer.u64(dividedIndex)
    writer.u16(UInt16(points.count))
    for point in points {
      writer.u64(point.index)
      writer.u8((point.agreed == nil ? 0 : 1) | (point.isDivided ? 2 : 0))
      writer.u128(point.agreed ?? 0)
      writer.u16(UInt16(point.votes.count))
      for vote in point.votes {
        writer.u64(vote.node.value)
        writer.u128(vote.hash)
      }
    }
    return writer.bytes
  }

  init(decoding bytes: [UInt8]) throws(WireError) {
    var reader = ByteReader(bytes)
    let version = try reader.u16()
    guard version == 1 || version == 2 else { throw .invalid("hash agreement version") }
    agreedIndex = try reader.u64()
    agreedHash = try reader.u128()
    dividedIndex = try reader.u64()
    let count = Int(try reader.u16())
    let limit = version == 1 ? Self.pointsMax : Self.pointsMax + Self.heldMax
    guard count <= limit else { throw .tooLong(length: count, limit: limit) }
    for _ in 0..<count {
      var point = Point(index: try reader.u64())
      let flags = try reader.u8()
      let agreed = try reader.u128()
      point.agreed = flags & 1 == 0 ? nil : agreed
      point.isDivided = flags & 2 != 0
      let votes = Int(try reader.u16())
      guard votes <= 1024 else { throw .tooLong(length: votes, limit: 1024) }
      for _ in 0..<votes {
        point.votes.append(Vote(node: NodeID(try reader.u64()), hash: try reader.u128()))
      }
      points.append(point)
    }
    try reader.finish()
  }
}
