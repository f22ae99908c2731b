// LogTypes: the log's supporting types: identity, options, tail status and verification report.
//
// Not here: the format (LogFormat), reading and writing (LogStore, LogScanner).

import Raft

/// Identifies the owner of a log. Every file head stores it, and every block stores its
/// checksum.
public struct LogIdentity: Hashable, Sendable {
  public static let genesisHashBytes = 32
  public var genesisHash: [UInt8]
  public var node: NodeID
  public var incarnation: UInt64

  public init(genesisHash: [UInt8], node: NodeID, incarnation: UInt64) {
    self.genesisHash = genesisHash
    self.node = node
    self.incarnation = incarnation
  }
}

/// Options for writing a log. They do not affect the format, so file sizes can vary within a
/// log.
public struct LogOptions: Sendable {
  static let fileBytesMax = 1 << 30

  /// The size of new files, in bytes: a multiple of 4096, at least 16 KiB.
  public var fileBytes: Int
  /// A delay after each sync, to simulate a slower disk in benchmarks.
  public var addedSyncMicroseconds: Int

  /// The minimum number of entries and bytes that `compact` retains for lagging followers.
  public var trailingEntries = 0
  public var trailingBytes = 0
  /// The reserve to release when the disk is too full for the next file.
  public var reserve: SpaceReserve?

  public init(fileBytes: Int = 16 << 20, addedSyncMicroseconds: Int = 0) {
    self.fileBytes = fileBytes
    self.addedSyncMicroseconds = addedSyncMicroseconds
  }
}

/// The condition of a log's end when it is opened.
public enum Tail: Equatable, Sendable {
  /// Nothing was ever written.
  case empty
  /// The last group is intact and nothing follows it.
  case clean
  /// The last group was only partly written. It was never acknowledged, so it was dropped.
  case torn
  /// The log is corrupt. It stays unchanged and rejects writes until `LogStore.repair`.
  /// `RecoveredLog.claim` describes what may be lost, and the text gives the file and offset.
  case suspect(String)
}

/// The location and description of a corruption in the log.
public struct LogCorruption: Equatable, Sendable, CustomStringConvertible {
  public var file: String
  /// The byte offset of the corrupt 4 KiB block within the file.
  public var offset: Int
  public var reason: String

  public var description: String { "\(file): offset \(offset): \(reason)" }
}

/// The result of `LogStore.verify`.
public struct LogReport: Sendable {
  /// One log file.
  public struct File: Equatable, Sendable {
    public var file: String
    public var number: UInt64
    /// The number of intact groups, excluding the head.
    public var groups: Int
    public var bytesUsed: Int
    /// The number of entries written, including those truncated later.
    public var entries: Int
  }

  /// The node and cluster that own the log, or `nil` if no file has a readable head.
  public var identity: LogIdentity?
  public var logFiles: [File]
  /// The index of the first entry. Greater than `last` if the log is empty.
  public var first: LogIndex
  public var last: EntryID
  public var hardState: HardState
  public var tail: Tail
  /// Every corrupt block, in log order. Empty unless the tail is suspect.
  public var corruptions: [LogCorruption]
}
