// AWSSettings: region, endpoints, trusted certificates and retries, from the environment and the selected profile.
//
// Invariant: reading and validating them needs no network.
// Not here: credentials (CredentialSource).

import Support
import Wire

/// The validated settings of the AWS client.
struct AWSSettings: Sendable {
  let region: String
  /// The configured S3 endpoint, or `nil` for AWS's regional endpoint.
  private let s3: NodeURL?
  private let sts: NodeURL?
  private let usesFIPS: Bool
  private let usesDualStack: Bool
  let caFile: String?
  let retry: RetryPolicy

  init(_ host: any AWSHost) throws(BucketFailure) {
    let profiles = try AWSProfiles(host)
    func setting(_ variables: [String], _ key: String) -> (origin: String, text: String)? {
      for name in variables { if let text = host.variable(name) { return (name, text) } }
      return profiles.selected[key].map { ("\(key) of profile '\(profiles.selectedName)'", $0) }
    }
    func isOn(_ key: String) -> Bool {
      setting(["AWS_" + key.uppercased()], key)?.text.lowercased() == "true"
    }
    func endpoint(_ service: String) throws(BucketFailure) -> NodeURL? {
      guard !isOn("ignore_configured_endpoint_urls") else { return nil }
      let variables = ["AWS_ENDPOINT_URL_\(service)", "AWS_ENDPOINT_URL"]
      let isInEnvironment = variables.contains { host.variable($0) != nil }
      let specific = isInEnvironment ? nil : try profiles.endpoint(of: service.lowercased())
      guard let (origin, text) = specific ?? setting(variables, "endpoint_url") else { return nil }
      return try Self.endpoint(text, origin: origin)
    }
    usesFIPS = isOn("use_fips_endpoint")
    usesDualStack = isOn("use_dualstack_endpoint")
    let s3 = try endpoint("S3")
    self.s3 = s3
    sts = try endpoint("STS")
    region = try Self.region(
      setting(["AWS_REGION", "AWS_DEFAULT_REGION"], "region"), isAWS: s3 == nil)
    caFile = setting(["AWS_CA_BUNDLE"], "ca_bundle")?.text
    var retry = RetryPolicy()
    if let (origin, text) = setting(["AWS_MAX_ATTEMPTS"], "max_attempts") {
      guard let count = Int(text), (1...100).contains(count) else {
        throw BucketFailure("\(origin) is '\(text)'; expected a number from 1 to 100")
      }
      retry.attemptsMax = count
    }
    self.retry = retry
  }

  private static func region(
    _ setting: (origin: String, text: String)?, isAWS: Bool
  ) throws(BucketFailure) -> String {
    guard let (origin, text) = setting else {
      guard isAWS else { return "us-east-1" }
      throw BucketFailure(
        "no region is configured; set AWS_REGION for Amazon S3, or AWS_ENDPOINT_URL for another object store"
      )
    }
    // Other stores choose their own region names. AWS's region names become part of a host name.
    let isValid =
      isAWS ? isHostLabel(text.lowercased()) : text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    guard isValid else {
      throw BucketFailure("\(origin) is '\(text)'; expected a region such as eu-central-1")
    }
    return isAWS ? text.lowercased() : text
  }

  /// Parses `http://HOST[:PORT]`, `https://HOST[:PORT]` or `HOST:PORT`.
  static func endpoint(_ text: String, origin: String) throws(BucketFailure) -> NodeURL {
    var plain = text.lowercased()
    while plain.hasSuffix("/") { plain.removeLast() }
    guard let url = NodeURL(origin: plain) ?? NodeURL(plain) else {
      throw BucketFailure("\(origin) is '\(text)'; expected https://HOST or http://HOST:PORT")
    }
    return url
  }

  /// Returns the server of a bucket and the path before its keys, which is empty for virtual-hosted addressing.
  func location(ofBucket name: String) -> (url: NodeURL, path: String) {
    if let s3 { return (s3, "/\(name)") }
    // AWS's wildcard certificate does not cover a bucket name with dots.
    let service = (usesFIPS ? "s3-fips" : "s3") + (usesDualStack ? ".dualstack" : "")
    return Self.isHostLabel(name)
      ? (regional("\(name).\(service)"), "") : (regional(service), "/\(name)")
  }

  /// The Security Token Service, which issues the credentials of roles.
  var stsURL: NodeURL {
    // The ordinary IPv4 endpoints of GovCloud are its FIPS endpoints.
    let hasFIPSName = usesFIPS && (usesDualStack || !region.hasPrefix("us-gov-"))
    return sts ?? regional(hasFIPSName ? "sts-fips" : "sts", isDualStackDomain: usesDualStack)
  }

  /// Returns a request with the TLS and proxy settings for S3 and STS.
  func request(_ method: String, _ url: NodeURL, target: String, seconds: Double)
    -> HTTPClientRequest
  {
    var request = HTTPClientRequest(method, url, target: target, seconds: seconds)
    request.caFile = caFile
    request.caSetting = "AWS_CA_BUNDLE"
    request.allowsProxy = true
    return request
  }

  private func regional(_ service: String, isDualStackDomain: Bool = false) -> NodeURL {
    let domain =
      switch (region.hasPrefix("cn-"), isDualStackDomain) {
      case (false, false): "amazonaws.com"
      case (false, true): "api.aws"
      case (true, false): "amazonaws.com.cn"
      case (true, true): "api.amazonwebservices.com.cn"
      }
    return NodeURL(host: "\(service).\(region).\(domain)", port: 443, isSecure: true)
  }

  private static func isHostLabel(_ text: String) -> Bool {
    text.utf8.allSatisfy { (0x61...0x7A).contains($0) || (0x30...0x39).contains($0) || $0 == 0x2D }
  }
}
