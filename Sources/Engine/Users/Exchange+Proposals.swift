// Exchange+Proposals: two-person approval. A sensitive command is stored as a proposal and runs in
// the entry of its final approval.
//
// Invariants: the proposer cannot approve, and no operator approves twice. The command runs with
// all its checks, as if the proposer had just sent it. If it is rejected, nothing changes and the
// approval is not recorded. A proposal that replaces a network or the policy, or that restores a
// user's access, is rejected if that state has changed in the meantime.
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

extension Exchange {
  /// Returns whether other operators must approve before the actor uses a privilege with this permit.
  func needsApproval(_ permit: Permit, _ actor: Actor) -> Bool {
    guard policy.others > 0, actor.person >= 0, let version = permit.approvalFrom, isAt(version)
    else { return false }
    let person = people[actor.person]
    guard person.isOperator, person.roles.isDisjoint(with: .services) else { return false }
    return !injector.has(.approvalAlone)
  }

  mutating func propose(_ command: Command, _ actor: Actor, _ stamp: Int64) throws(Rejection)
    -> Reply
  {
    var w = ByteWriter(capacity: 256)
    CommandCodec.encode(inner: command, into: &w)
    guard w.count <= Proposal.commandMax else { throw .invalidDefinition }
    while let old = proposals.all.first, old.end <= stamp { end(proposal: 0) }
    guard proposals.all.count < Proposal.countMax else { throw .limitReached }
    // This command's audit record will have the next number.
    let proposal = Proposal(
      number: trail.number + 1, person: people[actor.person].id, key: actor.key, command: command,
      agreed: [], end: stamp + Proposal.life, base: base(of: command))
    proposals.add(proposal)
    write(EngineRows.proposalKey(proposal.number), EngineRows.row(proposal), replacing: 0)
    return .proposed(proposal.number)
  }

  /// Returns a hash of the state that the command overwrites, including fields that the sender did
  /// not mean to change.
  private func base(of command: Command) -> ShortHash {
    switch command {
    case .money(.setNetwork(let network)):
      money.networks[network.asset, network.name].map {
        ShortHash(SHA256.of(EngineRows.row($0)))
      } ?? .none
    case .people(.setPolicy): ShortHash(SHA256.of(EngineRows.row(policy)))
    case .people(.setPerson(let set)) where isAt(Behaviour.strictApprovals): base(of: set)
    default: .none
    }
  }

  /// Ties a proposal that restores access to the user's credentials and hold. Otherwise an old proposal could lift a
  /// hold that a later takeover caused.
  private func base(of set: SetPerson) -> ShortHash {
    guard let index = people.index(of: set.person) else { return .none }
    let person = people[index]
    return switch set.change {
    case .heldUntil: ShortHash(SHA256.of("\(person.version) \(person.heldUntil)".utf8))
    case .state(.active), .factorEnds(true): ShortHash(SHA256.of("\(person.version)".utf8))
    default: ShortHash.none
    }
  }

  /// Returns whether the state that the proposal was based on has changed.
  private func isOutdated(_ proposal: Proposal) -> Bool {
    // A change to a user that was proposed before version 7 has no base.
    if case .people(.setPerson) = proposal.command, proposal.base == .none { return false }
    return proposal.base != base(of: proposal.command)
  }

  mutating func decide(
    _ decide: Decide, _ actor: Actor, _ stamp: Int64, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard let index = proposals.index(of: decide.proposal), proposals.all[index].end > stamp else {
      throw .proposalUnknown
    }
    // The admin token and nodes cannot approve.
    guard actor.person >= 0 else { throw .roleMissing }
    var proposal = proposals.all[index]
    let person = people[actor.person].id
    if !decide.agrees {
      end(proposal: index)
      return .done
    }
    guard person != proposal.person,
      !proposal.agreed.contains(person) || injector.has(.approvalTwice)
    else { throw .roleMissing }
    proposal.agreed = validApprovers(proposal.agreed) + [person]
    if proposal.agreed.count < Int(policy.others) {
      replace(proposal: index, with: proposal)
      return .done
    }
    guard let sender = proposer(of: proposal) else { throw .roleMissing }
    guard !isOutdated(proposal) else { throw .proposalOutdated }
    let subject = subject(of: proposal.command)
    var fields = auditFields(of: proposal.command)
    fields?.add("proposal", String(proposal.number))
    let reply = try carryOut(proposal.command, sender, stamp, &events)
    end(proposal: index)
    if let note = note(of: proposal.command, reply, subject: subject, fields) {
      record(note, sender, stamp, &events)
    }
    return reply
  }

  /// Returns the proposer, if they are active and still hold the command's privilege.
  private func proposer(of proposal: Proposal) -> Actor? {
    guard let index = people.index(of: proposal.person), people[index].state == .active else {
      return nil
    }
    let actor = Actor(key: proposal.key, person: index, acting: .admin, proposal: proposal.number)
    let roles = privilege(for: proposal.command, actor).permit.roles
    return roles.isDisjoint(with: people[index].roles) ? nil : actor
  }

  /// Returns the approvers whose approval still counts: those who are active and hold an approving role.
  func validApprovers(_ approvers: [PersonID]) -> [PersonID] {
    guard isAt(Behaviour.strictApprovals) else { return approvers }
    return approvers.filter { id in
      guard let index = people.index(of: id) else { return false }
      return people[index].state == .active && !people[index].roles.isDisjoint(with: .deciding)
    }
  }

  /// Removes the proposals and approvals of operators who were locked, closed or lost their role. A thief may have made
  /// them, so unlocking the operator must not revive them.
  mutating func dropOrphanedProposals(_ stamp: Int64, _ events: inout EventBatch) {
    guard isAt(Behaviour.strictApprovals) else { return }
    for index in proposals.all.indices.reversed() where proposals.all[index].end > stamp {
      var proposal = proposals.all[index]
      guard proposer(of: proposal) != nil else {
        end(proposal: index)
        let note = AuditNote(
          subject: proposal.person, action: "proposal.drop", details: "proposal=\(proposal.number)")
        record(note, Actor(key: .edge, acting: .edge), stamp, &events)
        continue
      }
      proposal.agreed = validApprovers(proposal.agreed)
      if proposal.agreed != proposals.all[index].agreed { replace(proposal: index, with: proposal) }
    }
  }

  private mutating func replace(proposal index: Int, with proposal: Proposal) {
    let key = EngineRows.proposalKey(proposal.number)
    let old = RowHash.of(key: key, value: EngineRows.row(proposals.all[index]))
    proposals.replace(index, proposal)
    write(key, EngineRows.row(proposal), replacing: old)
  }

  private mutating func end(proposal index: Int) {
    let proposal = proposals.all[index]
    proposals.remove(index)
    let key = EngineRows.proposalKey(proposal.number)
    stateHash &-= RowHash.of(key: key, value: EngineRows.row(proposal))
    written.delete(key)
  }

  mutating func loadProposals(_ rows: any RowReader) throws {
    try each(rows, RowKind.proposal) { exchange, key, value, _ throws(WireError) in
      exchange.proposals.add(try EngineRows.decodeProposal(key: key, value: value))
    }
  }
}
