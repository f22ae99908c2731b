// Permits: who may send which command: one table for operators, services, customers, the admin token and the nodes.
//
// Orders do not stand here: they are for API keys and customers' sessions, each for its own account. Customers may do
// what is marked for them with what is theirs; the command itself looks whose it is.
// Not here: states of persons and codes (Exchange+Permits), what is shown to whom (Admin).

import Schema

/// Who may do something, and what it takes.
struct Permit {
  /// Operators and services with one of these.
  var roles: Roles = []
  /// The admin token once people are required; before, it may do everything.
  var token = false
  /// Nodes by themselves.
  var edge = false
  /// Customers, for what is theirs.
  var customers = false
  /// A fresh code from customers, and from operators.
  var customersProve = false
  var operatorsProve = false
  /// More people agree (`PeoplePolicy.others`).
  var others = false

  /// Money, rights and what else one person should not do unseen.
  static func shared(_ roles: Roles, edge: Bool = false) -> Permit {
    Permit(roles: roles, edge: edge, operatorsProve: true, others: true)
  }
}

enum Permits {
  private static let desk: Roles = [.support, .risk, .admin]
  private static let market: Roles = [.risk, .admin]
  private static let money: Roles = [.treasury]

  static func of(_ command: Command) -> Permit {
    switch command {
    case .placeOrder, .cancelReplace, .amendOrder, .placeOrderList, .setCountdown, .endListening:
      Permit()
    case .cancelOrder, .cancelAllOrders, .cancelOrderList: Permit(roles: desk)

    case .createAccount: Permit(roles: .admin, operatorsProve: true)
    case .createKey:
      Permit(roles: .admin, customers: true, customersProve: true, operatorsProve: true)
    case .revokeKey: Permit(roles: desk, customers: true)
    case .setOrderLimits, .setTradeGroup: Permit(roles: market)
    case .setAccountDiscount: Permit(roles: .admin, customers: true)

    case .deposit, .withdraw: .shared(money)
    case .transfer:
      Permit(roles: money, customers: true, operatorsProve: true, others: true)
    case .requestWithdrawal:
      Permit(
        roles: money, customers: true, customersProve: true, operatorsProve: true, others: true)
    case .moveWithdrawal(let move): of(move.state)

    case .setSymbolStatus, .setFeatures: Permit(roles: market, token: true)
    case .addAsset, .addSymbol, .setSelfTradeRules, .setSymbolFilters, .setAssetLimit,
      .setExchangeLimits, .setCommission, .setDiscount, .setSymbolDiscount:
      Permit(roles: .admin)
    case .setBehaviour: Permit(roles: .admin, token: true)
    case .genesis: Permit(token: true)

    case .people(let command): of(command)
    case .money(let command): of(command)
    case .proven(let proven): of(proven.command)
    }
  }

  private static func of(_ state: WithdrawalState) -> Permit {
    switch state {
    case .approved: Permit(roles: [.risk, .treasury], operatorsProve: true)
    case .rejected: Permit(roles: [.support, .risk, .treasury, .admin])
    case .cancelled: Permit(roles: desk, customers: true)
    case .failed: .shared([.treasury, .custody])
    default: Permit(roles: [.treasury, .custody])
    }
  }

  private static func of(_ command: MoneyCommand) -> Permit {
    switch command {
    case .setNetwork, .setAllowances: .shared(.admin)
    // Whoever names an address for deposits gets the money.
    case .addAddresses: .shared([.treasury, .custody])
    case .takeAddress: Permit(roles: [.support, .treasury], customers: true)
    case .reportDeposit, .reportHolding, .claim: Permit(roles: .custody)
    case .addPayee, .withdraw: Permit(customers: true, customersProve: true)
    case .removePayee: Permit(customers: true)
    case .release: .shared(.treasury)
    case .clearReversal: .shared([.risk, .treasury])
    }
  }

  private static func of(_ command: PeopleCommand) -> Permit {
    switch command {
    case .bookAttempt, .bookMail, .noteMailed, .openSession: Permit(edge: true)
    case .useSession, .note: Permit(roles: .all, edge: true, customers: true)
    case .addPerson(let add): of(add)
    case .setCredentials:
      Permit(
        roles: .all, edge: true, customers: true, customersProve: true, operatorsProve: true)
    case .setProfile: Permit(roles: .all, edge: true, customers: true)
    case .endSessions: Permit(roles: .all, edge: true, customers: true)
    case .setPerson(let set): of(set.change)
    case .erasePerson, .setPolicy: .shared(.admin)
    case .decide: Permit(roles: .deciding, operatorsProve: true)
    case .setNotice: Permit(roles: desk, token: true)
    case .setSecret, .reseal: Permit(roles: .admin, token: true)
    }
  }

  private static func of(_ add: AddPerson) -> Permit {
    switch add.owner {
    case .newAccount: Permit(roles: desk, edge: true)
    // Whoever gets the link has all that is in the account.
    case .account: .shared(.admin)
    // A service gets its token in the same request, which cannot wait for others.
    case .none where !add.roles.isDisjoint(with: .services):
      Permit(roles: .admin, operatorsProve: true)
    case .none: .shared(.admin)
    }
  }

  private static func of(_ change: SetPerson.Change) -> Permit {
    switch change {
    case .state(.locked): Permit(roles: desk, edge: true, customers: true)
    case .state(.closed):
      Permit(roles: desk, customers: true, customersProve: true, operatorsProve: true)
    case .state, .heldUntil, .factorEnds: .shared(desk)
    case .roles: .shared(.admin)
    case .level: Permit(roles: [.risk, .admin, .identity])
    case .isWatched: Permit(roles: market)
    }
  }
}
