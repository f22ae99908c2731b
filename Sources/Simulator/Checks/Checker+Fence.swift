// Checker+Fence: checks the voters' agreement on state hashes, and the fencing of diverged
// replicas.
//
// Agreement is recomputed independently from the hash reports in the committed log.
// Not here: comparing the hashes of healthy replicas (Checker+Completions).

import Raft
import Replica

extension Checker {
  /// A voter's report of its state hash.
  struct Report {
    var hash: UInt128
    /// The index of the entry that contains the report.
    var entry: UInt64
    /// Whether the report arrived after so many later comparison points that replicas may ignore
    /// it.
    var isLate: Bool
  }

  /// Checks that a corrupted replica publishes no rows after the entry at which a majority outvoted
  /// its hash.
  func verify(_ applied: AppliedBatch, _ node: SimNode) {
    node.injected.wrongHashes[applied.lastIndex] = applied.stateHash
    countReports(upTo: applied.lastIndex)
    for agreed in agreements where applied.lastIndex > agreed.decided {
      guard let own = node.injected.wrongHashes[agreed.point], own != agreed.hash else { continue }
      return fail(
        "fence",
        "node \(node.id) published rows of \(applied.lastIndex), but its state at \(agreed.point) was"
          + " outvoted at \(agreed.decided)")
    }
  }

  /// Returns whether a fenced node's state really differed from the healthy replicas at the fence's
  /// index. The corruption may have been transient, so the state can be correct again by now.
  func hadDiverged(_ node: SimNode) -> Bool {
    guard let fence = node.boot?.coordinator.fence, let truth = hashes[fence.index] else {
      return node.injected.hasDiverged
    }
    return fence.own != truth
  }

  /// Returns a voter that contradicts this node's state, and the comparison point, based on the
  /// entries that the node has applied. A contradicted state must not be sent to a peer.
  ///
  /// A voter contradicts the node if it reported a different hash at their latest common point and
  /// still has that state, no majority has agreed since, and the node's hash has no more votes than
  /// the voter's.
  func contradiction(of node: SimNode) -> (by: NodeID, at: UInt64)? {
    guard let boot = node.boot else { return nil }
    let applied = boot.coordinator.appliedIndex
    countReports(upTo: applied)
    let speaking = world.nodes.filter { $0 !== node && hasValidReports($0, applied) }
    for other in speaking {
      let common = reports.filter { point, told in
        told[node.id].map { $0.entry <= applied } ?? false
          && told[other.id].map { $0.entry <= applied } ?? false
          && point > max(boot.coordinator.agreedIndex, node.installed.index.value)
      }
      guard let (point, told) = common.max(by: { $0.key < $1.key }), let own = told[node.id],
        let theirs = told[other.id], own.hash != theirs.hash, !own.isLate,
        theirs.hash == hashes[point]
      else { continue }
      let against = speaking.count { speaker in
        guard let told = told[speaker.id], told.entry <= applied else { return false }
        return told.hash == theirs.hash && !told.isLate
      }
      if against > 0, against >= told.values.count(where: { $0.hash == own.hash }) {
        return (other.id, point)
      }
    }
    return nil
  }

  /// Returns whether a node's reports count: it is a voter, and its state has not been corrupted or
  /// replaced by a snapshot since.
  private func hasValidReports(_ node: SimNode, _ applied: UInt64) -> Bool {
    guard committedConfiguration?.isVoter(node.id) ?? false, node.storeCorruption == nil,
      !node.injected.hasDiverged,
      !node.injected.isLost, node.refusal == nil, node.boot?.coordinator.fence == nil
    else { return false }
    return !reports.contains { point, told in
      point <= node.installed.index.value && told[node.id].map { $0.entry <= applied } ?? false
        && !agreements.contains { $0.point == point }
    }
  }

  /// Counts the hash reports in unprocessed committed entries up to `index`.
  private func countReports(upTo index: UInt64) {
    while reportsRead < min(index, UInt64(canonical.count)) {
      reportsRead += 1
      let id = EntryID(
        term: Term(canonical[Int(reportsRead) - 1]), index: LogIndex(reportsRead))
      guard let entry = known[id]?.entry, entry.kind == .command,
        let payload = try? EntryPayload(decoding: entry.payload)
      else { continue }
      for case .hash(let report) in payload.systemEntries { count(report, at: reportsRead) }
    }
  }

  private func count(_ report: HashReport, at index: UInt64) {
    guard report.node.value <= world.nodes.count,
      !agreements.contains(where: { $0.point == report.index }),
      reports[report.index]?[report.node] == nil
    else { return }
    let later = reports.keys.count { $0 > report.index }
    reports[report.index, default: [:]][report.node] = Report(
      hash: report.hash, entry: index, isLate: later >= HashAgreement.pointsMax)
    let equal = reports[report.index]?.values.count { $0.hash == report.hash } ?? 0
    // If membership can change, require a majority of the largest possible set of voters.
    if equal * 2 > (world.swarm.spares > 0 ? Configuration.votersMax : world.nodes.count) {
      agreements.append((point: report.index, hash: report.hash, decided: index))
    }
  }
}
