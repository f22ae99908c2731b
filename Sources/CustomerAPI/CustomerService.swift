// CustomerService: the `/castle/v1/` API that the web page uses for logins and account management.
//
// Invariants: API keys are not accepted, so a stolen key cannot affect a login; every read checks
// the session again after a read index.
// Not here: trading, which uses `/api/v3` with the same cookie (RequestPipeline).

import Gateway
import Market
import Schema
import Support
import Wire

/// The API for logged-in users. Safe to share; its only state is the login concurrency limit.
public struct CustomerService: Sendable {
  /// The response when logins are disabled.
  public static let loginsDisabled = UserError.unavailable(.logins).response

  let flow: LoginFlow
  let cookies: Cookies
  let site: SiteCheck
  let venue: String
  let networkNames: NetworkNames
  /// Composes emails. It is `nil` without a mail server, in which case operators deliver links
  /// themselves.
  let composer: MailComposer?
  let openID: OpenIDClient?
  let relyingParty: RelyingParty?
  let translations: Translations

  /// Fails if logins are disabled.
  ///
  /// - Parameters:
  ///   - venue: the issuer name shown in authenticator apps.
  ///   - composer: `nil` without a mail server.
  ///   - openID: `nil` without an OpenID Connect provider.
  public init?(
    _ flow: LoginFlow, settings: GatewaySettings, venue: String, composer: MailComposer? = nil,
    openID: OpenIDClient? = nil
  ) {
    guard let cookies = Cookies(settings.login) else { return nil }
    self.flow = flow
    self.cookies = cookies
    self.venue = venue
    self.composer = composer
    self.openID = openID
    site = SiteCheck(publicURL: settings.publicURL)
    networkNames = settings.networkNames
    relyingParty = settings.relyingParty
    translations = settings.translations
  }

  /// Returns the action for a request.
  ///
  /// - Parameters:
  ///   - time: cluster time in microseconds.
  ///   - limiter: limits all requests.
  ///   - loginAttempts: limits attempts at passwords, codes and links.
  ///   - isRetry: true after a `barrier`, when the catalog is up to date.
  public func handle(
    _ request: HTTPRequest, catalog: Catalog, secrets: SecretBox, time: Int64,
    limiter: RateLimiter, loginAttempts: RateLimiter, isRetry: Bool
  ) -> Action {
    let address = request.address.group
    let match = CustomerRoute.router.match(
      request.method, request.path.dropFirst(HTTPRequest.castlePrefix.count))
    let weight =
      if case .found(let route, _) = match { route.weight } else { CustomerRoute.defaultWeight }
    if !isRetry, let error = limiter.rejection(weight, address, at: time) {
      return UserSteps.fail(.wait(error.retryAfter ?? 60))
    }
    do throws(UserError) {
      guard case .found(let route, let arguments) = match else { throw UserError.unknown(.path) }
      let headers = request.browser ?? BrowserHeaders()
      let call = CustomerCall(
        api: self, request: request, headers: headers, initialCatalog: catalog, secrets: secrets,
        steps: UserSteps(time: time, requestID: requestID(request, headers, route)))
      if route.isAttempt, !isRetry {
        do throws(APIError) { try loginAttempts.use(1, address, at: time) } catch {
          throw UserError.wait(error.retryAfter ?? 60)
        }
      }
      return try call.action(route, arguments, isRetry: isRetry)
    } catch {
      return UserSteps.fail(error)
    }
  }

  /// Returns the id that identifies the copies of a request with an `Idempotency-Key`.
  private func requestID(_ request: HTTPRequest, _ headers: BrowserHeaders, _ route: CustomerRoute)
    -> RequestID?
  {
    guard var key = headers.idempotencyKey else { return nil }
    var session = KeyID.edge
    if case .authenticated = route.access {
      guard let token = cookies.token(headers) else { return nil }
      session = token.session
    } else {
      // Visitors are told apart by the link in the body, or else by their sign-in at the provider.
      key += cookies.openID(headers) ?? ""
    }
    return SignedBytes(request, under: key).requestID(
      key: session.value, method: request.method, path: request.path)
  }
}

/// The user identified by a session cookie.
struct AuthenticatedUser: Sendable {
  let session: Session
  let user: User
  let token: SessionToken
}

/// A request with the context needed to handle it.
struct CustomerCall: Sendable {
  let api: CustomerService
  let request: HTTPRequest
  let headers: BrowserHeaders
  /// The node's catalog when the handler starts, which can lag. It serves the checks that precede a read. Code that
  /// has a `ReadModel` uses only the model's catalog.
  private(set) var initialCatalog: Catalog
  let secrets: SecretBox
  private(set) var steps: UserSteps

  var vault: Vault { api.flow.vault }
  var time: Int64 { steps.time }
  /// The language of the page that sent the request.
  var language: String { api.translations.language(for: headers) }

  /// Returns this request as one that a passkey may authorise. A login has the session `.edge`.
  func passkeyRequest(in session: KeyID, needsVerification: Bool = false) -> PasskeyRequest {
    PasskeyRequest(
      request, session: session, party: api.relyingParty, needsVerification: needsVerification)
  }

