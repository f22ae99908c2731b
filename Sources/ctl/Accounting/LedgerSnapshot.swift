// LedgerSnapshot: read-only access to the balances and the history in a snapshot.
//
// Invariant: accounts, keys and users are not loaded, so memory does not grow with their number.
// Not here: choosing the snapshot (SnapshotOptions), deriving postings (Market's PostingReader).

import Disk
import Market
import Remote
import Replica
import Schema
import Storage
import Support
import Wire

/// An open snapshot.
struct LedgerSnapshot {
  /// A read that fetches this many archive blocks in a row is evicting its own from the cache.
  private static let fetchesMax = 2_000

  /// The exchange id, as shown by `exctl status`.
  let exchange: String
  let model: ReadModel
  private let archiveCache: ArchiveCache?

  /// Opens the state in a directory. RocksDB verifies each block that is read.
  static func open<Value>(
    _ directory: String, exchange: String, _ body: (LedgerSnapshot) throws -> Value
  ) throws -> Value {
    try StateStore.withReadOnly(path: directory, isCompared: true) {
      try body(LedgerSnapshot($0, exchange: exchange))
    }
  }

  init(_ rows: any RowReader, exchange: String) throws {
    let marker = try StateSummary(of: rows).marker
    self.exchange = exchange
    archiveCache = (rows as? StateStore)?.archiveCache
    model = try ReadModel(
      rows: RowsWithoutUsers(rows), appliedIndex: marker.applied.index.value, stamp: marker.stamp,
      accounts: AccountRegister())
  }

  /// Returns the end of a period: `time`, or else the instant after the snapshot's last change.
  ///
  /// - Throws: if the snapshot may lack changes from before `time`.
  func cutOff(_ time: Int64?) throws(CtlFailure) -> Int64 {
    guard let time else { return model.stamp + 1 }
    guard time <= model.stamp else {
      throw CtlFailure(
        """
        the snapshot ends at \(CivilTime.text(model.stamp)) UTC, before the cut-off time \
        \(CivilTime.text(time)) UTC; use a newer snapshot or an earlier time
        """)
    }
    return time
  }

  /// Returns an account's definition, or `nil` for the custody and fee accounts.
  func account(_ id: AccountID) throws -> AccountInfo? {
    let key = EngineRows.accountKey(id)
    return try model.rows.row(key).map { try EngineRows.decodeAccount(key: key, value: $0) }
  }

  /// Passes every posting from `start` on to `body`, in no particular order.
  ///
  /// - Parameter archive: the nodes' `--history-archive`, needed only to reach archived rows.
  func postings(since start: Int64, archive: String?, _ body: (Posting) throws -> Void) throws {
    var reader = PostingReader(since: start)
    var source: (bucket: S3Bucket, folder: String)?
    var fetches = 0
    while true {
      let postings: [Posting]?
      do {
        postings = try reader.read(model)
      } catch let error as StorageError {
        guard let block = error.missing, let archiveCache else { throw error }
        fetches += 1
        guard fetches <= Self.fetchesMax else {
          throw CtlFailure("one history row needs more archive blocks than fit in memory")
        }
        let (bucket, folder) = try source ?? Self.bucket(archive)
        source = (bucket, folder)
        let key = (folder.isEmpty ? "" : folder + "/") + block.object
        guard let bytes = try reporting(bucket.read(key, at: block.offset, count: block.length))
        else { throw CtlFailure("the history archive has no object \(key)") }
        try archiveCache.keep(block, bytes)
        continue
      }
      guard let postings else { return }
      fetches = 0
      try postings.forEach(body)
    }
  }

  private static func bucket(_ address: String?) throws -> (bucket: S3Bucket, folder: String) {
    guard let address else {
      throw CtlFailure("this period needs archived history; pass the nodes' --history-archive")
    }
    let parts = try reporting(S3Bucket.parts(of: address))
    return (try reporting(S3Bucket(name: parts.bucket)), parts.folder)
  }
}

/// Hides users and sessions from the read model, which would load all of them.
private final class RowsWithoutUsers: RowReader {
  private let rows: any RowReader

  init(_ rows: any RowReader) { self.rows = rows }

  func row(_ key: [UInt8]) throws -> [UInt8]? { try rows.row(key) }

  func scan(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: ([UInt8], [UInt8]) -> Bool
  ) throws {
    guard from != EngineRows.userPrefix, from != EngineRows.sessionPrefix else { return }
    try rows.scan(from: from, upTo: upTo, reverse: reverse, body)
  }

  func scanLocal(
    from: [UInt8], upTo: [UInt8], reverse: Bool, _ body: ([UInt8], [UInt8]) -> Bool
  ) throws {
    try rows.scanLocal(from: from, upTo: upTo, reverse: reverse, body)
  }
}
