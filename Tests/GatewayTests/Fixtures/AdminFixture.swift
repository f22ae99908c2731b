// AdminFixture: a fixture with the admin API, the real engine and operators who log in.

import Market
import Raft
import Replica
import Schema
import Testing
import Wire

@testable import Admin
@testable import CustomerAPI
@testable import Gateway

final class AdminFixture {
  static let token = "0123456789abcdef-token"
  static let password = "seven tall ships at dawn"

  let venue: Venue
  private(set) var secrets: ClusterSecrets
  var vault: Vault { Vault(secrets) }
  private var api: AdminAPI
  /// The second factors of the operators who have accepted an invitation.
  private var factors: [String: TOTP] = [:]

  /// - Parameter shared: a venue to use instead of a new one.
  init(venue shared: Venue? = nil) throws {
    venue = try shared ?? Venue()
    api = try #require(AdminAPI(token: Array(Self.token.utf8)))
    secrets = LoginSecretsTests.secrets
    start(with: secrets)
  }

  /// Simulates a node restart with the given cluster secrets.
  func start(with secrets: ClusterSecrets) {
    self.secrets = secrets
    api.authenticator = OperatorAuthenticator(
      LoginFlow(vault: vault), venue: "Test", site: "http://exchange")
    api.authenticator?.relyingParty = RelyingParty(id: "localhost", name: "Test")
    api.vault = vault
  }

  /// Lets the node email links.
  func startMail() {
    let composer = MailComposer(
      venue: "Castle", site: CustomerFixture.site, vault: vault, translations: .builtIn)
    api.authenticator?.composer = composer
  }

  /// Handles a request as a node does, repeating it after a read barrier.
  func send(
    _ method: String, _ path: String, _ body: String = "{}", as token: String? = token,
    code: String? = nil, passkey: String? = nil
  ) -> Response {
    let parts = path.split(separator: "?", maxSplits: 1).map(String.init)
    var request = HTTPRequest(
      method: method, path: "/admin/v1/" + parts[0],
      query: Array((parts.dropFirst().first ?? "").utf8),
      body: method == "GET" ? [] : Array(body.utf8), authorization: token.map { "Bearer \($0)" },
      address: ClientAddress("1.2.3.4"))
    request.browser = BrowserHeaders(program: "tests")
    request.browser?.code = code
    request.browser?.passkey = passkey
    var replica = ReplicaStatus(id: NodeID(1), incarnation: 1)
    replica.behaviour = venue.model.catalog.behaviour
    for isRetry in [false, true] {
      let action = api.handle(
        request, catalog: venue.model.catalog,
        secrets: SecretBox(secrets, for: "api secrets"),
        status: NodeStatus(replica), time: venue.time, isRetry: isRetry)
      guard case .exchange(let action) = action else { return Response(status: 1, body: []) }
      let response = venue.finish(action)
      // Status 0 marks a read barrier.
      if response.status != 0 { return response }
    }
    return Response(status: 0, body: [])
  }

  func get(_ path: String, as token: String? = token) -> Response { send("GET", path, as: token) }

  func post(
    _ path: String, _ body: String = "{}", as token: String? = token, code: String? = nil
  ) -> Response { send("POST", path, body, as: token, code: code) }

  /// Returns an operator's next unused authenticator code.
  func code(of name: String) throws -> String {
    venue.time += 30_000_000
    let code = try #require(factors[name]).code(of: venue.time / 30_000_000)
    return String(String(1_000_000 + code).dropFirst())
  }

  /// Invites an operator, accepts the invitation and logs in. Returns the session token.
  func addOperator(_ name: String, _ roles: String, as inviter: String = token, code: String? = nil)
    throws
    -> String
  {
    let roles = roles.split(separator: ",").map { "\"\($0)\"" }.joined(separator: ",")
    let invited = post(
      "people", #"{"name":"\#(name)","roles":[\#(roles)]}"#, as: inviter, code: code)
    try accept(name, try #require(field(invited, "link"), "\(invited.text)"))
    return try login(name)
  }

  func accept(_ name: String, _ link: String) throws {
    let start = #""token":"\#(link)","password":"\#(Self.password)""#
    let shown = post("accept", "{\(start)}", as: nil)
    let setup = try #require(field(shown, "setup"), "\(shown.text)")
    let uri = try #require(field(shown, "uri"))
    let secret = try #require(uri.split(separator: "secret=").last?.split(separator: "&").first)
    #expect(field(shown, "secret") == String(secret))
    factors[name] = TOTP(secret: Self.decoded(secret))
    let done = post(
      "accept", #"{\#(start),"setup":"\#(setup)","code":"\#(try code(of: name))"}"#, as: nil)
    #expect(field(done, "recoveryCodes", "7")?.count == 29, "\(done.text)")
  }

  func login(_ name: String) throws -> String {
    let response = post("login", try entry(name), as: nil)
    return try #require(field(response, "token"), "\(response.text)")
  }

  /// Tries a wrong password on the customer login endpoint.
  func guess(_ name: String) throws -> Response {
    let entry = LoginFlow.Entry(
      name: try #require(LoginName(name)), password: "a wrong password 12", code: nil,
      scope: .customer, device: Device(address: "", program: ""))
    let action = LoginFlow(vault: vault).login(entry, at: venue.time) { _ in Response(body: []) }
    return venue.finish(action)
  }

  func entry(_ name: String) throws -> String {
    #"{"name":"\#(name)","password":"\#(Self.password)","code":"\#(try code(of: name))"}"#
  }

  /// Decodes Base32 (RFC 4648), as an authenticator app does.
  private static func decoded(_ text: Substring) -> [UInt8] {
    let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567")
    var (bytes, bits, count): ([UInt8], Int, Int) = ([], 0, 0)
    for letter in text {
      bits = bits << 5 | (alphabet.firstIndex(of: letter) ?? 0)
      count += 5
      guard count >= 8 else { continue }
      count -= 8
      bytes.append(UInt8(truncatingIfNeeded: bits >> count))
      bits &= (1 << count) - 1
    }
    return bytes
  }
}
