// StorageErrorTests: classifying RocksDB error messages as corruption, a full disk or neither.
//
// Not here: handling those errors (StoreCorruptionTests).

import Disk
import Glibc
import Testing

@testable import Storage

@Suite struct StorageErrorTests {
  private func error(_ text: String) -> StorageError {
    StorageError("/state", "cannot write", rocksDB: text)
  }

  @Test func `read errors count as corruption and write errors do not`() {
    #expect(error("Corruption: block checksum mismatch").isCorruption)
    #expect(
      error("IO error: While pread offset 0 len 4077: /state/000008.sst: Input/output error")
        .isCorruption)
    let refused = error("IO error: While appending to file: /state/000009.sst: Input/output error")
    #expect(!refused.isCorruption && !refused.isFull)
  }

  @Test(arguments: [EACCES, EMFILE, ENFILE, ENOMEM, EROFS, ESTALE, EIO])
  func `a system error proves no damage, even if RocksDB calls it corruption`(_ code: Int32) {
    let reason = String(cString: strerror(code))
    let found = error(
      "Corruption: IO error: While open a file for random read: /state/000008.sst: \(reason)")
    #expect(!found.provesDamage && found.code == code && found.path == "/state/000008.sst")
  }

  @Test func `a missing file proves damage and an unsupported feature does not`() {
    let missing = "While opening a file: /state/MANIFEST-000005: No such file or directory"
    #expect(error("IO error: \(missing)").provesDamage)
    #expect(error("Corruption: IO error: \(missing)").isCorruption)
    #expect(!error("Not implemented: Unsupported compression method").provesDamage)
    #expect(!error("Invalid argument: Column families not opened: later").provesDamage)
  }

  @Test(arguments: ["No space left on device", "Disk quota exceeded"])
  func `exhausted space or quota counts as a full disk`(_ reason: String) {
    let full = error("IO error: While appending to file: /state/000009.sst: \(reason)")
    #expect(full.isFull && !full.isCorruption)
    #expect(full.resumesWithFreeSpace == (reason == "No space left on device"))
  }
}
