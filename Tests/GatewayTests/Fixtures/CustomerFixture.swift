// CustomerFixture: a fixture with the `/castle/v1/` API, the real engine and simulated browsers.

import Market
import Schema
import Support
import Testing
import Wire

@testable import BinanceAPI
@testable import CustomerAPI
@testable import Gateway

/// A simulated browser with its cookies and IP address.
final class TestBrowser {
  var cookies: [String: String] = [:]
  var csrf = "none"
  var address = "203.0.113.7"
  var idempotencyKey: String?
  var languages: String?
  var program = "Test/1"

  var headers: BrowserHeaders {
    BrowserHeaders(
      cookies: [
        cookies.sorted { $0.key < $1.key }.map { "\($0.key)=\($0.value)" }.joined(separator: "; ")
      ],
      csrf: csrf, origin: "http://127.0.0.1:8081", host: "127.0.0.1:8081",
      fetchSite: "same-origin", idempotencyKey: idempotencyKey, program: program)
  }

  func take(_ response: Response) {
    for (name, value) in response.headers where name == "Set-Cookie" {
      let pair = value.prefix { $0 != ";" }.split(separator: "=", maxSplits: 1)
      cookies[String(pair[0])] = pair.count == 2 ? String(pair[1]) : nil
    }
    if let token = response.json["csrf"]?.text { csrf = token }
  }
}

final class CustomerFixture {
  static let password = "correct horse, 7 batteries"
  static let site = PublicURL("https://castle.example")!

  let venue: Venue
  let vault = LoginSecretsTests.vault
  private(set) var composer: MailComposer
  private let api: CustomerService
  private let trading: RESTAPI
  var limiter = RateLimiter(
    settings: GatewaySettings(weightPerMinute: 1 << 40, rawRequestsPer5Minutes: 1 << 40))
  /// Limits attempts per IP address.
  var loginAttempts = RateLimiter(settings: GatewaySettings(weightPerMinute: 1 << 40))

