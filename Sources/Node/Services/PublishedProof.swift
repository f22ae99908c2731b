// Opens the proof of liabilities that `--reserves-file` names.
//
// Invariant: the file is opened for each request, so renaming a new one into place publishes it.
// Not here: the format (Reserves), the responses (BinanceAPI's ReservesHandlers).

import BinanceAPI
import Disk
import Gateway
import Logging
import Reserves
import Storage
import Synchronization

/// The file with the proof of liabilities.
final class PublishedProof: ProofSource {
  private let path: String
  private let shared: NodeShared
  private let lastProblem = Mutex<String?>(nil)

  init(path: String, shared: NodeShared) { (self.path, self.shared) = (path, shared) }

  func withProof(_ render: (ProofFile?) throws -> Response) -> Response? {
    do {
      return try render(try open())
    } catch let error as StorageError {
      report(error.description)
    } catch {
      report("\(path) is corrupt (\(error)); copy it again")
    }
    return nil
  }

  /// Returns `nil` if the file does not exist or belongs to another exchange.
  private func open() throws -> ProofFile? {
    let disk = LinuxDisk()
    guard try disk.exists(path) else {
      report("\(path) does not exist")
      return nil
    }
    let file = try disk.open(path, writable: false)
    let proof = try ProofFile(size: file.size()) { try file.read(at: $0, count: $1) }
    // In another exchange, even one restored from this one, an id may be another customer's.
    let exchange = shared.status.withLock { $0.exchangeID }
    guard proof.exchange == exchange else {
      report(
        "\(path) belongs to exchange \(proof.exchange), not \(exchange); run 'exctl reserves build' again"
      )
      return nil
    }
    return proof
  }

  /// Logs a problem, unless it repeats the previous one.
  private func report(_ problem: String) {
    let isNew = lastProblem.withLock { last in
      defer { last = problem }
      return last != problem
    }
    if isNew { shared.log.warning("the proof of liabilities is not served: \(problem)") }
  }
}
