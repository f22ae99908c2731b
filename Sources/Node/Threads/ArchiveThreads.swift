// Uploads history to the archive bucket and fetches the blocks that queries need.
//
// Invariants: the publisher never blocks on the bucket. A query is either returned to the publisher
// once its blocks are cached, or rejected. An object counts as stored only after it is read back.
// Not here: object formats (Storage), scheduling (HistoryMover), checking the objects (ArchiveChecks).

import Disk
import Gateway
import Remote
import Storage
import Synchronization

/// Access to the history archive. Thread-safe.
final class ArchiveThreads: Sendable {
  /// How many blocks are fetched at once.
  private static let fetchers = 4
  /// The maximum number of blocks that a query may fetch: in all steps of a page or a list of market data, or in one
  /// step of a statement. It is smaller than the cache, so that a query cannot evict its own blocks.
  private static let blocksMax = 100
  /// The timeout per block in seconds. Two attempts fit within the request timeout.
  private static let fetchTimeout = 4.0
  /// The minimum interval between logged failures, in microseconds.
  private static let logInterval: Int64 = 10_000_000
  private static let notConfigured = BucketFailure(
    "the history is archived, but this node has no --history-archive")

  /// An object that the bucket does not have, or has with other contents.
  private struct Unusable: Error, CustomStringConvertible {
    let description: String
  }

  /// The archive's bucket and key prefix; `nil` if no archive is configured.
  private let destination: (bucket: S3Bucket, prefix: String)?
  private let uploads: Bool
  /// The hashes of the objects that the archive check has found lost.
  let lostObjects = Mutex(Set<[UInt8]>())
  private let cache: ArchiveCache
  private let queues: NodeQueues
  private let shared: NodeShared
  private let loops: [LoopState]
  private let fetches = (0..<fetchers).map { _ in
    Inbox<(block: ArchiveBlock, rest: ArraySlice<ArchiveBlock>, query: Query)>(capacity: 256)
  }
  private let stores = Inbox<ArchiveObject>(capacity: 1)
  private let inspections = Inbox<ArchiveInspection.Job>(capacity: 1)
  /// The monotonic time from which the next failure is logged.
  private let nextLogTime = Atomic<Int64>(0)

  /// - Throws: if the region, endpoint or credentials of the bucket are missing or invalid.
  init(
    _ settings: HistorySettings, cache: ArchiveCache, queues: NodeQueues, shared: NodeShared,
    loops: [LoopState]
  ) throws(SettingError) {
    (self.cache, self.queues, self.shared, self.loops) = (cache, queues, shared, loops)
    destination = try settings.archiveBucket()
    uploads = HistoryMover.age(settings).periods > 0
  }

  /// Starts the threads if an archive is configured. They write no files, so shutdown does not wait
  /// for them.
  func start() {
    guard destination != nil else { return }
    for inbox in fetches { serve(inbox) { self.fetch($0.block, then: $0.rest, for: $0.query) } }
    serve(stores) { self.queues.snapshots.post(.archived(isStored: self.write($0))) }
    let inspection = Mutex(ArchiveInspection(self, uploads: uploads, shared: shared))
    serve(inspections) { job in
      self.queues.snapshots.post(.inspected(inspection.withLock { $0.run(job) }))
    }
  }

  /// Fetches blocks into the cache and retries the query, or rejects the query.
  func fetch(_ blocks: [ArchiveBlock], for query: Query) {
    guard destination != nil else {
      reportFailure(
        "a query needs archived history, but this node has no --history-archive")
      return reject(query, ServiceResponse.archiveUnavailable)
    }
    var query = query
    let missed = query.blocksMissed ?? Counter()
    query.blocksMissed = missed
    missed.add(UInt64(blocks.count))
    guard missed.current <= Self.blocksMax else {
      return reject(query, ServiceResponse.tooManyArchiveBlocks)
    }
    schedule(blocks[...], for: query)
  }

  /// Runs a read of the store. If it needs an archive block, fetches that on the calling thread and runs it again.
  func fetchingBlocks<Value>(_ read: () throws(StorageError) -> Value) throws -> Value {
    while true {
      do throws(StorageError) {
        return try read()
      } catch {
        guard let block = error.missing else { throw error }
        try load(block)
      }
    }
  }

  /// Uploads an object and reports the result to the snapshot thread.
  func store(_ object: ArchiveObject) { stores.post(object) }

