// EventBucket: exports events to a bucket, one object per page.
//
// Invariants: an object is named after the sequence number that precedes it, and is written only
// once by any writer; `last` is updated afterwards. Interrupted or concurrent runs therefore leave
// no gaps or duplicates. A restore reuses those numbers, so the pages after its break get a prefix.
// Not here: S3 requests (S3Bucket).

import Remote
import Support

/// An event export in a folder of a bucket.
final class EventBucket: EventSink {
  private let bucket: S3Bucket
  private let folder: String
  private(set) var last: String?
  private(set) var storedBreak: PassedRestore?
  /// `restored-TIME-` after a break. The object `last` then has it as its first line.
  private var prefix = ""
  private var hasProbed = false

  /// Opens `s3://BUCKET/FOLDER` and reads the last exported sequence number.
  init(address: String) throws(CtlFailure) {
    let (name, folder) = try reporting(S3Bucket.parts(of: address))
    guard !folder.isEmpty else {
      throw CtlFailure("\(address): expected s3://BUCKET/FOLDER")
    }
    bucket = try reporting(S3Bucket(name: name))
    self.folder = folder
    let position = try reporting(bucket.get("\(folder)/last")) ?? []
    (last, storedBreak) = (eventNumber(position), RestoreBreak.restore(endingWith: position))
    let lines = position.split(separator: UInt8(ascii: "\n"))
    if lines.count == 2 { prefix = lastEvent(lines[0])?["prefix"]?.text ?? "" }
  }

  func append(_ lines: [UInt8]) throws(CtlFailure) {
    let restored = RestoreBreak.restore(endingWith: lines)?.sequence.time
    let prefix = restored.map { "restored-\($0)-" } ?? prefix
    let name = "\(folder)/\(prefix)\(Self.objectName(after: restored == nil ? last : nil))"
    var stored = lines
    if try !reporting(bucket.put(name, lines, isNew: true)) {
      // A concurrent or interrupted run already wrote this page. Continue after the last event that it stored.
      stored = try reporting(bucket.get(name)) ?? []
    } else if !hasProbed {
      hasProbed = true
      // Repeating the write tests the store without leaving an object among the events.
      if (try? bucket.put(name, lines, isNew: true)) == true {
        printError("exctl: warning: \(bucket.ignoresConditions(name))\n")
      }
    }
    guard let newest = eventNumber(stored),
      let line = stored.split(separator: UInt8(ascii: "\n")).last
    else { throw CtlFailure("\(name) holds no events; use another folder") }
    let head = prefix.isEmpty ? "" : #"{"prefix":"\#(prefix)"}\#n"#
    _ = try reporting(bucket.put("\(folder)/last", Array(head.utf8) + line))
    (last, self.prefix) = (newest, prefix)
  }

  /// Returns the name of the page that follows a sequence number. The number is padded with zeros so
  /// that names sort numerically, and its time part is dropped.
  static func objectName(after number: String?) -> String {
    let parts = zip((number ?? "0-0").split(separator: "-"), [20, 10]).map { part, width in
      String(repeating: "0", count: max(0, width - part.count)) + part
    }
    return "after-\(parts.joined(separator: "-")).ndjson"
  }
}
