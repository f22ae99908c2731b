// The memory that the process may use before the kernel ends it.
//
// Not here: the memory in use (AdminService).

import Disk
import Glibc
import Support

/// The smaller of the machine's memory and the limit of the process's cgroup.
enum MemoryLimit {
  /// The limit when it was first read.
  static let bytes: UInt64 = {
    var files: [String] = []
    for line in text("/proc/self/cgroup").split(separator: "\n") {
      let fields = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
      guard fields.count == 3, fields[1].isEmpty || fields[1] == "memory" else { continue }
      // A container may have its own cgroup mounted as the root.
      for group in [fields[2], ""] {
        files.append(
          fields[1].isEmpty
            ? "/sys/fs/cgroup\(group)/memory.max"
            : "/sys/fs/cgroup/memory\(group)/memory.limit_in_bytes")
      }
    }
    let machine = UInt64(clamping: sysconf(Int32(_SC_PHYS_PAGES)) * sysconf(Int32(_SC_PAGESIZE)))
    return files.compactMap { UInt64(PlainText.trimmed(text($0))) }.reduce(machine, min)
  }()

  private static func text(_ path: String) -> String {
    (try? FileContents(path, bytesMax: 1 << 16))?.text ?? ""
  }
}
