// Checks in the background that the archive still has every object that this node's indexes refer to.
//
// Invariant: a lost object stays a fault, also across restarts, until it is back or an operator has accepted its loss.
// Not here: the requests (ArchiveInspection), listing the objects (Storage's ArchiveWalk).

import Disk
import Remote
import Storage

/// The schedule and the findings of the archive check. Runs in steps on the snapshot thread.
struct ArchiveChecks {
  /// The least that a step reads of the indexes. It refers to about three objects.
  private static let bytesMin = 1 << 20
  /// The steps after which a pass over an archive of any size ends: about one week.
  private static let stepsPerPass = 7 * 8640
  /// The walk pauses at this many lost objects, which bounds the saved row.
  private static let lostMax = 1000
  /// How long requests may fail with transient errors before that is a fault, in microseconds.
  private static let outageMax = 30 * StoreChecks.interval

  private let state: StateStore
  private let archive: ArchiveThreads
  private let shared: NodeShared
  private var walk: ArchiveWalk
  /// The walk after the objects that are being checked; `nil` while no check is in progress.
  private var advanced: ArchiveWalk?
  private var suspects: [ArchiveBlock] = []
  private var hasResult = false
  /// How often the walk has ended a pass before it found an object. The first pass may have begun in the middle.
  private var emptyEnds = 0
  /// The last error, and when the errors began.
  private var outage: (failure: BucketFailure, since: Int64)?
  /// When `step` has work to do, on the monotonic clock.
  private(set) var dueAt: Int64 = 0

  init(state: StateStore, archive: ArchiveThreads, shared: NodeShared) {
    (self.state, self.archive, self.shared) = (state, archive, shared)
    walk = ArchiveWalk(of: state)
    publish()
  }

  /// Whether more history may be entrusted to the archive. With a wrong bucket, it would be split between two.
  var isSound: Bool { hasResult && fault == nil }

  /// Makes the next step check an object that a read could not use.
  mutating func suspect(_ block: ArchiveBlock) {
    let known = suspects + walk.lost.map(\.block)
    guard known.count < Self.lostMax, !known.contains(where: { $0.hash == block.hash }) else {
      return
    }
    suspects.append(block)
  }

  /// Starts checking the next objects, if that is due.
  mutating func step() {
    guard SystemClock.monotonic() >= dueAt else { return }
    var (next, blocks) = (walk, [ArchiveBlock]())
    do throws(StorageError) {
      // The rows are about twice as large as the compressed files.
      let bytes = max(Self.bytesMin, 2 * state.archiveIndexBytes / Self.stepsPerPass)
      if walk.lost.count < Self.lostMax { blocks = try next.step(in: state, bytes: bytes) }
    } catch {
      shared.log.error("cannot list the objects of the history archive: \(error)")
      dueAt = SystemClock.monotonic() + StoreChecks.interval
      return
    }
    // An index can begin with many candles, which must not delay the first result.
    if !hasResult, blocks.isEmpty, walk.lost.isEmpty, emptyEnds < 2 {
      emptyEnds += next.isAtStart ? 1 : 0
      walk = next
      return
    }
    (advanced, dueAt) = (next, .max)
    let job = ArchiveInspection.Job(lost: walk.lost, suspects: suspects, next: blocks)
    suspects = []
    if let result = archive.inspect(job) { receive(result) }
  }

  mutating func receive(_ result: ArchiveInspection.Result) {
    guard let advanced else { return }
    let (before, now) = (walk, SystemClock.monotonic())
    (self.advanced, hasResult, dueAt) = (nil, true, now + StoreChecks.interval)
    outage = result.failure.map { ($0, outage?.since ?? now) }
    if result.failure == nil { walk = advanced }
    walk.lost = result.lost
    // A failed write is reported by the next commit.
    if walk != before { try? walk.save(in: state) }
    publish()
  }

  private var fault: String? {
    // While the bucket cannot be asked, an earlier loss may already be resolved.
    if let (failure, since) = outage,
      !failure.isTransient || SystemClock.monotonic() - since >= Self.outageMax
    {
      return
        "archived history cannot be read (\(failure)): correct history-archive or the access to it"
    }
    guard let loss = walk.lost.min(by: { $0.block.hash.lexicographicallyPrecedes($1.block.hash) })
    else { return nil }
    return "archived history is lost: \(archive.describe(loss))"
      + (walk.lost.count > 1 ? ", like at least \(walk.lost.count - 1) more" : "")
      + "; check that history-archive names the right folder, and see"
      + " 'Lost objects' in docs/operating/history.md"
  }

  private func publish() {
    let (fault, count) = (fault, walk.lost.count)
    archive.lostObjects.withLock { [walk] in $0 = Set(walk.lost.map(\.block.hash)) }
    let hadFault = shared.findings.withLock { findings in
      defer { (findings.archiveFault, findings.lostObjects) = (fault, count) }
      return findings.archiveFault != nil
    }
    if let fault, !hadFault { shared.log.error("\(fault)") }
    if fault == nil, hadFault { shared.log.notice("the fault of the history archive has ended") }
  }
}
