// CustomerRoute: the routes under `/castle/v1/`.
//
// Not here: the handlers (CustomerService, CustomerCall).

/// The operation selected by a method and path.
enum CustomerRoute: Equatable {
  case venue, login, signUp, confirmInvitation, recover, confirmRecovery, confirmAddress, freeze
  case logout, me, setProfile, close, setPassword, setAddress
  case beginFactor, confirmFactor, endFactor, drawCodes
  case listSessions, endSessions
  case endSession(String)
  case listKeys, createKey
  case revokeKey(String)
  case activity, wallet, statement
  case listNetworks, listPayees, addPayee
  case removePayee(String)
  case listDeposits, depositAddress, listWithdrawals, withdraw
  case cancelWithdrawal(String)

  /// `path` without the prefix.
  init?(_ method: String, _ path: some StringProtocol) {
    let parts = String(path).split(separator: "/", omittingEmptySubsequences: false)
      .map { String($0) }
    let second = parts.count > 1 ? parts[1] : nil
    switch (method, parts[0], second) {
    case _ where parts.count > 2: return nil
    case ("GET", "venue", nil): self = .venue
    case ("POST", "login", nil): self = .login
    case ("POST", "signup", nil): self = .signUp
    case ("POST", "signup", "confirm"): self = .confirmInvitation
    case ("POST", "recover", nil): self = .recover
    case ("POST", "recover", "confirm"): self = .confirmRecovery
    case ("POST", "email", nil): self = .setAddress
    case ("POST", "email", "confirm"): self = .confirmAddress
    case ("POST", "freeze", nil): self = .freeze
    case ("POST", "logout", nil): self = .logout
    case ("GET", "me", nil): self = .me
    case ("DELETE", "me", nil): self = .close
    case ("PUT", "profile", nil): self = .setProfile
    case ("POST", "password", nil): self = .setPassword
    case ("POST", "factor", nil): self = .beginFactor
    case ("POST", "factor", "confirm"): self = .confirmFactor
    case ("POST", "factor", "codes"): self = .drawCodes
    case ("DELETE", "factor", nil): self = .endFactor
    case ("GET", "sessions", nil): self = .listSessions
    case ("DELETE", "sessions", nil): self = .endSessions
    case ("DELETE", "sessions", let number?): self = .endSession(number)
    case ("GET", "keys", nil): self = .listKeys
    case ("POST", "keys", nil): self = .createKey
    case ("DELETE", "keys", let name?): self = .revokeKey(name)
    case ("GET", "activity", nil): self = .activity
    case ("GET", "wallet", nil): self = .wallet
    case ("GET", "statement", nil): self = .statement
    case ("GET", "networks", nil): self = .listNetworks
    case ("GET", "payees", nil): self = .listPayees
    case ("POST", "payees", nil): self = .addPayee
    case ("DELETE", "payees", let number?): self = .removePayee(number)
    case ("GET", "deposits", nil): self = .listDeposits
    case ("GET", "deposits", "address"): self = .depositAddress
    case ("GET", "withdrawals", nil): self = .listWithdrawals
    case ("POST", "withdrawals", nil): self = .withdraw
    case ("DELETE", "withdrawals", let id?): self = .cancelWithdrawal(id)
    default: return nil
    }
  }

  /// Whether the route is available without a login.
  var isOpen: Bool {
    switch self {
    case .venue, .login, .signUp, .confirmInvitation, .recover, .confirmRecovery, .confirmAddress,
      .freeze:
      true
    default: false
    }
  }

  /// The request weight. Unknown paths cost `usualWeight`.
  var weight: Int { self == .statement ? 100 : Self.usualWeight }
  static let usualWeight = 5

  /// Whether the route counts towards the limit on password, code and link attempts.
  var isTry: Bool {
    switch self {
    case .venue: false
    case .setPassword, .setAddress, .beginFactor, .confirmFactor, .endFactor, .drawCodes,
      .createKey, .close, .addPayee, .withdraw:
      true
    default: isOpen
    }
  }
}
