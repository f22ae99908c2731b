// ScratchFolder: temporary folders for copies of snapshots.

import Disk
import Dispatch
import Glibc
import Support
import Synchronization
import Wire

/// Held while a folder is removed. The signal handler exits with it, so that `body`, which fails when its files
/// disappear, neither reports that failure nor ends the process before the removal is complete.
private let removal = Mutex(())

/// Passes an unused path under `parent` to `body`, and then removes everything at that path, also after SIGINT or
/// SIGTERM.
func withScratchFolder<Value, Failure>(
  in parent: String, _ body: (String) throws(Failure) -> Value
) throws(Failure) -> Value {
  let path = DiskPath.join(parent, "castle-\(Hex.encode(Random.u64()))")
  let watches = [SIGINT, SIGTERM].map { number in
    let previous = signal(number, SIG_IGN)
    let source = DispatchSource.makeSignalSource(signal: number, queue: .global())
    source.setEventHandler { @Sendable in
      removal.withLock { _ in
        // `body` is still running, and can create the folder again even after a successful removal.
        for _ in 0..<10 {
          usleep(10_000)
          try? LinuxDisk().removeTree(path)
        }
        _exit(128 + number)
      }
    }
    source.resume()
    return (number, source, previous)
  }
  defer {
    removal.withLock { _ in
      _ = cleanUp("remove the temporary folder \(path)") { try LinuxDisk().removeTree(path) }
    }
    for (number, source, previous) in watches {
      source.cancel()
      signal(number, previous)
    }
  }
  return try body(path)
}
