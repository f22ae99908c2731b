// AuditLine: formats the tamper-evident audit log as JSON lines that can be verified offline.
//
// Each line holds readable fields, the record's bytes, the previous line's hash, and a hash of
// those last two. Changing or removing a line within the chain would require a SHA-256 collision.
// Not here: reading records (Market), permissions (AdminRoutes).

import Schema
import Support
import Wire

/// Formats audit records for export.
public enum AuditLine {
  /// Returns the record as a newline-terminated line. `previous` is the preceding record's hash.
  ///
  /// - Parameter isWithheld: whether parts of the details were removed, so that the record no longer gives its hash.
  public static func text(_ record: AuditRecord, previous: [UInt8], isWithheld: Bool = false)
    -> [UInt8]
  {
    var w = JSONWriter(capacity: 1024)
    w.object { w in
      w.field("number", record.number)
      w.field("time", CivilTime.iso(record.stamp))
      w.field("actor", actor(record.actor))
      write("person", record.user, to: &w)
      w.field("action", record.note.action)
      write("about", record.note.subject, to: &w)
      w.field("details", record.note.details)
      if isWithheld { w.field("withheld", true) }
      w.field("record", Base64.encode(AuditCodec.body(record)))
      w.field("previous", Hex.encode(previous))
      w.field("hash", Hex.encode(record.hash))
    }
    return w.bytes + [UInt8(ascii: "\n")]
  }

  /// Describes who performed an action: `token`, `node`, or the session or API key with its number.
  static func actor(_ key: KeyID) -> String {
    switch key {
    case .admin: "token"
    case .edge: "node"
    default: key.isSession ? "session \(key.openingRecord)" : "key \(key.value)"
    }
  }

  private static func write(_ name: StaticString, _ user: UserID, to w: inout JSONWriter) {
    w.key(name)
    if user == .nobody { w.null() } else { w.int(user.value) }
  }

}

/// Verifies an exported audit log line by line.
public struct AuditCheck {
  /// Describes why a line failed verification.
  public struct Fault: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// The number of lines verified so far.
  public private(set) var count = 0
  /// Whether the last line withholds the details of an erased user. Only its links were checked, so the caller must
  /// compare it with the cluster's.
  public private(set) var isWithheld = false
  /// The number and hexadecimal hash of the last verified record.
  public private(set) var last: (number: UInt64, hash: String)?
  /// The record that precedes the first line, according to that line. It may have expired.
  private var start: AuditLogHead?

  public init() {}

  /// Verifies the next line, given without its line break.
  public mutating func take(_ line: [UInt8]) throws(Fault) {
    let location = "line \(count + 1)"
    guard let json = try? JSONValue.parse(line),
      let body = json["record"]?.text.flatMap({ Base64.decode($0.utf8) }),
      let previous = json["previous"]?.text.flatMap({ Hex.decode($0.utf8) }),
      let hash = json["hash"]?.text.flatMap({ Hex.decode($0.utf8) }),
      let record = try? AuditCodec.decode(body + hash)
    else { throw Fault(description: "\(location) is not an audit record") }
    if let last {
      guard record.number > last.number, record.number == last.number + 1 || record.isRestore else {
        throw Fault(
          description:
            "\(location) is record \(record.number), but the previous line is record \(last.number); "
            + "the records between them are missing")
      }
      guard Hex.encode(previous) == last.hash else {
        throw Fault(
          description:
            "\(location) (record \(record.number)) does not match the hash of the previous record"
            + (record.isRestore ? "; a restore may have lost the records before it" : ""))
      }
    } else {
      if record.number == 1, previous != AuditRecord.none {
        throw Fault(description: "\(location) is the first record but refers to a previous one")
      }
      start = AuditLogHead(number: record.number &- 1, hash: previous)
    }
    isWithheld = json["withheld"] != nil
    guard isWithheld || record.follows(previous),
      AuditLine.text(record, previous: previous, isWithheld: isWithheld).dropLast() == line[...]
    else { throw Fault(description: "\(location) (record \(record.number)) was changed") }
    try checkCut(record)
    count += 1
    last = (record.number, Hex.encode(hash))
  }

  /// Checks the first line against the record that logged the removal of its predecessors.
  private func checkCut(_ record: AuditRecord) throws(Fault) {
    guard record.note.action == AuditRecord.cutAction, record.actor == .edge, let start,
      record.note.details.hasPrefix("number=\(start.number) "),
      record.note.details != AuditRecord.details(ofCut: start)
    else { return }
    throw Fault(
      description:
        "the first line does not match the hash of record \(start.number) that record \(record.number) logged"
    )
  }
}

extension AuditRecord {
  /// The value that the first record uses as its previous hash.
  static let none = [UInt8](repeating: 0, count: hashBytes)

  /// Returns whether the record has the right hash, given that of its predecessor.
  func follows(_ previous: [UInt8]) -> Bool {
    var sum = SHA256()
    sum.update(previous)
    sum.update(AuditCodec.body(self))
    return sum.finish() == hash
  }

  /// Whether the record's number may follow a gap. Its hash still proves that no record is missing.
  fileprivate var isRestore: Bool { note.action == Self.restoreAction && actor == .edge }
}
