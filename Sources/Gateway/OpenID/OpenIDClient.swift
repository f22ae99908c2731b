// OpenIDClient: the relying party's side of the authorization code flow: discovery, the token request and the key set.
//
// Invariants: methods block on the network, so they run only in `WorkQueue.provider`. No lock is held during a
// request. Tokens that no known key has signed trigger at most `refreshesMax` refreshes per `refreshInterval`.
// Not here: HTTP itself (the node supplies `send`), validating claims (IDToken).

import Support
import Synchronization
import Wire

/// The exchange's registration at one provider.
public struct OpenIDRegistration: Sendable {
  /// The path of the redirect URI, relative to `HTTPRequest.castlePrefix`.
  package static let returnPath = "openid/return"

  public let issuer: ProviderURL
  public let clientID: String
  let clientSecret: String
  /// The provider's name on the web page.
  public let label: String
  public let redirectURI: String
  /// The query of the discovery document's URL, including the `?`, or empty.
  public var discoveryQuery = ""

  public init(
    issuer: ProviderURL, clientID: String, clientSecret: String, label: String, site: PublicURL
  ) {
    self.issuer = issuer
    self.clientID = clientID
    self.clientSecret = clientSecret
    self.label = label
    redirectURI = site.origin + HTTPRequest.castlePrefix + Self.returnPath
  }
}

/// An HTTP request to the provider: a POST if it has a form, and otherwise a GET.
public struct ProviderRequest: Sendable {
  public let url: ProviderURL
  public var authorization: String?
  /// The body, of type `application/x-www-form-urlencoded`.
  public var form: String?
}

/// A client of one provider. Thread-safe.
public final class OpenIDClient: Sendable {
  public typealias Send =
    @Sendable (ProviderRequest) -> Result<(status: Int, body: [UInt8]), ProviderFailure>

  /// How long the discovery document and the keys are cached, in microseconds.
  private static let cacheLife: Int64 = 3_600_000_000
  /// The age in seconds from which the provider must ask for credentials again. Some providers ignore a value of 0.
  private static let maxAge: Int64 = 60
  static let refreshInterval: Int64 = 5_000_000
  /// One for each of a node's provider threads, so that concurrent logins all succeed after a key rotation.
  private static let refreshesMax = 4
  /// The delay after a failed discovery. It counts from the request's arrival, so it must exceed the timeout.
  private static let discoveryPause: Int64 = 15_000_000

  private struct Endpoints: Sendable {
    var authorization: ProviderURL
    var token: ProviderURL
    var keys: ProviderURL
    var userInfo: ProviderURL?
    /// The client authentication methods to try, in order.
    var methods: [String]
  }

  private struct Cache {
    var endpoints: Result<Endpoints, ProviderFailure>?
    var endpointsExpire: Int64 = 0
    var keys: [SigningKey] = []
    var keysExpire: Int64 = 0
    var intervalEnds: Int64 = 0
    var refreshes = 0
  }

  public let registration: OpenIDRegistration
  private let send: Send
  private let report: @Sendable (ProviderFailure) -> Void
  private let cache = Mutex(Cache())

  /// - Parameter report: receives each failure, for the log.
  public init(
    _ registration: OpenIDRegistration, send: @escaping Send,
    report: @escaping @Sendable (ProviderFailure) -> Void
  ) {
    self.registration = registration
    self.send = send
    self.report = report
  }

  /// Returns the provider's URL to which the browser goes.
  package func authorizationURL(for attempt: OpenIDAttempt, at time: Int64) throws(UserError)
    -> String
  {
    let url: ProviderURL
    do { url = try endpoints(at: time).authorization } catch { throw reported(error) }
    let query = formEncoded([
      ("response_type", "code"), ("scope", "openid email"), ("client_id", registration.clientID),
      ("redirect_uri", registration.redirectURI), ("state", attempt.state),
      ("nonce", attempt.nonce), ("code_challenge", attempt.challenge),
      ("code_challenge_method", "S256"), ("max_age", String(Self.maxAge)),
    ])
    // Google would otherwise log in its current user without showing a page. Other providers may reject this value.
    let prompt =
      registration.issuer.server.host == "accounts.google.com" ? "&prompt=select_account" : ""
    return url.description + (url.target.contains("?") ? "&" : "?") + query + prompt
  }

