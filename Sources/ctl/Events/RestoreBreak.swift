// RestoreBreak: tells a consumer that a restore has lost its latest events, and decides whether it may continue.
//
// Invariant: an export continues only if undoing the events after `lastValidSequence` leaves the consumer with a prefix
// of this exchange's events.
// Not here: finding the restore that has lost a position (Admin's EventHandlers).

import Glibc
import Schema
import Support

/// The events from the end of the kept history up to `exchangeRestored`, for a consumer whose position is lost.
struct RestoreBreak {
  /// The error code of a lost position.
  static let errorCode = "restored"
  private static let pagesMax = 1_000

  let lines: [UInt8]
  let restore: PassedRestore

  /// Reads the break. Its last line gains `lostSequence`, by which a later run recognises it.
  init(after lost: String, _ client: AdminClient) throws(CtlFailure) {
    var pages = EventPages(
      client: client, start: "&after=\(percentEncoded(component: lost.utf8))&rewind=true")
    var lines: [UInt8] = []
    for _ in 0..<Self.pagesMax {
      let page = try pages.next()
      if page.isEmpty { break }
      for line in page.split(separator: UInt8(ascii: "\n")) {
        guard let restore = PassedRestore(line) else {
          lines += line + [UInt8(ascii: "\n")]
          continue
        }
        self.restore = restore
        self.lines = lines + line.dropLast() + Array(#","lostSequence":"\#(lost)"}\#n"#.utf8)
        return
      }
    }
    throw CtlFailure("no event reports the restore that has lost event \(lost)", isTransient: true)
  }

  /// Returns the restore if the last of these lines ends a break.
  static func restore(endingWith lines: [UInt8]) -> PassedRestore? {
    guard let event = lastEvent(lines), event["lostSequence"] != nil else { return nil }
    return PassedRestore(event["sequence"]?.text, event["lastValidSequence"]?.text)
  }
}

/// An `exchangeRestored` event.
struct PassedRestore: Equatable {
  let sequence: EventMark
  let lastValid: EventMark

  private static let type = Array(#""type":"exchangeRestored""#.utf8)

  init?(_ line: ArraySlice<UInt8>) {
    // The type is the third field.
    guard line.prefix(160).contains(Self.type),
      let event = try? JSONValue.parse(Array(line), bytesMax: line.count)
    else { return nil }
    self.init(event["sequence"]?.text, event["lastValidSequence"]?.text)
  }

  fileprivate init?(_ sequence: String?, _ lastValid: String?) {
    guard let sequence = sequence.flatMap({ EventMark($0) }),
      let lastValid = lastValid.flatMap({ EventMark($0) })
    else { return nil }
    (self.sequence, self.lastValid) = (sequence, lastValid)
  }
}

/// The file that lists the restores which an export has passed, one per line.
final class PassedRestores {
  private static let countMax = 40

  private let path: String
  private var all: [PassedRestore] = []

  init(_ path: String) throws(CtlFailure) {
    self.path = path
    // An unwritable file must not be noticed only at a restore.
    guard access(path, F_OK) == 0 else {
      try write([])
      return
    }
    for line in try nonBlankLines(of: path, what: "list of restores") {
      let words = line.split(separator: " ").map(String.init)
      guard words.count == 2, let restore = PassedRestore(words[0], words[1]) else {
        throw CtlFailure(
          "\(path) is not a list of restores; give --continue-after-restore its own file")
      }
      all.append(restore)
    }
  }

  /// Adds the restores in a page. Call it before the page is stored.
  func add(in lines: [UInt8]) throws(CtlFailure) {
    try add(lines.split(separator: UInt8(ascii: "\n")).compactMap(PassedRestore.init))
  }

  func add(_ new: [PassedRestore]) throws(CtlFailure) {
    if !new.allSatisfy(all.contains) { try write(all + new.filter { !all.contains($0) }) }
  }

  /// Forgets the restores that were lost themselves. Throws if the consumer has followed one of them from an earlier
  /// event, because it then lacks events that count as valid.
  func check(_ new: PassedRestore, _ client: AdminClient) throws(CtlFailure) {
    var kept: [PassedRestore] = []
    for old in all {
      if try !isLost(old.sequence, client) {
        kept.append(old)
      } else if old.lastValid.number < new.lastValid.number {
        throw CtlFailure(
          """
          this export has followed the restore of an older backup; undo the events after \(old.lastValid), delete \
          \(path), and write that number into the position file, or export to a new destination
          """)
      }
    }
    try write(kept)
  }

  private func isLost(_ mark: EventMark, _ client: AdminClient) throws(CtlFailure) -> Bool {
    do {
      _ = try client.rawResponse(.get("events?limit=1&after=\(mark)"))
      return false
    } catch {
      if error.isTransient { throw error }
      return error.errorCode == RestoreBreak.errorCode || error.errorCode == "replaced"
    }
  }

  private func write(_ restores: [PassedRestore]) throws(CtlFailure) {
    let text = restores.suffix(Self.countMax).map { "\($0.sequence) \($0.lastValid)\n" }.joined()
    try replaceFile(path, with: text.utf8)
    all = restores
  }
}
