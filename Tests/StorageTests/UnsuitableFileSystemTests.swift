// UnsuitableFileSystemTests: detection of the file systems that a node warns about.

import Testing

@testable import Storage

@Suite struct UnsuitableFileSystemTests {
  /// The magic numbers come from linux/magic.h and ZFS on Linux.
  @Test(
    arguments: [
      (2_435_016_766, "btrfs"), (3_393_526_350, "bcachefs"), (801_189_825, "ZFS"),
      (16_914_836, "tmpfs"), (2_035_054_128, "overlayfs"), (26985, "NFS"), (0xEF53, nil),
    ] as [(UInt32, String?)])
  func `a file system is identified by its magic number`(magic: UInt32, name: String?) {
    #expect(UnsuitableFileSystem(magic: magic)?.name == name)
  }

  @Test func `a path is looked up on its own file system`() {
    #expect(UnsuitableFileSystem(at: "/dev/shm")?.name == "tmpfs")
    #expect(UnsuitableFileSystem(at: "/proc") == nil)
    #expect(UnsuitableFileSystem(at: "/not/there") == nil)
  }
}
