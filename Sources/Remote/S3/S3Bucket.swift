// S3Bucket: a bucket in Amazon S3 or a compatible object store. Signs, sends and retries its requests.
//
// Not here: the operations (S3Bucket+Objects, S3MultipartUpload), settings and credentials (AWS/).

import Glibc
import Support
import Wire

/// The reason why a bucket cannot be used, on one line.
public struct BucketFailure: Error, CustomStringConvertible {
  public let description: String
  /// No response arrived.
  public var isUnreachable = false
  /// The same call may succeed later without any change.
  public var isTransient = false
  /// The store has denied the request. S3 also does that for a missing object, unless the caller may list the bucket.
  public var isDenied = false

  public init(_ description: String) { self.description = description }
}

/// A bucket and the credentials for it. Safe to use from several threads.
public struct S3Bucket: Sendable {
  /// The end of a message about a feature that the store lacks.
  public static let requirements =
    "use a store with conditional writes (If-None-Match) and the other features in docs/operating/object-store.md"

  /// The timeout of one attempt, in seconds.
  public var timeoutSeconds = 60.0
  /// The retry policy for all requests.
  public var retry: RetryPolicy

  private let host: any AWSHost
  private let settings: AWSSettings
  private let credentials: CredentialProvider
  private let location: (url: NodeURL, path: String)

  /// Reads the endpoint, region and credential source from the environment and AWS's shared files.
  ///
  /// Uses no network, so it also serves to validate the configuration.
  public init(name: String) throws(BucketFailure) { try self.init(name: name, host: SystemHost()) }

  init(name: String, host: any AWSHost) throws(BucketFailure) {
    let settings = try AWSSettings(host)
    credentials = try CredentialProvider(host, settings)
    self.host = host
    self.settings = settings
    retry = settings.retry
    location = settings.location(ofBucket: name)
  }

  /// Splits `s3://BUCKET/FOLDER`. The folder may be empty.
  public static func parts(of address: String) throws(BucketFailure) -> (
    bucket: String, folder: String
  ) {
    let parts = address.dropFirst("s3://".count).split(separator: "/").map(String.init)
    let isPlain = parts.allSatisfy { part in
      part.utf8.allSatisfy {
        ($0 | 0x20 >= 0x61 && $0 | 0x20 <= 0x7A) || ($0 >= 0x30 && $0 <= 0x39)
          || $0 == UInt8(ascii: "-") || $0 == UInt8(ascii: ".") || $0 == UInt8(ascii: "_")
      }
    }
    guard let bucket = parts.first, isPlain else {
      throw BucketFailure(
        "\(address): expected s3://BUCKET/FOLDER with only letters, digits, '-', '.' and '_'")
    }
    return (bucket, parts.dropFirst().joined(separator: "/"))
  }

  /// Returns the current time as `20260131T235959Z`.
  public static func now() -> String { SignatureV4.timestamp(time(nil)) }

  /// A request for the bucket or one of its objects.
  struct Request {
    let method: String
    /// The object's key; empty for a request on the bucket itself.
    var key = ""
    var query: [(name: String, value: String)] = []
    var headers: [(name: String, value: String)] = []
    var body: [UInt8] = []
    /// An XML element that every successful response contains.
    var resultElement: String?
  }

  /// The final response to a request.
  struct Response {
    var http: HTTPClientResponse
    /// An earlier attempt may have been executed although it appeared to fail.
    var mayBeRepeat: Bool
  }

  /// Sends a request, with retries. Throws only if there are no credentials or no response arrives.
  func send(_ request: Request) throws(BucketFailure) -> Response {
    var response = try sendWithRetries(request)
    if response.http.status == 400, response.http.errorCode == "ExpiredToken" {
      credentials.invalidate()
      let mayBeRepeat = response.mayBeRepeat
      response = try sendWithRetries(request)
      response.mayBeRepeat = response.mayBeRepeat || mayBeRepeat
    }
    return response
  }

  /// Returns the error for an unexpected response.
  func failure(_ response: HTTPClientResponse, _ key: String) -> BucketFailure {
    let isUnsupported = response.status == 501
    let remedy = isUnsupported ? "; \(Self.requirements)" : ""
    var failure = BucketFailure("\(address(of: key)): \(response.errorText)\(remedy)")
    failure.isTransient =
      (response.status >= 500 && !isUnsupported) || RetryPolicy.cause(.success(response)) != nil
    failure.isDenied = response.status == 403
    return failure
  }

  /// Returns the URL of an object, for messages.
  public func address(of key: String) -> String { "\(location.url)\(location.path)/\(key)" }

  private func sendWithRetries(_ request: Request) throws(BucketFailure) -> Response {
    let (keys, unsigned) = (try credentials.current(), httpRequest(request))
    let signer = SignatureV4(service: "s3", region: settings.region)
    var mayBeRepeat = false
    let result = retry.run(on: host) {
      switch host.send(signer.sign(unsigned, with: keys, at: host.now())) {
      case .failure(let error):
        mayBeRepeat = mayBeRepeat || error.wasSent
        return .failure(error)
      case .success(var response):
        // S3 can send status 200 before it has finished, and then report an error in the body or close the connection.
        if response.status == 200, let element = request.resultElement,
          response.errorCode != nil || XMLText.values(element, in: response.body).isEmpty
        {
          response.status = 500
        }
        mayBeRepeat = mayBeRepeat || response.status >= 500
        return .success(response)
      }
    }
    switch result {
    case .success(let response): return Response(http: response, mayBeRepeat: mayBeRepeat)
    case .failure(let error):
      var failure = BucketFailure(error.description)
      (failure.isUnreachable, failure.isTransient) = (true, true)
      throw failure
    }
  }

  private func httpRequest(_ request: Request) -> HTTPClientRequest {
    var target = location.path
    if target.isEmpty || !request.key.isEmpty {
      target += "/" + SignatureV4.encode(request.key, keeping: "/")
    }
    if !request.query.isEmpty { target += "?" + SignatureV4.query(request.query) }
    var http = settings.request(
      request.method, location.url, target: target, seconds: timeoutSeconds)
    http.headers = request.headers
    http.body = request.body
    return http
  }
}
