// ResidentMemory: reads this process's resident memory size from the kernel.

enum ResidentMemory {
  /// Returns the current and peak resident size in MiB.
  static func mebibytes() -> (now: Int, peak: Int) {
    (kilobytes("VmRSS:") / 1024, kilobytes("VmHWM:") / 1024)
  }

  private static func kilobytes(_ field: String) -> Int {
    let line = readText("/proc/self/status")?.split(separator: "\n").first { $0.hasPrefix(field) }
    return line.flatMap { Int($0.filter(\.isNumber)) } ?? 0
  }
}
