// S3Bucket+Objects: reads, writes, lists and deletes objects.
//
// Not here: objects too large for one request (S3MultipartUpload).

import Support
import Wire

extension HTTPClientResponse {
  /// Whether the object does not exist. A missing bucket has the same status, but is a configuration error.
  fileprivate var isMissingObject: Bool { status == 404 && errorCode != "NoSuchBucket" }
}

extension S3Bucket {
  /// Returns an object, or `nil` if it does not exist.
  public func get(_ key: String) throws(BucketFailure) -> [UInt8]? {
    let response = try send(Request(method: "GET", key: key)).http
    if response.isMissingObject { return nil }
    guard response.status == 200 else { throw failure(response, key) }
    return response.body
  }

  /// Returns up to `count` bytes of an object, fewer only at its end, or `nil` if it does not exist.
  public func read(_ key: String, at offset: Int, count: Int) throws(BucketFailure) -> [UInt8]? {
    guard count > 0 else { return [] }
    let range = "bytes=\(offset)-\(offset + count - 1)"
    let response = try send(Request(method: "GET", key: key, headers: [("Range", range)])).http
    switch response.status {
    case 206: return response.body
    // Some stores ignore the range.
    case 200: return Array(response.body.dropFirst(offset).prefix(count))
    case 404 where response.isMissingObject: return nil
    case 416: return []
    default: throw failure(response, key)
    }
  }

  /// Returns an object's size and, if the store knows it, its SHA-256. Returns `nil` if the object does not exist.
  public func metadata(_ key: String) throws(BucketFailure) -> (bytes: Int, hash: [UInt8]?)? {
    let request = Request(method: "HEAD", key: key, headers: [("x-amz-checksum-mode", "ENABLED")])
    let response = try send(request).http
    if response.status == 404 { return nil }
    guard response.status == 200,
      let bytes = response.headers["content-length"].flatMap({ Int($0) })
    else { throw failure(response, key) }
    // The checksum of a multipart upload covers the parts' checksums, and ends with their number.
    let text = response.headers["x-amz-checksum-sha256"]
    guard let text, !text.contains("-"), response.headers["x-amz-checksum-type"] != "COMPOSITE"
    else { return (bytes, nil) }
    return (bytes, Base64.decode(text.utf8))
  }

  /// Writes an object. With `isNew`, returns `false` and changes nothing if another writer has created it.
  @discardableResult
  public func put(_ key: String, _ body: [UInt8], isNew: Bool = false) throws(BucketFailure) -> Bool
  {
    let id = WriteID()
    var request = Request(method: "PUT", key: key, body: body)
    request.headers = Self.checksumHeaders(Base64.encode(SHA256.of(body)))
    if isNew { request.headers += [("If-None-Match", "*"), id.header] }
    let response = try send(request)
    if isNew, response.http.status == 412 {
      return response.mayBeRepeat ? try wasWritten(key, by: id, bytes: body.count) : false
    }
    guard response.http.status == 200 else { throw failure(response.http, key) }
    return true
  }

  /// Deletes an object, if it exists.
  public func delete(_ key: String) throws(BucketFailure) {
    let response = try send(Request(method: "DELETE", key: key)).http
    guard response.status / 100 == 2 || response.isMissingObject else {
      throw failure(response, key)
    }
  }

  /// Returns the objects whose keys begin with `prefix`.
  public func list(prefix: String) throws(BucketFailure) -> [(key: String, bytes: Int)] {
    var objects: [(key: String, bytes: Int)] = []
    var token: String?
    var usedTokens: Set<String> = []
    while true {
      var request = Request(method: "GET", query: [("list-type", "2"), ("prefix", prefix)])
      if let token { request.query.append(("continuation-token", token)) }
      let response = try send(request).http
      let keys = XMLText.values("Key", in: response.body)
      let sizes = XMLText.values("Size", in: response.body).map { Int($0) ?? 0 }
      guard response.status == 200, keys.count == sizes.count else { throw failure(response, "") }
      objects += zip(keys, sizes).map { (key: $0, bytes: $1) }
      guard XMLText.values("IsTruncated", in: response.body) == ["true"] else { break }
      let next = XMLText.values("NextContinuationToken", in: response.body).first
      guard let next, usedTokens.insert(next).inserted else {
        throw BucketFailure(
          "the listing of '\(prefix)' is truncated without a new continuation token")
      }
      token = next
    }
    return objects
  }

  /// A bucket with object lock rejects writes that have no checksum.
  static func checksumHeaders(_ checksum: String) -> [(name: String, value: String)] {
    [("x-amz-checksum-sha256", checksum), ("x-amz-sdk-checksum-algorithm", "SHA256")]
  }

  /// A random value in an object's metadata that identifies one conditional write across its retries.
  struct WriteID {
    let header = (name: "x-amz-meta-castle-write-id", value: Hex.encode(Random.bytes(16)))
  }

  /// Returns whether an existing object is the result of this write, whose response was lost.
  func wasWritten(_ key: String, by id: WriteID, bytes: Int) throws(BucketFailure) -> Bool {
    let response = try send(Request(method: "HEAD", key: key)).http
    switch response.status {
    case 200: return response.headers[id.header.name] == id.header.value
    case 404: return false
    // A backup writer may list snapshots but not read them. Their keys include the node and the time, so the size is
    // sufficient evidence.
    case 403: return try list(prefix: key).contains { $0.key == key && $0.bytes == bytes }
    default: throw failure(response, key)
    }
  }
}
