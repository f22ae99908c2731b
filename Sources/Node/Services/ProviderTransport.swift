// Sends the requests to the OpenID Connect provider, and logs their failures.
//
// Not here: the protocol (Gateway's OpenIDClient), the threads that wait for the provider (WorkerPool).

import Gateway
import Logging
import Remote
import Synchronization

/// Connects an `OpenIDClient` to the network and to the log.
enum ProviderTransport {
  static let requestSeconds = 5.0
  private static let bodyBytesMax = 256 << 10

  /// Returns the client for the configured provider.
  static func client(_ settings: OpenIDSettings, log: Logger) -> OpenIDClient {
    let last = Mutex((reason: "", time: Int64(0)))
    return OpenIDClient(
      settings.registration, send: { send($0, caFile: settings.caFile) },
      report: { failure in
        // Visitors can provoke failures, so a repeated one is logged once a minute.
        let now = SystemClock.monotonic()
        let isNew = last.withLock { last in
          guard last.reason != failure.reason || now - last.time > 60_000_000 else { return false }
          last = (failure.reason, now)
          return true
        }
        if isNew { log.warning("OpenID Connect: \(failure.reason)") }
      })
  }

  private static func send(
    _ call: ProviderRequest, caFile: String?
  ) -> Result<(status: Int, body: [UInt8]), ProviderFailure> {
    var request = HTTPClientRequest(
      call.form == nil ? "GET" : "POST", call.url.server,
      target: call.url.target.isEmpty ? "/" : call.url.target, seconds: requestSeconds)
    request.headers = [("Accept", "application/json"), ("User-Agent", "castle")]
    if let value = call.authorization { request.headers.append(("Authorization", value)) }
    if let form = call.form {
      request.headers.append(("Content-Type", "application/x-www-form-urlencoded"))
      request.body = Array(form.utf8)
    }
    (request.caFile, request.caSetting) = (caFile, "--oidc-ca-file")
    request.bodyBytesMax = bodyBytesMax
    request.allowsProxy = true
    // An authorization code works once, so the request must not be lost on a connection that is being closed.
    request.reusesConnection = false
    return request.run().map { (status: $0.status, body: $0.body) }
      .mapError { .unavailable($0.description) }
  }
}
