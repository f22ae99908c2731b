// ScratchFolder: temporary folders for copies of snapshots.

import Disk
import Dispatch
import Glibc
import Support
import Synchronization
import Wire

/// Held while a folder is removed. An interrupted process exits with it, so that `body`, which fails when its files
/// disappear, neither reports that failure nor ends the process before the removal is complete.
private let removal = Mutex(())

/// The signal that has interrupted the process, or 0. A dispatch source would lose one that arrives as `body` returns.
private let interruption = Atomic<Int32>(0)

/// Passes an unused path under `parent` to `body`, and then removes everything at that path, also after SIGINT or
/// SIGTERM.
func withScratchFolder<Value, Failure>(
  in parent: String, _ body: (String) throws(Failure) -> Value
) throws(Failure) -> Value {
  let path = DiskPath.join(parent, "castle-\(Hex.encode(Random.u64()))")
  // A signal handler must not be the first to use the variable, because that initialises it.
  _ = interruption.load(ordering: .relaxed)
  let handlers = [SIGINT, SIGTERM].map { number in
    (number, previous: signal(number) { interruption.store($0, ordering: .relaxed) })
  }
  let watch = DispatchSource.makeTimerSource(queue: .global())
  watch.schedule(deadline: .now(), repeating: .milliseconds(20))
  watch.setEventHandler { @Sendable in exitIfInterrupted(removing: path) }
  watch.resume()
  defer {
    removal.withLock { _ in
      _ = cleanUp("remove the temporary folder \(path)") { try LinuxDisk().removeTree(path) }
    }
    watch.cancel()
    for (number, previous) in handlers { signal(number, previous) }
    exitIfInterrupted(removing: path)
  }
  return try body(path)
}

private func exitIfInterrupted(removing path: String) {
  let number = interruption.load(ordering: .relaxed)
  guard number != 0 else { return }
  removal.withLock { _ in
    // `body` may still be running, and can create the folder again even after a successful removal.
    for _ in 0..<10 {
      usleep(10_000)
      try? LinuxDisk().removeTree(path)
    }
    _exit(128 + number)
  }
}