  /// - Parameter mails: whether there is a mail server.
  init(
    mails: Bool = false, quota: Int = MailQuota.standard, openID: OpenIDClient? = nil,
    version: UInt32 = Behaviour.newest
  ) throws {
    venue = try Venue(version: version)
    var settings = GatewaySettings()
    settings.login = .loopback
    settings.relyingParty = RelyingParty(id: "localhost", name: "Castle")
    settings.translations = .builtIn
    composer = MailComposer(venue: "Castle", site: Self.site, vault: vault, translations: .builtIn)
    composer.quota = MailQuota(perDay: quota)
    api = try #require(
      CustomerService(
        LoginFlow(vault: vault), settings: settings, venue: "castle",
        composer: mails ? composer : nil,
        openID: openID))
    trading = RESTAPI(settings: settings)
  }

  var directory: Directory { venue.model.catalog.directory }

  /// Sends JSON and stores the response's cookies in the browser.
  @discardableResult
  func send(
    _ method: String, _ path: String, _ body: String = "", query: String = "",
    by browser: TestBrowser, passkey: String? = nil, isRetry: Bool = true, catalog: Catalog? = nil
  ) -> Response {
    var request = HTTPRequest(
      method: method, path: "/castle/v1/" + path, query: Array(query.utf8), body: Array(body.utf8),
      address: ClientAddress(browser.address))
    request.browser = browser.headers
    request.browser?.passkey = passkey
    request.browser?.languages = browser.languages
    let response = venue.finish(
      api.handle(
        request, catalog: catalog ?? venue.model.catalog, secrets: venue.secrets, time: venue.time,
        limiter: limiter, loginAttempts: loginAttempts, isRetry: isRetry))
    #expect(HTTPResponse(response).header("Cache-Control") == "no-store")
    browser.take(response)
    return response
  }

  /// Sends a trading API request with the browser's cookie.
  func trade(
    _ method: String, _ path: String, _ query: String = "", by browser: TestBrowser,
    _ change: (inout BrowserHeaders) -> Void = { _ in }
  ) -> Response {
    var request = HTTPRequest(
      method: method, path: path, query: Array(query.utf8),
      address: ClientAddress(browser.address))
    var headers = browser.headers
    change(&headers)
    request.browser = headers
    return venue.finish(
      trading.handle(
        request, catalog: venue.model.catalog, secrets: venue.secrets, time: venue.time,
        limiter: limiter, isRetry: true))
  }

  /// Invites a user as an operator would, and returns the link's token.
  func invite(
    _ name: String, _ owner: AddUser.Owner = .newAccount, state: User.State = .invited,
    roles: Roles = []
  ) throws -> String {
    let name = try #require(LoginName(name))
    let (seal, key) = PersonalDataCipher.generate(vault)
    try venue.administer(
      .users(
        .addUser(
          AddUser(
            owner: owner, state: state, roles: roles, level: 0, name: vault.hash(of: name),
            secrets: UserSecrets(key: key), profile: seal.seal(Profile(login: name.text))))))
    return try token(.invitation, name.text)
  }

  func token(_ purpose: Link.Purpose, _ name: String) throws -> String {
    Link(purpose, for: try user(name), at: venue.time).token(vault)
  }

  func user(_ name: String) throws -> User {
    let name = try #require(LoginName(name))
    return try #require(vault.user(named: name, in: directory))
  }

  /// Creates a customer and returns their logged-in browser.
  func customer(_ name: String, _ owner: AddUser.Owner = .newAccount) throws -> TestBrowser {
    let browser = TestBrowser()
    let token = try invite(name, owner)
    let response = send(
      "POST", "signup/confirm", #"{"token":"\#(token)","password":"\#(Self.password)"}"#,
      by: browser)
    try #require(response.status == 200, "\(response.text)")
    return browser
  }

  func login(
    _ name: String, _ password: String = password, code: String? = nil, by browser: TestBrowser
  ) -> Response {
    let code = code.map { #","code":"\#($0)""# } ?? ""
    return send(
      "POST", "login", #"{"name":"\#(name)","password":"\#(password)"\#(code)}"#, by: browser)
  }

  /// Enables the second factor and returns it with its recovery codes.
  func addFactor(_ browser: TestBrowser) throws -> (factor: Factor, codes: [String]) {
    let begun = send("POST", "factor", #"{"password":"\#(Self.password)"}"#, by: browser)
    let setup = try #require(begun.json["setup"]?.text, "\(begun.text)")
    let factor = Factor(secret: try #require(begun.json["secret"]?.text))
    let done = send(
      "POST", "factor/confirm",
      #"{"setup":"\#(setup)","code":"\#(factor.code(at: venue.time))"}"#, by: browser)
    let codes = try #require(done.json["recoveryCodes"]?.elements, "\(done.text)")
    advance(60)
    return (factor, codes.compactMap(\.text))
  }

  /// Sets the sign-up policy.
  func open(_ signUp: UserPolicy.SignUp) throws {
    var policy = UserPolicy.standard
    policy.signUp = signUp
    try venue.administer(.users(.setPolicy(policy)))
  }

  /// Returns the token in the last email, which must be addressed to `name`.
  func mailed(_ name: String, _ word: String) throws -> String {
    let mail = try #require(venue.mails.last)
    #expect(mail.to == name)
    let start = "https://castle.example/#\(word)="
    let line = mail.text.split(separator: "\n").first { $0.hasPrefix(start) }
    return String(try #require(line, "\(mail.text)").dropFirst(start.count))
  }

  /// Advances the clock by `seconds`.
  func advance(_ seconds: Int64) { venue.time += seconds * 1_000_000 }
}

/// An authenticator app, set up from the displayed secret.
struct Factor {
  private let totp: TOTP

  init(secret: String) {
    var (bytes, bits, count): ([UInt8], UInt32, Int) = ([], 0, 0)
    for letter in secret.utf8 {
      bits = bits << 5 | UInt32(letter >= 0x41 ? letter - 0x41 : letter - 0x32 + 26)
      count += 5
      if count >= 8 {
        count -= 8
        bytes.append(UInt8(truncatingIfNeeded: bits >> UInt32(count)))
      }
    }
    totp = TOTP(secret: bytes)
  }

  func code(at time: Int64) -> String {
    let digits = String(totp.code(of: time / 30_000_000))
    return String(repeating: "0", count: 6 - digits.count) + digits
  }
}

extension Response {
  var json: JSONValue { (try? JSONValue.parse(body)) ?? .null }
  /// The error code, if any.
  var code: String? { json["code"]?.text }
}
