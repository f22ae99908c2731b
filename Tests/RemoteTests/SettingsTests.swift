// SettingsTests: endpoints, regions, profile files and request signatures.

import Support
import Testing
import Wire

@testable import Remote

@Suite struct SettingsTests {
  @Test(arguments: [
    ("eu-central-1", "", "venue", "https://venue.s3.eu-central-1.amazonaws.com:443"),
    ("EU-WEST-1", "", "my.venue", "https://s3.eu-west-1.amazonaws.com:443/my.venue"),
    ("cn-north-1", "", "venue", "https://venue.s3.cn-north-1.amazonaws.com.cn:443"),
    ("", "HTTP://localhost/", "venue", "http://localhost:80/venue"),
    ("", "https://[::1]:9000", "venue", "https://[::1]:9000/venue"),
  ])
  func `a bucket is addressed at the configured or the regional endpoint`(
    region: String, endpoint: String, bucket: String, expected: String
  ) throws {
    let settings = try AWSSettings(FakeHost(["AWS_REGION": region, "AWS_ENDPOINT_URL": endpoint]))
    let (url, path) = settings.location(ofBucket: bucket)
    #expect("\(url)\(path)" == expected)
  }

  @Test(arguments: [
    (
      "us-east-2", "true", "", "b.s3-fips.us-east-2.amazonaws.com",
      "sts-fips.us-east-2.amazonaws.com"
    ),
    (
      "us-east-2", "false", "TRUE", "b.s3.dualstack.us-east-2.amazonaws.com",
      "sts.us-east-2.api.aws"
    ),
    (
      "us-east-2", "true", "true", "b.s3-fips.dualstack.us-east-2.amazonaws.com",
      "sts-fips.us-east-2.api.aws"
    ),
    (
      "us-gov-west-1", "true", "", "b.s3-fips.us-gov-west-1.amazonaws.com",
      "sts.us-gov-west-1.amazonaws.com"
    ),
    (
      "cn-north-1", "", "true", "b.s3.dualstack.cn-north-1.amazonaws.com.cn",
      "sts.cn-north-1.api.amazonwebservices.com.cn"
    ),
  ])
  func `FIPS and dual-stack settings select their endpoints`(
    region: String, fips: String, dualStack: String, s3: String, sts: String
  ) throws {
    let variables = [
      "AWS_REGION": region, "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS": "true",
      "AWS_USE_FIPS_ENDPOINT": fips, "AWS_USE_DUALSTACK_ENDPOINT": dualStack,
    ]
    let settings = try AWSSettings(FakeHost(variables))
    #expect(settings.location(ofBucket: "b").url.host == s3)
    #expect(settings.stsURL.host == sts)
  }

