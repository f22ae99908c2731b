// ClusterRecovery+Ages: detects stopped nodes whose data directory was rolled back, and predicts
// whether the nodes would form a quorum if started.
//
// A rolled-back node may have lost acknowledged entries, so it cannot rejoin whatever its log
// contains. Directories that look like a quorum may therefore not be one.
//
// Not here: the definition of an age (Raft.DirectoryBoot), rejection by running nodes (Replica).

import Disk
import Raft

extension ClusterRecovery {
  /// A stopped node's own boot history and the peer boots that it remembers.
  struct Memory {
    let member: Member
    var history: DirectoryHistory
    let peers: [DirectoryBoot]

    /// Loads the history as it would be after the node's next start.
    init(_ directory: DataDirectory) throws(StorageError) {
      let kept = try BootFile.read(disk: directory.disk, directory: directory.path)
      member = Member(id: directory.node, incarnation: directory.incarnation)
      history = kept.history
      peers = kept.peers
      // Any nonce will do, as long as no earlier boot used it.
      history.start(nonce: 1)
    }

    /// Returns whether this node remembers a boot of `other` that `other` has no record of.
    func contradicts(_ other: Memory) -> Bool {
      peers.contains {
        $0.node == other.member.id && $0.incarnation == other.member.incarnation
          && !other.history.holds($0)
      }
    }
  }

  /// The nodes that would discover on startup that they were rolled back, and could not rejoin.
  public var outdated: [NodeID] {
    let all = candidates.map(\.memory)
    return all.filter { node in
      node.contradicts(node)
        || all.contains { $0.contradicts(node) && !node.contradicts($0) && !$0.contradicts($0) }
    }.map(\.member.id)
  }

  /// Whether starting these nodes would resume the old cluster without data loss. This requires a
  /// majority of voters that have intact logs and would accept each other.
  public var isQuorum: Bool {
    guard let configuration else { return false }
    let outdated = outdated
    let able = candidates.filter { candidate in
      candidate.log.suspect == nil && !outdated.contains(candidate.directory.node)
        && configuration.incarnation(of: candidate.directory.node)
          == candidate.directory.incarnation
    }.map(\.memory)
    return able.contains { leader in
      let others = able.filter { !$0.contradicts(leader) && !leader.contradicts($0) }
      return Self.isQuorum(others.map(\.member.id), of: configuration)
    }
  }

  private static func isQuorum(_ nodes: [NodeID], of configuration: Configuration) -> Bool {
    func isMajority(_ voters: [Member]) -> Bool {
      2 * voters.filter { nodes.contains($0.id) }.count > voters.count
    }
    return isMajority(configuration.voters)
      && (configuration.outgoing.isEmpty || isMajority(configuration.outgoing))
  }
}
