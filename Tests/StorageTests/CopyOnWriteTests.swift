// CopyOnWriteTests: detection of the file systems that a node warns about.

import Testing

@testable import Storage

@Suite struct CopyOnWriteTests {
  /// The magic numbers come from linux/magic.h and ZFS on Linux.
  @Test func `copy-on-write file systems are identified by their magic number`() {
    #expect(CopyOnWrite.name(magic: 2_435_016_766) == "btrfs")
    #expect(CopyOnWrite.name(magic: 3_393_526_350) == "bcachefs")
    #expect(CopyOnWrite.name(magic: 801_189_825) == "ZFS")
    #expect(CopyOnWrite.name(magic: 0xEF53) == nil)
    #expect(CopyOnWrite.name(at: "/proc") == nil && CopyOnWrite.name(at: "/not/there") == nil)
  }
}
