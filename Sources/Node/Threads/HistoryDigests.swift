// Computes digests of history for `exctl verify --history`.
//
// The publisher pins the rows at each comparison point while an operator is waiting for one. The digest is then
// computed in the background, so that every node describes the same log index.
// Invariant: pinned rows are released after an idle timeout, because they keep replaced files on disk.
// Not here: the digest's contents (Market), comparing digests (exctl).

import Admin
import Disk
import Market
import Storage

/// The rows of history at a comparison point.
struct PinnedHistory: Sendable {
  let index: UInt64
  let rows: PinnedRows
  /// An empty digest for these rows.
  let digest: HistoryDigest
}

/// The digests in progress. Runs in steps on the snapshot thread.
struct HistoryDigests {
  private static let rowsPerStep = 5000
  /// How long after the last request rows are pinned or kept, in microseconds.
  private static let idleTimeout: Int64 = 30_000_000
  /// The maximum number of pinned comparison points whose digest has not been requested.
  private static let unclaimedMax = 8

  private enum Stage {
    case pinned(PinnedRows)
    case running(PinnedRows)
    case done
    case failed(String)
  }

  private struct Job {
    let index: UInt64
    var stage: Stage
    var digest: HistoryDigest
    var usedAt = SystemClock.monotonic()
    var isClaimed = false
  }

  private let archive: ArchiveThreads
  private let shared: NodeShared
  private var jobs: [Job] = []

  init(archive: ArchiveThreads, shared: NodeShared) {
    (self.archive, self.shared) = (archive, shared)
  }

  /// Whether `step` has work to do now.
  var isBusy: Bool { jobs.contains { if case .running = $0.stage { true } else { false } } }

  mutating func add(_ pinned: PinnedHistory) {
    if jobs.count(where: { !$0.isClaimed }) >= Self.unclaimedMax,
      let oldest = jobs.firstIndex(where: { !$0.isClaimed })
    {
      jobs.remove(at: oldest)
    }
    jobs.append(Job(index: pinned.index, stage: .pinned(pinned.rows), digest: pinned.digest))
  }

  mutating func perform(_ step: HistoryDigestStep) -> ControlResult {
    let now = SystemClock.monotonic()
    guard case .digest(let index, let eventsFrom) = step,
      let place = jobs.firstIndex(where: { $0.index == index })
    else {
      shared.pinsHistoryUntil.store(now + Self.idleTimeout, ordering: .relaxed)
      return .history(.waiting)
    }
    (jobs[place].usedAt, jobs[place].isClaimed) = (now, true)
    let digest = jobs[place].digest
    switch jobs[place].stage {
    case .pinned(let rows):
      guard let eventsFrom else { return .history(.ready(oldestEvent: digest.eventsFrom)) }
      guard eventsFrom >= digest.eventsFrom else {
        return .ended(
          .refused("eventsFrom is \(eventsFrom), but the oldest event is \(digest.eventsFrom)"))
      }
      (jobs[place].stage, jobs[place].digest.eventsFrom) = (.running(rows), eventsFrom)
      return .history(.running(digest))
    case .running: return .history(.running(digest))
    case .done: return .history(.done(digest))
    case .failed(let reason): return .ended(.refused("cannot read the history: \(reason)"))
    }
  }

  /// Hashes the next rows, and removes the jobs that have reached the idle timeout.
  mutating func step() {
    let now = SystemClock.monotonic()
    jobs.removeAll { now - $0.usedAt > Self.idleTimeout }
    for place in jobs.indices {
      guard case .running(let rows) = jobs[place].stage else { continue }
      var digest = jobs[place].digest
      do {
        if try !hashSome(rows, into: &digest) { jobs[place].stage = .done }
      } catch {
        jobs[place].stage = .failed("\(error)")
      }
      jobs[place].digest = digest
    }
  }

  /// Returns whether rows may remain. Fetches at most one archive block, because the thread has other work.
  private func hashSome(_ rows: PinnedRows, into digest: inout HistoryDigest) throws -> Bool {
    do throws(StorageError) {
      return try rows.read(limit: Self.rowsPerStep) { digest.add(key: $0, value: $1) }
    } catch {
      guard let block = error.missing else { throw error }
      try archive.load(block)
      return true
    }
  }
}
