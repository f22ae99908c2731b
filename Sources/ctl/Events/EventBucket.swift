// EventBucket: events as objects of a bucket, one a page.
//
// Invariants: an object is named by the number after which it begins, and is written once, whoever writes it; `last` is
// written after it. So a run that was cut off, or ran beside another one, leaves neither gap nor repetition.
// Not here: requests to the store (S3Bucket).

import Gateway
import Remote

/// A folder of a bucket.
final class EventBucket: EventSink {
  private let bucket: S3Bucket
  private let folder: String
  private(set) var last: String?

  /// Takes `s3://BUCKET/FOLDER`, and reads how far it is.
  init(address: String) throws(CtlFailure) {
    let (name, folder) = try reporting(S3Bucket.parts(of: address))
    guard !folder.isEmpty else {
      throw CtlFailure("\(address): expected s3://BUCKET/FOLDER")
    }
    bucket = try reporting(S3Bucket(name: name))
    self.folder = folder
    last = try reporting(bucket.get("\(folder)/last")).flatMap(eventNumber)
  }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    let name = "\(folder)/after-\(Self.sortable(last ?? "0-0")).ndjson"
    var stored = lines
    if try !reporting(bucket.put(name, lines, isNew: true)) {
      // Another run, or this one before it was cut off, has been here: its page counts.
      stored = try reporting(bucket.get(name)) ?? []
    }
    guard let newest = eventNumber(stored),
      let line = stored.split(separator: UInt8(ascii: "\n")).last
    else { throw CtlFailure("\(name) holds no events; use another folder") }
    _ = try reporting(bucket.put("\(folder)/last", Array(line)))
    last = newest
  }

  /// With leading zeros, so that names sort as numbers do; without the time.
  private static func sortable(_ number: String) -> String {
    let parts = number.split(separator: "-")
    return zip(parts, [20, 10]).map { part, width in
      String(repeating: "0", count: max(0, width - part.count)) + part
    }.joined(separator: "-")
  }
}
