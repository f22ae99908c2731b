// PeopleAPI: `/castle/v1/`, the exchange's own interface for its page: logins, and what belongs to a person.
//
// Invariants: API keys do not count here, so a stolen one touches no login; each read looks at the session again after
// a read index.
// Not here: trading, which the page does over `/api/v3` with the same cookie (CallFrame).

import Market
import Schema
import Wire

/// The interface for persons. A value without state of its own but the places of the login: share it freely.
public struct PeopleAPI: Sendable {
  public static let prefix = "/castle/v1/"

  /// Whether a path is a person's. Programs have some under the same prefix, which stand in the route table.
  public static func serves(_ path: String) -> Bool {
    path.hasPrefix(prefix) && RouteTable.standard.place(path) == nil
  }

  /// What is answered where persons cannot log in.
  public static let refusal = PeopleError.unavailable(
    "Logins need a cluster secret, and TLS where others can read along."
  ).response

  let flow: LoginFlow
  let cookies: Cookies
  let site: SiteCheck
  let venue: String
  /// `nil` without a mail server: operators hand links over.
  let letters: Letters?

  /// `nil` where persons cannot log in.
  ///
  /// - Parameters:
  ///   - venue: what authenticator apps show, such as the name of the exchange.
  ///   - letters: `nil` without a mail server.
  public init?(
    _ flow: LoginFlow, settings: EdgeSettings, venue: String, letters: Letters? = nil
  ) {
    guard let cookies = Cookies(settings.login) else { return nil }
    self.flow = flow
    self.cookies = cookies
    self.venue = venue
    self.letters = letters
    site = SiteCheck(publicURL: settings.publicURL)
  }

  /// What a request asks for.
  ///
  /// - Parameters:
  ///   - time: cluster time in microseconds.
  ///   - limiter: of requests in all; `tries`: of logins, codes and links.
  ///   - isRetry: after a `barrier`: the session is as new as the request.
  public func handle(
    _ request: HTTPRequest, catalog: Catalog, secrets: SecretBox, time: Int64,
    limiter: inout RateLimiter, tries: inout RateLimiter, isRetry: Bool
  ) -> Action {
    let address = request.address.group
    let route = PeopleRoute(request.method, request.path.dropFirst(Self.prefix.count))
    do throws(APIError) {
      if !isRetry {
        try limiter.admit(address, at: time)
        try limiter.use(route?.weight ?? PeopleRoute.usualWeight, address, at: time)
      }
    } catch {
      return PeopleSteps.fail(.wait(error.retryAfter ?? 60))
    }
    do throws(PeopleError) {
      let call = PeopleCall(
        api: self, request: request, headers: request.browser ?? BrowserHeaders(),
        catalog: catalog, secrets: secrets, steps: PeopleSteps(time: time))
      guard let route else { throw .unknown("path") }
      if route.isTry, !isRetry {
        do throws(APIError) { try tries.use(1, address, at: time) } catch {
          throw .wait(error.retryAfter ?? 60)
        }
      }
      return try call.action(route, isRetry: isRetry)
    } catch {
      return PeopleSteps.fail(error)
    }
  }
}

/// Who sends a request, by the cookie.
struct Visitor: Sendable {
  let session: Session
  let person: Person
  let token: SessionToken
}

/// One request with everything that answering it needs.
struct PeopleCall: Sendable {
  let api: PeopleAPI
  let request: HTTPRequest
  let headers: BrowserHeaders
  let catalog: Catalog
  let secrets: SecretBox
  let steps: PeopleSteps

  var vault: Vault { api.flow.vault }
  var time: Int64 { steps.time }

  func action(_ route: PeopleRoute, isRetry: Bool) throws(PeopleError) -> Action {
    guard !route.isOpen else {
      try api.site.check(request.method, headers, nil)
      return try open(route)
    }
    guard let token = api.cookies.token(headers) else { throw .login }
    guard let visitor = visitor(token) else {
      // Another node may have opened it just now.
      if !isRetry, catalog.directory.session(token.session) == nil { return .barrier }
      throw .login
    }
    try api.site.check(request.method, headers, token)
    let action = try own(route, visitor)
    guard visitor.session.isStale(at: time) else { return action }
    return .submit(visitor.use(at: time)) { _ in action }
  }

  /// Whose session the token opens now.
  func visitor(_ token: SessionToken) -> Visitor? {
    guard let session = catalog.directory.session(token.session), session.scope == .customer,
      token.opens(session), time < session.end,
      let person = catalog.directory.person(session.person)
    else { return nil }
    return Visitor(session: session, person: person, token: token)
  }

