// Privilege: declares every permission once, for engine commands and admin routes alike.
//
// Each command needs one privilege, and each admin route lists the privileges that it needs. A test
// generates the permission tables in docs/reference/permissions.md from this file.
// Invariant: permits decide how log entries apply, so changing one requires a new behaviour version.
// Not here: the privileges of commands (AdminCommand, FundsCommand, Engine's UserState+Privileges) and of routes
// (Admin's AdminRoutes).

/// The holders of a privilege and the conditions for using it. Everything that is not granted is denied.
package struct Permit: Sendable {
  /// Operators and services with any of these roles.
  package var roles: Roles = []
  /// Whether the admin token holds the privilege once `UserPolicy.requiresUsers` is set. Until then
  /// the token holds every privilege.
  package var token = false
  /// Whether a node holds the privilege when it acts on its own behalf.
  package var edge = false
  /// Whether customers hold the privilege for their own accounts. The command checks ownership.
  package var customers = false
  /// Whether customers need a fresh authenticator code or passkey signature.
  package var customersProve = false
  /// Whether operators always need a fresh authenticator code. A command that becomes a proposal
  /// needs one regardless of this flag.
  package var operatorsProve = false
  /// The behaviour version from which the action needs approval by other operators
  /// (`UserPolicy.approvalsRequired`), or `nil` if it never does.
  package var approvalFrom: UInt32?
}

