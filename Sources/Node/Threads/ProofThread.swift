// Reads the proof of liabilities from the file that `--reserves-file` names.
//
// Invariants: only this thread blocks on the file, so a slow disk delays neither orders nor other
// queries. The file is opened for each request, so renaming a new one into place publishes it.
// Not here: the format (Gateway's ProofFile), the responses (BinanceAPI's Reserves).

import Gateway
import Logging
import Storage

/// The thread that serves the proof of liabilities.
final class ProofThread: Sendable {
  typealias Answer = @Sendable (ProofFile?) throws -> Response

  static let unavailable = Response.error(
    APIError(503, -1001, "The proof of liabilities cannot be read on this server.", retryAfter: 1))

  private let path: String
  private let shared: NodeShared
  private let jobs = Inbox<(answer: Answer, ticket: UInt64, loop: LoopState)>(capacity: 256)

  /// Starts the thread. It writes no files, so shutdown does not wait for it.
  init(path: String, shared: NodeShared) {
    (self.path, self.shared) = (path, shared)
    _ = WorkerThread.start("reserves") { self.run() }
  }

  /// Queues a request. Returns `false` if too many are waiting.
  func offer(_ answer: @escaping Answer, ticket: UInt64, on loop: LoopState) -> Bool {
    jobs.offer((answer, ticket, loop))
  }

  private func run() {
    var batch: [(answer: Answer, ticket: UInt64, loop: LoopState)] = []
    var lastLogged: String?
    while true {
      jobs.take(into: &batch, until: nil)
      for job in batch {
        let (response, problem) = respond(job.answer)
        if let problem, problem != lastLogged {
          shared.log.warning("the proof of liabilities is not served: \(problem)")
          lastLogged = problem
        }
        job.loop.deliver([.response(job.ticket, response)])
      }
      batch.removeAll()
    }
  }

  private func respond(_ answer: Answer) -> (Response, problem: String?) {
    do {
      let disk = LinuxDisk()
      guard try disk.exists(path) else { return (try answer(nil), "\(path) does not exist") }
      let file = try disk.open(path, writable: false)
      let proof = try ProofFile(size: file.size()) { try file.read(at: $0, count: $1) }
      // In another exchange, even one restored from this one, an id may be another customer's.
      let exchange = shared.status.withLock { $0.exchangeID }
      guard proof.exchange == exchange else {
        let problem = "\(path) belongs to exchange \(proof.exchange), not \(exchange)"
        return (try answer(nil), problem + "; run 'exctl reserves build' again")
      }
      return (try answer(proof), nil)
    } catch let error as StorageError {
      return (Self.unavailable, error.description)
    } catch {
      return (Self.unavailable, "\(path) is corrupt (\(error)); copy it again")
    }
  }
}