  /// What anybody may ask for.
  private func open(_ route: PeopleRoute) throws(PeopleError) -> Action {
    switch route {
    case .venue: showVenue()
    case .login: try login()
    case .confirmInvitation, .confirmRecovery: try choosePassword()
    case .recover: try recover()
    case .confirmAddress: try confirmAddress()
    case .freeze: try freeze()
    case .signUp: try signUp()
    default: throw .unknown("path")
    }
  }

  /// What belongs to the person.
  private func own(_ route: PeopleRoute, _ visitor: Visitor) throws(PeopleError) -> Action {
    switch route {
    case .logout: logout(visitor)
    case .me: showMe(visitor)
    case .setProfile: try setProfile(visitor)
    case .close: try close(visitor)
    case .setPassword: try setPassword(visitor)
    case .setAddress: try setAddress(visitor)
    case .beginFactor: try beginFactor(visitor)
    case .confirmFactor: try confirmFactor(visitor)
    case .endFactor: try endFactor(visitor)
    case .drawCodes: try drawCodes(visitor)
    case .listSessions: listSessions(visitor)
    case .endSessions: endSessions(.allBut(visitor.session.id), visitor)
    case .endSession(let number):
      try endSession(number, visitor)
    case .listKeys: listKeys(visitor)
    case .createKey: try createKey(visitor)
    case .revokeKey(let name): revokeKey(name, visitor)
    case .activity: try activity(visitor)
    case .wallet: try wallet(visitor)
    case .statement: try statement(visitor)
    default: try money(route, visitor)
    }
  }

  private func money(_ route: PeopleRoute, _ visitor: Visitor) throws(PeopleError) -> Action {
    switch route {
    case .listNetworks: listNetworks(visitor)
    case .listPayees: listPayees(visitor)
    case .addPayee: try addPayee(visitor)
    case .removePayee(let number): try removePayee(number, visitor)
    case .listDeposits: try listDeposits(visitor)
    case .depositAddress: try depositAddress(visitor)
    case .listWithdrawals: try listWithdrawals(visitor)
    case .withdraw: try withdraw(visitor)
    case .cancelWithdrawal(let id): cancelWithdrawal(id, visitor)
    default: throw .unknown("path")
    }
  }

  // MARK: Steps

  /// Answers out of the state, if the session still lives there.
  func read(
    _ visitor: Visitor, _ answer: @escaping @Sendable (ReadModel, Person) throws -> Response
  ) -> Action {
    look(visitor) { model, person in
      var response = try answer(model, person)
      response.index = model.appliedIndex
      return .respond(response)
    }
  }

  /// Goes on with the state, if the session still lives there.
  func look(
    _ visitor: Visitor, _ then: @escaping @Sendable (ReadModel, Person) throws -> Action
  ) -> Action {
    steps.look { [time] model in
      let directory = model.catalog.directory
      guard let session = directory.session(visitor.session.id), time < session.end,
        let person = directory.person(session.person)
      else { throw PeopleError.login }
      return try then(model, person)
    }
  }

  /// Does something as the person. `Idempotency-Key` makes it one request, however often it is sent.
  func write(
    _ command: Command, _ visitor: Visitor,
    _ answer: @escaping @Sendable (Reply) -> Response
  ) -> Action {
    steps.submit(command, as: visitor.session.id, id: repeatedID(visitor.session.id)) { reply, _ in
      .respond(answer(reply))
    }
  }

  /// As `write`, for an answer with a secret that was drawn for this request. If an earlier one with the same
  /// `Idempotency-Key` was executed in its place, `isStored` finds another secret, and this one is not shown.
  func write(
    _ command: Command, _ visitor: Visitor, showing answer: Response,
    if isStored: @escaping @Sendable (ReadModel, Reply) throws -> Bool
  ) -> Action {
    steps.submit(command, as: visitor.session.id, id: repeatedID(visitor.session.id)) {
      [steps] reply, _ in
      steps.look { model in
        guard try isStored(model, reply) else { throw PeopleError.shown }
        return .respond(answer)
      }
    }
  }

  func repeatedID(_ session: KeyID) -> [UInt8]? {
    headers.idempotencyKey.map {
      SignedBytes(request, under: $0).requestID(
        key: session.value, method: request.method, path: request.path)
    }
  }

  static let done = Response(body: Array("{}".utf8))
}

extension Session {
  /// Whether it is time to say that it is in use.
  public func isStale(at time: Int64) -> Bool {
    scope.life.map { time - usedAt >= $0.idle / 10 } ?? false
  }
}

extension Visitor {
  func use(at time: Int64) -> Request { session.id.use(at: time) }
}

extension KeyID {
  /// Says that the session is in use. Whether it arrives does not matter to the request that brings it.
  public func use(at time: Int64) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(bytes: Random.bytes(32)), key: self, timestamp: 0,
        deadline: time + 2_000_000), command: .people(.useSession))
  }
}
