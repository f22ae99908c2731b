// ScratchFolder: temporary folders for copies of snapshots.

import Disk
import Dispatch
import Glibc
import Support
import Wire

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
      // `body` may still be adding files.
      for _ in 0..<10 where (try? LinuxDisk().removeTree(path)) == nil { usleep(10_000) }
      _exit(128 + number)
    }
    source.resume()
    return (number, source, previous)
  }
  defer {
    cleanUp("remove the temporary folder \(path)") { try LinuxDisk().removeTree(path) }
    for (number, source, previous) in watches {
      source.cancel()
      signal(number, previous)
    }
  }
  return try body(path)
}
