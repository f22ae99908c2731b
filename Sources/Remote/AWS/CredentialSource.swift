// CredentialSource: the AWS credential chain. Selects the first source that is configured.
//
// Order: environment keys, web identity, the selected profile, container credentials, the EC2 instance role.
// Invariant: selecting needs no network, and a source that is configured wrongly is an error instead of being skipped.
// Not here: fetching and caching temporary credentials (CredentialProvider).

import Support
import Wire

/// An access key.
struct AWSCredentials: Hashable, Sendable {
  let id: String
  let secret: String
  let sessionToken: String?
  /// Seconds since 1970, or `nil` if the key has no known expiry.
  var expiry: Int?
}

/// The origin of the credentials.
indirect enum CredentialSource: Hashable, Sendable {
  /// An IAM role to assume.
  struct Role: Hashable, Sendable {
    var arn: String
    var sessionName: String?
    var externalID: String?
    var durationSeconds: String?
  }

  case keys(AWSCredentials)
  case webIdentity(Role, tokenFile: String)
  case assumeRole(Role, source: CredentialSource)
  case process(command: String)
  case container(NodeURL, target: String)
  case instanceRole(NodeURL)

  /// Bounds the recursion through `source_profile`.
  private static let chainedProfilesMax = 64

  static let remedy =
    "set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, select a profile with AWS_PROFILE, or attach a role"

  /// Returns the first configured source.
  static func select(_ host: any AWSHost) throws(BucketFailure) -> CredentialSource {
    if let keys = try environmentKeys(host) { return keys }
    if let file = host.variable("AWS_WEB_IDENTITY_TOKEN_FILE") {
      guard let arn = host.variable("AWS_ROLE_ARN") else {
        throw BucketFailure("AWS_WEB_IDENTITY_TOKEN_FILE is set without AWS_ROLE_ARN; set both")
      }
      let role = Role(arn: arn, sessionName: host.variable("AWS_ROLE_SESSION_NAME"))
      return .webIdentity(role, tokenFile: file)
    }
    let profiles = try AWSProfiles(host)
    if let source = try profile(profiles.selectedName, in: profiles, host) { return source }
    if let source = try container(host) { return source }
    if let source = try instanceRole(host) { return source }
    let files = profiles.paths.filter { $0 != "/dev/null" }.map { ", \($0)" }.joined()
    throw BucketFailure("no AWS credentials found in the environment\(files); \(remedy)")
  }

  private static func environmentKeys(
    _ host: any AWSHost
  ) throws(BucketFailure) -> CredentialSource? {
    try keys(in: "the environment") { host.variable($0) }
  }

  /// - Parameter value: looks up a setting by the name of its environment variable.
  private static func keys(
    in origin: String, _ value: (String) -> String?
  ) throws(BucketFailure) -> CredentialSource? {
    guard let id = value("AWS_ACCESS_KEY_ID") else { return nil }
    guard let secret = value("AWS_SECRET_ACCESS_KEY") else {
      throw BucketFailure("\(origin) has AWS_ACCESS_KEY_ID without AWS_SECRET_ACCESS_KEY; set both")
    }
    let token = value("AWS_SESSION_TOKEN")
    guard (id + (token ?? "")).utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F }) else {
      throw BucketFailure(
        "the access key in \(origin) contains a space or a non-ASCII character; copy it again")
    }
    return .keys(AWSCredentials(id: id, secret: secret, sessionToken: token))
  }

  // MARK: Profiles

  /// Returns `nil` if the profile configures no credentials.
  private static func profile(
    _ name: String, in profiles: AWSProfiles, _ host: any AWSHost, visited: [String] = []
  ) throws(BucketFailure) -> CredentialSource? {
    guard let settings = profiles[name] else {
      if name == "default" { return nil }
      let files = profiles.paths.isEmpty ? "any file" : profiles.paths.joined(separator: " or ")
      throw BucketFailure("profile '\(name)' is not in \(files); add it, or correct its name")
    }
    let ownKeys = try keys(in: "profile '\(name)'") { settings[$0.lowercased()] }
    // The keys of a source profile take precedence over its role, so a profile can be its own source.
    if let ownKeys, !visited.isEmpty { return ownKeys }
    guard !visited.contains(name) else {
      throw BucketFailure("source_profile leads back to profile '\(name)'; remove the cycle")
    }
    guard visited.count < chainedProfilesMax else {
      throw BucketFailure(
        "source_profile leads through more than \(chainedProfilesMax) profiles to '\(name)'; shorten the chain"
      )
    }
    guard let arn = settings["role_arn"] else {
      if let ownKeys { return ownKeys }
      if let command = settings["credential_process"] { return .process(command: command) }
      guard settings["sso_session"] == nil, settings["sso_start_url"] == nil else {
        throw BucketFailure(
          "profile '\(name)' uses IAM Identity Center, which is not supported; use a profile with "
            + "'credential_process = aws configure export-credentials --profile \(name)'")
      }
      return nil
    }
    let role = Role(
      arn: arn, sessionName: settings["role_session_name"], externalID: settings["external_id"],
      durationSeconds: settings["duration_seconds"])
    if let file = settings["web_identity_token_file"] { return .webIdentity(role, tokenFile: file) }
    let source: CredentialSource?
    switch (settings["source_profile"], settings["credential_source"]?.lowercased()) {
    case (let other?, _): source = try profile(other, in: profiles, host, visited: visited + [name])
    case (nil, "environment"): source = try environmentKeys(host)
    case (nil, "ecscontainer"): source = try container(host)
    case (nil, "ec2instancemetadata"): source = try instanceRole(host)
    default: source = nil
    }
    guard let source else {
      throw BucketFailure(
        "profile '\(name)' has no credentials to assume \(arn); check its source_profile or credential_source"
      )
    }
    return .assumeRole(role, source: source)
  }

  // MARK: Containers and instances

  private static func container(_ host: any AWSHost) throws(BucketFailure) -> CredentialSource? {
    if let path = host.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI") {
      let target = path.hasPrefix("/") ? path : "/" + path
      return .container(NodeURL(host: "169.254.170.2", port: 80), target: target)
    }
    let variable = "AWS_CONTAINER_CREDENTIALS_FULL_URI"
    guard let text = host.variable(variable) else { return nil }
    let hostStart = text.firstRange(of: "://")?.upperBound ?? text.startIndex
    let pathStart = text[hostStart...].firstIndex(of: "/") ?? text.endIndex
    let url = try AWSSettings.endpoint(String(text[..<pathStart]), origin: variable)
    // The request carries a token, so plain HTTP is limited to this machine and the agents of ECS and EKS.
    let agents = ["169.254.170.2", "169.254.170.23", "fd00:ec2::23"]
    guard url.isSecure || url.isLoopback || agents.contains(url.host) else {
      throw BucketFailure("\(variable) is '\(text)'; use https:// or a loopback address")
    }
    return .container(url, target: "/" + text[pathStart...].dropFirst())
  }

  private static func instanceRole(_ host: any AWSHost) throws(BucketFailure) -> CredentialSource? {
    guard host.variable("AWS_EC2_METADATA_DISABLED")?.lowercased() != "true" else { return nil }
    let variable = "AWS_EC2_METADATA_SERVICE_ENDPOINT"
    if let text = host.variable(variable) {
      return .instanceRole(try AWSSettings.endpoint(text, origin: variable))
    }
    let isIPv6 = host.variable(variable + "_MODE")?.lowercased() == "ipv6"
    return .instanceRole(NodeURL(host: isIPv6 ? "fd00:ec2::254" : "169.254.169.254", port: 80))
  }
}
