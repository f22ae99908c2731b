// CredentialTests: the order of the credential chain, roles, and refreshing.

import Synchronization
import Testing

@testable import Remote

@Suite struct CredentialTests {
  private static let metadata = [
    "AWS_EC2_METADATA_DISABLED": "", "AWS_EC2_METADATA_SERVICE_ENDPOINT": "http://127.0.0.1:2",
  ]
  private static let container = ["AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://127.0.0.1:3/keys"]

  private func makeProvider(_ host: FakeHost) throws -> CredentialProvider {
    try CredentialProvider(host, AWSSettings(host))
  }

  private func json(_ id: String, expiring time: String) -> Outcome {
    .status(
      200,
      #"{"AccessKeyId":"\#(id)","SecretAccessKey":"s","Token":"t","Expiration":"2030-01-01T\#(time)Z"}"#
    )
  }

  @Test func `each source takes precedence over the later ones`() throws {
    let files = ["/keys": "[default]\naws_access_key_id = file\naws_secret_access_key = s"]
    let steps: [([String: String], CredentialSource)] = [
      (Self.metadata, .instanceRole(.init(host: "127.0.0.1", port: 2))),
      (Self.container, .container(.init(host: "127.0.0.1", port: 3), target: "/keys")),
      (
        ["AWS_SHARED_CREDENTIALS_FILE": "/keys"],
        .keys(.init(id: "file", secret: "s", sessionToken: nil))
      ),
      (
        ["AWS_WEB_IDENTITY_TOKEN_FILE": "/token", "AWS_ROLE_ARN": "role"],
        .webIdentity(.init(arn: "role"), tokenFile: "/token")
      ),
      (FakeHost.keys, .keys(.init(id: "env", secret: "secret", sessionToken: nil))),
    ]
    var variables: [String: String] = [:]
    for (added, expected) in steps {
      variables.merge(added) { $1 }
      #expect(try CredentialSource.select(FakeHost(variables, files: files)) == expected)
    }
  }

  @Test func `a named credentials file may appear and change later`() throws {
    let host = FakeHost(["AWS_SHARED_CREDENTIALS_FILE": "/keys"])
    let provider = try makeProvider(host)
    #expect(failure { try provider.current() }?.description.contains("/keys") == true)
    for id in ["first", "second"] {
      let text = "[default]\naws_access_key_id = \(id)\naws_secret_access_key = s"
      host.state.withLock { $0.files["/keys"] = text }
      #expect(try provider.current().id == id)
    }
  }

  @Test func `a role is assumed with the credentials of its source profile`() throws {
    let files = [
      "/home/.aws/config":
        "[default]\nrole_arn = arn:r\nsource_profile = base\n[profile base]\ncredential_process = tool",
      "tool": #"{"Version":1,"AccessKeyId":"base","SecretAccessKey":"s"}"#,
    ]
    let xml =
      "<AccessKeyId>role</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>t</SessionToken>"
    let host = FakeHost(files: files, outcomes: [.status(200, xml)])
    #expect(
      try makeProvider(host).current() == AWSCredentials(id: "role", secret: "s", sessionToken: "t")
    )
    let request = try #require(host.requests.first)
    #expect(request.header("Authorization")?.contains("=base/20300101/us-east-1/sts/") == true)
    #expect(String(decoding: request.body, as: UTF8.self).contains("RoleArn=arn%3Ar&"))
  }

  @Test(arguments: [
    ("role_arn = r\nsource_profile = default", "cycle"), ("role_arn = r", "source_profile"),
    ("sso_session = s", "credential_process"),
  ])
  func `an unusable profile is an error instead of being skipped`(lines: String, expected: String) {
    let host = FakeHost(Self.metadata, files: ["/home/.aws/config": "[default]\n" + lines])
    #expect(failure { try makeProvider(host) }?.description.contains(expected) == true)
  }

  @Test func `credentials are refreshed before they expire and outlast a failed refresh`() throws {
    let denied = Outcome.status(403)
    let host = FakeHost(
      Self.container,
      outcomes: [json("a", expiring: "01:00:00"), denied, json("b", expiring: "02:00:00"), denied])
    let (provider, start) = (try makeProvider(host), host.now())
    let steps = [(0, "a", 1), (3299, "a", 1), (3300, "a", 2), (3305, "a", 2), (3310, "b", 3)]
    for (seconds, id, requests) in steps {
      host.state.withLock { $0.time = start + seconds }
      #expect(try provider.current().id == id)
      #expect(host.requests.count == requests)
    }
    host.state.withLock { $0.time = start + 7200 }
    #expect(failure { try provider.current() }?.isTransient == true)
  }

  @Test func `instance metadata is read with a session token and without a proxy`() throws {
    let host = FakeHost(
      Self.metadata,
      outcomes: [.status(200, "session"), .status(200, "node\n"), json("a", expiring: "01:00:00")])
    #expect(try makeProvider(host).current().sessionToken == "t")
    let tokens = host.requests.map { $0.header("X-aws-ec2-metadata-token") }
    #expect(tokens == [nil, "session", "session"])
    #expect(host.requests.last?.target == "/latest/meta-data/iam/security-credentials/node")
    #expect(host.requests.allSatisfy { !$0.allowsProxy })
  }

  @Test func `a chain of source profiles is bounded`() {
    let profiles = (0..<70).map { "[profile p\($0)]\nrole_arn = r\nsource_profile = p\($0 + 1)\n" }
    let host = FakeHost(["AWS_PROFILE": "p0"], files: ["/home/.aws/config": profiles.joined()])
    #expect(failure { try makeProvider(host) }?.description.contains("shorten the chain") == true)
  }
}
