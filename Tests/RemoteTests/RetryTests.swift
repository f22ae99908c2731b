// RetryTests: which S3 requests are repeated, and how a repeated conditional write is resolved.

import Testing

@testable import Remote

@Suite struct RetryTests {
  private func makeBucket(_ outcomes: Outcome...) throws -> (S3Bucket, FakeHost) {
    let host = FakeHost(FakeHost.keys, outcomes: outcomes)
    return (try S3Bucket(name: "venue", host: host), host)
  }

  @Test(arguments: [
    (503, "SlowDown"), (500, "InternalError"), (502, ""), (504, ""), (429, ""),
    (400, "RequestTimeout"), (400, "ExpiredToken"), (409, "ConditionalRequestConflict"),
  ])
  func `a transient error is retried`(status: Int, code: String) throws {
    let (bucket, host) = try makeBucket(.error(status, code), .status(200))
    #expect(try bucket.put("key", [1], isNew: true))
    #expect(host.requests.map(\.method) == ["PUT", "PUT"])
  }

  @Test func `a permanent error is not retried`() throws {
    let untrusted = HTTPClientError(description: "certificate", wasSent: false, isTransient: false)
    let (bucket, host) = try makeBucket(.error(403, "AccessDenied"), .failure(untrusted))
    #expect(failure { try bucket.get("key") }?.isTransient == false)
    #expect(failure { try bucket.get("key") }?.description == "certificate")
    #expect(host.requests.count == 2 && host.delays.isEmpty)
  }

  @Test func `a lasting conflict is an error, not an existing object`() throws {
    let conflict = Outcome.error(409, "ConditionalRequestConflict")
    let (bucket, host) = try makeBucket(
      conflict, conflict, conflict, conflict, conflict, .status(200))
    #expect(failure { try bucket.put("key", [1], isNew: true) }?.isTransient == true)
    #expect(host.requests.count == 5)
    #expect(Set(host.delays).count == 4)
  }

  @Test func `the backoff doubles up to a limit and is scaled by the jitter`() {
    let delays = [1, 2, 3, 6, 99].map { RetryPolicy.delay(afterAttempt: $0, .throttled, jitter: 1) }
    #expect(delays == [1, 2, 4, 20, 20])
    #expect(RetryPolicy.delay(afterAttempt: 2, .transient, jitter: 0.5) == 0.1)
  }

  @Test func `an object of another writer is not mistaken for a lost write`() throws {
    let other = Outcome.status(200, headers: ["x-amz-meta-castle-write-id": "other"])
    let (bucket, host) = try makeBucket(.refused, .status(412), .lost, .status(412), other)
    #expect(try !bucket.put("key", [1], isNew: true))
    #expect(try !bucket.put("key", [1], isNew: true))
    #expect(host.requests.map(\.method) == ["PUT", "PUT", "PUT", "PUT", "HEAD"])
  }

  @Test(arguments: [(2, true), (3, false)])
  func `without read access a lost write is recognised by its size`(size: Int, isOurs: Bool) throws
  {
    let listing = Outcome.status(200, "<Key>key</Key><Size>\(size)</Size>")
    let (bucket, _) = try makeBucket(.lost, .status(412), .status(403), listing)
    #expect(try bucket.put("key", [1, 2], isNew: true) == isOurs)
  }

  @Test(arguments: ["<Error><Code>InternalError</Code></Error>", "  \n"])
  func `an upload is not complete until the response body says so`(body: String) throws {
    let (bucket, host) = try makeBucket(
      .status(200, "<UploadId>u</UploadId>"), .status(200, headers: ["etag": "t"]),
      .status(200, body), .status(200, "<ETag>t</ETag>"))
    var upload = try S3MultipartUpload("key", in: bucket)
    try upload.append([1])
    #expect(try upload.complete())
    #expect(host.requests.count == 4)
  }

  @Test func `an upload that was discarded after a conflict fails`() throws {
    let (bucket, _) = try makeBucket(
      .status(200, "<UploadId>u</UploadId>"), .error(409, "ConditionalRequestConflict"),
      .error(404, "NoSuchUpload"))
    let upload = try S3MultipartUpload("key", in: bucket)
    #expect(failure { try upload.complete() }?.isTransient == true)
  }

  @Test func `a listing follows continuation tokens`() throws {
    let more = "<IsTruncated>true</IsTruncated><NextContinuationToken>a/b=</NextContinuationToken>"
    let (bucket, host) = try makeBucket(
      .status(200, "<Key>a</Key><Size>1</Size>" + more), .status(200, "<Key>b</Key><Size>2</Size>"))
    #expect(try bucket.list(prefix: "").map(\.key) == ["a", "b"])
    #expect(host.requests.last?.target == "/venue?continuation-token=a%2Fb%3D&list-type=2&prefix=")
  }

  @Test func `a listing whose continuation tokens form a cycle is an error`() throws {
    func page(_ token: String) -> Outcome {
      .status(
        200,
        "<IsTruncated>true</IsTruncated><NextContinuationToken>\(token)</NextContinuationToken>")
    }
    let (bucket, _) = try makeBucket(page("a"), page("b"), page("a"), .status(200))
    #expect(
      failure { try bucket.list(prefix: "") }?.description.contains("continuation token") == true)
  }
}
