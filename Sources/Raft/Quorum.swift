// Quorum: majority calculations for simple and joint configurations (Raft paper, section 6).
//
// Invariant: any two quorums of a configuration share a voter. A joint quorum is a majority of each
// half.
// Not here: the set of voters (Configuration).

/// The outcome of an election so far.
enum VoteResult: Sendable {
  case pending, won, lost
}

/// The votes received in one campaign. Only a node's first vote counts.
struct Votes: Sendable {
  private var responses: [(id: NodeID, granted: Bool)] = []

  mutating func removeAll() { responses.removeAll(keepingCapacity: true) }

  mutating func record(_ id: NodeID, granted: Bool) {
    guard !responses.contains(where: { $0.id == id }) else { return }
    responses.append((id, granted))
  }

  func of(_ id: NodeID) -> Bool? { responses.first { $0.id == id }?.granted }
}

/// Majority arithmetic over a configuration.
enum Quorum {
  /// Returns the largest value that a quorum of voters has reached. Learners do not count.
  ///
  /// - Complexity: O(v^2) for at most 7 voters, without allocating.
  static func reached(_ configuration: Configuration, _ value: (NodeID) -> UInt64) -> UInt64 {
    let incoming = reached(of: configuration.voters, value)
    guard !configuration.outgoing.isEmpty else { return incoming }
    return min(incoming, reached(of: configuration.outgoing, value))
  }

  static func reached(of voters: [Member], _ value: (NodeID) -> UInt64) -> UInt64 {
    descending(voters, value)[voters.count / 2]
  }

  /// Returns the voters' values from the largest to the smallest, followed by zeros.
  fileprivate static func descending<Value: BinaryInteger>(
    _ voters: [Member], _ value: (NodeID) -> Value
  ) -> InlineArray<7, Value> {
    precondition(!voters.isEmpty && voters.count <= Configuration.votersMax)
    var sorted = InlineArray<7, Value>(repeating: 0)
    for i in 0..<voters.count {
      let new = value(voters[i].id)
      var k = i
      while k > 0, sorted[k - 1] < new {
        sorted[k] = sorted[k - 1]
        k -= 1
      }
      sorted[k] = new
    }
    return sorted
  }

  /// Returns whether a quorum satisfies `test`. It counts voters directly, so it also serves as an
  /// independent check of `reached`.
  static func holds(_ configuration: Configuration, _ test: (NodeID) -> Bool) -> Bool {
    majority(of: configuration.voters, test)
      && (configuration.outgoing.isEmpty || majority(of: configuration.outgoing, test))
  }

  private static func majority(of voters: [Member], _ test: (NodeID) -> Bool) -> Bool {
    var yes = 0
    for voter in voters where test(voter.id) { yes += 1 }
    return yes * 2 > voters.count
  }

  /// Returns whether the election is won, lost or still pending.
  static func result(_ configuration: Configuration, _ votes: Votes) -> VoteResult {
    if holds(configuration, { votes.of($0) == true }) { return .won }
    return holds(configuration, { votes.of($0) != false }) ? .pending : .lost
  }
}

extension Configuration {
  /// Returns the lowest value that a majority of the voters does not exceed, or with `orHalf` at least half of them.
  public func lowestOfMajority(orHalf: Bool = false, _ value: (NodeID) -> Int64) -> Int64 {
    Quorum.descending(voters, value)[(voters.count - (orHalf ? 0 : 1)) / 2]
  }
}
