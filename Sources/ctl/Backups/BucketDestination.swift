// BucketDestination: stores backups in a folder of an S3-compatible bucket.
//
// Not here: requests and signatures (S3Bucket, S3MultipartUpload), file names (BackupDestination).

import Glibc
import Remote

/// A folder of a bucket. Endpoint, region and credentials come from the standard AWS settings.
struct BucketDestination: BackupDestination {
  /// The maximum size of one request's transfer.
  static let partBytes = 16 << 20
  /// Lets tests exercise multipart uploads with small files.
  private static let forcesMultipart = getenv("EXCTL_DRILL_MULTIPART") != nil

  let address: String
  private let bucket: S3Bucket
  private let folder: String

  /// Parses `s3://BUCKET/FOLDER`. Without a folder, files are stored at the root of the bucket.
  init(address: String) throws(CtlFailure) {
    let (name, folder) = try reporting(S3Bucket.parts(of: address))
    self.address = address
    self.folder = folder.isEmpty ? "" : folder + "/"
    bucket = try reporting(S3Bucket(name: name))
  }

  /// Starts an upload and aborts it, which leaves no object behind.
  func requireWritable() throws(CtlFailure) {
    try reporting(S3MultipartUpload(folder + "snapshot", in: bucket)).abort()
  }

  func probe(_ name: String) throws(CtlFailure) {
    try reporting(bucket.probeWriting(folder + name))
  }

  func list(_ prefix: String) throws(CtlFailure) -> [BackupFile] {
    try reporting(bucket.list(prefix: folder + prefix))
      .map { BackupFile(name: String($0.key.dropFirst(folder.count)), bytes: $0.bytes) }
      .sorted { $0.name < $1.name }
  }

  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]? {
    try reporting(bucket.read(folder + name, at: offset, count: count))
  }

  func write(
    _ name: String, _ next: () throws(CtlFailure) -> [UInt8]
  ) throws(CtlFailure) -> Bool {
    var (buffer, isAtEnd) = ([UInt8](), false)
    func fill() throws(CtlFailure) {
      while !isAtEnd, buffer.count <= Self.partBytes {
        let chunk = try next()
        isAtEnd = chunk.isEmpty
        buffer += chunk
      }
    }
    try fill()
    if buffer.isEmpty || (isAtEnd && !Self.forcesMultipart) {
      return try reporting(bucket.put(folder + name, buffer, isNew: true))
    }
    var upload = try reporting(S3MultipartUpload(folder + name, in: bucket))
    var isComplete = false
    defer { if !isComplete { upload.abort() } }
    while !buffer.isEmpty {
      let count = min(buffer.count, Self.partBytes)
      try reporting(upload.append(Array(buffer[..<count])))
      buffer.removeFirst(count)
      try fill()
    }
    isComplete = try reporting(upload.complete())
    return isComplete
  }

  func remove(_ name: String) throws(CtlFailure) { try reporting(bucket.delete(folder + name)) }
}
