// PositionFile: stores the sequence number of the last exported event, so that a webhook export can resume.
//
// Invariant: one process uses the file at a time, because two would deliver events out of order.

import Glibc
import Schema

final class PositionFile {
  private let path: String
  private let lock: Int32

  init(_ path: String) throws(CtlFailure) {
    self.path = path
    try adoptOwner(of: path)
    // Each write replaces the file, which would drop a lock on the file itself.
    lock = open(path + ".lock", O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
    guard lock >= 0 else { throw CtlFailure(errnoAt: path + ".lock") }
    guard flock(lock, LOCK_EX | LOCK_NB) == 0 else {
      throw CtlFailure(
        "another export uses \(path); give each receiver its own --position-file", isTransient: true
      )
    }
  }

  deinit { close(lock) }

  /// Returns the stored sequence number, or `nil` if the file does not exist yet.
  func read() throws(CtlFailure) -> String? {
    guard access(path, F_OK) == 0 || errno != ENOENT else { return nil }
    let lines = try nonBlankLines(of: path, what: "position file")
    guard lines.count == 1, let mark = EventMark(lines[0]) else {
      throw CtlFailure(
        "\(path) does not hold an event's sequence number; correct it, or remove it to start again")
    }
    return mark.description
  }

  func write(_ sequence: String?) throws(CtlFailure) {
    guard let sequence else { return }
    try replaceFile(path, with: "\(sequence)\n".utf8)
  }
}
