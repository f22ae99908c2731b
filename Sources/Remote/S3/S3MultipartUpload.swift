// S3MultipartUpload: creates an object from several parts.
//
// Invariant: the object appears only when the upload is completed, and never replaces an existing object.

import Support
import Wire

/// An upload in progress. The caller either completes or aborts it.
public struct S3MultipartUpload {
  /// S3 can take several minutes to join the parts.
  private static let completionSeconds = 600.0

  private let bucket: S3Bucket
  private let key: String
  private let uploadID: String
  private let writeID: S3Bucket.WriteID
  private var parts: [(tag: String, checksum: String)] = []
  private var bytes = 0

  /// Starts an upload.
  public init(_ key: String, in bucket: S3Bucket) throws(BucketFailure) {
    let writeID = S3Bucket.WriteID()
    let request = S3Bucket.Request(
      method: "POST", key: key, query: [("uploads", "")],
      headers: [("x-amz-checksum-algorithm", "SHA256"), writeID.header], resultElement: "UploadId")
    let response = try bucket.send(request).http
    guard response.status == 200, let id = XMLText.values("UploadId", in: response.body).first
    else { throw bucket.failure(response, key) }
    self.bucket = bucket
    self.key = key
    self.writeID = writeID
    uploadID = id
  }

  /// Uploads the next part. S3 requires at least 5 MiB in every part but the last, and allows 10,000 parts.
  public mutating func append(_ part: [UInt8]) throws(BucketFailure) {
    let checksum = Base64.encode(SHA256.of(part))
    let request = S3Bucket.Request(
      method: "PUT", key: key,
      query: [("partNumber", String(parts.count + 1)), ("uploadId", uploadID)],
      headers: S3Bucket.checksumHeaders(checksum), body: part)
    let response = try bucket.send(request).http
    guard response.status == 200, let tag = response.headers["etag"] else {
      throw bucket.failure(response, key)
    }
    parts.append((tag, checksum))
    bytes += part.count
  }

  /// Creates the object. Returns `false` if another writer has created it.
  public func complete() throws(BucketFailure) -> Bool {
    let list = parts.enumerated().map { index, part in
      "<Part><PartNumber>\(index + 1)</PartNumber><ETag>\(part.tag)</ETag>"
        + "<ChecksumSHA256>\(part.checksum)</ChecksumSHA256></Part>"
    }.joined()
    let request = S3Bucket.Request(
      method: "POST", key: key, query: [("uploadId", uploadID)], headers: [("If-None-Match", "*")],
      body: Array("<CompleteMultipartUpload>\(list)</CompleteMultipartUpload>".utf8),
      resultElement: "ETag")
    var slowBucket = bucket
    slowBucket.timeoutSeconds = Self.completionSeconds
    let response = try slowBucket.send(request)
    let status = response.http.status
    if status == 200 { return true }
    // If an earlier attempt succeeded, the object exists (412) and the upload no longer does (404).
    if response.mayBeRepeat, status == 412 || status == 404,
      try bucket.wasWritten(key, by: writeID, bytes: bytes)
    {
      return true
    }
    if status == 412 { return false }
    var failure = bucket.failure(response.http, key)
    // S3 discards an upload after a conflict. A new upload can succeed.
    if response.http.errorCode == "NoSuchUpload" { failure.isTransient = true }
    throw failure
  }

  /// Discards the uploaded parts. If that fails, the bucket's lifecycle rules remove them.
  public func abort() {
    _ = try? bucket.send(
      S3Bucket.Request(method: "DELETE", key: key, query: [("uploadId", uploadID)]))
  }
}
