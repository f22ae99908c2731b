// ConsoleTicket: keeps an operator logged in across a reload without storing their token in the
// browser.
//
// The console exchanges its token for two parts. A random key stays in the tab's session storage. An
// HttpOnly cookie holds the token and an expiry, encrypted with that key and with the cluster's
// secret. Scripts cannot read the cookie. Other servers on the same host receive it, because cookies
// ignore ports, but they lack the key. The key travels in a header, which also prevents cross-site
// request forgery.
// Invariant: a ticket grants nothing by itself. The token inside is checked like any other.
// Not here: checking tokens (AdminAPI).

import Gateway
import Market
import Schema
import Support
import Wire

/// Issues and opens the console's tickets.
enum ConsoleTicket {
  static let cookiePrefix = "castle-console-"
  /// The lifetime in microseconds, which equals that of an operator's session.
  static let life: Int64 = 12 * 3_600_000_000
  private static let keyBytes = 32

  /// Returns a new key, and the name and value of its cookie.
  static func issue(
    for token: some StringProtocol, _ secrets: SecretBox, at time: Int64
  ) -> (key: String, cookie: String) {
    let key = Random.bytes(keyBytes)
    let inner = SecretBox(clusterKey: key).seal(Array("\(time + life) \(token)".utf8))
    let outer = secrets.seal(inner)
    return (Base64URL.encode(key), "\(cookieName(key))=\(Base64URL.encode(outer))")
  }

  /// Returns the token inside the request's ticket, or `nil` if it has no valid one.
  static func token(
    of request: HTTPRequest, _ secrets: SecretBox, at time: Int64, _ directory: Directory
  ) -> Substring? {
    guard let key = key(of: request),
      let cookie = cookies(of: request).first(where: { $0.name == cookieName(key) }),
      let inner = Base64URL.decode(cookie.value).flatMap(secrets.open),
      let plain = SecretBox(clusterKey: key).open(inner)
    else { return nil }
    let parts = String(decoding: plain, as: UTF8.self).split(separator: " ")
    guard parts.count == 2, let end = Int64(parts[0]), time < end,
      !directory.hasEnded(ticket: details(key), issuedAt: end - life)
    else { return nil }
    return parts[1]
  }

  /// Returns whether the admin token's ticket is accepted for this request without a barrier, and so on a node
  /// that has not yet applied its revocation. The console must show the nodes' health without a quorum. Ending a
  /// ticket is harmless, and its write needs a quorum anyway.
  static func skipsBarrier(_ request: HTTPRequest) -> Bool {
    let paths =
      request.method == "GET" ? ["status", "members", "nodes", "figures", "demo"] : ["tickets/end"]
    return paths.contains { request.path == AdminAPI.prefix + $0 }
  }

  /// Returns whether the console may have sent the request unattended, so that it must not extend the session.
  static func isPolling(_ request: HTTPRequest) -> Bool {
    request.method == "GET" && key(of: request) != nil && request.browser?.isActive != true
  }

  /// Returns the key in `Authorization: Ticket KEY`.
  static func key(of request: HTTPRequest) -> [UInt8]? {
    AdminAPI.credentials(request, scheme: "ticket").flatMap { Base64URL.decode($0) }
      .flatMap { $0.count == keyBytes ? $0 : nil }
  }

  /// Each key has its own cookie, so that several tabs and nodes on one host can be logged in.
  static func cookieName(_ key: [UInt8]) -> String {
    cookiePrefix + Hex.encode(SHA256.of(Array("cookie".utf8) + key).prefix(6))
  }

  /// Identifies a ticket in the audit log without revealing its key.
  static func details(_ key: [UInt8]) -> String {
    "ticket=" + Hex.encode(SHA256.of(Array("ended".utf8) + key).prefix(16))
  }

  /// Returns the request's ticket cookies. Browsers send the oldest first.
  static func cookies(of request: HTTPRequest) -> [(name: Substring, value: Substring)] {
    (request.browser?.cookies ?? []).flatMap { $0.split(separator: ";") }.compactMap { pair in
      let halves = pair.drop { $0 == " " }.split(separator: "=", maxSplits: 1)
      guard halves.count == 2, halves[0].hasPrefix(cookiePrefix),
        halves[0].dropFirst(cookiePrefix.count).allSatisfy(\.isHexDigit)
      else { return nil }
      return (halves[0], halves[1])
    }
  }
}

/// The routes for the console's tickets.
struct TicketHandlers: AdminHandlers {
  let context: AdminContext

  /// Closed tabs leave their cookies behind, and request headers are limited.
  private static let cookiesMax = 8

  /// Exchanges the caller's token for `{key}` and a cookie. A ticket cannot renew itself.
  func issue() throws(AdminRequestError) -> Action {
    guard let token = AdminAPI.credentials(context.request, scheme: "bearer") else {
      throw .failure(AdminFailure(400, "a ticket cannot be renewed: log in again"))
    }
    let ticket = ConsoleTicket.issue(for: token, context.secrets, at: context.time)
    var response = Response.json { w in w.object { $0.field("key", ticket.key) } }
    for old in ConsoleTicket.cookies(of: context.request).dropLast(Self.cookiesMax - 1) {
      response.headers.append(header("\(old.name)=; Max-Age=0"))
    }
    response.headers += [header(ticket.cookie), ("Cache-Control", "no-store")]
    return .respond(response)
  }

  /// Deletes the cookie of the request's ticket. The admin token has no session to end, so its ticket is
  /// also revoked. If that write fails, the cookie stays for a retry.
  func end() throws(AdminRequestError) -> Action {
    guard let key = ConsoleTicket.key(of: context.request) else {
      throw .failure(AdminFailure(400, "this request has no ticket to end"))
    }
    let respond: @Sendable (Bool) -> Response = { isRevoked in
      var response = Response.json { w in
        w.object {
          $0.field("ended", true)
          $0.field("revoked", isRevoked)
        }
      }
      response.headers.append(header("\(ConsoleTicket.cookieName(key))=; Max-Age=0"))
      return response
    }
    guard case .token = context.caller else { return .respond(respond(false)) }
    let note = AuditNote(
      subject: .endedTickets, action: "session.ticket", details: ConsoleTicket.details(key))
    // The node writes the record, because a restricted admin token may not.
    guard let request = context.request(.users(.note(note)), as: .edge) else {
      throw .failure(AdminFailure(500, "internal error: the revocation cannot be encoded"))
    }
    return .write(request) { outcome in
      guard case .reply(.done, let index, _) = outcome else {
        return AdminResponse.of(outcome) { _, _ in }
      }
      return AdminResponse.at(index, respond(true))
    }
  }

  private func header(_ cookie: String) -> (String, String) {
    // The origin also reveals TLS that ends at a proxy.
    let secure = context.request.browser?.origin?.hasPrefix("https:") == true ? "; Secure" : ""
    return ("Set-Cookie", "\(cookie); Path=\(AdminAPI.prefix); HttpOnly; SameSite=Strict\(secure)")
  }
}
