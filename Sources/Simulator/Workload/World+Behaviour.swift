// World+Behaviour: a simulated operator who raises the behaviour version, makes mistakes and
// upgrades binaries.
//
// Invariants: a binary is only replaced by a newer one, and only while its process is stopped;
// after healing, the operator continues until the newest version is in effect.
// Not here: rejecting a version (Replica), checking the rejection (Checker+Behaviour).

import Raft
import Replica
import Schema

extension World {
  /// Adds the operator as an extra client if this seed raises versions.
  func openOperator() {
    guard let after = swarm.raiseAfter else { return }
    let position = clients.count
    var client = SimClient(
      position: position, customer: Venue.Customer(account: .operator, key: .admin), node: anyNode()
    )
    client.isOperator = true
    clients.append(client)
    alarm(position, after: after)
  }

  /// Takes the operator's next action: raise the version, upgrade a binary, or send an invalid
  /// request.
  func operate(_ position: Int) {
    alarm(position, after: 1_000_000)
    if phase == .active, time > trialEnds, clientRandom.chance(15),
      let old = nodes.filter(isOld).first
    {
      return upgradeBinary(old)
    }
    // The highest version that any node reports.
    let behaviour =
      nodes.compactMap { $0.boot?.coordinator.behaviourVersion }.max() ?? Behaviour.first
    guard phase == .active || behaviour < Behaviour.newest, mayRaise else { return }
    let isMistake = phase == .active && clientRandom.chance(behaviour < Behaviour.newest ? 10 : 4)
    guard isMistake || behaviour < Behaviour.newest else { return }
    let wanted =
      isMistake
      ? clientRandom.pick([Behaviour.newest + 1, max(Behaviour.first, behaviour - 1)])
      : clientRandom.chance(70) ? behaviour + 1 : Behaviour.newest
    var operation = SimOperation(
      client: position, request: nil, since: time, floor: checker.responded)
    operation.request = request(.setBehaviour(SetBehaviour(version: wanted)), of: position)
    if let request = operation.request { checker.raises.insert(request.header.requestID) }
    trace("the operator wants version \(wanted)")
    begin(operation)
  }

  private func isOld(_ node: SimNode) -> Bool { node.newestBehaviour < Behaviour.newest }

  /// Whether the version can be raised. After healing, every member must be able to report its
  /// version, or it would block the upgrade forever.
  private var mayRaise: Bool {
    phase == .active
      || members.allSatisfy { member in
        guard let node = node(member.id) else { return false }
        return node.incarnation == member.incarnation && !node.injected.isLost
          && node.refusal == nil
      }
  }

  /// Returns whether the operator is finished: the newest version is in effect or cannot be
  /// reached.
  func mayRest(at configuration: Configuration, _ leading: Boot) -> Bool {
    swarm.raiseAfter == nil || leading.coordinator.behaviourVersion == Behaviour.newest || !mayRaise
  }

  // MARK: Upgrades

  private func upgradeBinary(_ node: SimNode) {
    mark(.programRenewed)
    trace("\(node.id) is upgraded")
    node.newestBehaviour = Behaviour.newest
    guard node.boot != nil else { return }
    kill(node, .process, why: "for an upgrade")
    restart(node, after: chance.among(1_000..<2_000_000))
  }

  /// Upgrades every node that runs an old binary.
  func upgradeBinaries() {
    for node in nodes where isOld(node) { upgradeBinary(node) }
  }
}
