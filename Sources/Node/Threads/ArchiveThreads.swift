// ArchiveThreads: write old history to its bucket, and fetch the blocks of it that queries have missed.
//
// Invariants: nobody waits for the bucket but these threads; a query goes back to the publisher once its block is
// there, or is refused; an object counts as stored when it was read back.
// Not here: what objects hold (Storage), when files are archived (HistoryMover).

import Gateway
import Remote
import Storage
import Synchronization

/// The way to the archive. Used by any thread.
final class ArchiveThreads: Sendable {
  /// How many blocks are fetched at once.
  private static let fetchers = 4
  /// For one query. The cache holds more, or the query would lose its first blocks while it waits for the last.
  private static let blocksMax = 100
  /// For a block, in seconds: two tries end before the client's patience.
  private static let fetchPatience = 4.0
  /// Between two lines about failures, in microseconds.
  private static let logPause: Int64 = 10_000_000

  /// `nil`: this node was told of none.
  private let place: (bucket: S3Bucket, prefix: String)?
  private let cache: ArchiveCache
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loops: [LoopState]
  private let fetches = (0..<fetchers).map { _ in
    Inbox<(block: ArchiveBlock, query: Query)>(capacity: 256)
  }
  private let stores = Inbox<ArchiveObject>(capacity: 1)
  /// When a failure is told again, on the monotonic clock.
  private let nextLine = Atomic<Int64>(0)

  /// - Throws: if the region, endpoint or credentials of the bucket are missing or invalid.
  init(
    _ settings: HistorySettings, cache: ArchiveCache, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState]
  ) throws(SettingError) {
    (self.cache, self.queues, self.shared, self.loops) = (cache, queues, shared, loops)
    place = try settings.archiveBucket()
  }

  /// Starts the threads, if there is an archive. They touch no file, and end with the process: a stop does not wait
  /// for a bucket.
  func start() {
    guard place != nil else { return }
    for inbox in fetches { serve(inbox) { self.answer($0.query, with: $0.block) } }
    serve(stores) { self.queues.snapshots.post(.archived(isStored: self.write($0))) }
  }

  /// Has a query asked again when the block is in the cache, or refuses it.
  func fetch(_ block: ArchiveBlock, for query: Query) {
    guard place != nil else {
      tell("a query needs old history from an archive, and this node has no --history-archive")
      return refuse(query, ServiceReply.archiveAway)
    }
    guard query.blocksMissed < Self.blocksMax else {
      return refuse(query, ServiceReply.tooScattered)
    }
    var query = query
    query.blocksMissed += 1
    // Who misses the same block finds it fetched when it is their turn.
    let inbox = fetches[Int(block.hashValue.magnitude % UInt(fetches.count))]
    if !inbox.offer((block, query)) { refuse(query, ServiceReply.overloaded) }
  }

  /// Writes an object, and tells the snapshot thread how that went.
  func store(_ object: ArchiveObject) { stores.post(object) }

  private func serve<Job>(_ inbox: Inbox<Job>, _ work: @escaping @Sendable (Job) -> Void) {
    _ = WorkerThread.start("archive") {
      var batch: [Job] = []
      while true {
        inbox.take(into: &batch, until: nil)
        batch.forEach(work)
        batch.removeAll()
      }
    }
  }

  private func answer(_ query: Query, with block: ArchiveBlock) {
    guard let place else { return }
    // Its loop has told the client already.
    guard SystemClock.monotonic() < query.until else {
      return tell("a query for old history has ended while it waited for the archive")
    }
    var bucket = place.bucket
    bucket.timeoutSeconds = Self.fetchPatience
    bucket.retry.attemptsMax = min(bucket.retry.attemptsMax, 2)
    let key = place.prefix + block.object
    do {
      if !cache.has(block) {
        let bytes = try bucket.read(key, at: block.offset, count: block.length)
        guard let bytes else { throw BucketFailure("the archive lacks the object \(key)") }
        try cache.keep(block, bytes)
        shared.metrics.archive.fetched.add()
      }
      if !queues.publisher.offer(.query(query)) { refuse(query, ServiceReply.overloaded) }
    } catch {
      tell("old history cannot be fetched: \(error)")
      refuse(query, ServiceReply.archiveAway)
    }
  }

  private func write(_ object: ArchiveObject) -> Bool {
    guard let (bucket, prefix) = place else { return false }
    let key = prefix + object.name
    do {
      // The name is the hash, so what is there already is the same, or damaged and mended by this.
      try bucket.put(key, object.bytes)
      guard try bucket.get(key) == object.bytes else {
        throw BucketFailure("the archive does not give back what it took as \(key)")
      }
      shared.metrics.archive.bytesStored.add(UInt64(object.bytes.count))
      return true
    } catch {
      tell("old history stays on the disk: \(error)")
      return false
    }
  }

  private func refuse(_ query: Query, _ response: Response) {
    loops[LoopState.index(of: query.ticket)].deliver([.response(query.ticket, response)])
  }

  /// Counts a failure. The log is told of some: anybody can ask for old trades.
  private func tell(_ failure: String) {
    shared.metrics.archive.failures.add()
    let now = SystemClock.monotonic()
    guard now >= nextLine.load(ordering: .relaxed) else { return }
    nextLine.store(now + Self.logPause, ordering: .relaxed)
    shared.log.error("\(failure)")
  }
}
