// OpenIDTests: the account rules of logins through an OpenID Connect provider, end to end through the engine.
//
// Not here: other algorithms, invalid claims and network failures (Tests/Cluster/test_openid.py).

import COpenSSL
import Schema
import Support
import Synchronization
import Testing
import Wire

@testable import CustomerAPI
@testable import Gateway

/// A provider that returns the authorization code as the ID token, so that each test writes its own tokens.
private enum EchoProvider {
  static let issuer = "https://accounts.google.com"
  /// The address of an RSA key. Pointers are not Sendable.
  private static let key: Int = {
    let context = EVP_PKEY_CTX_new_id(EVP_PKEY_RSA, nil)
    defer { EVP_PKEY_CTX_free(context) }
    var key: OpaquePointer?
    precondition(EVP_PKEY_keygen_init(context) == 1 && EVP_PKEY_keygen(context, &key) == 1)
    return Int(bitPattern: key)
  }()

  static func token(_ claims: String) -> String {
    let text = [#"{"alg":"RS256"}"#, claims].map { Base64URL.encode(Array($0.utf8)) }
      .joined(separator: ".")
    let context = EVP_MD_CTX_new()
    defer { EVP_MD_CTX_free(context) }
    var (signature, count) = ([UInt8](repeating: 0, count: 256), 256)
    EVP_DigestSignInit(context, nil, EVP_sha256(), nil, OpaquePointer(bitPattern: key))
    EVP_DigestSign(context, &signature, &count, Array(text.utf8), text.utf8.count)
    return text + "." + Base64URL.encode(signature)
  }

  static func respond(to request: ProviderRequest) -> String {
    if let form = request.form { return #"{"id_token":"\#(field("code", in: form))"}"# }
    guard request.url.target == "/keys" else {
      return """
        {"issuer":"\(issuer)","authorization_endpoint":"\(issuer)/a","token_endpoint":"\(issuer)/t",
        "jwks_uri":"\(issuer)/keys"}
        """
    }
    var der = [UInt8](repeating: 0, count: 294)
    der.withUnsafeMutableBufferPointer {
      var start = $0.baseAddress
      i2d_PUBKEY(OpaquePointer(bitPattern: key), &start)
    }
    return #"{"keys":[{"kty":"RSA","e":"AQAB","n":"\#(Base64URL.encode(Array(der[33..<289])))"}]}"#
  }

  static func field(_ name: String, in query: String) -> String {
    let pair = query.split(separator: "&").first { $0.hasPrefix(name + "=") }
    return String(pair?.dropFirst(name.count + 1) ?? "")
  }
}

@Suite struct OpenIDTests {
  private static let password = #"{"password":"\#(CustomerFixture.password)"}"#
  let customers: CustomerFixture

  init() throws {
    customers = try Self.fixture()
    try customers.open(.open)
  }

  private static func registration() throws -> OpenIDRegistration {
    OpenIDRegistration(
      issuer: try #require(ProviderURL(issuer: EchoProvider.issuer)), clientID: "c",
      clientSecret: "s", label: "Google", site: CustomerFixture.site)
  }

  private static func fixture() throws -> CustomerFixture {
    let client = OpenIDClient(
      try registration(),
      send: { .success((status: 200, body: Array(EchoProvider.respond(to: $0).utf8))) },
      report: { _ in })
    return try CustomerFixture(mails: true, openID: client)
  }

  /// Starts an attempt, and returns the provider's state and code.
  private func visit(
    _ subject: String, by browser: TestBrowser, start: String = "openid/start",
    isVerified: Bool = true, age: Int64? = 0
  ) -> (state: String, code: String) {
    customers.advance(1)
    let url = customers.send("POST", start, by: browser).json["url"]?.text ?? ""
    let now = customers.venue.time / 1_000_000
    #expect(EchoProvider.field("max_age", in: url) == "60")
    let authentication = age.map { #""auth_time":\#(now - $0),"# } ?? ""
    // Google sometimes omits the issuer's scheme.
    let claims = """
      {"iss":"accounts.google.com","aud":"c","azp":"c","sub":"\(subject)","iat":\(now),"exp":\(now + 3600),
      "nonce":"\(EchoProvider.field("nonce", in: url))","email":"\(subject)@example.com",
      \(authentication)"email_verified":\(isVerified)}
      """
    return (EchoProvider.field("state", in: url), EchoProvider.token(claims))
  }

  private func callback(_ state: String, _ code: String, by browser: TestBrowser) -> Response {
    customers.send(
      "POST", "openid/callback", #"{"state":"\#(state)","code":"\#(code)"}"#, by: browser)
  }

  private func verified(
    _ subject: String, by browser: TestBrowser = TestBrowser(), start: String = "openid/start",
    isVerified: Bool = true, age: Int64? = 0
  ) throws -> TestBrowser {
    let (state, code) = visit(subject, by: browser, start: start, isVerified: isVerified, age: age)
    let response = callback(state, code, by: browser)
    try #require(response.status == 200, "\(response.text)")
    return browser
  }

  /// Sends a POST and returns its error code.
  private func post(_ path: String, _ body: String = "", by browser: TestBrowser) -> String? {
    customers.send("POST", path, body, by: browser).code
  }

  private func linkedCustomer() throws -> TestBrowser {
    let ada = try customers.customer("ada@example.com")
    _ = try verified("ada", by: ada, start: "openid/link/start")
    try #require(post("openid/link", Self.password, by: ada) == nil)
    return ada
  }

  @Test func `the venue names its provider`() {
    #expect(customers.send("GET", "venue", by: TestBrowser()).json["openID"]?.text == "Google")
  }

  @Test func `a response needs its attempt's state and the provider's signature`() {
    let browser = TestBrowser()
    let (state, code) = visit("ada", by: browser)
    #expect(callback("other", code, by: browser).code == "expired")
    let unsigned = code.split(separator: ".").dropLast().joined(separator: ".") + ".AAAA"
    #expect(callback(state, unsigned, by: browser).code == "token")
    #expect(callback(state, code, by: browser).status == 200)
    customers.advance(600)
    #expect(post("openid/signup", by: browser) == "expired")
  }

  @Test func `a sign-up follows the policy and needs a verified address`() throws {
    #expect(post("openid/signup", by: try verified("ada", isVerified: false)) == "unverified")
    try customers.open(.off)
    #expect(post("openid/login", by: try verified("ada")) == "unavailable")
    #expect(post("openid/signup", by: try verified("ada")) == "unavailable")
    try customers.open(.approval)
    #expect(post("openid/signup", by: try verified("ada")) == nil)
    #expect(try customers.user("ada@example.com").state == .pending)
  }

  @Test func `a closed customer signs up again with the same identity`() throws {
    let ada = try verified("ada")
    #expect(post("openid/signup", by: ada) == nil)
    let first = try customers.user("ada@example.com")
    #expect(customers.send("DELETE", "me", by: ada).status == 200)
    #expect(post("openid/login", by: try verified("ada", by: ada)) == "signup")
    #expect(post("openid/signup", by: ada) == nil)
    let account = customers.send("GET", "me", by: ada).json["account"]
    #expect(account == .number("\(first.account.value + 1)"))
  }

  @Test func `a matching address gives no access, and an unverified one reveals nothing`() throws {
    let ada = try customers.customer("ada@example.com")
    #expect(post("openid/login", by: try verified("ada")) == "exists")
    #expect(post("openid/signup", by: try verified("ada")) == "exists")
    #expect(post("openid/login", by: try verified("ada", isVerified: false)) == "unverified")
    // An attempt that was started for a login cannot link.
    #expect(post("openid/link", Self.password, by: try verified("ada", by: ada)) == "expired")
  }

  @Test func `a link needs the password, and an identity belongs to one account`() throws {
    _ = try linkedCustomer()
    let ben = try customers.customer("ben@example.com")
    _ = try verified("ada", by: ben, start: "openid/link/start")
    #expect(post("openid/login", by: ben) == "expired")
    #expect(post("openid/link", Self.password, by: ben) == "taken")
    _ = try verified("ben", by: ben, start: "openid/link/start")
    #expect(post("openid/link", by: ben) == "password")
    #expect(post("openid/link", #"{"password":"wrong"}"#, by: ben) == "wrong")
    #expect(try customers.user("ada@example.com").heldUntil > customers.venue.time)
  }

  @Test func `wrong codes cause a lockout, and a locked customer cannot log in`() throws {
    let (factor, _) = try customers.addFactor(try linkedCustomer())
    let browser = try verified("ada")
    for _ in 0..<5 { #expect(post("openid/login", #"{"code":"000000"}"#, by: browser) == "wrong") }
    func code() -> String { #"{"code":"\#(factor.code(at: customers.venue.time))"}"# }
    #expect(post("openid/login", code(), by: browser) == "wait")
    #expect(customers.login("ada@example.com", by: TestBrowser()).code == "wait")
    customers.advance(60)
    #expect(post("openid/login", code(), by: browser) == nil)

    #expect(post("openid/signup", by: try verified("ben")) == nil)
    let token = try customers.token(.freeze, "ben@example.com")
    #expect(post("freeze", #"{"token":"\#(token)"}"#, by: TestBrowser()) == nil)
    #expect(post("openid/login", by: try verified("ben")) == "locked")
  }

  @Test func `a stranger's wrong passwords do not block a login that needs no code`() throws {
    for _ in 0..<5 { _ = customers.login("ada@example.com", "wrong", by: TestBrowser()) }
    #expect(customers.login("ada@example.com", "wrong", by: TestBrowser()).code == "wait")
    #expect(post("openid/signup", by: try verified("ada")) == nil)
  }

  @Test func `one visit to the provider counts as one attempt of the IP address`() {
    let counted = CustomerRoute.all.filter { $0.path.hasPrefix("openid/") && $0.isAttempt }
    #expect(counted.map(\.path) == ["openid/callback", "openid/link", "openid/link"])
  }

  @Test func `a customer without a password must log in to confirm a new address`() throws {
    #expect(post("openid/signup", by: try verified("ada")) == nil)
    let link = Link(
      .address, for: try customers.user("ada@example.com"), named: LoginName("new@example.com"),
      at: customers.venue.time)
    let body = #"{"token":"\#(link.token(customers.vault))"}"#
    #expect(post("email/confirm", body, by: TestBrowser()) == "login")
  }

  @Test func `requests for keys and discovery are bounded, and known endpoints outlast a failure`()
    throws
  {
    let provider = Mutex((isUp: false, targets: [String]()))
    let client = OpenIDClient(
      try Self.registration(),
      send: { request in
        provider.withLock { $0.targets.append(request.url.target) }
        guard provider.withLock({ $0.isUp }) else { return .failure(.unavailable("timed out")) }
        return .success((status: 200, body: Array(EchoProvider.respond(to: request).utf8)))
      }, report: { _ in })
    let attempt = OpenIDAttempt(for: .edge, at: 0)
    func url(_ seconds: Int64) -> String? {
      try? client.authorizationURL(for: attempt, at: seconds * 1_000_000)
    }
    let (early, requests) = ([url(0), url(6)], provider.withLock { $0.targets.count })
    #expect(early == [nil, nil] && requests == 1)
    provider.withLock { $0.isUp = true }
    let working = url(15)
    #expect(working?.hasSuffix("&prompt=select_account") == true)
    for _ in 0..<10 {
      _ = try? client.redeem("eyJhbGciOiJSUzI1NiJ9.e30.AAAA", for: attempt, at: 15_000_000)
    }
    // The first request fills the cache, and four more look for a rotated key.
    let fetches = provider.withLock { $0.targets.count { $0 == "/keys" } }
    provider.withLock { $0.isUp = false }
    let later = url(7_200)
    #expect(fetches == 5 && later == working)
  }

  @Test func `a login is fresh from the time at which the provider checked the credentials`() throws
  {
    let ada = try verified("ada", age: 50)
    #expect(post("openid/signup", by: ada) == nil)
    customers.advance(245)
    #expect(post("keys", by: ada) == nil)
    customers.advance(10)
    #expect(post("keys", by: ada) == "fresh")
  }

  @Test(arguments: [nil, 2_700, -2_700, .min / 2] as [Int64?])
  func `an old session at the provider needs an emailed link, which keeps the identity`(age: Int64?)
    throws
  {
    let ada = try verified("ada", age: age)
    #expect(post("openid/signup", by: ada) == nil)
    for path in ["keys", "factor"] { #expect(post(path, by: ada) == "unconfirmed") }
    #expect(post("password", #"{"new":"\#(CustomerFixture.password)"}"#, by: ada) == "unconfirmed")
    #expect(customers.send("GET", "me", by: ada).json["needsPasswordLink"] == .bool(true))
    #expect(customers.send("POST", "password/link", by: ada).status == 202)
    let token = try customers.mailed("ada@example.com", "password")
    let body = #"{"token":"\#(token)","password":"\#(CustomerFixture.password)"}"#
    #expect(post("recover/confirm", body, by: ada) == nil)
    #expect(post("keys", Self.password, by: ada) == nil)
    #expect(post("openid/login", by: try verified("ada", age: age)) == nil)
  }

  @Test func `a login with a second factor is fresh without the provider's confirmation`() throws {
    let ada = try verified("ada")
    #expect(post("openid/signup", by: ada) == nil)
    let (factor, _) = try customers.addFactor(ada)
    func code() -> String {
      customers.advance(30)
      return #""code":"\#(factor.code(at: customers.venue.time))""#
    }
    customers.advance(600)
    let browser = try verified("ada", age: nil)
    #expect(post("openid/login", "{\(code())}", by: browser) == nil)
    #expect(
      post("password", #"{"new":"\#(CustomerFixture.password)",\#(code())}"#, by: browser) == nil)
  }

  @Test func `without a password, sensitive actions need a recent login`() throws {
    let ada = try verified("ada")
    #expect(post("openid/signup", by: ada) == nil)
    #expect(post("keys", by: ada) == nil)
    #expect(customers.send("DELETE", "openid/link", by: ada).code == "state")
    #expect(customers.login("ada@example.com", "", by: TestBrowser()).code == "wrong")
    customers.advance(301)
    let first = #"{"new":"\#(CustomerFixture.password)"}"#
    #expect(post("keys", by: ada) == "fresh" && post("password", first, by: ada) == "fresh")
    #expect(post("openid/login", by: try verified("ada", by: ada)) == nil)
    #expect(post("password", first, by: ada) == nil)
    #expect(post("keys", by: ada) == "password")
    #expect(customers.send("DELETE", "openid/link", Self.password, by: ada).status == 200)
  }

  @Test(arguments: [("plain", ["Bearer plain"]), (#"a\r\nX-Other: b"#, [])])
  func `an access token with a line break is not sent in a header`(token: String, sent: [String])
    throws
  {
    let headers = Mutex<[String]>([])
    let added = #","access_token":"\#(token)","userinfo_endpoint":"\#(EchoProvider.issuer)/u"}"#
    let client = OpenIDClient(
      try Self.registration(),
      send: { request in
        if request.url.target == "/u" {
          headers.withLock { $0.append(request.authorization ?? "") }
        }
        let body = String(EchoProvider.respond(to: request).dropLast()) + added
        return .success((status: 200, body: Array(body.utf8)))
      }, report: { _ in })
    let attempt = OpenIDAttempt(for: .edge, at: 0)
    let claims = """
      {"iss":"\(EchoProvider.issuer)","aud":"c","sub":"ada","iat":0,"exp":60,"nonce":"\(attempt.nonce)"}
      """
    #expect(
      try client.redeem(EchoProvider.token(claims), for: attempt, at: 0).identity?.subject == "ada")
    #expect(headers.withLock { $0 } == sent)
  }
}
