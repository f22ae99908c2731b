// Extracts the headers used for browser sessions from a request.
// Not here: interpreting them (Gateway).

import Admin
import Gateway
import NIOHTTP1

extension BrowserHeaders {
  /// Returns `nil` early for requests that cannot belong to a browser session, which keeps API
  /// requests cheap.
  init?(_ headers: HTTPHeaders, path: String) {
    guard
      headers.contains(name: "cookie") || path.hasPrefix(HTTPRequest.castlePrefix)
        || path.hasPrefix(AdminAPI.prefix)
    else { return nil }
    self.init(
      cookies: headers["cookie"], csrf: headers.first(name: "x-castle-csrf"),
      origin: headers.first(name: "origin"), host: headers.first(name: "host"),
      fetchSite: headers.first(name: "sec-fetch-site"),
      idempotencyKey: headers.first(name: "idempotency-key"),
      program: headers.first(name: "user-agent") ?? "")
    code = headers.first(name: "x-castle-code")
    passkey = headers.first(name: "x-castle-passkey")
    languages = headers.first(name: "accept-language")
    isFirstAttempt = headers.contains(name: "x-castle-first-attempt")
    isActive = headers.contains(name: "x-castle-active")
  }
}
