// Permits: maps each command to the privilege that it needs.
//
// The switches have no default case, so a new command does not compile until it has a privilege.
// Invariant: distinctions introduced by `Behaviour.strictApprovals` apply only from that version on.
// Not here: who holds a privilege (Schema's Privilege), enforcing it (Exchange+Permits).

import Schema

extension Exchange {
  private var isStrict: Bool { isAt(Behaviour.strictApprovals) }

  /// Returns the privilege that `actor` needs for `command` in the current state.
  func privilege(for command: Command, _ actor: Actor) -> Privilege {
    switch command {
    case .placeOrder, .cancelReplace, .amendOrder, .placeOrderList, .setCountdown, .endListening:
      .trade
    case .cancelOrder, .cancelAllOrders, .cancelOrderList: .cancelOrders

    // The creator receives a key to an account that belongs to the parent's owner.
    case .createAccount(let create): create.parent == .operator ? .createAccount : .createSubAccount
    case .createKey: .createKey
    case .revokeKey: .revokeKey
    case .setOrderLimits, .setTradeGroup: .limitCustomer
    case .setAccountDiscount: .setAccountDiscount

    case .deposit, .withdraw: .bookFunds
    case .transfer: .transfer
    case .requestWithdrawal: .requestWithdrawal
    case .moveWithdrawal(let move): move.state.privilege

    case .setSymbolStatus, .setFeatures: .haltMarkets
    case .addAsset, .addSymbol, .setSelfTradeRules, .setSymbolFilters, .setAssetLimit,
      .setExchangeLimits, .setDiscount, .setSymbolDiscount:
      .configureMarkets
    case .setCommission: .setCommission
    case .setBehaviour: .operateCluster
    case .genesis: .genesis

    case .people(let command): privilege(for: command, actor)
    case .money(let command): privilege(for: command)
    case .proven(let proven): privilege(for: proven.command, actor)
    }
  }

  private func privilege(for command: MoneyCommand) -> Privilege {
    switch command {
    case .setNetwork, .setAllowances: .configureNetworks
    case .addAddresses: .addAddresses
    case .takeAddress: .takeAddress
    case .reportDeposit, .reportHolding, .claim: .runConnector
    case .addPayee, .withdraw: .payOut
    case .removePayee: .removePayee
    case .release: .releaseWithdrawal
    case .clearReversal: .clearReversal
    }
  }

  private func privilege(for command: PeopleCommand, _ actor: Actor) -> Privilege {
    switch command {
    case .bookAttempt, .bookMail, .noteMailed, .openSession: .runNode
    case .useSession, .note, .setProfile: .useLogin
    case .addPerson(let add): privilege(for: add, actor)
    case .addService: .createService
    case .setCredentials: .setCredentials
    case .endSessions(let end): privilege(for: end, actor)
    case .setPerson(let set): privilege(for: set, actor)
    case .erasePerson: .erase
    case .setPolicy: .setPolicy
    case .decide: .decide
    case .setNotice: .setNotice
    case .setSecret, .reseal: .operateCluster
    }
  }

  private func privilege(for add: AddPerson, _ actor: Actor) -> Privilege {
    if isRecovery(add, actor) { return .recoverAdmin }
    return switch add.owner {
    case .newAccount: isStrict && add.level > 0 ? .inviteWithLevel : .inviteCustomer
    case .account: .assignOwner
    case .none: add.roles.isDisjoint(with: .services) ? .manageOperators : .createService
    }
  }

  private func privilege(for end: EndSessions, _ actor: Actor) -> Privilege {
    guard isStrict, actor.person < 0 || people[actor.person].id != end.person else {
      return .useLogin
    }
    return otherOperator(end.person, actor) == nil ? .endCustomerSessions : .lockOperator
  }

  private func privilege(for set: SetPerson, _ actor: Actor) -> Privilege {
    let state = people.index(of: set.person).map { people[$0].state }
    let colleague = isStrict ? otherOperator(set.person, actor) : nil
    switch set.change {
    case .state(.locked):
      guard let colleague else { return .lockCustomer }
      return isLastApprover(colleague) ? .lockLastApprover : .lockOperator
    case .state(.closed) where isStrict && state == .invited:
      return colleague == nil ? .cancelInvitation : .cancelOperatorInvitation
    case .state(.closed): return colleague == nil ? .closeCustomer : .manageOperators
    case .state(.active) where state == .pending && colleague == nil: return .approveSignUp
    case .state, .heldUntil, .factorEnds:
      return colleague == nil ? .restoreAccess : .manageOperators
    case .roles: return .manageOperators
    case .level: return .setLevel
    case .isWatched: return .limitCustomer
    }
  }

  /// Returns the operator or service with this id, unless it is the actor.
  private func otherOperator(_ id: PersonID, _ actor: Actor) -> Person? {
    guard let index = people.index(of: id), index != actor.person, people[index].isOperator else {
      return nil
    }
    return people[index]
  }

  /// Returns whether no proposal could pass without `person`.
  private func isLastApprover(_ person: Person) -> Bool {
    let approvers = activeApprovers
    return policy.others > 0 && approvers.count == Int(policy.others) + 1
      && approvers.contains { $0.id == person.id }
  }

  /// Returns whether the admin token invites an admin because none is active, or too few approvers are left.
  func isRecovery(_ add: AddPerson, _ actor: Actor) -> Bool {
    guard actor.key == .admin, policy.requiresPeople, add.roles == .admin else { return false }
    // Any other state would skip the acceptance, which enforces the delay.
    guard add.state == .invited || recoveryDelay == 0 else { return false }
    let hasAdmin = people.operators.contains {
      people[$0].state == .active && people[$0].roles.contains(.admin)
    }
    return !hasAdmin || activeApprovers.count <= Int(policy.others)
  }

  /// How long an admin whom the token invited waits before accepting, in microseconds. It applies even when no admin
  /// is active, because one admin can lock all the others and then their own login.
  var recoveryDelay: Int64 { isStrict && policy.others > 0 ? Person.day : 0 }
}

extension WithdrawalState {
  /// The privilege needed to move a withdrawal to this state.
  fileprivate var privilege: Privilege {
    switch self {
    case .approved: .approveWithdrawal
    case .rejected: .rejectWithdrawal
    case .cancelled: .cancelWithdrawal
    case .failed: .failWithdrawal
    case .requested, .sending, .sent, .confirmed: .settleWithdrawal
    }
  }
}