  @Test func `a services section overrides the profile's endpoint but not the environment`() throws
  {
    let profile = "[default]\nservices = own\nendpoint_url = http://127.0.0.1:1\n"
    let section = "[services own]\ns3 =\n  endpoint_url = http://127.0.0.1:2\n"
    func settings(_ text: String, endpoint: String = "") throws -> AWSSettings {
      try AWSSettings(FakeHost(["AWS_ENDPOINT_URL": endpoint], files: ["/home/.aws/config": text]))
    }
    #expect(try settings(profile + section).location(ofBucket: "b").url.port == 2)
    #expect(try settings(profile + section).stsURL.port == 1)
    #expect(
      try settings(profile + section, endpoint: "http://127.0.0.1:3").location(ofBucket: "b").url
        .port == 3)
    #expect(
      failure { try settings(profile) }?.description.contains("no section [services own]") == true)
  }

  @Test func `a missing bucket is not taken for a missing object`() throws {
    let outcomes = Array(repeating: Outcome.error(404, "NoSuchBucket"), count: 3)
    let host = FakeHost(FakeHost.keys, outcomes: outcomes + [.error(404, "NoSuchKey")])
    let bucket = try S3Bucket(name: "venue", host: host)
    #expect(failure { try bucket.get("a") }?.description.contains("NoSuchBucket") == true)
    #expect(failure { try bucket.read("a", at: 0, count: 1) } != nil)
    #expect(failure { try bucket.delete("a") } != nil)
    #expect(try bucket.get("a") == nil)
  }

  @Test func `the environment overrides the profile`() throws {
    let files = [
      "/home/.aws/config": "[profile p]\nregion = a-1\nmax_attempts = 7\nca_bundle = /ca"
    ]
    let variables = [
      "AWS_PROFILE": "p", "AWS_ENDPOINT_URL": "", "AWS_MAX_ATTEMPTS": "2",
      "AWS_ENDPOINT_URL_S3": "http://127.0.0.1:1",
    ]
    let settings = try AWSSettings(FakeHost(variables, files: files))
    #expect(settings.retry.attemptsMax == 2 && settings.caFile == "/ca")
    #expect(settings.location(ofBucket: "b").url.port == 1)
    #expect(settings.stsURL.host == "sts.a-1.amazonaws.com")
  }

  @Test(arguments: [
    (["AWS_ENDPOINT_URL": ""], "set AWS_REGION"),
    (["AWS_ENDPOINT_URL": "", "AWS_REGION": "a.example/"], "AWS_REGION is 'a.example/'"),
    (["AWS_ENDPOINT_URL": "ftp://localhost"], "AWS_ENDPOINT_URL is 'ftp://localhost'"),
    (["AWS_MAX_ATTEMPTS": "0"], "AWS_MAX_ATTEMPTS is '0'"),
    ([:], "no AWS credentials found"),
    (["AWS_ACCESS_KEY_ID": "id"], "without AWS_SECRET_ACCESS_KEY"),
    (["AWS_PROFILE": "typo"], "profile 'typo' is not in /home/.aws/config"),
    (["AWS_WEB_IDENTITY_TOKEN_FILE": "/token"], "without AWS_ROLE_ARN"),
    (["AWS_CONTAINER_CREDENTIALS_FULL_URI": "http://agent.example/x"], "use https://"),
  ])
  func `a configuration error is reported without a request`(
    variables: [String: String], expected: String
  ) {
    let host = FakeHost(variables)
    let text = failure { try S3Bucket(name: "venue", host: host) }?.description ?? ""
    #expect(text.contains(expected))
    #expect(host.requests.isEmpty)
  }

  @Test(arguments: ["\n", "\r\n"])
  func `profile files are parsed as people write them`(newline: String) throws {
    let lines = [
      "\u{FEFF}; comment", "[default]", "Region=a-1 # comment", "s3 =", "  region = nested",
      "output = json", "[ profile   two ] ; comment", "  aws_secret_access_key = \"a/b=\" ",
      "credential_process = \"/opt/my tool\" --name \"x\"", "[sso-session two]", "region = no",
    ]
    let text = try PlainText(Array(lines.joined(separator: newline).utf8))
    let expected = [
      "default": ["region": "a-1", "s3.region": "nested", "output": "json"],
      "two": [
        "aws_secret_access_key": "a/b=", "credential_process": "\"/opt/my tool\" --name \"x\"",
      ],
    ]
    #expect(AWSProfiles.parse(text, isConfig: true) == expected)
  }

  /// The "GET Bucket" example in Amazon S3's description of Signature Version 4.
  @Test func `a signature matches the published example`() {
    let url = NodeURL(host: "examplebucket.s3.amazonaws.com", port: 443, isSecure: true)
    let target = "/?" + SignatureV4.query([("prefix", "J"), ("max-keys", "2")])
    let keys = AWSCredentials(
      id: "example", secret: "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY", sessionToken: nil)
    let signed = SignatureV4(service: "s3", region: "us-east-1")
      .sign(
        HTTPClientRequest("GET", url, target: target, seconds: 1), with: keys, at: 1_369_353_600)
    let signature = "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"
    #expect(signed.header("Authorization")?.hasSuffix(signature) == true)
  }
}
