// Handles requests on the client port.
//
// Not here: API semantics (BinanceAPI, CustomerAPI), CORS (BinanceAPI's CrossOrigin).

import BinanceAPI
import CustomerAPI
import FIX
import Gateway
import Replica
import Schema
import Synchronization

/// Serves `/api/v3`, `/sapi` and the WebSocket API.
final class ClientService: HTTPService {
  /// The parts that are replaced when the settings are reloaded.
  private final class APIs: Sendable {
    let api: RESTAPI
    let webSocketAPI: WebSocketAPI
    let settings: GatewaySettings

    init(_ settings: GatewaySettings, _ proofs: PublishedProof?) {
      api = RESTAPI(settings: settings, proofs: proofs)
      webSocketAPI = WebSocketAPI(settings: settings)
      self.settings = settings
    }
  }

  private let current: Mutex<APIs>
  private var apis: APIs { current.withLock { $0 } }
  private let sockets = AttemptLimiter()
  private let responses = SharedResponses()
  private let secrets: SecretBox
  private let limiter: RateLimiter
  private let shared: NodeShared
  private let proofs: PublishedProof?
  let runner: ActionRunner
  /// The state of the FIX sessions, which share this port's limits per address.
  let fix: FIXGateway
  /// The customer API; `nil` if login is disabled.
  private let customers: CustomerService?
  /// Limits attempts to guess passwords and codes.
  private let loginAttempts: RateLimiter

  init(
    settings: GatewaySettings, secrets: SecretBox, customers: CustomerService?, shared: NodeShared,
    queues: NodeQueues, proofs: PublishedProof? = nil
  ) {
    self.customers = customers
    loginAttempts = RateLimiter(settings: settings.loginAttempts)
    self.proofs = proofs
    current = Mutex(APIs(settings, proofs))
    self.secrets = secrets
    limiter = RateLimiter(settings: settings, onBan: shared.bans.noteBan)
    fix = FIXGateway(limits: FIXLimits(), secrets: secrets, limiter: limiter)
    self.shared = shared
    runner = ActionRunner(queues: queues, metrics: shared.metrics)
  }

  /// Applies new limits.
  func apply(_ settings: GatewaySettings) {
    let apis = APIs(settings, proofs)
    current.withLock { $0 = apis }
    limiter.apply(settings)
    loginAttempts.apply(settings.loginAttempts)
  }

  var messagesPerSecond: Int { apis.settings.messagesPerSecond }

  /// Counts a WebSocket connection attempt. Returns `false` if the address is over its limit.
  func admitSocket(of address: String) -> Bool {
    sockets.admit(
      address, at: SystemClock.monotonic(), limit: apis.settings.socketsPer5Minutes)
  }

  func handle(_ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool) {
    if request.path.hasPrefix(HTTPRequest.castlePrefix), !apis.api.hasRoute(request.path) {
      return handleCustomer(request, slot, on: loop, isRetry: isRetry)
    }
    // Read before the catalog, so that the catalog is at least as recent.
    let servesMarketData = shared.servesMarketData.load(ordering: .acquiring)
    let catalog = shared.catalog.withLock { $0 }
    // Bots ask this path whether the exchange is under maintenance.
    if shared.keepsClientsOut(catalog),
      !catalog.isClosed || request.path != "/sapi/v1/system/status"
    {
      return slot.send(.error(APIError.maintenance))
    }
    let time = shared.clusterTime
    let action = apis.api.handle(
      request, catalog: catalog, secrets: secrets, time: time, limiter: limiter, isRetry: isRetry)
    run(
      action, slot, on: loop, share: { responses.sharing($0, of: request) },
      isCaughtUp: servesMarketData,
      mayBeRetry: apis.api.mayBeRetry(request, time: time),
      retry: { [self] in handle(request, slot, on: loop, isRetry: true) })
  }

  /// Serves `/castle/v1/`.
  private func handleCustomer(
    _ request: HTTPRequest, _ slot: ResponseSlot, on loop: LoopState, isRetry: Bool
  ) {
    guard let customers else {
      return slot.send(CustomerService.loginsDisabled)
    }
    let catalog = shared.catalog.withLock { $0 }
    if shared.keepsClientsOut(catalog) {
      return slot.send(UserError.unavailable(.exchange).response)
    }
    let action = customers.handle(
      request, catalog: catalog, secrets: secrets, time: shared.clusterTime, limiter: limiter,
      loginAttempts: loginAttempts, isRetry: isRetry)
    run(
      action, slot, on: loop, share: { responses.sharing($0, of: request) }, isCaughtUp: true,
      mayBeRetry: request.browser?.idempotencyKey != nil,
      retry: { [self] in handleCustomer(request, slot, on: loop, isRetry: true) })
  }

  // MARK: User data

  /// Returns an empty set of user data subscriptions for a new connection.
  func userData() -> UserDataStreams { UserDataStreams(runner: runner, shared: shared) }

  /// Returns the listener's API key or session if it is still valid.
  func key(of listener: UserDataListener) -> KeyInfo? {
    let key = shared.catalog.withLock { $0 }.directory.credential(of: listener)
    return key.flatMap { $0.isActive(at: shared.clusterTime) ? $0 : nil }
  }

