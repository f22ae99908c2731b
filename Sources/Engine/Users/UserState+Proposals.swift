// UserState+Proposals: two-person approval. A sensitive command is stored as a proposal and runs in
// the entry of its final approval.
//
// Invariants: the proposer cannot approve, and no operator approves twice. The command runs with
// all its checks, as if the proposer had just sent it. If it is rejected, nothing changes and the
// approval is not recorded. A proposal that replaces a network, the policy or the fee schedule, or
// that restores a user's access, is rejected if that state has changed in the meantime.
// Not here: which commands need approval (Schema's Privilege).

import Schema
import Wire

/// Pending proposals in creation order, which is also their expiry order.
struct ProposalTable {
  private(set) var all: [Proposal] = []

  func index(of number: UInt64) -> Int? { all.firstIndex { $0.number == number } }

  mutating func add(_ proposal: Proposal) { all.append(proposal) }
  mutating func replace(_ index: Int, _ proposal: Proposal) { all[index] = proposal }
  mutating func remove(_ index: Int) { all.remove(at: index) }
}

extension UserState {
  /// Returns whether other operators must approve before the actor uses a privilege with this permit.
  func needsApproval(_ permit: Permit, _ actor: Actor, _ shared: borrowing SharedState) -> Bool {
    guard policy.approvalsRequired > 0, actor.user >= 0, let version = permit.approvalFrom,
      shared.isAt(version)
    else { return false }
    let user = table[actor.user]
    guard user.isOperator, user.roles.isDisjoint(with: .services) else { return false }
    return !shared.injector.has(.approvalSkipped)
  }

  mutating func propose(
    _ command: Command, _ actor: Actor, _ stamp: Int64, _ funds: borrowing FundsState,
    _ shared: inout SharedState
  ) throws(Rejection)
    -> Reply
  {
    var w = ByteWriter(capacity: 256)
    CommandCodec.encode(inner: command, into: &w)
    guard w.count <= Proposal.commandMax || command.books != nil else { throw .invalidDefinition }
    if shared.isAt(Behaviour.identityChecks) {
      try funds.checkNoRepeat(proposing: command, proposals.all, stamp, shared)
    }
    try funds.checkRestore(proposing: command, actor, stamp, self, shared)
    while let old = proposals.all.first, old.end <= stamp { end(proposal: 0, &shared) }
    guard proposals.all.count < Proposal.countMax else { throw shared.reached(.proposals) }
    // This command's audit record will have the next number.
    let proposal = Proposal(
      number: shared.audit.number + 1, user: table[actor.user].id, key: actor.key,
      command: command,
      agreed: [], end: stamp + Proposal.life, base: base(of: command, funds, shared))
    proposals.add(proposal)
    shared.writer.write(
      EngineRows.proposalKey(proposal.number), EngineRows.row(proposal), replacing: 0)
    return .proposed(proposal.number)
  }

  /// Returns a hash of the state that the command overwrites, including fields that the sender did
  /// not mean to change.
  private func base(
    of command: Command, _ funds: borrowing FundsState, _ shared: borrowing SharedState
  ) -> ShortHash {
    switch command {
    case .funds(.setNetwork(let network)):
      funds.networks[network.asset, network.name].map {
        ShortHash(SHA256.of(EngineRows.row($0)))
      } ?? .none
    // A dropped deposit can be reported again under the same id with other contents.
    case .funds(.custody(.reviewDeposit(let review))):
      funds.deposits[review.id].map { ShortHash(SHA256.of($0.record.row)) } ?? .none
    case .setFeeSchedule: ShortHash(bits: shared.feeScheduleHash)
    case .users(.setPolicy): ShortHash(SHA256.of(EngineRows.row(policy)))
    case .users(.setUser(let set)) where shared.isAt(Behaviour.strictApprovals):
      base(ofChange: set)
    default: .none
    }
  }

  /// Returns a hash of the user's credentials and withdrawal hold for a proposal that restores access.
  /// Without it, an old proposal could lift a hold caused by a later account takeover.
  private func base(ofChange set: SetUser) -> ShortHash {
    guard let index = table.index(of: set.user) else { return .none }
    let user = table[index]
    return switch set.change {
    case .heldUntil: ShortHash(SHA256.of("\(user.version) \(user.heldUntil)".utf8))
    case .state(.active), .factorEnds(true): ShortHash(SHA256.of("\(user.version)".utf8))
    default: ShortHash.none
    }
  }

