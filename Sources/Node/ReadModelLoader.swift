// Loads the read model on its own thread, in parallel with the replica. With a million accounts
// each takes seconds.
//
// Not here: handling unreadable rows (NodeFiles).

import Market
import Replica
import Schema
import Storage

/// Loads the publisher's initial state in the background.
final class ReadModelLoader: @unchecked Sendable {  // `result` is read after its writer has ended
  private var result: Result<(buffer: StoreBuffer, model: ReadModel), any Error>?
  private var thread: WorkerThread?

  /// Starts reading `state`, which is at `marker` and must stay open until `wait` returns. The
  /// replica fills `accounts`.
  init(
    _ state: StateStore, _ marker: AppliedMarker, eventDays: Int, accounts: AccountRegister
  ) {
    thread = WorkerThread.start("model loader") { [self] in
      let applied = marker.applied.index.value
      let buffer = StoreBuffer(state, writtenUpTo: applied)
      buffer.sealed.allowCommits(upTo: applied)
      result = Result {
        (
          buffer,
          try ReadModel(
            rows: buffer, appliedIndex: applied, stamp: marker.stamp, eventDays: eventDays,
            accounts: accounts)
        )
      }
    }
  }

  /// Blocks until loading has finished or failed.
  func wait() {
    thread?.join()
    thread = nil
  }

  /// Waits for the result and returns it.
  ///
  /// - Throws: `StateCorruption` if the rows cannot be read.
  func contents() throws(StateCorruption) -> (buffer: StoreBuffer, model: ReadModel) {
    wait()
    switch result {
    case .success(let contents): return contents
    case .failure(let error): throw StateCorruption("\(error)")
    case nil: preconditionFailure("the loader thread exited without a result")
    }
  }
}