  /// Checks objects and reports the result to the snapshot thread, which must be the caller.
  ///
  /// - Returns: the result if it is known at once, because no archive is configured.
  func inspect(_ job: ArchiveInspection.Job) -> ArchiveInspection.Result? {
    guard destination != nil else {
      let hasObjects = !(job.lost.isEmpty && job.next.isEmpty)
      return .init(lost: job.lost, failure: hasObjects ? Self.notConfigured : nil)
    }
    inspections.post(job)
    return nil
  }

  /// Returns the bucket and the key of an object.
  func location(of name: String) throws(BucketFailure) -> (bucket: S3Bucket, key: String) {
    guard let destination else { throw Self.notConfigured }
    return (destination.bucket, destination.prefix + name)
  }

  /// Returns a clause that names a lost object.
  func describe(_ loss: ArchiveWalk.Loss) -> String {
    let name = loss.block.object
    let address = (try? location(of: name)).map { $0.bucket.address(of: $0.key) } ?? name
    return "the object \(address) is \(loss.isCorrupt ? "corrupt" : "missing")"
  }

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

  /// Queues the fetch of the first block, or returns the query to the publisher if no block is left.
  private func schedule(_ blocks: ArraySlice<ArchiveBlock>, for query: Query) {
    let isQueued: Bool
    if let block = blocks.first {
      // Queries for the same block share a thread, so it is fetched only once.
      let inbox = fetches[Int(block.hashValue.magnitude % UInt(fetches.count))]
      isQueued = inbox.offer((block, blocks.dropFirst(), query))
    } else {
      isQueued = queues.publisher.offer(.query(query))
    }
    if !isQueued { reject(query, ServiceResponse.overloaded) }
  }

  private func fetch(_ block: ArchiveBlock, then rest: ArraySlice<ArchiveBlock>, for query: Query) {
    // The event loop has already reported the timeout to the client.
    guard SystemClock.monotonic() < query.until else {
      return reportFailure("a history query timed out waiting for the archive")
    }
    do {
      try load(block)
      schedule(rest, for: query)
    } catch {
      reportFailure("cannot fetch archived history: \(error)")
      let isLost = error is Unusable || lostObjects.withLock { $0.contains(block.hash) }
      reject(query, isLost ? ServiceResponse.archiveLost : ServiceResponse.archiveUnavailable)
    }
  }

  /// Fetches a block into the cache on the calling thread. Reports an unusable object to the archive check.
  func load(_ block: ArchiveBlock) throws {
    var (bucket, key) = try location(of: block.object)
    guard !cache.has(block) else { return }
    bucket.timeoutSeconds = Self.fetchTimeout
    bucket.retry.attemptsMax = min(bucket.retry.attemptsMax, 2)
    do {
      guard let bytes = try bucket.read(key, at: block.offset, count: block.length) else {
        throw Unusable(description: "the archive has no object \(key)")
      }
      do { try cache.keep(block, bytes) } catch { throw Unusable(description: error.description) }
    } catch {
      // If the queue is full, the check finds the object in its turn.
      if (error as? BucketFailure)?.isTransient != true {
        _ = queues.snapshots.offer(.suspected(block))
      }
      throw error
    }
    shared.metrics.archive.fetched.add()
  }

  private func write(_ object: ArchiveObject) -> Bool {
    guard let (bucket, prefix) = destination else { return false }
    let key = prefix + object.name
    do {
      // Objects are named by their hash, so overwriting is harmless and repairs corruption.
      try bucket.put(key, object.bytes)
      guard try bucket.get(key) == object.bytes else {
        throw BucketFailure("the archived object \(key) differs from the uploaded data")
      }
      shared.metrics.archive.bytesStored.add(UInt64(object.bytes.count))
      return true
    } catch {
      reportFailure("cannot archive old history: \(error)")
      return false
    }
  }

  private func reject(_ query: Query, _ response: Response) {
    loops[LoopState.index(of: query.ticket)].deliver([.response(query.ticket, response)])
  }

  /// Counts a failure. Logging is rate limited, because any client can query old trades.
  func reportFailure(_ failure: String) {
    shared.metrics.archive.failures.add()
    let now = SystemClock.monotonic()
    guard now >= nextLogTime.load(ordering: .relaxed) else { return }
    nextLogTime.store(now + Self.logInterval, ordering: .relaxed)
    shared.log.error("\(failure)")
  }
}
