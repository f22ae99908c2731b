// GradualRemovalTests: a removed file is freed in steps, unless it has another link.

import Disk
import Glibc
import TestSupport
import Testing

@Suite struct GradualRemovalTests {
  private let folder = TemporaryDirectory("removal")

  @Test func `a large file is freed only after its last link is removed`() throws {
    let disk = LinuxDisk(freesInBackground: true)
    let (path, link, bytes) = (folder.file("large"), folder.file("link"), 300 << 20)
    let descriptor = open(path, O_RDWR | O_CREAT, 0o600)
    defer { close(descriptor) }
    try #require(ftruncate(descriptor, bytes) == 0)
    try disk.link(path, to: link)
    try disk.removeGradually(path)
    usleep(200_000)
    #expect(lseek(descriptor, 0, SEEK_END) == bytes)
    try disk.removeGradually(link)
    #expect(try !disk.exists(path) && !disk.exists(link))
    for _ in 0..<6000 where lseek(descriptor, 0, SEEK_END) > 0 { usleep(10_000) }
    #expect(lseek(descriptor, 0, SEEK_END) == 0)
  }

  @Test func `a durable removal frees the file before it returns`() throws {
    let path = folder.file("log")
    let file = try LinuxDisk().createZeroed(path, count: 5 << 20)
    try LinuxDisk().removeDurably(path)
    #expect(try !LinuxDisk().exists(path) && file.size() == 0)
    #expect(throws: StorageError.self) { try LinuxDisk().removeDurably(path) }
  }
}