  /// Exchanges an authorization code for the user's identity, and returns the verified attempt.
  package func redeem(_ code: String, for attempt: OpenIDAttempt, at time: Int64) throws(UserError)
    -> OpenIDAttempt
  {
    do throws(ProviderFailure) {
      let endpoints = try endpoints(at: time)
      let tokens = try requestTokens(code, attempt, endpoints)
      let token = try IDToken(tokens["id_token"]?.text ?? "")
      try checkSignature(of: token, endpoints, at: time)
      var identity = try token.identity(
        issuer: registration.issuer, client: registration.clientID, nonce: attempt.nonce, at: time)
      if !identity.isEmailVerified, let url = endpoints.userInfo,
        let access = tokens["access_token"]?.text
      {
        addEmail(to: &identity, from: url, accessToken: access)
      }
      var verified = attempt
      verified.identity = identity
      verified.authenticatedAt = token.authenticationTime(
        from: attempt.startedAt - Self.maxAge * 1_000_000, at: time)
      return verified
    } catch {
      throw reported(error)
    }
  }

  private func reported(_ failure: ProviderFailure) -> UserError {
    report(failure)
    if case .rejected = failure { return .openID(.rejected) }
    return .openID(.unavailable)
  }

  private func fetch(_ request: ProviderRequest) throws(ProviderFailure) -> JSONValue {
    let (status, body) = try send(request).get()
    guard status == 200 else { throw .unavailable("\(request.url) returned HTTP \(status)") }
    guard let json = try? JSONValue.parse(body) else {
      throw .unavailable("\(request.url) did not return JSON")
    }
    return json
  }

  // MARK: Discovery

  private func endpoints(at time: Int64) throws(ProviderFailure) -> Endpoints {
    if let cached = cache.withLock({ time < $0.endpointsExpire ? $0.endpoints : nil }) {
      return try cached.get()
    }
    var (result, life): (Result<Endpoints, ProviderFailure>, Int64)
    do throws(ProviderFailure) {
      (result, life) = (.success(try discover()), Self.cacheLife)
    } catch {
      // Anonymous requests trigger discovery, so a failure is cached briefly too.
      (result, life) = (.failure(error), Self.discoveryPause)
      if case .success(let known) = cache.withLock({ $0.endpoints }) {
        report(error)
        result = .success(known)
      }
    }
    cache.withLock { ($0.endpoints, $0.endpointsExpire) = (result, time + life) }
    return try result.get()
  }

  private func discover() throws(ProviderFailure) -> Endpoints {
    let issuer = registration.issuer
    guard
      let url = ProviderURL(
        issuer.description + ProviderURL.discoveryPath + registration.discoveryQuery)
    else {
      throw .unavailable("\(issuer) is not an issuer URL")
    }
    let document = try fetch(ProviderRequest(url: url))
    guard issuer.isNamed(by: document["issuer"]?.text ?? "") else {
      throw .unavailable(
        "\(url) names the issuer \(quoted(document["issuer"])); set --oidc-issuer to that URL")
    }
    func endpoint(_ name: String) throws(ProviderFailure) -> ProviderURL {
      // A remote provider must not direct requests to this machine.
      guard let found = document[name]?.text.flatMap({ ProviderURL($0) }),
        issuer.isLoopback || !found.isLoopback
      else { throw .unavailable("\(url): \(name) is \(quoted(document[name])), not an HTTPS URL") }
      return found
    }
    let offered = document["token_endpoint_auth_methods_supported"]?.elements
    let methods = ["client_secret_basic", "client_secret_post"].filter {
      offered?.contains(.string($0)) ?? true
    }
    guard !methods.isEmpty else {
      throw .unavailable("\(url) offers neither client_secret_basic nor client_secret_post")
    }
    return try Endpoints(
      authorization: endpoint("authorization_endpoint"), token: endpoint("token_endpoint"),
      keys: endpoint("jwks_uri"), userInfo: try? endpoint("userinfo_endpoint"), methods: methods)
  }