  /// Enforces the route's access rule and runs its handler.
  func action(_ route: CustomerRoute, _ arguments: [String], isRetry: Bool) throws(UserError)
    -> Action
  {
    switch route.access {
    case .open(let handler):
      try api.site.check(request.method, headers, nil)
      return replaying(route) { try handler(self) }
    case .crossSite(let handler): return replaying(route) { try handler(self) }
    case .authenticated(let handler):
      guard let token = api.cookies.token(headers) else { throw UserError.login }
      guard let caller = authenticate(token) else {
        // Another node may have just opened the session.
        if !isRetry, initialCatalog.directory.session(token.session) == nil { return .barrier }
        return explainEnd(of: token.session)
      }
      try api.site.check(request.method, headers, token)
      let run: @Sendable (CustomerCall, AuthenticatedUser) throws -> Action = { call, caller in
        var call = call
        call.steps = call.steps.paid(by: caller.user.account)
        do {
          return try handler(call, caller, arguments)
        } catch UserError.unknown(let object) where !isRetry && [.asset, .network].contains(object)
        {
          // An operator may have just added it.
          return .barrier
        }
      }
      // Credentials are checked against the user's version, which this node's catalog may not have yet.
      let action = replaying(route) {
        try route.isAttempt
          ? readState(caller) { model, user in
            var call = self
            call.initialCatalog = model.catalog
            return try run(
              call, AuthenticatedUser(session: caller.session, user: user, token: token))
          } : run(self, caller)
      }
      guard !route.isPolled, caller.session.isStale(at: time) else { return action }
      return .submit(caller.use(at: time)) { _ in action }
    }
  }

  /// Runs a handler. If it rejects a retry whose first copy succeeded, reports that success instead.
  private func replaying(_ route: CustomerRoute, _ handler: @escaping @Sendable () throws -> Action)
    -> Action
  {
    let run: @Sendable () -> Action = {
      // Closures do not infer typed throws, so the table's handlers are declared untyped.
      do { return try handler() } catch { return UserSteps.fail(error as? UserError ?? .busy) }
    }
    guard let id = steps.requestID else { return run() }
    return run().replaying(id) { reply, _ in
      switch route.replay {
      case .response(let render): .respond(render(reply))
      case .handler: UserSteps.afterChange(run())
      }
    }
  }

  /// Returns the token's user, or `nil` if its session is not valid.
  func authenticate(_ token: SessionToken) -> AuthenticatedUser? {
    guard let session = initialCatalog.directory.session(token.session), session.scope == .customer,
      token.matches(session), time < session.end,
      let user = initialCatalog.directory.user(session.user)
    else { return nil }
    return AuthenticatedUser(session: session, user: user, token: token)
  }

  // MARK: Steps

  /// Responds from the current state, if the session is still valid.
  func read(
    _ caller: AuthenticatedUser,
    _ result: @escaping @Sendable (ReadModel, User) throws -> Response
  ) -> Action {
    readState(caller) { model, user in
      var response = try result(model, user)
      response.index = model.appliedIndex
      return .respond(response)
    }
  }

  /// Continues with the current state, if the session is still valid.
  func readState(
    _ caller: AuthenticatedUser, _ then: @escaping @Sendable (ReadModel, User) throws -> Action
  ) -> Action {
    steps.paid(by: caller.user.account).readState { [time] model in
      let directory = model.catalog.directory
      guard let session = directory.session(caller.session.id), time < session.end,
        let user = directory.user(session.user)
      else { throw UserError.login }
      return try then(model, user)
    }
  }

  /// Submits a command as the user. Requests with the same `Idempotency-Key` execute once.
  ///
  /// - Parameter errors: the errors for rejections that have a specific cause with this command.
  func write(
    _ command: Command, _ caller: AuthenticatedUser, errors: [Rejection: UserError] = [:],
    _ response: @escaping @Sendable (Reply) -> Response
  ) -> Action {
    submit(command, caller, errors) { .respond(response($0)) }
  }

  /// Submits a command whose response contains a newly generated secret. If it duplicates an
  /// earlier request, `isStored` finds a different secret, and an error is returned instead.
  func write(
    _ command: Command, _ caller: AuthenticatedUser, errors: [Rejection: UserError] = [:],
    showing response: Response, if isStored: @escaping @Sendable (ReadModel, Reply) throws -> Bool
  ) -> Action {
    submit(command, caller, errors) { [steps] reply in
      steps.readState { model in
        guard try isStored(model, reply) else { throw UserError.shown }
        return .respond(response)
      }
    }
  }

  private func submit(
    _ command: Command, _ caller: AuthenticatedUser, _ errors: [Rejection: UserError],
    then: @escaping @Sendable (Reply) -> Action
  ) -> Action {
    steps.commit(
      command, as: caller.session.id, refused: { errors[$0].map(UserSteps.fail) }, then: then)
  }

  static let done = Response(body: Array("{}".utf8))

  static func redirect(to location: String) -> Response {
    var response = Response(status: 303, body: done.body)
    response.headers = [("Location", location), ("Referrer-Policy", "no-referrer")]
    return response
  }
}

extension AuthenticatedUser {
  func use(at time: Int64) -> Request { session.id.use(at: time) }
}
