// Fault injection and reduced limits for tests and drills, enabled by environment variables.
// Do not use them in production. They have no effect unless the variables are set.
//
//   EXNODE_DRILL_DISK_HANG=FILE     blocks log writes while FILE exists
//   EXNODE_DRILL_WRONG_STATE=FILE   when FILE appears, removes it and corrupts a value in memory
//   EXNODE_DRILL_WRONG_ROW=FILE     when FILE appears, removes it and corrupts a stored row; FILE may hold
//                                   the first byte of the key, in hexadecimal
//   EXNODE_DRILL_DEAF=FILE          drops messages from the nodes listed in FILE
//   EXNODE_DRILL_CLOCK=FILE         offsets the wall clock by the seconds in FILE
//   EXNODE_DRILL_SEGMENT_KIB=N      the size of new log files
//   EXNODE_DRILL_FLUSH_KIB=N        the amount of log between state store flushes
//   EXNODE_DRILL_KEPT_KIB=N         the amount of log retained for lagging followers
//   EXNODE_DRILL_ABSENCE_MS=N       how long an absent member delays log compaction
//   EXNODE_DRILL_READER_MS=N        how long a read replica may be unreachable before removal
//   EXNODE_DRILL_HISTORY_MS=N       history retention in the state store, instead of days
//   EXNODE_DRILL_CHECK_MS=N         the interval between checks of the store; every 30th audits funds
//   EXNODE_DRILL_NEWEST_LEVEL=N     simulates a binary that supports behaviour versions up to N, at least
//                                   the minimum
//   EXNODE_DRILL_RUN_TIME=FILE      adds the seconds in FILE to the time for which the node has run its release
//   EXNODE_DRILL_HASH_INTERVAL=N    the number of entries between state hash comparisons
//   EXNODE_DRILL_DEMO=FOLDER        the admin port serves FOLDER/count.json and writes the id of
//                                   a node to FOLDER/kill, for demo/demo.sh to kill it
//
// Not here: a permanently slow disk (--added-sync-delay-us).

import Admin
import Disk
import Glibc
import Raft
import Schema
import Storage
import Wire

/// The drills enabled in the environment.
enum Drills {
  /// Simulates a hung disk while a file exists.
  struct DiskHang: Sendable {
    fileprivate let path: String

    /// Blocks while the file exists.
    func wait() {
      while access(path, F_OK) == 0 { usleep(5000) }
    }
  }

  /// Corrupts the in-memory state once each time a file appears.
  struct StateCorrupter: Sendable {
    fileprivate let path: String

    /// Removes the trigger file and returns whether it existed.
    func consumeTrigger() -> Bool { access(path, F_OK) == 0 && unlink(path) == 0 }
  }

  /// Corrupts a stored row without changing the in-memory state.
  struct RowCorrupter: Sendable {
    fileprivate let path: String

    /// If triggered, corrupts a rarely written row, so that the next full read fails its
    /// consistency check.
    func corruptIfTriggered(_ store: StoreBuffer) throws {
      guard access(path, F_OK) == 0 else { return }
      var batch = RowBatch()
      let kind = words(path).first.flatMap { UInt8($0, radix: 16) }
      let prefix = kind.map { [$0] } ?? EngineRows.balancePrefix(account: .custody)
      try store.scan(prefix: prefix) { key, value in
        var wrong = value
        wrong[wrong.count - 1] ^= 1
        batch.put(key, wrong)
        return false
      }
      guard !batch.isEmpty else { return }
      try store.write(batch, upTo: store.waitingIndex)
      try store.writeOut()
      unlink(path)
    }
  }

  /// Simulates a one-way partition while the connections stay open.
  struct MessageFilter: Sendable {
    fileprivate let path: String

    /// Returns whether messages from `node` are dropped.
    func drops(_ node: NodeID) -> Bool { words(path).contains { UInt64($0) == node.value } }
  }

  /// Simulates clock skew.
  struct ClockSkew: Sendable {
    fileprivate let path: String

    /// The offset in microseconds.
    var offset: Int64 { words(path).first.flatMap { Int64($0) }.map { $0 * 1_000_000 } ?? 0 }
  }

  /// Returns the words in a trigger file; empty if it does not exist.
  private static func words(_ path: String) -> [Substring] {
    (try? FileContents(path, bytesMax: 4096))?.text.split(whereSeparator: \.isWhitespace) ?? []
  }

  /// Returns the demo controls for the operator console.
  static func demo() -> Demo? {
    text("DEMO").map { folder in
      Demo(
        count: { (try? SmallFile.read(folder + "/count.json", what: "count")) ?? [] },
        kill: { node in
          guard let file = fopen(folder + "/kill", "w") else { return false }
          fputs("\(node)\n", file)
          return fclose(file) == 0
        })
    }
  }

  static func rowCorrupter() -> RowCorrupter? { text("WRONG_ROW").map { RowCorrupter(path: $0) } }
  static func messageFilter() -> MessageFilter? { text("DEAF").map { MessageFilter(path: $0) } }
  static func clockSkew() -> ClockSkew? { text("CLOCK").map { ClockSkew(path: $0) } }
  static func addedRunTime() -> ClockSkew? { text("RUN_TIME").map { ClockSkew(path: $0) } }
  static func stateCorrupter() -> StateCorrupter? {
    text("WRONG_STATE").map { StateCorrupter(path: $0) }
  }
  static func diskHang() -> DiskHang? { text("DISK_HANG").map { DiskHang(path: $0) } }
  static func fileBytes() -> Int? { number("SEGMENT_KIB", 16...(1 << 20)).map { $0 / 4 * 4096 } }
  static func flushBytes() -> Int? { number("FLUSH_KIB", 1...(1 << 20)).map { $0 << 10 } }
  static func keptBytes() -> Int? { number("KEPT_KIB", 1...(1 << 20)).map { $0 << 10 } }
  static func absenceMilliseconds() -> Int? { number("ABSENCE_MS", 10...100_000_000) }
  static func readerMilliseconds() -> Int? { number("READER_MS", 10...100_000_000) }
  static func historyMilliseconds() -> Int? { number("HISTORY_MS", 1...100_000_000) }
  static func checkMilliseconds() -> Int? { number("CHECK_MS", 10...100_000_000) }
  static func hashInterval() -> Int? { number("HASH_INTERVAL", 1...1_000_000) }

  /// The highest behaviour version that this node applies.
  static func newestBehaviour() -> UInt32 {
    let behaviours = Int(Behaviour.minimum)...Int(Behaviour.newest)
    return number("NEWEST_LEVEL", behaviours).map { UInt32($0) } ?? Behaviour.newest
  }

  private static func text(_ name: String) -> String? {
    guard let value = getenv("EXNODE_DRILL_" + name) else { return nil }
    let text = String(cString: value)
    return text.isEmpty ? nil : text
  }

  private static func number(_ name: String, _ range: ClosedRange<Int>) -> Int? {
    text(name).flatMap { Int($0) }.flatMap { range.contains($0) ? $0 : nil }
  }
}
