// AuditLine: a record of the trail as a line of JSON that can be checked without a node.
//
// Each line has what people read, the record's own bytes, the hash of the line before it and its own hash over both:
// whoever changes or takes out a line would have to find other bytes with the same SHA-256.
// Not here: reading records (Market), who may (AdminRoutes).

import Gateway
import Schema
import Wire

/// The lines of the trail.
public enum AuditLine {
  /// The line of a record, with its line break. `previous`: the hash of the one before it.
  public static func text(_ record: AuditRecord, previous: [UInt8]) -> [UInt8] {
    var w = JSONWriter(capacity: 1024)
    w.object { w in
      w.field("number", record.number)
      w.field("time", time(record.stamp))
      w.field("actor", actor(record.actor))
      write("person", record.person, to: &w)
      w.field("action", record.note.action)
      write("about", record.note.subject, to: &w)
      w.field("details", record.note.details)
      w.field("record", Base64.encode(AuditCodec.body(record)))
      w.field("previous", Hex.encode(previous))
      w.field("hash", Hex.encode(record.hash))
    }
    return w.bytes + [UInt8(ascii: "\n")]
  }

  /// `token`, `node`, or the session or API key with its number.
  private static func actor(_ key: KeyID) -> String {
    switch key {
    case .admin: "token"
    case .edge: "node"
    default: key.isSession ? "session \(key.openingRecord)" : "key \(key.value)"
    }
  }

  private static func write(_ name: StaticString, _ person: PersonID, to w: inout JSONWriter) {
    w.key(name)
    if person == .nobody { w.null() } else { w.int(person.value) }
  }

  /// `2026-11-20T09:12:44.120331Z`
  private static func time(_ stamp: Int64) -> String {
    let part = String(1_000_000 + stamp % 1_000_000).dropFirst()
    return CivilTime.text(stamp).replacing(" ", with: "T") + "." + part + "Z"
  }
}

/// Checks the lines of an exported trail, one after the other.
public struct AuditCheck {
  /// What is wrong with a line.
  public struct Fault: Error, Equatable, CustomStringConvertible {
    public let description: String
  }

  /// How many lines were whole.
  public private(set) var count = 0
  /// Number and hash of the last one, in hexadecimal digits.
  public private(set) var last: (number: UInt64, hash: String)?
  /// What the first line says of the one before it, which may be past its time.
  private var start: TrailHead?

  public init() {}

  /// Takes the next line, without its line break.
  public mutating func take(_ line: [UInt8]) throws(Fault) {
    let place = "line \(count + 1)"
    guard let json = try? JSONValue.parse(line),
      let body = json["record"]?.text.flatMap({ Base64.decode($0.utf8) }),
      let previous = json["previous"]?.text.flatMap({ Hex.decode($0.utf8) }),
      let hash = json["hash"]?.text.flatMap({ Hex.decode($0.utf8) }),
      let record = try? AuditCodec.decode(body + hash)
    else { throw Fault(description: "\(place) is no record of a trail") }
    if let last {
      guard record.number == last.number + 1 else {
        throw Fault(
          description:
            "\(place) is record \(record.number), and the one before it is \(last.number): "
            + "what stood between them is missing")
      }
      guard Hex.encode(previous) == last.hash else {
        throw Fault(
          description: "\(place) (record \(record.number)) does not follow the one before")
      }
    } else {
      if record.number == 1, previous != AuditRecord.none {
        throw Fault(description: "\(place) is the first record, and names one before it")
      }
      start = TrailHead(number: record.number &- 1, hash: previous)
    }
    var sum = SHA256()
    sum.update(previous)
    sum.update(body)
    guard sum.finish() == hash, AuditLine.text(record, previous: previous).dropLast() == line[...]
    else { throw Fault(description: "\(place) (record \(record.number)) was changed") }
    try checkCut(record)
    count += 1
    last = (record.number, Hex.encode(hash))
  }

  /// Where the oldest lines were cut off a later one says what they ended with.
  private func checkCut(_ record: AuditRecord) throws(Fault) {
    guard record.note.action == AuditRecord.cutAction, record.actor == .edge, let start,
      record.note.details.hasPrefix("number=\(start.number) "),
      record.note.details != AuditRecord.details(ofCut: start)
    else { return }
    throw Fault(
      description:
        "the first line does not follow record \(start.number) as record \(record.number) has it")
  }
}

extension AuditRecord {
  /// What stands for the hash of the record before the first.
  static let none = [UInt8](repeating: 0, count: hashBytes)
}