  // MARK: Tokens

  private func requestTokens(
    _ code: String, _ attempt: OpenIDAttempt, _ endpoints: Endpoints
  ) throws(ProviderFailure) -> JSONValue {
    let (id, secret) = (registration.clientID, registration.clientSecret)
    // Discovery lists the provider's methods, but a client may be registered for only one of them.
    for method in endpoints.methods {
      var request = ProviderRequest(url: endpoints.token)
      var fields = [
        ("grant_type", "authorization_code"), ("code", code),
        ("redirect_uri", registration.redirectURI), ("code_verifier", attempt.verifier),
      ]
      if method == "client_secret_basic" {
        let pair = percentEncoded(component: id.utf8) + ":" + percentEncoded(component: secret.utf8)
        request.authorization = "Basic " + Base64.encode(Array(pair.utf8))
      } else {
        fields += [("client_id", id), ("client_secret", secret)]
      }
      request.form = formEncoded(fields)
      let (status, body) = try send(request).get()
      let json = (try? JSONValue.parse(body)) ?? .null
      if status == 200 { return json }
      let error = json["error"]
      if status == 401 || error == .string("invalid_client")
        || error == .string("unauthorized_client")
      {
        continue
      }
      let reason = "\(endpoints.token) returned HTTP \(status) with the error \(quoted(error))"
      throw status == 400 || status == 403 ? .rejected(reason) : .unavailable(reason)
    }
    throw .unavailable(
      "\(endpoints.token) rejected the client; check --oidc-client-id and --oidc-client-secret-file"
    )
  }

  private func checkSignature(
    of token: IDToken, _ endpoints: Endpoints, at time: Int64
  ) throws(ProviderFailure) {
    let cached = cache.withLock { time < $0.keysExpire ? $0.keys : nil }
    if cached?.contains(where: { $0.hasSigned(token) }) == true { return }
    let failure = ProviderFailure.rejected("no key at \(endpoints.keys) has signed the ID token")
    if cached != nil {
      // The provider may have rotated its keys.
      let isDue = cache.withLock { cache in
        if time >= cache.intervalEnds {
          (cache.intervalEnds, cache.refreshes) = (time + Self.refreshInterval, 0)
        }
        cache.refreshes += 1
        return cache.refreshes <= Self.refreshesMax
      }
      guard isDue else { throw failure }
    }
    let keys = SigningKey.all(in: try fetch(ProviderRequest(url: endpoints.keys)))
    cache.withLock { ($0.keys, $0.keysExpire) = (keys, time + Self.cacheLife) }
    guard keys.contains(where: { $0.hasSigned(token) }) else { throw failure }
  }

  /// Asks the UserInfo endpoint for an address that the ID token omits. Only a sign-up needs one, so a failure does
  /// not stop the login.
  private func addEmail(
    to identity: inout ProviderIdentity, from url: ProviderURL, accessToken: String
  ) {
    do throws(ProviderFailure) {
      // A line break would add headers to the request.
      guard accessToken.utf8.allSatisfy({ $0 >= 0x20 }) else {
        throw .rejected("the access token for \(url) has a control character; check the provider")
      }
      let claims = try fetch(ProviderRequest(url: url, authorization: "Bearer \(accessToken)"))
      if claims["sub"]?.text == identity.subject { identity.readEmail(claims) }
    } catch {
      report(error)
    }
  }
}
