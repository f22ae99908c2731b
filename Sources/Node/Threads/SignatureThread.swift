// Verifies public key signatures, which are too slow for an event loop.
//
// Invariant: one thread works in request order, so a connection's requests are never reordered.
// Not here: HMAC, which the event loops verify themselves (Gateway).

/// The thread that verifies public key signatures.
final class SignatureThread: Sendable {
  private let queues: NodeQueues
  private let loops: [LoopState]

  init(queues: NodeQueues, loops: [LoopState]) {
    self.queues = queues
    self.loops = loops
  }

  /// Runs until `.stop`.
  func run() {
    var batch: [SignatureEvent] = []
    while true {
      queues.signatures.take(into: &batch, until: nil)
      for event in batch {
        guard case .check(let signature, let ticket) = event else { return }
        loops[LoopState.index(of: ticket)].deliver([.checked(ticket, signature.isValid())])
      }
      batch.removeAll(keepingCapacity: true)
    }
  }
}
