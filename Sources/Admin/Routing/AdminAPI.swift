// AdminAPI: the JSON API on the admin port, under `/admin/v1/`.
//
// Invariants: every route except login requires the admin token or an operator session; errors have
// the form `{"error": "one sentence"}`; sessions and tickets are checked against state at least as
// new as the request, except on status routes.
// Not here: the routes (AdminRoutes); the listener, `/metrics` and `/health` (Node); command
// execution (Engine).

import Banking
import Gateway
import Market
import Schema
import Wire

/// A node's admin API. Every node accepts every request.
public struct AdminAPI: Sendable {
  public static let prefix = "/admin/v1/"
  /// The only route whose body is a file.
  static let uploadRoute = "bank/statements"
  /// The minimum token length, in bytes.
  public static let tokenBytesMin = 16
  /// The timeout of an admin command, in microseconds.
  public static let timeout: Int64 = 10_000_000

  private let tokenHash: [UInt8]
  /// Authenticates operators; `nil` if this node does not support logins.
  public var authenticator: OperatorAuthenticator?
  /// The keys that protect user data; `nil` without a cluster secret.
  public var vault: Vault?

  /// Returns `nil` if the trimmed token is shorter than 16 bytes or is not printable ASCII.
  public init?(token: [UInt8]) {
    let space: Set<UInt8> = [0x20, 0x09, 0x0A, 0x0D]
    let start = token.firstIndex { !space.contains($0) } ?? token.count
    let end = (token.lastIndex { !space.contains($0) } ?? token.count - 1) + 1
    let trimmed = token[start..<max(start, end)]
    guard trimmed.count >= Self.tokenBytesMin, trimmed.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
      return nil
    }
    tokenHash = SHA256.of(trimmed)
  }

  private func isAdminToken(_ token: Substring?) -> Bool {
    token.map { ConstantTime.equal(SHA256.of($0.utf8), tokenHash) } ?? false
  }

  /// Returns the value of the `Authorization` header if it has this lower-case scheme.
  static func credentials(_ request: HTTPRequest, scheme: String) -> Substring? {
    let parts = request.authorization?.split(separator: " ", omittingEmptySubsequences: true) ?? []
    return parts.count == 2 && parts[0].lowercased() == scheme ? parts[1] : nil
  }

  private static func bearer(
    of request: HTTPRequest, _ catalog: Catalog, _ secrets: SecretBox, at time: Int64
  ) -> Substring? {
    credentials(request, scheme: "bearer")
      ?? ConsoleTicket.token(of: request, secrets, at: time, catalog.directory)
  }

  /// Returns the maximum size of an upload, which is 0 for an unknown sender, or `nil` if the request is no upload.
  public func uploadLimit(of head: HTTPRequest, catalog: Catalog, secrets: SecretBox, time: Int64)
    -> Int?
  {
    guard head.method == "POST", head.path == Self.prefix + Self.uploadRoute else { return nil }
    let bearer = Self.bearer(of: head, catalog, secrets, at: time)
    let login = bearer.flatMap { SessionToken($0) }.flatMap {
      authenticator?.login($0, catalog.directory, at: time)
    }
    return isAdminToken(bearer) || login != nil ? BankStatement.bytesMax : 0
  }

  /// Returns the error for an upload that exceeds its `uploadLimit`.
  public static func rejection(ofUpload limit: Int) -> Response {
    guard limit > 0 else {
      return unauthorized("your session has expired or was ended: log in again", code: "login")
    }
    return AdminResponse.error(
      AdminFailure(413, "the file is larger than \(limit >> 20) MiB; download a shorter period"))
  }

  /// Returns the action for a request. `time` is cluster time in microseconds. `isRetry` is true
  /// after a `.barrier`, when the catalog is at least as new as the request.
  public func handle(
    _ request: HTTPRequest, catalog: Catalog, secrets: SecretBox, status: NodeStatus, time: Int64,
    isRetry: Bool = false
  ) -> AdminAction {
    if let authenticator, let action = LoginHandlers.action(request, authenticator, at: time) {
      return .exchange(action)
    }
    var caller = AdminCaller.token
    let bearer = Self.bearer(of: request, catalog, secrets, at: time)
    if !isAdminToken(bearer) {
      guard let authenticator, let token = bearer.flatMap({ SessionToken($0) }) else {
        return .exchange(.respond(Self.unauthorized("the admin token is missing or invalid")))
      }
      guard token.admits(request.address.confirmedIP) else {
        return .exchange(
          .respond(
            Self.unauthorized("this address is not in the token's IP allowlist", code: "address")))
      }
      let login = authenticator.login(token, catalog.directory, at: time)
      // The status route must work without a quorum, so it skips the barrier.
      let isPlain = request.method == "GET" && request.path == Self.prefix + "status"
      if !isRetry, login == nil || !isPlain {
        return .exchange(
          ConsoleTicket.isPolling(request) ? .barrier : authenticator.refresh(login, at: time))
      }
      guard let login else {
        return .exchange(
          .respond(
            Self.unauthorized("your session has expired or was ended: log in again", code: "login"))
        )
      }
      caller = .user(login)
    } else if !isRetry, ConsoleTicket.key(of: request) != nil, !ConsoleTicket.skipsBarrier(request)
    {
      // Another node may have revoked the ticket.
      return .exchange(.barrier)
    }
    let context = AdminContext(
      request: request, catalog: catalog, secrets: secrets, status: status, time: time,
      isFresh: isRetry, caller: caller, authenticator: authenticator, vault: vault)
    do throws(AdminRequestError) {
      return try context.route()
    } catch {
      switch error {
      case .unknownName where !isRetry: return .exchange(.barrier)
      case .failure(let failure), .unknownName(let failure):
        return .exchange(.respond(AdminResponse.error(failure)))
      case .wrongMethod(let allowed):
        var response = AdminResponse.error(
          AdminFailure(405, "method not allowed: this path accepts only \(allowed)"))
        response.headers.append(("Allow", allowed))
        return .exchange(.respond(response))
      }
    }
  }

  private static func unauthorized(_ reason: String, code: String? = nil) -> Response {
    var response = AdminResponse.error(AdminFailure(401, reason, code: code))
    response.headers.append(("WWW-Authenticate", "Bearer"))
    return response
  }

  /// Returns the HTTP response for the outcome of a control request.
  public static func response(_ outcome: ControlResult) -> Response { AdminResponse.of(outcome) }
}
