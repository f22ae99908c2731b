// S3Bucket+Probe: tests whether a store has the features that Castle relies on.
//
// Not here: the response to a failed probe (its callers, which only warn).

extension S3Bucket {
  private static let probeBytes = Array("Castle tests the store with this object.\n".utf8)

  /// Writes a small object and reads part of it back.
  public func probeReading(_ key: String) throws(BucketFailure) {
    try put(key, Self.probeBytes)
    try requireProbe(at: key)
  }

  /// Tests conditional writes, multipart uploads, listings and deletion with a temporary object under an unused key.
  public func probeWriting(_ key: String) throws(BucketFailure) {
    try put(key, Self.probeBytes, isNew: true)
    let result = Result { () throws(BucketFailure) in
      try requireProbe(at: key)
      guard try list(prefix: key).contains(where: { $0.key == key }) else {
        throw lacks("does not list an object after it is written", key)
      }
      if try put(key, Self.probeBytes, isNew: true) { throw ignoresConditions(key) }
      var upload = try S3MultipartUpload(key, in: self)
      defer { upload.abort() }
      try upload.append(Self.probeBytes)
      // Large files have unique names, so the store need only accept the condition here.
      _ = try upload.complete()
    }
    try delete(key)
    try result.get()
  }

  /// Returns the error for a store that has overwritten an object despite `isNew`.
  public func ignoresConditions(_ key: String) -> BucketFailure {
    lacks("ignores If-None-Match, so only one process at a time may write to it", key)
  }

  private func requireProbe(at key: String) throws(BucketFailure) {
    guard try read(key, at: 7, count: 5) == Array(Self.probeBytes[7..<12]) else {
      throw lacks("does not return an object after it is written", key)
    }
  }

  private func lacks(_ problem: String, _ key: String) -> BucketFailure {
    BucketFailure("\(address(of: key)): the store \(problem); \(Self.requirements)")
  }
}
