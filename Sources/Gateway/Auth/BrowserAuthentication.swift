// BrowserAuthentication: browser headers, cookies and protection against cross-site request forgery
// (CSRF).
//
// Invariants: cookies are host-only, `HttpOnly` and `SameSite=Strict`; every write requires a
// header that other sites cannot send.
// Not here: cookie contents (SessionToken, DeviceCookie), HTTP parsing (Node).

import Wire

/// The headers used for sessions, from requests with a cookie or a path under `/castle/`.
public struct BrowserHeaders: Sendable {
  /// All cookies, as sent.
  public var cookies: [String]
  /// The `X-Castle-CSRF` header, which holds the session's CSRF token.
  public var csrf: String?
  public var origin: String?
  public var host: String?
  /// The `Sec-Fetch-Site` header, in which the browser reports whether the request is cross-site.
  public var fetchSite: String?
  /// The `Idempotency-Key` header, which identifies retries of the same request.
  public var idempotencyKey: String?
  /// `X-Castle-First-Attempt`: the client knows that no earlier request with this key can have been executed.
  public var isFirstAttempt = false
  /// The `User-Agent` header.
  public var program: String
  /// `X-Castle-Code`: an operator's second-factor code for a command.
  public var code: String?
  /// `X-Castle-Passkey`: a passkey's response to this request's challenge.
  public var passkey: String?
  /// The `Accept-Language` header.
  public var languages: String?
  /// `X-Castle-Active`: whether the operator has just used the console, as opposed to the console's polling.
  public var isActive = false

  public init(
    cookies: [String] = [], csrf: String? = nil, origin: String? = nil, host: String? = nil,
    fetchSite: String? = nil, idempotencyKey: String? = nil, program: String = ""
  ) {
    self.cookies = cookies
    self.csrf = csrf
    self.origin = origin
    self.host = host
    self.fetchSite = fetchSite
    self.idempotencyKey = idempotencyKey
    self.program = program
  }

  /// Returns a cookie's value. Duplicates yield `nil`, because one may have been injected.
  func cookie(_ name: String) -> String? {
    var found: String?
    for line in cookies {
      for pair in line.split(separator: ";") {
        let halves = pair.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        guard halves.count == 2, halves[0].drop(while: { $0 == " " }) == name else { continue }
        if found != nil { return nil }
        found = String(halves[1])
      }
    }
    return found
  }
}

/// Reads and writes the cookies of one port.
package struct Cookies: Sendable {
  private static let deviceSeconds = 400 * 86_400

  private let isSecure: Bool

  /// Returns `nil` if logins are disabled on this port.
  package init?(_ access: LoginAccess) {
    guard access.isAllowed else { return nil }
    isSecure = access == .secure
  }

  /// Browsers accept `__Host-` cookies only from the exact host, and only over TLS.
  private var prefix: String { isSecure ? "__Host-" : "" }
  private var attributes: String {
    "; Path=/; HttpOnly; SameSite=Strict" + (isSecure ? "; Secure" : "")
  }

  package func token(_ headers: BrowserHeaders) -> SessionToken? {
    headers.cookie(prefix + "castle").flatMap { SessionToken($0) }
  }

  package func device(_ headers: BrowserHeaders) -> String? {
    headers.cookie(prefix + "castle-device")
  }

  package func openID(_ headers: BrowserHeaders) -> String? {
    headers.cookie(prefix + "castle-openid")
  }

  /// Returns the header that stores an `OpenIDAttempt`, or deletes it if `text` is `nil`.
  package func openIDHeader(_ text: String?) -> (String, String) {
    let seconds = text == nil ? 0 : OpenIDAttempt.seconds
    return ("Set-Cookie", "\(prefix)castle-openid=\(text ?? "")\(attributes); Max-Age=\(seconds)")
  }

  /// Returns the headers that set the session and device cookies.
  package func loginHeaders(_ token: SessionToken, _ device: DeviceCookie) -> [(String, String)] {
    [
      ("Set-Cookie", "\(prefix)castle=\(token.text)\(attributes)"),
      (
        "Set-Cookie",
        "\(prefix)castle-device=\(device.text)\(attributes); Max-Age=\(Self.deviceSeconds)"
      ),
    ]
  }

  /// The headers that delete the session cookie and the page's cached data.
  package var logoutHeaders: [(String, String)] {
    [
      ("Set-Cookie", "\(prefix)castle=\(attributes); Max-Age=0"),
      ("Clear-Site-Data", "\"cache\", \"storage\""),
    ]
  }
}

/// Checks that a request came from the exchange's own page.
package struct SiteCheck: Sendable {
  let publicURL: PublicURL?

  package init(publicURL: PublicURL?) { self.publicURL = publicURL }

  /// Rejects possible cross-site requests. Methods other than GET need the CSRF header, and any
  /// `Origin` must match. If `token` is `nil`, the CSRF header may have any value.
  package func check(
    _ method: String, _ headers: BrowserHeaders, _ token: SessionToken?
  ) throws(UserError) {
    if method != "GET" {
      guard let sent = headers.csrf else { throw .csrf }
      if let token, !ConstantTime.equal(Array(sent.utf8), Array(token.csrf.utf8)) { throw .csrf }
    }
    guard headers.fetchSite != "cross-site", headers.fetchSite != "same-site" else { throw .csrf }
    guard let origin = headers.origin, !isOwn(origin, headers.host) else { return }
    // The exchange's own page under another host name. Reloading it would not help.
    if let publicURL, headers.fetchSite == "same-origin" { throw .otherAddress(publicURL.origin) }
    throw .csrf
  }

  /// Returns whether `origin` is the exchange's own.
  func isOwn(_ origin: String, _ host: String?) -> Bool {
    let origin = origin.lowercased()
    if let publicURL { return origin == publicURL.origin }
    guard let host = host?.lowercased() else { return false }
    return origin == "http://\(host)" || origin == "https://\(host)"
  }
}

/// Authenticates trading requests by session cookie.
package struct CookieAuthenticator: Sendable {
  private let cookies: Cookies
  private let site: SiteCheck

  /// Returns `nil` if logins are disabled on this port.
  package init?(_ settings: GatewaySettings) {
    guard let cookies = Cookies(settings.login) else { return nil }
    self.cookies = cookies
    site = SiteCheck(publicURL: settings.publicURL)
  }

  /// Returns the request's session token, if any.
  ///
  /// - Throws: 403 if the request may be cross-site.
  package func token(_ method: String, _ headers: BrowserHeaders) throws(APIError) -> SessionToken?
  {
    guard let token = cookies.token(headers) else { return nil }
    do throws(UserError) { try site.check(method, headers, token) } catch {
      throw .crossSiteRequest
    }
    return token
  }

  /// Returns the session token of a WebSocket upgrade. Any page can send one, so `Origin` is
  /// required and must match.
  package func webSocketToken(_ headers: BrowserHeaders) throws(APIError) -> SessionToken? {
    guard let token = cookies.token(headers) else { return nil }
    guard let origin = headers.origin, site.isOwn(origin, headers.host) else {
      throw .crossSiteRequest
    }
    return token
  }
}

extension APIError {
  static let crossSiteRequest = APIError(403, -1020, "Reload the page and try again.")
    .because(.reload)
}