  /// Resolves a listen key. Returns `nil` if it is invalid, expired or not allowed from `address`.
  func permit(
    _ listenKey: String, from address: ClientAddress
  ) -> (account: AccountID, permit: UserDataPermit)? {
    let catalog = shared.catalog.withLock { $0 }
    guard let decoded = ListenKey(listenKey, secrets),
      let key = catalog.directory.credential(decoded.key), key.allows(address.confirmedIP)
    else { return nil }
    let permit = UserDataPermit(.listenKey(listenKey), key: key.id, end: decoded.end)
    return permit.isValid(catalog, at: shared.clusterTime) ? (key.account, permit) : nil
  }

  // MARK: WebSocket API

  /// Opens a session and charges the connection's request weight.
  ///
  /// - Throws: a client error, or 429 or 418 if the address is rate limited.
  func open(
    query: [UInt8], address: ClientAddress, browser: BrowserHeaders?
  ) throws(APIError) -> WebSocketAPISession {
    let time = shared.clusterTime
    let user = try browser.flatMap { headers throws(APIError) in
      try apis.webSocketAPI.login(headers)
    }
    let session = try WebSocketAPISession(query: query, address: address, user: user, at: time)
    if let error = limiter.rejection(WebSocketAPI.connectionWeight, address.group, at: time) {
      throw error
    }
    return session
  }

  /// Handles a WebSocket API request and responds through `slot`, possibly later.
  func handle(
    _ request: WebSocketRequest, of sender: WebSocketSender, _ slot: ResponseSlot,
    on loop: LoopState,
    isRetry: Bool = false
  ) {
    let servesMarketData = shared.servesMarketData.load(ordering: .acquiring)
    let catalog = shared.catalog.withLock { $0 }
    if shared.keepsClientsOut(catalog) { return slot.send(.error(APIError.maintenance)) }
    let time = shared.clusterTime
    let action = apis.webSocketAPI.handle(
      request, of: sender, catalog: catalog, secrets: secrets, time: time, limiter: limiter,
      isRetry: isRetry)
    run(
      action, slot, on: loop, share: { responses.sharing($0, of: request, sender.unit) },
      isCaughtUp: servesMarketData,
      mayBeRetry: apis.webSocketAPI.mayBeRetry(request, of: sender, catalog: catalog, time: time),
      retry: { [self] in handle(request, of: sender, slot, on: loop, isRetry: true) })
  }

  /// Formats a response message. Returns `nil` if the request already has a response.
  func finish(
    _ response: Response, _ number: UInt64, of session: inout WebSocketAPISession
  ) -> WebSocketResponse? {
    let time = shared.clusterTime
    let used = limiter.charge(response.weight, session.address.group, at: time)
    return session.end(
      number, response, at: time, used: used, weightMax: apis.settings.weightPerMinute)
  }

  /// Runs an action. If this node's state stops a write that may be a retry, the outcome is unknown,
  /// because another node may have executed it.
  private func run(
    _ action: consuming Action, _ slot: ResponseSlot, on loop: LoopState, share: (Action) -> Action,
    isCaughtUp: Bool,
    mayBeRetry: @autoclosure () -> Bool, retry: @autoclosure () -> () -> Void
  ) {
    switch consume action {
    // The closure would copy the whole request, and a write never needs it.
    case .write(let request, let renderer): runner.write(request, renderer, slot, on: loop)
    case let other:
      runOther(
        share(other), slot, on: loop, isCaughtUp: isCaughtUp, mayBeRetry: mayBeRetry(),
        retry: retry())
    }
  }

  private func runOther(
    _ action: Action, _ slot: ResponseSlot, on loop: LoopState, isCaughtUp: Bool,
    mayBeRetry: @autoclosure () -> Bool, retry: @escaping () -> Void
  ) {
    if case .barrier = action, mayBeRetry() {
      return runner.runBarrier(slot, on: loop, failure: ServiceResponse.unknown, retry: retry)
    }
    guard !isCaughtUp else { return runner.run(action, slot, on: loop, retry: retry) }
    let rejection = mayBeRetry() ? ServiceResponse.unknown : ServiceResponse.catchingUp
    runner.run(Self.whileCatchingUp(action, rejection), slot, on: loop, retry: retry)
  }

  /// Adapts an action for a node that has not caught up. Responses based on local state, including
  /// unknown symbol errors, become `rejection`. Writes, linearizable reads and rate limits are
  /// unaffected.
  private static func whileCatchingUp(_ action: Action, _ rejection: Response) -> Action {
    var weight = 0
    switch action {
    case _ where action.isPublicRead: break
    case .offload(.signature, let then, let failure):
      return .offload(.signature, then: { whileCatchingUp(then(), rejection) }, failure: failure)
    case .respond(let response) where response.status != 418 && response.status != 429:
      weight = response.weight
    default: return action
    }
    var rejection = rejection
    rejection.weight = weight
    return .respond(rejection)
  }

  func finish(_ response: Response, address: ClientAddress) -> HTTPResponse {
    apis.api.finish(response, address: address, time: shared.clusterTime, limiter: limiter)
  }
}
