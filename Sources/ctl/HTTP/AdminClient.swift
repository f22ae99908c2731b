// AdminClient: calls the admin API, failing over between nodes.
//
// Invariants:
//   * a call that may have been executed is retried only if it is idempotent
//   * all retries of a change carry the same idempotency key, so they get the first attempt's response
//   * no change is sent if the URLs belong to different exchanges
//   * admin traffic never uses a proxy, regardless of the environment
// Not here: the transport (HTTPClientRequest), interpreting responses (Commands).

import Glibc
import Remote
import Support
import Wire

/// A client for a cluster's admin ports.
struct AdminClient {
  var urls: [NodeURL]
  var token: String
  /// The timeout of each attempt.
  var seconds: Double
  /// A PEM file of trusted certificate authorities, or `nil` for the system's.
  let caFile: String?
  /// The authenticator code, for calls that require one.
  var code: String?
  /// Sends one request. Tests substitute their own.
  var transport: (HTTPClientRequest) -> Result<HTTPClientResponse, HTTPClientError> = {
    $0.runAsAdmin()
  }

  /// A request to the admin API.
  struct Call {
    var method: String
    var path: String
    var body: [UInt8] = []
    /// Whether the call may be retried on another node after an unknown outcome.
    var isIdempotent = true
    /// The `Idempotency-Key`, which `rawResponse` sets for each change.
    fileprivate(set) var key: String?
    /// Whether an earlier attempt may have been executed. If not, a node that cannot serve can say "not executed".
    fileprivate(set) var mayHaveRun = false

    static func get(_ path: String) -> Call { Call(method: "GET", path: "/admin/v1/" + path) }

    static func post(
      _ path: String, isIdempotent: Bool = true, _ write: (inout JSONWriter) -> Void
    ) -> Call {
      var writer = JSONWriter()
      writer.object(write)
      return Call(
        method: "POST", path: "/admin/v1/" + path, body: writer.bytes, isIdempotent: isIdempotent)
    }
  }

  /// Returns a copy of this client that uses other URLs.
  func withURLs(_ urls: [NodeURL]) -> AdminClient {
    var client = self
    client.urls = urls
    return client
  }

  /// The connect timeout for checking which exchange a node belongs to.
  private static let pollConnectSeconds = 1.0

  /// Returns the reachable URLs, or throws if they belong to different exchanges. This costs one
  /// status request per node, plus the connect timeout for each node that drops packets.
  func urlsForChange() throws(CtlFailure) -> [NodeURL] {
    guard urls.count > 1 else { return urls }
    let poll = StatusPoll(self, connecting: Self.pollConnectSeconds)
    if let mismatch = poll.mismatch {
      throw CtlFailure("\(mismatch), so nothing was sent; use the URLs of one exchange")
    }
    return poll.reached.isEmpty ? urls : poll.reached
  }

  /// Returns the JSON response of the first node that can serve the call.
  func send(_ call: Call) throws(CtlFailure) -> JSONValue {
    let (response, url) = try rawResponse(call)
    return try json(response, url)
  }

  /// Returns the raw response and the node that sent it. Prompts for an authenticator code if one
  /// is required.
  func rawResponse(_ call: Call) throws(CtlFailure) -> (HTTPClientResponse, NodeURL) {
    var (client, call) = (self, call)
    if call.method == "POST" { call.key = Random.alphanumeric(22) }
    while true {
      do throws(CtlFailure) {
        return try client.sendOnce(call)
      } catch {
        let takesCode = error.errorCode == "code" || error.errorCode == "used"
        guard takesCode, !token.isEmpty else { throw error }
        guard Terminal.isInteractive else {
          throw CtlFailure("\(error) (--code)", errorCode: error.errorCode)
        }
        if error.errorCode == "used" { printError("\(error)\n") }
        client.code = try Terminal.prompt("Authenticator code")
      }
    }
  }

