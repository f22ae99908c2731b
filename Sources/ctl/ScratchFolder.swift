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

/// Passes an unused path under `parent` to `body`, and then removes everything at that path, also after SIGINT or
/// SIGTERM.
func withScratchFolder<Value, Failure>(
  in parent: String, _ body: (String) throws(Failure) -> Value
) throws(Failure) -> Value {
  let path = DiskPath.join(parent, "castle-\(Hex.encode(Random.u64()))")
  let interruption = Interruption()
  let watch = DispatchSource.makeTimerSource(queue: .global())
  watch.schedule(deadline: .now(), repeating: .milliseconds(20))
  watch.setEventHandler { @Sendable in exitIfInterrupted(removing: path) }
  watch.resume()
  defer {
    removal.withLock { _ in
      _ = cleanUp("remove the temporary folder \(path)") { try LinuxDisk().removeTree(path) }
    }
    watch.cancel()
    exitIfInterrupted(removing: path)
    interruption.end()
  }
  return try body(path)
}

private func exitIfInterrupted(removing path: String) {
  guard let number = Interruption.pending else { return }
  removal.withLock { _ in
    // `body` may still be running, and can create the folder again even after a successful removal.
    for _ in 0..<10 {
      usleep(10_000)
      try? LinuxDisk().removeTree(path)
    }
    _exit(128 + number)
  }
}
