// DiskCopy: simulates rolling a node's disk back to an older copy, as when a volume is restored
// from a backup.
//
// The node has unknowingly lost votes and acknowledged entries. Its peers remember a later age of
// its directory (Replica.RollbackDetector), and must reject it until it is replaced.
// Not here: when the fault occurs (World+Faults).

import Raft
import Replica

/// A copy of one node's durable data and of the checker's records for it.
struct DiskCopy {
  private let disk: SimDisk
  private let store: SimStore
  private let snapshot: BlobSnapshot?
  private let installed: EntryID
  private let configuration: Configuration?
  private let history: DirectoryHistory
  private let peerBoots: [DirectoryBoot]
  private let shadow: ShadowLog
  private let votes: [UInt64: NodeID]
  private let highestTerm: UInt64
  let incarnation: UInt64

  /// Copies the node's durable data, whether or not the node is running.
  init(of node: SimNode) {
    disk = node.disk.copy()
    store = node.store.copy()
    (snapshot, installed, configuration) = (node.snapshot, node.installed, node.configuration)
    (history, peerBoots) = (node.history, node.peerBoots)
    (shadow, votes, highestTerm) = (node.shadow, node.votes, node.highestTerm)
    incarnation = node.incarnation
  }

  /// Returns whether `boot`, as seen by peers, shows that the disk was used after this copy was
  /// taken.
  func isOutdated(by boot: DirectoryBoot) -> Bool { !history.holds(boot) || history.age < boot.age }

  func restore(to node: SimNode) {
    node.disk = disk.copy()
    node.store = store.copy()
    (node.snapshot, node.installed, node.configuration) = (snapshot, installed, configuration)
    (node.history, node.peerBoots) = (history, peerBoots)
    (node.shadow, node.votes, node.highestTerm) = (shadow, votes, highestTerm)
    node.inFlight = []
    (node.install, node.storeCorruption) = (nil, nil)
  }
}

extension World {
  /// Copies a running node's disk and schedules a rollback to that copy.
  func keepCopy(of node: SimNode) -> Bool {
    guard node.boot != nil, isMember(node), !node.isUnhealthy, !checker.canonical.isEmpty else {
      return false
    }
    trace("the disk of \(node.id) is copied")
    node.backup = DiskCopy(of: node)
    later(chance.among(100_000..<2_000_000)) { [unowned self] in incrementAge(node) }
    later(chance.among(2_000_000..<15_000_000)) { [unowned self] in restoreCopy(of: node) }
    return true
  }

  private func incrementAge(_ node: SimNode) {
    guard let boot = node.boot, phase == .active else { return }
    let age = node.history.age + 1
    node.history.grow(to: age)
    boot.coordinator.grow(to: age, node.now(time), &boot.effects)
    scheduleIteration(node, boot)
  }

  /// Rolls the disk back if the cluster can survive it. As with a lost disk, there must be no open
  /// state dispute. Every peer must also know the disk's current age, or it would accept the node.
  private func restoreCopy(of node: SimNode) {
    guard phase == .active, let copy = node.backup, copy.incarnation == node.incarnation,
      isMember(node), !node.isUnhealthy, mayDamage(node),
      nodes.allSatisfy({ $0.boot?.coordinator.dispute == nil }), let boot = node.boot
    else { return }
    let others = nodes.filter { $0 !== node && $0.standing == .running }
    let present = boot.coordinator.handshake.boot
    guard copy.isOutdated(by: present), others.allSatisfy({ $0.peerBoots.contains(present) })
    else { return }
    kill(node, .power, why: "its disk is rolled back")
    node.lost.append((node.shadow, node.incarnation))
    copy.restore(to: node)
    // The restored node may have run in isolation for hours.
    if chance.chance(50) {
      node.history.start(nonce: chance.next())
      node.history.grow(to: node.history.age + UInt64(chance.below(10)))
    }
    // The node has also forgotten its peers' later boots.
    for other in others { other.injected.outdatedFor.remove(node.position) }
    node.injected.outdatedFor = Set(others.map(\.position))
    node.injected.isRolledBack = true
    node.injected.isDamaged = true
    node.injected.isLost = true
    mark(.diskPutBack)
    restart(node, after: chance.among(1_000..<2_000_000))
  }
}