  private func sendOnce(_ call: Call) throws(CtlFailure) -> (HTTPClientResponse, NodeURL) {
    var unreachable: [String] = []
    var rejected: CtlFailure?
    var call = call
    for url in call.method == "GET" ? urls : try urlsForChange() {
      switch attempt(call, at: url) {
      case .success(let response) where (200..<300).contains(response.status):
        return (response, url)
      case .success(let response):
        let rejection = failure(response, url)
        // Another node may still have the entries that this one has compacted away.
        let isElsewhere = response.status == 503 || rejection.errorCode == "cut"
        guard isElsewhere || (response.status == 504 && call.isIdempotent) else { throw rejection }
        rejected = rejection
        call.mayHaveRun = call.mayHaveRun || response.status == 504
      case .failure(let error):
        guard !error.wasSent || call.isIdempotent else {
          throw CtlFailure("\(error): \(Self.unknownOutcome)")
        }
        unreachable.append(error.description)
        call.mayHaveRun = call.mayHaveRun || error.wasSent
      }
    }
    let last =
      rejected
      ?? CtlFailure(
        "no node could be reached (\(unreachable.joined(separator: "; ")))",
        code: ExitStatus.unreachable)
    // The last node's error says nothing about an earlier attempt.
    guard call.mayHaveRun, call.method == "POST" else { throw last }
    throw CtlFailure(
      "\(Self.unknownOutcome) (last error: \(last))", code: last.code, errorCode: last.errorCode,
      isTransient: last.isTransient)
  }

  private static let unknownOutcome = "the outcome is unknown; check the result before retrying"

  /// Returns the JSON response of one node, or the error.
  func query(
    _ call: Call, at url: NodeURL, connecting: Double = HTTPClientRequest.connectSecondsMax
  ) -> Result<JSONValue, CtlFailure> {
    switch attempt(call, at: url, connecting: connecting) {
    case .failure(let error):
      return .failure(CtlFailure(error.description, code: ExitStatus.unreachable))
    case .success(let response):
      guard (200..<300).contains(response.status) else {
        return .failure(failure(response, url))
      }
      do throws(CtlFailure) {
        return .success(try json(response, url))
      } catch {
        return .failure(error)
      }
    }
  }

  /// Returns the raw response body of one node, or the error.
  func body(_ call: Call, at url: NodeURL) -> Result<[UInt8], CtlFailure> {
    switch attempt(call, at: url) {
    case .failure(let error):
      .failure(CtlFailure(error.description, code: ExitStatus.unreachable))
    case .success(let response):
      (200..<300).contains(response.status)
        ? .success(response.body) : .failure(failure(response, url))
    }
  }

  private func attempt(
    _ call: Call, at url: NodeURL, connecting: Double = HTTPClientRequest.connectSecondsMax
  ) -> Result<HTTPClientResponse, HTTPClientError> {
    var request = HTTPClientRequest(call.method, url, target: call.path, seconds: seconds)
    request.connectSeconds = connecting
    request.caFile = caFile
    request.headers = [("User-Agent", "exctl/" + ProductVersion.current)]
    if !token.isEmpty { request.headers.append(("Authorization", "Bearer \(token)")) }
    if call.method == "POST" {
      if let code { request.headers.append(("X-Castle-Code", Self.plain(code))) }
      if let key = call.key { request.headers.append(("Idempotency-Key", key)) }
      if !call.mayHaveRun { request.headers.append(("X-Castle-First-Attempt", "1")) }
      request.headers.append(("Content-Type", "application/json"))
      request.body = call.body
    }
    // On a new connection, a node that is down is known not to have received the change.
    request.reusesConnection = call.method == "GET"
    return transport(request)
  }

  /// Removes control characters, which could end a header line.
  private static func plain(_ text: String) -> String {
    String(text.unicodeScalars.filter { $0.value >= 0x20 && $0.value != 0x7F }.map(Character.init))
  }

  private func json(_ response: HTTPClientResponse, _ url: NodeURL) throws(CtlFailure) -> JSONValue
  {
    do throws(JSONValue.Failure) {
      return try JSONValue.parse(response.body, bytesMax: response.body.count)
    } catch {
      throw CtlFailure("\(url): the response is not JSON: \(error.reason)")
    }
  }

  private func failure(_ response: HTTPClientResponse, _ url: NodeURL) -> CtlFailure {
    let json = try? JSONValue.parse(response.body)
    // Every 404 of the admin port has an "error" field.
    if response.status == 404, json?["error"] == nil {
      return CtlFailure(
        "\(url) is not an admin port (HTTP status 404); it may be the client port: "
          + "use the node's admin-listen address (port 7081 by default)")
    }
    return CtlFailure(
      json?["error"]?.text ?? json?["msg"]?.text
        ?? "\(url): unexpected HTTP status \(response.status)",
      errorCode: json?["code"]?.text, isTransient: response.status >= 502)
  }
}
