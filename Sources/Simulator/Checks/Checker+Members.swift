// Checker+Members: checks membership changes (one at a time, with overlapping quorums), handshake
// rejections and snapshots.
//
// The checks are deliberately naive: quorum overlap is tested over all subsets of the voters.
// Not here: simulated operators (World+Members).

import Raft
import Replica

extension Checker {
  /// Validates any new configurations among the entries that a node is about to store.
  func see(configurations write: LogWrite, _ node: SimNode, _ boot: Boot) {
    for entry in write.entries where entry.kind == .configuration {
      guard configurations[entry.id] == nil else { continue }
      do {
        let made = try Configuration(decoding: entry.payload)
        configurations[entry.id] = made
        verify(made, entry, node, boot)
      } catch {
        fail("members", "the configuration \(entry.id) cannot be read: \(error)")
      }
    }
  }

  private func verify(_ made: Configuration, _ entry: Entry, _ node: SimNode, _ boot: Boot) {
    let voters = Set((made.voters + made.outgoing).map(\.id))
    if made.voters.isEmpty || made.learners.contains(where: { voters.contains($0.id) }) {
      fail(
        "members", "the configuration \(entry.id) has no voter, or a voter that is also a learner")
    }
    // Find the previous configuration in the log of the node that created this one.
    let before = configurations.keys.filter { id in
      id.index < entry.index
        && (boot.coordinator.term(at: id.index.value) ?? node.shadow.item(id.index.value)?.term)
          == id.term.value
    }
    guard let last = before.max(by: { $0.index < $1.index }), let previous = configurations[last]
    else { return }
    if last.index.value > canonical.count || canonical[Int(last.index.value) - 1] != last.term.value
    {
      fail(
        "members",
        "node \(node.id) creates configuration \(entry.id), but \(last) is not committed")
    }
    if !Self.overlap(previous, made) {
      fail("members", "the configurations \(last) and \(entry.id) have quorums that do not overlap")
    }
  }

  /// Returns whether every quorum of `a` intersects every quorum of `b`.
  private static func overlap(_ a: Configuration, _ b: Configuration) -> Bool {
    let all = Array(Set((a.voters + a.outgoing + b.voters + b.outgoing).map(\.id))).sorted()
    func isQuorum(_ bits: Int, _ configuration: Configuration) -> Bool {
      [configuration.voters, configuration.outgoing].allSatisfy { half in
        let count = half.count { member in
          all.firstIndex(of: member.id).map { bits >> $0 & 1 == 1 } ?? false
        }
        return half.isEmpty || count * 2 > half.count
      }
    }
    let full = (1 << all.count) - 1
    return (0...full).allSatisfy { !(isQuorum($0, a) && isQuorum(full & ~$0, b)) }
  }

  /// Checks that a node rejects a peer only if its configuration does not include that peer.
  func refused(_ a: SimNode, _ first: HandshakeResult, _ b: SimNode, _ second: HandshakeResult) {
    refused(by: a, b, first)
    refused(by: b, a, second)
  }

  /// Checks that no node accepts a rolled-back peer whose later state it has seen.
  func accepted(_ a: SimNode, _ b: SimNode) {
    for (node, peer) in [(a, b), (b, a)] where peer.injected.outdatedFor.contains(node.position) {
      fail("greeting", "node \(node.id) accepts node \(peer.id), whose disk was rolled back")
    }
  }

  private func refused(by a: SimNode, _ b: SimNode, _ greeting: HandshakeResult) {
    guard case .refuse(let reason) = greeting else { return }
    world.mark(.unknownPeerRefused)
    guard let configuration = a.boot?.coordinator.configuration, !a.injected.isRolledBack,
      !b.injected.isRolledBack
    else {
      return
    }
    if configuration.incarnation(of: b.id) == b.incarnation {
      fail("greeting", "node \(a.id) rejects node \(b.id), which it knows: \(reason)")
    }
    // A lagging node must accept a newer member, which may be the only one able to catch it up.
    if let newer = b.boot?.coordinator.configuration, b.id > configuration.highestID,
      newer.incarnation(of: b.id) == b.incarnation, newer.incarnation(of: a.id) == a.incarnation
    {
      fail("greeting", "node \(a.id) lags, and rejects node \(b.id), which joined: \(reason)")
    }
  }

  // MARK: Snapshots

  func made(_ snapshot: BlobSnapshot, _ node: SimNode) {
    let index = snapshot.id.index.value
    if index > canonical.count || canonical[Int(index) - 1] != snapshot.id.term.value {
      fail("snapshot", "node \(node.id) snapshots uncommitted entry \(snapshot.id)")
    }
    if index > node.store.flushedIndex || index < node.snapshot?.id.index.value ?? 0 {
      fail("snapshot", "node \(node.id) makes a snapshot of \(snapshot.id) out of order")
    }
    if let truth = hashes[index], truth != snapshot.stateHash, !snapshot.hasDiverged {
      fail("state-hash", "the snapshot \(snapshot.id) of node \(node.id) has the wrong hash")
    }
  }

  /// Handles a log reset to an installed or stored state. Checks that the state is committed, and
  /// replaces the shadow log unless it already contains that entry.
  func rebased(_ node: SimNode, to id: EntryID) {
    guard !node.shadow.holds(id) else { return }
    world.mark(.logReset)
    guard let items = committedItems(upTo: id) else {
      return fail("snapshot", "node \(node.id) begins its log after \(id), which is not committed")
    }
    node.shadow.items = items
    if id.term > node.shadow.hardState.term {
      node.shadow.hardState.term = id.term
      node.shadow.hardState.vote = nil
      node.highestTerm = max(node.highestTerm, id.term.value)
    }
  }

  /// Returns the committed log up to `id`, or `nil` if that entry is not committed.
  func committedItems(upTo id: EntryID) -> [ShadowLog.Item]? {
    guard id.index.value <= canonical.count else { return nil }
    var items: [ShadowLog.Item] = []
    for (position, term) in canonical.prefix(Int(id.index.value)).enumerated() {
      let entry = EntryID(term: Term(term), index: LogIndex(UInt64(position + 1)))
      guard let made = known[entry] else { return nil }
      items.append(ShadowLog.Item(term: term, sum: made.sum))
    }
    return items.last.map({ $0.term == id.term.value }) ?? true ? items : nil
  }
}
