// LoginHandlers: the unauthenticated admin routes, for logging in and accepting a link.
//
// Not here: the login steps (CustomerAPI's LoginFlow), issuing links (UserChangeHandlers).

import Gateway
import Schema

enum LoginHandlers {
  /// Returns the action for an unauthenticated route, or `nil` for any other request.
  static func action(_ request: HTTPRequest, _ authenticator: OperatorAuthenticator, at time: Int64)
    -> Action?
  {
    guard request.path.hasPrefix(AdminAPI.prefix),
      case .found(let route, _) = AdminRoute.anonymous.match(
        request.method, request.path.dropFirst(AdminAPI.prefix.count)),
      case .anonymous(let handler) = route.access
    else { return nil }
    do {
      return try handler(request, authenticator, time)
    } catch {
      let failure = error as? AdminFailure ?? AdminFailure(500, "internal error: \(error)")
      return .respond(AdminResponse.error(failure))
    }
  }

  /// Logs an operator in: `{name, password, code}` -> `{token, ends, person, roles}`. The client
  /// sends the session token instead of the admin token.
  static func login(
    _ request: HTTPRequest, _ authenticator: OperatorAuthenticator, at time: Int64
  ) throws(AdminFailure) -> Action {
    var fields = try AdminFields(parsing: request.body)
    let (typed, password) = (try fields.text("name"), try fields.text("password"))
    let code = try code(&fields)
    try fields.finish()
    guard let name = LoginName(typed), password.utf8.count <= PasswordRules.bytesMax else {
      return .respond(UserError.wrong.response)
    }
    var entry = LoginFlow.Entry(
      name: name, password: password, code: code, scope: .operator, device: Device(of: request))
    entry.passkey = PasskeyRequest(request, session: .edge, party: authenticator.relyingParty)
    return authenticator.flow.login(entry, at: time) { opened in
      .json {
        $0.object {
          $0.field("token", opened.token.text)
          $0.field("ends", opened.end)
          $0.field("person", opened.user.id.value)
          UserHandlers.write(opened.user.roles, to: &$0)
        }
      }
    }
  }

  /// Accepts a link with `{token, password}`. A second call adds `{setup, code}` to set up the
  /// second factor.
  static func accept(
    _ request: HTTPRequest, _ authenticator: OperatorAuthenticator, at time: Int64
  ) throws(AdminFailure) -> Action {
    var fields = try AdminFields(parsing: request.body)
    var sent = OperatorAuthenticator.Acceptance(
      token: try fields.text("token"), password: try fields.text("password"),
      code: try code(&fields), setup: try fields.optionalText("setup"))
    try fields.finish()
    sent.passkey = PasskeyRequest(request, session: .edge, party: authenticator.relyingParty)
    return authenticator.accept(sent, at: time)
  }

  /// Reads an authenticator code or a recovery code. An empty string counts as absent.
  private static func code(_ fields: inout AdminFields) throws(AdminFailure) -> LoginCode? {
    guard let text = try fields.optionalText("code"), !text.isEmpty else { return nil }
    guard let code = LoginCode(text) else {
      throw fields.invalid("code", "must be a 6-digit authenticator code or a recovery code")
    }
    return code
  }
}
