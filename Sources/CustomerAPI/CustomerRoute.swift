// CustomerRoute: the table of the customer API: method, path, access, weight and handler of every
// route.
//
// A method and path that are not listed here get 404, even if the path exists for another method.
// Not here: enforcement (CustomerService), the handlers (CustomerCall).

import Gateway
import Schema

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
    case authenticated(UserHandler)
  }

  /// How a retry is answered if its checks fail although its first copy succeeded.
  enum Replay: Sendable {
    /// Renders the first copy's reply.
    case response(@Sendable (Reply) -> Response)
    /// Runs the handler again, which now finds the first copy's result.
    case handler

    static let done = response { _ in CustomerCall.done }
    /// For a response with a secret, which only the first copy knew.
    static let secret = response { _ in UserError.shown.response }
  }

  /// The weight of most routes, and of unknown paths.
  static let defaultWeight = 5

  let method: String
  let path: String
  let access: Access
  let weight: Int
  /// Whether the route counts towards the limit on password, code and link attempts.
  let isAttempt: Bool
  /// Whether an unattended page polls the route, which therefore must not extend the session.
  var isPolled = false
  var replay = Replay.done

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
    authenticated("POST", "openid/link/start") { call, caller, _ in
      try call.startOpenID(for: caller)
    },
    authenticated("POST", "openid/link", isAttempt: true) { call, caller, _ in
      try call.linkIdentity(caller)
    },
    authenticated("DELETE", "openid/link", isAttempt: true) { call, caller, _ in
      try call.unlinkIdentity(caller)
    },
  ]

  private static let profile: [CustomerRoute] = [
    authenticated("POST", "logout") { call, caller, _ in call.logout(caller) },
    authenticated("GET", "me") { call, caller, _ in call.showMe(caller) },
    authenticated("GET", "verification") { call, caller, _ in call.startVerification(caller) },
    authenticated("GET", "remainders", weight: 20) { call, caller, _ in call.listRemainders(caller)
    },
    authenticated("DELETE", "me", isAttempt: true) { call, caller, _ in try call.close(caller) },
    authenticated("PUT", "profile") { call, caller, _ in try call.setProfile(caller) },
    authenticated("POST", "email", isAttempt: true) { call, caller, _ in try call.setAddress(caller)
    },
    authenticated("GET", "activity") { call, caller, _ in try call.activity(caller) },
  ]

  private static let security: [CustomerRoute] = [
    authenticated("POST", "password", isAttempt: true) { call, caller, _ in
      try call.setPassword(caller)
    },
    authenticated("POST", "password/link") { call, caller, _ in try call.mailPasswordLink(caller) },
    authenticated("POST", "factor", isAttempt: true) { call, caller, _ in
      try call.beginFactor(caller)
    },
    authenticated("POST", "factor/confirm", isAttempt: true, replay: .secret) { call, caller, _ in
      try call.confirmFactor(caller)
    },
    authenticated("POST", "factor/codes", isAttempt: true, replay: .secret) { call, caller, _ in
      try call.regenerateRecoveryCodes(caller)
    },
    authenticated("DELETE", "factor", isAttempt: true) { call, caller, _ in
      try call.endFactor(caller)
    },
    authenticated("GET", "passkeys") { call, caller, _ in call.listPasskeys(caller) },
    authenticated("POST", "passkeys/start", isAttempt: true) { call, caller, _ in
      try call.beginPasskey(caller)
    },
    authenticated("POST", "passkeys", isAttempt: true) { call, caller, _ in
      try call.addPasskey(caller)
    },
    authenticated("DELETE", "passkeys/{id}", isAttempt: true) { call, caller, path in
      try call.removePasskey(path[0], caller)
    },
    authenticated("GET", "sessions") { call, caller, _ in call.listSessions(caller) },
    authenticated("DELETE", "sessions") { call, caller, _ in
      call.endSessions(.allBut(caller.session.id), caller)
    },
    authenticated("DELETE", "sessions/{id}") { call, caller, path in
      try call.endSession(path[0], caller)
    },
    authenticated("GET", "keys") { call, caller, _ in call.listKeys(caller) },
    authenticated("POST", "keys", isAttempt: true, replay: .secret) { call, caller, _ in
      try call.createKey(caller)
    },
    authenticated("DELETE", "keys/{key}") { call, caller, path in call.revokeKey(path[0], caller) },
  ]

  private static let wallet: [CustomerRoute] = [
    open("GET", "rates", isAttempt: false) { $0.showRates() },
    authenticated("GET", "wallet") { call, caller, _ in try call.wallet(caller) },
    authenticated("GET", "statement", weight: 100) { call, caller, _ in try call.statement(caller)
    },
    authenticated("GET", "networks") { call, caller, _ in call.listNetworks(caller) },
    authenticated("GET", "payees") { call, caller, _ in call.listPayees(caller) },
    authenticated("POST", "payees", isAttempt: true, replay: .response(CustomerCall.addedPayee)) {
      call, caller, _ in try call.addPayee(caller)
    },
    authenticated("DELETE", "payees/{id}") { call, caller, path in
      try call.removePayee(path[0], caller)
    },
    authenticated("GET", "deposits", isPolled: true) { call, caller, _ in
      try call.listDeposits(caller)
    },
    authenticated("GET", "deposits/address") { call, caller, _ in try call.depositAddress(caller) },
    authenticated("GET", "withdrawals", isPolled: true) { call, caller, _ in
      try call.listWithdrawals(caller)
    },
    authenticated("POST", "withdrawals", isAttempt: true, replay: .handler) { call, caller, _ in
      try call.withdraw(caller)
    },
    authenticated("DELETE", "withdrawals/{id}") { call, caller, path in
      call.cancelWithdrawal(path[0], caller)
    },
  ]

  private static func open(
    _ method: String, _ path: String, isAttempt: Bool = true, _ handler: @escaping OpenHandler
  ) -> CustomerRoute {
    CustomerRoute(
      method: method, path: path, access: .open(handler), weight: defaultWeight,
      isAttempt: isAttempt)
  }

  private static func authenticated(
    _ method: String, _ path: String, weight: Int = defaultWeight, isAttempt: Bool = false,
    isPolled: Bool = false, replay: Replay = .done, _ handler: @escaping UserHandler
  ) -> CustomerRoute {
    CustomerRoute(
      method: method, path: path, access: .authenticated(handler), weight: weight,
      isAttempt: isAttempt, isPolled: isPolled, replay: replay)
  }
}
