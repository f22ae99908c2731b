// ResidentMemory: reads this process's resident memory size from the kernel.

import Glibc

enum ResidentMemory {
  /// Returns the current and peak resident size in MiB.
  static func mebibytes() -> (now: Int, peak: Int) {
    (kilobytes("VmRSS:") / 1024, kilobytes("VmHWM:") / 1024)
  }

  private static func kilobytes(_ field: String) -> Int {
    guard let file = fopen("/proc/self/status", "r") else { return 0 }
    defer { fclose(file) }
    var line = [CChar](repeating: 0, count: 256)
    while fgets(&line, Int32(line.count), file) != nil {
      let text = String(
        decoding: line.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
      guard text.hasPrefix(field) else { continue }
      return Int(text.dropFirst(field.count).filter { $0.isNumber }) ?? 0
    }
    return 0
  }
}