/// The permission to perform one kind of action.
package enum Privilege: CaseIterable, Sendable {
  case viewStatus, viewCustomers, viewFunds, viewAudit, viewEvents, openProfile, endOwnSessions
  case viewReports, viewJournal, exportCustomers, exportOrders, manageOwnPasskeys

  case inviteCustomer, inviteWithLevel, assignOwner, sendLink, sendAdminLink, approveSignUp
  case lockCustomer, endCustomerSessions, restoreAccess, cancelInvitation, closeCustomer, erase
  case setLevel, checkIdentity, limitCustomer, cancelOrders

  case createAccount, createSubAccount, createKey, revokeKey, setAccountDiscount

  case bookFunds, transfer, requestWithdrawal, approveWithdrawal, rejectWithdrawal, cancelWithdrawal
  case settleWithdrawal, failWithdrawal, releaseWithdrawal
  case configureNetworks, addAddresses, takeAddress, runConnector, clearReversal
  case retireAddresses, manageWallets, holdDeposit, releaseDeposit, returnDeposit, bookNetworkFee
  case dismissFinding, confirmRestore, prepareBankWork, exportPayouts, reportUnassigned

  case manageOperators, createService, lockOperator, lockLastApprover, cancelOperatorInvitation
  case recoverAdmin, setPolicy, decide

  case haltMarkets, configureMarkets, setCommission, setNotice, operateCluster

  case useLogin, setCredentials, trade, payOut, removePayee, runNode, genesis

  /// Returns who holds the privilege.
  package var permit: Permit {
    let (desk, strict) = (Roles.desk, Behaviour.strictApprovals)
    return switch self {
    case .viewStatus: Permit(roles: .all, token: true)
    case .viewCustomers, .endOwnSessions, .manageOwnPasskeys: Permit(roles: .staff)
    case .viewFunds: Permit(roles: Roles.staff.union(.custody))
    case .viewAudit: Permit(roles: [.risk, .admin, .auditor])
    // Event consumers run unattended, so the admin token keeps this privilege.
    case .viewEvents: Permit(roles: [.risk, .treasury, .admin, .auditor, .reporting], token: true)
    case .viewReports: Permit(roles: Roles.staff.union(.reporting))
    case .viewJournal: Permit(roles: [.treasury, .admin, .auditor, .reporting])
    case .exportCustomers: Permit(roles: .admin)
    case .exportOrders: Permit(roles: [.risk, .admin, .auditor])
    case .openProfile, .sendLink, .cancelOrders: Permit(roles: desk)
    case .sendAdminLink, .configureMarkets: Permit(roles: .admin)

    case .inviteCustomer: Permit(roles: desk, edge: true)
    case .inviteWithLevel: Permit(roles: [.risk, .admin], edge: true)
    case .approveSignUp, .cancelInvitation: Permit(roles: desk, operatorsProve: true)
    case .lockCustomer, .endCustomerSessions: Permit(roles: desk, edge: true, customers: true)
    case .restoreAccess: Self.twoPerson(desk)
    case .closeCustomer:
      Permit(
        roles: desk, customers: true, customersProve: true, operatorsProve: true,
        approvalFrom: strict)
    case .setLevel: Permit(roles: [.risk, .admin, .identity])
    case .checkIdentity: Permit(roles: .identity)
    case .limitCustomer: Permit(roles: [.risk, .admin])

    case .createAccount, .cancelOperatorInvitation: Permit(roles: .admin, operatorsProve: true)
    case .createSubAccount, .createService:
      Permit(roles: .admin, operatorsProve: true, approvalFrom: strict)
    case .createKey:
      Permit(
        roles: .admin, customers: true, customersProve: true, operatorsProve: true,
        approvalFrom: strict)
    case .revokeKey, .cancelWithdrawal: Permit(roles: desk, customers: true)
    case .setAccountDiscount: Permit(roles: .admin, customers: true)

    case .bookFunds, .releaseWithdrawal: Self.twoPerson(.treasury)
    case .transfer: Self.twoPerson(.treasury, customers: true)
    case .requestWithdrawal: Self.twoPerson(.treasury, customers: true, customersProve: true)
    case .approveWithdrawal: Permit(roles: [.risk, .treasury], operatorsProve: true)
    case .rejectWithdrawal: Permit(roles: desk.union(.treasury))
    case .settleWithdrawal: Permit(roles: [.treasury, .custody], approvalFrom: strict)
    case .failWithdrawal, .addAddresses, .bookNetworkFee, .confirmRestore:
      Self.twoPerson([.treasury, .custody])
    case .takeAddress: Permit(roles: [.support, .treasury], customers: true)
    case .runConnector: Permit(roles: .custody)
    case .clearReversal, .releaseDeposit: Self.twoPerson([.risk, .treasury])
    case .retireAddresses: Permit(roles: [.treasury, .custody], operatorsProve: true)
    case .manageWallets, .exportPayouts: Permit(roles: .treasury, operatorsProve: true)
    // The approver of a statement uploads their own copy, so every role that can approve needs this.
    case .prepareBankWork: Permit(roles: .deciding)
    case .reportUnassigned: Permit(roles: .custody, edge: true)
    case .holdDeposit: Permit(roles: desk.union(.treasury))
    case .returnDeposit, .dismissFinding: Self.twoPerson(.treasury)

    case .assignOwner, .erase, .configureNetworks, .manageOperators, .setPolicy:
      Self.twoPerson(.admin)
    case .lockOperator: Permit(roles: .admin, edge: true)
    case .lockLastApprover: Permit(roles: .admin, edge: true, operatorsProve: true)
    case .recoverAdmin, .genesis: Permit(token: true)
    case .decide: Permit(roles: .deciding, operatorsProve: true)

    case .haltMarkets: Permit(roles: [.risk, .admin], token: true)
    case .setCommission: Permit(roles: .admin, approvalFrom: strict)
    case .setNotice: Permit(roles: desk, token: true)
    case .operateCluster: Permit(roles: .admin, token: true)

    case .useLogin: Permit(roles: .all, edge: true, customers: true)
    case .setCredentials:
      Permit(roles: .all, edge: true, customers: true, customersProve: true, operatorsProve: true)
    // No role grants this privilege, because an order is authorised by its account's key.
    case .trade: Permit()
    case .payOut: Permit(customers: true, customersProve: true)
    case .removePayee: Permit(customers: true)
    case .runNode: Permit(edge: true)
    }
  }

  /// Returns a permit that requires an authenticator code and two-person approval from `Behaviour.users` on.
  private static func twoPerson(
    _ roles: Roles, customers: Bool = false, customersProve: Bool = false
  ) -> Permit {
    Permit(
      roles: roles, customers: customers, customersProve: customersProve, operatorsProve: true,
      approvalFrom: Behaviour.users)
  }
}

extension Roles {
  /// The roles of automated services.
  package static let services: Roles = [.custody, .identity, .reporting]
  /// The roles of human operators.
  package static let staff: Roles = [.support, .risk, .treasury, .admin, .auditor]
  /// The roles that manage customers.
  package static let desk: Roles = [.support, .risk, .admin]
  /// The roles that may approve a proposal.
  package static let deciding: Roles = [.risk, .treasury, .admin]
}
