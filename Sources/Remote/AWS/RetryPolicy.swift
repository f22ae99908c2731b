// RetryPolicy: decides which requests to AWS are repeated, and after what delay.
//
// It follows the AWS SDKs: a bounded number of attempts, and exponential backoff with full jitter.

/// The retry limit and backoff of requests to S3 and to credential services.
public struct RetryPolicy: Sendable {
  /// The reason for a retry.
  enum Cause {
    case transient
    /// The server asked for fewer requests, so the backoff starts higher.
    case throttled
  }

  private static let delaySecondsMax = 20.0
  private static let throttlingCodes: Set = [
    "SlowDown", "Throttling", "ThrottlingException", "RequestThrottled", "RequestLimitExceeded",
    "TooManyRequestsException", "BandwidthLimitExceeded",
  ]
  private static let transientCodes: Set = [
    "RequestTimeout", "RequestTimeoutException", "PriorRequestNotComplete", "IDPCommunicationError",
  ]

  /// The number of attempts, including the first.
  public var attemptsMax = 5

  /// Returns why a request should be repeated, or `nil` if its result is final.
  static func cause(_ result: Result<HTTPClientResponse, HTTPClientError>) -> Cause? {
    switch result {
    case .failure(let error): return error.isTransient ? .transient : nil
    case .success(let response):
      guard response.status >= 400 else { return nil }
      let code = response.errorCode ?? ""
      if response.status == 429 || throttlingCodes.contains(code) { return .throttled }
      // 409 reports a concurrent operation on the key. It does not mean that the object exists.
      let isTransient = [408, 409, 500, 502, 503, 504].contains(response.status)
      return isTransient || transientCodes.contains(code) ? .transient : nil
    }
  }

  /// Returns the seconds to wait after a failed attempt, counted from 1. `jitter` is from 0 to 1.
  static func delay(afterAttempt attempt: Int, _ cause: Cause, jitter: Double) -> Double {
    let base = cause == .throttled ? 1.0 : 0.1
    return jitter * min(base * Double(1 << min(attempt - 1, 20)), delaySecondsMax)
  }

  /// Calls `send` until its result is final or no attempt is left, and returns the last result.
  func run(
    on host: any AWSHost, _ send: () -> Result<HTTPClientResponse, HTTPClientError>
  ) -> Result<HTTPClientResponse, HTTPClientError> {
    var attempt = 1
    while true {
      let result = send()
      guard attempt < attemptsMax, let cause = Self.cause(result) else { return result }
      host.sleep(seconds: Self.delay(afterAttempt: attempt, cause, jitter: .random(in: 0...1)))
      attempt += 1
    }
  }
}

extension HTTPClientResponse {
  /// The code in an XML error response.
  var errorCode: String? { XMLText.values("Code", in: body).first }

  /// The status, with the code and message of an XML error response, on one line.
  var errorText: String {
    let words = ["Code", "Message"].flatMap { XMLText.values($0, in: body).prefix(1) }
    let text = String(words.joined(separator: ": ").map { $0.isNewline ? " " : $0 }.prefix(300))
    return text.isEmpty ? "status \(status)" : "status \(status) \(text)"
  }
}
