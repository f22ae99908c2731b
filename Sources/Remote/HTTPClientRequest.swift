// HTTPClientRequest: one blocking HTTP request, with its timeouts, TLS and proxy settings.
//
// Invariants: the response size is bounded; redirects are not followed; only GET and HEAD are ever sent twice.
// Not here: the calls into libcurl (CurlTransfer), retries (RetryPolicy).

import Glibc
import Support

/// An HTTP response.
public struct HTTPClientResponse: Sendable {
  public var status: Int
  /// The response headers, with names in lower case.
  public var headers: [String: String] = [:]
  public var body: [UInt8]
}

/// The reason why a request got no response.
public struct HTTPClientError: Error, CustomStringConvertible {
  public let description: String
  /// Part of the request may have reached the server, so it may have been executed.
  public let wasSent: Bool
  /// False if a retry cannot help, as after a rejected certificate.
  var isTransient = true
}

/// One request to one server.
public struct HTTPClientRequest: Sendable {
  /// The default connect timeout in seconds.
  public static let connectSecondsMax = 3.0

  public let method: String
  public let url: NodeURL
  /// The path and the query.
  public let target: String
  public var headers: [(name: String, value: String)] = []
  public var body: [UInt8] = []
  /// The timeout for the whole request.
  public var seconds: Double
  /// The timeout for connecting, including the TLS handshake.
  public var connectSeconds = connectSecondsMax
  /// A PEM file of trusted certificate authorities, which replaces the system's.
  public var caFile: String?
  /// The name of the flag or variable that sets `caFile`, for use in error messages.
  public var caSetting = "--ca"
  /// Whether `https_proxy`, `http_proxy` and `no_proxy` apply. Loopback addresses never use a proxy.
  public var allowsProxy = false
  /// The size above which a response body is rejected.
  public var bodyBytesMax = 64 << 20
  /// Whether the request may use an idle connection. The server may be closing it, which leaves the outcome unknown.
  public var reusesConnection = true

  public init(_ method: String, _ url: NodeURL, target: String, seconds: Double) {
    self.method = method
    self.url = url
    self.target = target
    self.seconds = seconds
  }

  /// Sends the request and returns the response, whatever its status.
  public func run() -> Result<HTTPClientResponse, HTTPClientError> {
    if let header = headers.first(where: { $0.value.utf8.contains { $0 < 0x20 } }) {
      let text = "\(url): the \(header.name) header contains a control character"
      return .failure(HTTPClientError(description: text, wasSent: false, isTransient: false))
    }
    return CurlTransfer(self).perform()
  }

  /// Sends a request to an admin port. Over plain HTTP to another machine, it first asks without credentials, so that
  /// these reach only a node that still accepts them there. Any other response to that question is returned.
  public func runAsAdmin() -> Result<HTTPClientResponse, HTTPClientError> {
    guard !url.isSecure, !url.isLoopback else { return run() }
    var question = Self("GET", url, target: "/admin/v1/status", seconds: seconds)
    question.connectSeconds = connectSeconds
    switch question.run() {
    case .success(let response): return response.status == 401 ? run() : .success(response)
    case .failure(let error):
      return .failure(HTTPClientError(description: error.description, wasSent: false))
    }
  }

  /// Returns the monotonic clock in seconds.
  public static func now() -> Double {
    var time = timespec()
    clock_gettime(CLOCK_MONOTONIC, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
  }
}

extension NodeURL {
  /// The value of the Host header, which omits the default port.
  var authority: String {
    let name = host.contains(":") ? "[\(host)]" : host
    return port == (isSecure ? 443 : 80) ? name : "\(name):\(port)"
  }
}
