// CastleClient: calls Castle's admin API, failing over between nodes.
//
// Invariants: every request is idempotent, so it is repeated on the next node; a node receives a
// request only after it has shown the `exchangeId` of this round, so a restored cluster behind one
// of the URLs is never mistaken for the original.
// Not here: the routes (CastleClient+Routes), the lease (CastleClient+Lease).

import Remote
import Support

/// A client for the admin ports of one cluster.
final class CastleClient {
  private static let seconds = 15.0
  /// The oldest behaviour version at which a node of this release serves.
  private static let behaviourMin: Int64 = 23
  /// The behaviour version from which Castle has unassigned items.
  private static let itemsVersion: Int64 = 24

  let settings: CommonSettings
  /// Sends one request. Tests substitute their own.
  var transport: (HTTPClientRequest) -> Result<HTTPClientResponse, HTTPClientError> = {
    $0.runAsAdmin()
  }
  private let token: String
  /// The URLs, starting with the one that responded last.
  private var urls: [NodeURL]
  private(set) var exchange: String?
  /// The node that is known to belong to `exchange`.
  private var verified: NodeURL?
  var lease = Lease()
  private(set) var hasUnassignedItems = false
  /// The smallest amount of each asset that Castle can store.
  var smallestAmounts: [String: Units] = [:]

  init(_ settings: CommonSettings, token: String) {
    (self.settings, self.token, urls) = (settings, token, settings.adminURLs)
  }

  /// Chooses the cluster for the following requests, and returns its `exchangeId`. That is
  /// `preferred` if a node belongs to it. Otherwise all ready nodes must agree.
  func connect(preferring preferred: String?) throws -> String {
    (exchange, verified) = (nil, nil)
    var (found, errors): ([(url: NodeURL, id: String)], [String]) = ([], [])
    for url in urls {
      do {
        let id = try identify(url)
        found = id == preferred ? [(url, id)] : found + [(url, id)]
        if id == preferred { break }
      } catch {
        errors.append("\(error)")
      }
    }
    guard let first = found.first else { throw unavailable(errors) }
    guard found.allSatisfy({ $0.id == first.id }) else {
      throw CustodyError(
        "admin-urls lead to different exchanges; list the nodes of one cluster", .paused(.castle))
    }
    exchange = first.id
    use(first.url)
    return first.id
  }

  func get(_ path: String, _ query: [(String, String)] = []) throws -> JSONValue {
    try renewLease()
    return try send(query.isEmpty ? path : path + "?" + formEncoded(query), body: nil)
  }

  @discardableResult
  func post(_ path: String, _ body: KeyValuePairs<String, JSONValue>) throws -> JSONValue {
    try post(path, .fields(body))
  }

  @discardableResult
  func post(_ path: String, _ body: JSONValue) throws -> JSONValue {
    try renewLease()
    return try send(path + leaseQuery, body: body)
  }

  func send(_ path: String, body: JSONValue?) throws -> JSONValue {
    var errors: [String] = []
    for url in urls {
      do {
        guard try url == verified || identify(url) == exchange else {
          throw CustodyError("\(url) belongs to a different exchange")
        }
        use(url)
        return try request(url, path, body: body)
      } catch let error as CustodyError where error.kind == .failed {
        verified = nil
        errors.append(error.description)
      }
    }
    throw unavailable(errors)
  }

  private func use(_ url: NodeURL) {
    verified = url
    urls = [url] + urls.filter { $0 != url }
  }

  private func unavailable(_ errors: [String]) -> CustodyError {
    var seen: Set<String> = []
    let reasons = errors.filter { seen.insert($0).inserted }.joined(separator: "; ")
    return CustodyError("no Castle node can serve: \(reasons)", .paused(.castle))
  }

  /// Returns the `exchangeId` of a node that is ready.
  private func identify(_ url: NodeURL) throws -> String {
    let status: JSONValue
    do {
      status = try request(url, "status", body: nil)
    } catch let error as CustodyError where error.kind == .rejected(status: 404) {
      throw CustodyError("\(url) is not an admin port")
    }
    guard status.isTrue("ready"), let id = status["exchangeId"]?.text else {
      throw CustodyError("\(url) is not ready")
    }
    let version = try status.int(at: "level")
    guard version >= Self.behaviourMin else {
      throw CustodyError(
        "the cluster has behaviour version \(version), but excustody needs \(Self.behaviourMin); upgrade the nodes to "
          + "\(ProductVersion.current), or run 'exctl settings behaviour \(Self.behaviourMin)'")
    }
    hasUnassignedItems = version >= Self.itemsVersion
    return id
  }

  /// Sends one request. An error of kind `failed` means that another node may succeed.
  private func request(_ url: NodeURL, _ path: String, body: JSONValue?) throws -> JSONValue {
    var request = HTTPClientRequest(
      body == nil ? "GET" : "POST", url, target: "/admin/v1/" + path, seconds: Self.seconds)
    request.caFile = settings.adminCAFile
    request.caSetting = "admin-ca-file"
    request.headers = [
      ("User-Agent", "excustody/" + ProductVersion.current), ("Authorization", "Bearer \(token)"),
    ]
    if let body {
      request.headers.append(("Content-Type", "application/json"))
      request.body = body.encoded
    }
    let response = try transport(request).mapError { CustodyError($0.description) }.get()
    let json = try? JSONValue.parse(response.body, bytesMax: response.body.count)
    if response.status == 200, let json { return json }
    let reason = json?["error"]?.text ?? "unexpected HTTP status \(response.status)"
    switch response.status {
    case 403 where json?["code"]?.text == "tls": throw CustodyError("\(url): \(reason)")
    case 401, 403:
      throw CustodyError(
        "Castle rejected the token in \(settings.adminTokenFile): \(reason)", .paused(.castle))
    case 409 where json?["code"]?.text == "lease":
      lease.grant = nil
      throw CustodyError(reason, .paused(.standby))
    case 202, 400, 404, 409:
      let route = path.prefix { $0 != "?" }
      throw CustodyError("Castle rejected \(route): \(reason)", .rejected(status: response.status))
    default: throw CustodyError("\(url): \(reason)")
    }
  }
}