  /// Returns whether the state that the proposal was based on has changed.
  private func isOutdated(
    _ proposal: Proposal, _ funds: borrowing FundsState, _ shared: borrowing SharedState
  ) -> Bool {
    // A user change proposed before behaviour version 7 has no base hash.
    if case .users(.setUser) = proposal.command, proposal.base == .none { return false }
    return proposal.base != base(of: proposal.command, funds, shared)
  }

  /// Records a rejection, or an approval that is not the last. For the last approval, changes nothing and returns the
  /// proposal. The caller runs it and calls `end(proposal:)` if it succeeds.
  mutating func decide(
    _ decide: Decide, _ actor: Actor, _ stamp: Int64, _ funds: borrowing FundsState,
    _ shared: inout SharedState
  ) throws(Rejection) -> (index: Int, proposal: Proposal, sender: Actor)? {
    guard let index = proposals.index(of: decide.proposal), proposals.all[index].end > stamp else {
      throw .proposalUnknown
    }
    // The admin token and nodes cannot approve.
    guard actor.user >= 0 else { throw .roleMissing }
    var proposal = proposals.all[index]
    let user = table[actor.user].id
    if !decide.agrees {
      end(proposal: index, &shared)
      return nil
    }
    guard user != proposal.user,
      !proposal.agreed.contains(user) || shared.injector.has(.approvalTwice)
    else { throw .roleMissing }
    proposal.agreed = validApprovers(proposal.agreed, shared) + [user]
    if proposal.agreed.count < Int(policy.approvalsRequired) {
      replace(proposal: index, with: proposal, &shared)
      return nil
    }
    guard let sender = proposer(of: proposal, shared) else { throw .roleMissing }
    guard !isOutdated(proposal, funds, shared) else { throw .proposalOutdated }
    return (index, proposal, sender)
  }

  /// Returns the proposer, if they are active and still hold the command's privilege.
  private func proposer(of proposal: Proposal, _ shared: borrowing SharedState) -> Actor? {
    guard let index = table.index(of: proposal.user), table[index].state == .active else {
      return nil
    }
    let actor = Actor(
      key: proposal.key, user: index, userID: table[index].id, acting: .admin,
      proposal: proposal.number)
    let roles = privilege(for: proposal.command, actor, shared).permit.roles
    return roles.isDisjoint(with: table[index].roles) ? nil : actor
  }

  /// Returns the approvers whose approval still counts: those who are active and hold an approving role.
  func validApprovers(_ approvers: [UserID], _ shared: borrowing SharedState) -> [UserID] {
    guard shared.isAt(Behaviour.strictApprovals) else { return approvers }
    return approvers.filter { id in
      guard let index = table.index(of: id) else { return false }
      return table[index].state == .active && !table[index].roles.isDisjoint(with: .deciding)
    }
  }

  /// Removes the proposals and approvals of operators who were locked, closed or lost their role. An
  /// attacker may have made them, so unlocking the operator must not revive them.
  mutating func dropOrphanedProposals(
    _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    guard shared.isAt(Behaviour.strictApprovals) else { return }
    for index in proposals.all.indices.reversed() where proposals.all[index].end > stamp {
      var proposal = proposals.all[index]
      guard proposer(of: proposal, shared) != nil else {
        end(proposal: index, &shared)
        let note = AuditNote(
          subject: proposal.user, action: "proposal.drop", details: "proposal=\(proposal.number)")
        shared.audit.record(note, .node, stamp, &shared.writer, &events)
        continue
      }
      proposal.agreed = validApprovers(proposal.agreed, shared)
      if proposal.agreed != proposals.all[index].agreed {
        replace(proposal: index, with: proposal, &shared)
      }
    }
  }

  private mutating func replace(
    proposal index: Int, with proposal: Proposal, _ shared: inout SharedState
  ) {
    let key = EngineRows.proposalKey(proposal.number)
    let old = RowHash.of(key: key, value: EngineRows.row(proposals.all[index]))
    proposals.replace(index, proposal)
    shared.writer.write(key, EngineRows.row(proposal), replacing: old)
  }

  mutating func end(proposal index: Int, _ shared: inout SharedState) {
    let proposal = proposals.all[index]
    proposals.remove(index)
    let key = EngineRows.proposalKey(proposal.number)
    shared.writer.delete(key, hash: RowHash.of(key: key, value: EngineRows.row(proposal)))
  }

  mutating func loadProposals(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.proposal) { _, key, value, _ throws(WireError) in
      proposals.add(try EngineRows.decodeProposal(key: key, value: value))
    }
  }
}
