// Runs the slow work of requests (`Action.offload`) off the event loops.
//
// Invariants: each kind of work has its own threads and a bounded queue, so a backlog of one kind delays neither orders
// nor the other kinds. A pool with one thread works in request order.
// Not here: the work itself, which each action brings as a closure.

import Gateway
import Glibc
import NIOCore
import Synchronization

/// The threads of one `WorkQueue`.
final class WorkerPool: Sendable {
  /// The size, priority and time limits of a pool. Times are in microseconds.
  struct Settings {
    let threadName: String
    var threads = 1
    /// The number of jobs that may wait for each thread.
    let capacity: Int
    var niceness: Int32 = 0
    /// The time after which a waiting job fails without running.
    var queueTimeMax = Int64.max
    /// The time after which a client receives the job's failure response.
    var timeout = LoopState.requestTimeout

    /// A low priority does not stop threads from using up a container's CPU quota, so one core stays free there.
    private static var hashThreads: Int {
      let isLimited = System.coreCount < sysconf(Int32(_SC_NPROCESSORS_ONLN))
      return min(max(1, System.coreCount - (isLimited ? 1 : 0)), 8)
    }

    static func of(_ queue: WorkQueue) -> Settings {
      switch queue {
      // The capacity is about half a second of work.
      case .signature: Settings(threadName: "signatures", capacity: 4096)
      // A hash takes about 40 ms and 19 MiB. LoginConcurrencyLimit admits fewer than the capacity.
      case .passwordHash:
        Settings(threadName: "vault", threads: hashThreads, capacity: 256, niceness: 10)
      case .longResponse:
        Settings(threadName: "responses", capacity: 256, queueTimeMax: LoopState.requestTimeout)
      // The largest statement takes a few seconds.
      case .bank: Settings(threadName: "bank", capacity: 16, niceness: 10, timeout: 60_000_000)
      case .proof: Settings(threadName: "reserves", capacity: 256)
      // The timeout covers the queue and the five requests that one job can make.
      case .provider:
        Settings(
          threadName: "openid", threads: 4, capacity: 16, queueTimeMax: 5_000_000,
          timeout: 6_000_000 + 5 * Int64(ProviderTransport.requestSeconds) * 1_000_000)
      }
    }
  }

  private enum Job: Sendable {
    case run(@Sendable () -> Action, ticket: UInt64, loop: LoopState, queuedAt: Int64)
    case stop
  }

  private final class Worker: Sendable {
    let jobs: Inbox<Job>
    /// The number of jobs that are queued or running.
    let load = Atomic(0)

    init(capacity: Int) { jobs = Inbox(capacity: capacity) }
  }

  let settings: Settings
  private let workers: [Worker]

  init(_ settings: Settings) {
    self.settings = settings
    workers = (0..<settings.threads).map { _ in Worker(capacity: settings.capacity) }
  }

  /// Starts the threads. `completed` counts the jobs that they run.
  func start(counting completed: Counter? = nil) -> [WorkerThread] {
    workers.map { worker in .start(settings.threadName) { self.run(worker, completed) } }
  }

  /// Makes the threads exit after the jobs that are already queued.
  func stop() { for worker in workers { worker.jobs.post(.stop) } }

  /// Queues a job on the least busy thread. Its result completes `ticket` on `loop`.
  ///
  /// - Returns: `false` if the queue is full.
  func offer(_ work: @escaping @Sendable () -> Action, ticket: UInt64, on loop: LoopState) -> Bool {
    let job = Job.run(work, ticket: ticket, loop: loop, queuedAt: SystemClock.monotonic())
    let worker = workers.min { $0.load.load(ordering: .relaxed) < $1.load.load(ordering: .relaxed) }
    guard let worker, worker.jobs.offer(job) else { return false }
    worker.load.add(1, ordering: .relaxed)
    return true
  }

  private func run(_ worker: Worker, _ completed: Counter?) {
    if settings.niceness != 0 {
      // On Linux this affects only the calling thread. A failure is harmless.
      _ = setpriority(__priority_which_t(PRIO_PROCESS.rawValue), 0, settings.niceness)
    }
    var batch: [Job] = []
    while true {
      worker.jobs.take(into: &batch, until: nil)
      for job in batch {
        guard case .run(let work, let ticket, let loop, let queuedAt) = job else { return }
        if SystemClock.monotonic() - queuedAt > settings.queueTimeMax {
          loop.deliver([.readFailed(ticket)])
        } else {
          let next = work()
          completed?.add()
          loop.deliver([.next(ticket, next)])
        }
        worker.load.subtract(1, ordering: .relaxed)
      }
      batch.removeAll(keepingCapacity: true)
    }
  }
}

/// The pool of each `WorkQueue`.
struct WorkerPools: Sendable {
  private let pools = Dictionary(
    uniqueKeysWithValues: WorkQueue.allCases.map { ($0, WorkerPool(.of($0))) })

  subscript(queue: WorkQueue) -> WorkerPool {
    guard let pool = pools[queue] else { preconditionFailure("every queue has a pool") }
    return pool
  }

  /// Starts the threads of all pools.
  func start(_ metrics: Metrics) -> [WorkerThread] {
    pools.flatMap { $1.start(counting: $0 == .passwordHash ? metrics.passwordsHashed : nil) }
  }

  func stop() { for pool in pools.values { pool.stop() } }
}
