// CustomerRoute: the table of the customer API: method, path, access, weight and handler of every
// route.
//
// A method and path that are not listed here get 404, even if the path exists for another method.
// Not here: enforcement (CustomerService), the handlers (CustomerCall).

import Gateway

/// A row of the customer API's route table.
struct CustomerRoute: RouteRow {
  typealias OpenHandler = @Sendable (CustomerCall) throws -> Action
  /// Receives the logged-in user and the path's arguments.
  typealias UserHandler = @Sendable (CustomerCall, AuthenticatedUser, [String]) throws -> Action

  /// Who may call a route, and the code that serves it.
  enum Access: Sendable {
    /// Needs no login.
    case open(OpenHandler)
    /// Needs no login, and may come from another site. The handler must not change anything.
    case crossSite(OpenHandler)
    /// Needs a customer's session cookie.
    case user(UserHandler)
  }

  /// The weight of most routes, and of unknown paths.
  static let defaultWeight = 5

  let method: String
  let path: String
  let access: Access
  let weight: Int
  /// Whether the route counts towards the limit on password, code and link attempts.
  let isAttempt: Bool

  static let router = Router(all)

  /// Every route. Paths are relative to `HTTPRequest.castlePrefix`.
  static let all: [CustomerRoute] = [anonymous, openID, profile, security, wallet].flatMap { $0 }

  private static let anonymous: [CustomerRoute] = [
    open("GET", "venue", isAttempt: false) { $0.showVenue() },
    open("POST", "login") { try $0.login() },
    open("POST", "signup") { try $0.signUp() },
    open("POST", "signup/confirm") { try $0.choosePassword() },
    open("POST", "recover") { try $0.recover() },
    open("POST", "recover/confirm") { try $0.choosePassword() },
    open("POST", "email/confirm") { try $0.confirmAddress() },
    open("POST", "freeze") { try $0.freeze() },
  ]

  private static let openID: [CustomerRoute] = [
    open("POST", "openid/start", isAttempt: false) { try $0.startOpenID() },
    CustomerRoute(
      method: "GET", path: OpenIDRegistration.returnPath,
      access: .crossSite { $0.returnFromProvider() }, weight: defaultWeight, isAttempt: false),
    open("POST", "openid/callback") { try $0.verifyOpenID() },
    // These two need the cookie from a callback, which has counted as an attempt.
    open("POST", "openid/login", isAttempt: false) { try $0.logInWithOpenID() },
    open("POST", "openid/signup", isAttempt: false) { try $0.signUpWithOpenID() },
    user("POST", "openid/link/start") { call, user, _ in try call.startOpenID(for: user) },
    user("POST", "openid/link", isAttempt: true) { call, user, _ in try call.linkIdentity(user) },
    user("DELETE", "openid/link", isAttempt: true) { call, user, _ in
      try call.unlinkIdentity(user)
    },
  ]

  private static let profile: [CustomerRoute] = [
    user("POST", "logout") { call, user, _ in call.logout(user) },
    user("GET", "me") { call, user, _ in call.showMe(user) },
    user("DELETE", "me", isAttempt: true) { call, user, _ in try call.close(user) },
    user("PUT", "profile") { call, user, _ in try call.setProfile(user) },
    user("POST", "email", isAttempt: true) { call, user, _ in try call.setAddress(user) },
    user("GET", "activity") { call, user, _ in try call.activity(user) },
  ]

  private static let security: [CustomerRoute] = [
    user("POST", "password", isAttempt: true) { call, user, _ in try call.setPassword(user) },
    user("POST", "factor", isAttempt: true) { call, user, _ in try call.beginFactor(user) },
    user("POST", "factor/confirm", isAttempt: true) { call, user, _ in
      try call.confirmFactor(user)
    },
    user("POST", "factor/codes", isAttempt: true) { call, user, _ in
      try call.regenerateRecoveryCodes(user)
    },
    user("DELETE", "factor", isAttempt: true) { call, user, _ in try call.endFactor(user) },
    user("GET", "sessions") { call, user, _ in call.listSessions(user) },
    user("DELETE", "sessions") { call, user, _ in call.endSessions(.allBut(user.session.id), user)
    },
    user("DELETE", "sessions/{id}") { call, user, path in try call.endSession(path[0], user) },
    user("GET", "keys") { call, user, _ in call.listKeys(user) },
    user("POST", "keys", isAttempt: true) { call, user, _ in try call.createKey(user) },
    user("DELETE", "keys/{key}") { call, user, path in call.revokeKey(path[0], user) },
  ]

  private static let wallet: [CustomerRoute] = [
    open("GET", "rates", isAttempt: false) { $0.showRates() },
    user("GET", "wallet") { call, user, _ in try call.wallet(user) },
    user("GET", "statement", weight: 100) { call, user, _ in try call.statement(user) },
    user("GET", "networks") { call, user, _ in call.listNetworks(user) },
    user("GET", "payees") { call, user, _ in call.listPayees(user) },
    user("POST", "payees", isAttempt: true) { call, user, _ in try call.addPayee(user) },
    user("DELETE", "payees/{id}") { call, user, path in try call.removePayee(path[0], user) },
    user("GET", "deposits") { call, user, _ in try call.listDeposits(user) },
    user("GET", "deposits/address") { call, user, _ in try call.depositAddress(user) },
    user("GET", "withdrawals") { call, user, _ in try call.listWithdrawals(user) },
    user("POST", "withdrawals", isAttempt: true) { call, user, _ in try call.withdraw(user) },
    user("DELETE", "withdrawals/{id}") { call, user, path in call.cancelWithdrawal(path[0], user) },
  ]

  private static func open(
    _ method: String, _ path: String, isAttempt: Bool = true, _ handler: @escaping OpenHandler
  ) -> CustomerRoute {
    CustomerRoute(
      method: method, path: path, access: .open(handler), weight: defaultWeight,
      isAttempt: isAttempt)
  }

  private static func user(
    _ method: String, _ path: String, weight: Int = defaultWeight, isAttempt: Bool = false,
    _ handler: @escaping UserHandler
  ) -> CustomerRoute {
    CustomerRoute(
      method: method, path: path, access: .user(handler), weight: weight, isAttempt: isAttempt)
  }
}
