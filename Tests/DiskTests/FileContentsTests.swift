// FileContentsTests: reading a whole file within a size limit.

import Disk
import Glibc
import TestSupport
import Testing
import Wire

@Suite struct FileContentsTests {
  private let folder = TemporaryDirectory()

  @Test(arguments: [0, 1, 65_536, 65_537, 200_000])
  func `a file of exactly the limit is read, and a longer one is rejected`(count: Int) throws {
    var random = SeededRandom(UInt64(count))
    let (path, bytes) = (folder.file("file"), random.bytes(count))
    try LinuxDisk().replace(path, with: bytes)
    #expect(try FileContents(path, bytesMax: count).bytes == bytes)
    try LinuxDisk().replace(path, with: bytes + [0])
    #expect(throws: FileContents.Failure.tooLarge) { try FileContents(path, bytesMax: count) }
  }

  @Test func `the permissions are those of the file behind a link`() throws {
    try LinuxDisk().replace(folder.file("file"), with: [1])
    try #require(
      chmod(folder.file("file"), 0o640) == 0 && symlink("file", folder.file("link")) == 0)
    #expect(try FileContents(folder.file("link"), bytesMax: 1).mode == 0o640)
  }

  @Test func `a pipe is read to its end, and an endless file only to the limit`() throws {
    var ends: [Int32] = [0, 0]
    try #require(pipe(&ends) == 0 && write(ends[1], "text", 4) == 4 && close(ends[1]) == 0)
    defer { close(ends[0]) }
    #expect(try FileContents("/dev/fd/\(ends[0])", bytesMax: 10).text == "text")
    #expect(throws: FileContents.Failure.tooLarge) {
      try FileContents("/dev/zero", bytesMax: 1 << 20)
    }
  }

  @Test func `a missing file and a directory give the system's reason`() {
    #expect(throws: FileContents.Failure.unreadable(reason: "No such file or directory")) {
      try FileContents(folder.file("none"), bytesMax: 1)
    }
    #expect(throws: FileContents.Failure.unreadable(reason: "Is a directory")) {
      try FileContents(folder.path, bytesMax: 1)
    }
  }
}
