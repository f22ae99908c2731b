// CredentialFetcher: obtains temporary credentials from STS, a container agent, EC2 or an external command.
//
// Invariants: requests to container agents and to instance metadata never use a proxy; errors never quote a secret.
// Not here: caching (CredentialProvider).

import Disk
import Support
import Wire

/// Fetches the credentials of a source.
struct CredentialFetcher: Sendable {
  private static let stsSeconds = 10.0
  private static let metadataSeconds = 2.0

  let host: any AWSHost
  let settings: AWSSettings

  func fetch(_ source: CredentialSource) throws(BucketFailure) -> AWSCredentials {
    switch source {
    case .keys(let keys): return keys
    case .webIdentity(let role, let file):
      let parameters = [
        ("Action", "AssumeRoleWithWebIdentity"), ("WebIdentityToken", try token(in: file)),
      ]
      return try assume(role, parameters, signedBy: nil)
    case .assumeRole(let role, let source):
      return try assume(role, [("Action", "AssumeRole")], signedBy: try fetch(source))
    case .process(let command):
      guard let output = host.output(of: command) else {
        throw BucketFailure(
          "the profile's credential_process failed; run it manually to see the error")
      }
      return try credentials(json: output, from: "credential_process")
    case .container(let url, let target): return try container(url, target)
    case .instanceRole(let url):
      do throws(BucketFailure) { return try instanceRole(url) } catch {
        throw BucketFailure(
          "no AWS credentials found: there is no EC2 instance role (\(error)); \(CredentialSource.remedy)"
        )
      }
    }
  }

  private func assume(
    _ role: CredentialSource.Role, _ action: [(name: String, value: String)],
    signedBy signer: AWSCredentials?
  ) throws(BucketFailure) -> AWSCredentials {
    var parameters = action
    parameters += [
      ("Version", "2011-06-15"), ("RoleArn", role.arn),
      ("RoleSessionName", role.sessionName ?? "castle-\(host.now())"),
    ]
    if let id = role.externalID { parameters.append(("ExternalId", id)) }
    if let seconds = role.durationSeconds { parameters.append(("DurationSeconds", seconds)) }
    var request = settings.request("POST", settings.stsURL, target: "/", seconds: Self.stsSeconds)
    request.headers = [("Content-Type", "application/x-www-form-urlencoded")]
    request.body = Array(SignatureV4.query(parameters).utf8)
    if let signer {
      request = SignatureV4(service: "sts", region: settings.region)
        .sign(request, with: signer, at: host.now())
    }
    let body = try send(request, to: "assume the role \(role.arn)")
    return try credentials(from: "\(request.url)") { XMLText.values($0, in: body).first }
  }

  private func container(_ url: NodeURL, _ target: String) throws(BucketFailure) -> AWSCredentials {
    var request = HTTPClientRequest("GET", url, target: target, seconds: Self.metadataSeconds)
    if let file = host.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE") {
      request.headers = [("Authorization", try token(in: file))]
    } else if let token = host.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN") {
      request.headers = [("Authorization", token)]
    }
    let body = try send(request, to: "fetch the container's credentials")
    return try credentials(json: body, from: "\(url)")
  }

  /// Uses IMDSv2 only: every request carries a session token.
  private func instanceRole(_ url: NodeURL) throws(BucketFailure) -> AWSCredentials {
    func metadata(
      _ method: String, _ path: String, _ header: (name: String, value: String)
    ) throws(BucketFailure) -> [UInt8] {
      var request = HTTPClientRequest(method, url, target: path, seconds: Self.metadataSeconds)
      request.headers = [header]
      // Outside EC2, every attempt times out.
      return try send(request, to: "read \(path)", attemptsMax: 2)
    }
    let token = try metadata(
      "PUT", "/latest/api/token", ("X-aws-ec2-metadata-token-ttl-seconds", "60"))
    let session = (name: "X-aws-ec2-metadata-token", value: Self.firstLine(token))
    let path = "/latest/meta-data/iam/security-credentials/"
    let role = Self.firstLine(try metadata("GET", path, session))
    return try credentials(json: try metadata("GET", path + role, session), from: "\(url)")
  }

  private func send(
    _ request: HTTPClientRequest, to purpose: String, attemptsMax: Int = .max
  ) throws(BucketFailure) -> [UInt8] {
    var retry = settings.retry
    retry.attemptsMax = min(retry.attemptsMax, attemptsMax)
    let result = retry.run(on: host) { host.send(request) }
    var failure: BucketFailure
    switch result {
    case .success(let response) where response.status == 200: return response.body
    case .success(let response):
      failure = BucketFailure("cannot \(purpose): \(request.url): \(response.errorText)")
    case .failure(let error): failure = BucketFailure("cannot \(purpose): \(error)")
    }
    failure.isTransient = RetryPolicy.cause(result) != nil
    throw failure
  }

  /// Reads a token file. The platform rotates these files, so they are never cached.
  private func token(in path: String) throws(BucketFailure) -> String {
    let bytes = try host.file(path) ?? []
    let token: String
    do { token = try PlainText(file: bytes).firstNonBlankLine } catch {
      throw BucketFailure("the token file \(path) \(error)")
    }
    guard !token.isEmpty else {
      throw BucketFailure("the token file \(path) is missing or empty; check that it is mounted")
    }
    return token
  }

  private static func firstLine(_ bytes: [UInt8]) -> String {
    (try? PlainText(bytes))?.firstNonBlankLine ?? ""
  }

  private func credentials(
    json: [UInt8], from origin: String
  ) throws(BucketFailure) -> AWSCredentials {
    let value = try? JSONValue.parse(json)
    return try credentials(from: origin) { value?[$0]?.text }
  }

  private func credentials(
    from origin: String, _ field: (String) -> String?
  ) throws(BucketFailure) -> AWSCredentials {
    guard let id = field("AccessKeyId"), let secret = field("SecretAccessKey") else {
      throw BucketFailure(
        "\(origin) did not return both of the fields 'AccessKeyId' and 'SecretAccessKey'")
    }
    let token = field("SessionToken") ?? field("Token")
    var credentials = AWSCredentials(
      id: id, secret: secret, sessionToken: token == "" ? nil : token)
    if let text = field("Expiration") {
      guard let expiry = CivilTime.parse(text)?.end else {
        throw BucketFailure("\(origin) returned the invalid Expiration '\(text.prefix(40))'")
      }
      credentials.expiry = Int(expiry / 1_000_000)
    }
    return credentials
  }
}
