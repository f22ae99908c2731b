// FileNumber: parses the sequence numbers in the names of log files, snapshots and state stores.
//
// Not here: the rest of each name (LogFormat, SnapshotStore, StatePointer).

import Wire

enum FileNumber {
  /// Parses 16 hexadecimal digits. Returns `nil` for a number so high that counting on from it could overflow, because
  /// no node has written such a name.
  static func parse(_ text: some StringProtocol) -> UInt64? {
    Hex.number(text).flatMap { $0 <= Int64.max ? $0 : nil }
  }
}
