// UserState+Privileges: the privileges of user commands that depend on their target.
//
// Invariant: distinctions introduced by `Behaviour.strictApprovals` apply only from that version on.
// Not here: who holds a privilege (Schema's Privilege), enforcing it (UserState+Authorisation).

import Schema

extension UserState {
  func privilege(for add: AddUser, _ actor: Actor, _ shared: borrowing SharedState) -> Privilege {
    if isRecovery(add, actor, shared) { return .recoverAdmin }
    return switch add.owner {
    case .newAccount:
      shared.hasStrictApprovals && add.level > 0 ? .inviteWithLevel : .inviteCustomer
    case .account: .assignOwner
    case .none: add.roles.isDisjoint(with: .services) ? .manageOperators : .createService
    }
  }

  func privilege(for end: EndSessions, _ actor: Actor, _ shared: borrowing SharedState) -> Privilege
  {
    guard shared.hasStrictApprovals, actor.user < 0 || table[actor.user].id != end.user else {
      return .useLogin
    }
    return otherOperator(end.user, actor) == nil ? .endCustomerSessions : .lockOperator
  }

  func privilege(for set: SetUser, _ actor: Actor, _ shared: borrowing SharedState) -> Privilege {
    if shared.isAt(Behaviour.identityChecks), isIdentityDecision(set, actor) {
      return .checkIdentity
    }
    let state = table.index(of: set.user).map { table[$0].state }
    let colleague = shared.hasStrictApprovals ? otherOperator(set.user, actor) : nil
    switch set.change {
    case .state(.locked):
      guard let colleague else { return .lockCustomer }
      return isLastApprover(colleague) ? .lockLastApprover : .lockOperator
    case .state(.closed) where shared.hasStrictApprovals && state == .invited:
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

  /// Returns whether an identity service locks a customer, approves a sign-up or repeats that approval.
  private func isIdentityDecision(_ set: SetUser, _ actor: Actor) -> Bool {
    guard actor.user >= 0, table[actor.user].roles == .identity,
      let index = table.index(of: set.user),
      !table[index].isOperator
    else { return false }
    return set.change == .state(.locked)
      || set.change == .state(.active) && table[index].state.mayLogIn
  }

  /// Returns the operator or service with this id, unless it is the actor.
  private func otherOperator(_ id: UserID, _ actor: Actor) -> User? {
    guard let index = table.index(of: id), index != actor.user, table[index].isOperator else {
      return nil
    }
    return table[index]
  }

  /// Returns whether no proposal could pass without `user`.
  private func isLastApprover(_ user: User) -> Bool {
    let approvers = activeApprovers
    return policy.approvalsRequired > 0 && approvers.count == Int(policy.approvalsRequired) + 1
      && approvers.contains { $0.id == user.id }
  }

  /// Returns whether this is an emergency invitation: the admin token invites an admin while no admin
  /// is active or too few approvers are left.
  func isRecovery(_ add: AddUser, _ actor: Actor, _ shared: borrowing SharedState) -> Bool {
    guard actor.key == .admin, policy.requiresUsers, add.roles == .admin else { return false }
    // The delay is enforced when the invitation is accepted, so any other initial state would bypass it.
    guard add.state == .invited || recoveryDelay(shared) == 0 else { return false }
    let hasAdmin = table.operators.contains {
      table[$0].state == .active && table[$0].roles.contains(.admin)
    }
    return !hasAdmin || activeApprovers.count <= Int(policy.approvalsRequired)
  }

  /// Returns the delay in microseconds before an invitation issued with the admin token can be
  /// accepted. It applies even when no admin is active, because one admin can lock all the others and
  /// then their own login.
  func recoveryDelay(_ shared: borrowing SharedState) -> Int64 {
    shared.hasStrictApprovals && policy.approvalsRequired > 0 ? User.day : 0
  }
}
