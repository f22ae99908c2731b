// TargetedFault: faults that observe the cluster and strike at the worst moment.
//
// Uniformly random faults almost never reproduce the classic Raft bugs: 400 random seeds did not
// find figure 8 of the Raft paper. It needs several leaders in a row to die just after their entry
// reaches one follower.
// Not here: when such a fault starts (World+Faults).

import Raft
import Replica

/// The state of the active targeted fault.
struct TargetedFault {
  enum Mode {
    case off
    /// The leader's entries reach only one follower, and the leader dies once that follower
    /// acknowledges.
    case afterOne(favored: Int)
    /// Each leader dies after sending a few appends.
    case shortReigns
  }

  var mode = Mode.off
  var until: Int64 = 0
  /// The number of appends that the current leader may still send.
  var budget = 0
  var term: UInt64 = 0
  var victim: Int?

  var isOn: Bool { if case .off = mode { false } else { true } }
}

extension World {
  /// Returns whether the targeted fault drops this message.
  func targetedFaultDrops(_ message: PeerMessage, _ node: SimNode, _ peer: SimNode) -> Bool {
    guard time < targetedFault.until else {
      targetedFault.mode = .off
      return false
    }
    guard case .raft(let raft) = message.body, case .append(let append) = raft.body,
      !append.entries.isEmpty
    else { return false }
    switch targetedFault.mode {
    case .off: return false
    case .afterOne(let favored): return peer.position != favored
    case .shortReigns:
      if raft.term.value > targetedFault.term {
        targetedFault.term = raft.term.value
        targetedFault.budget = chance.pick([0, 0, 1, 1, 2, 3, 8])
      }
      guard raft.term.value == targetedFault.term else { return true }
      if targetedFault.budget > 0 {
        targetedFault.budget -= 1
        return false
      }
      takeDown(node)
      return true
    }
  }

  /// Triggers the fault if this message is the acknowledgement that it is waiting for.
  func noteDelivery(_ message: PeerMessage, _ from: SimNode, _ to: SimNode) {
    guard case .afterOne(let favored) = targetedFault.mode, from.position == favored,
      time < targetedFault.until,
      case .raft(let raft) = message.body, case .appendResponse(.accepted) = raft.body
    else { return }
    takeDown(to)
  }

  /// Kills or isolates the node shortly after its current step.
  private func takeDown(_ node: SimNode) {
    guard targetedFault.victim == nil else { return }
    targetedFault.victim = node.position
    let boots = node.boots
    later(chance.pick([0, 0, 200, 2_000])) { [unowned self] in
      targetedFault.victim = nil
      if case .afterOne = targetedFault.mode { targetedFault.mode = .off }
      guard node.boots == boots, node.boot != nil, phase == .active else { return }
      if chance.chance(70) {
        kill(node, chance.chance(70) ? .power : .process, why: "targeted fault")
        restart(node, after: chance.among(100_000..<1_500_000))
      } else {
        isolate(node, both: true, for: chance.among(500_000..<2_000_000))
      }
    }
  }
}
