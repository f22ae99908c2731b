// ScratchFolder: temporary folders for copies of snapshots.

import Disk
import Support
import Wire

/// Passes an unused path under `parent` to `body`, and then removes everything at that path.
func withScratchFolder<Value, Failure>(
  in parent: String, _ body: (String) throws(Failure) -> Value
) throws(Failure) -> Value {
  let path = DiskPath.join(parent, "castle-\(Hex.encode(Random.u64()))")
  defer { cleanUp("remove the temporary folder \(path)") { try LinuxDisk().removeTree(path) } }
  return try body(path)
}
