// LinuxDiskTests: the real file system operations that the log and snapshots rely on.
//
// Not here: failures (simulated with FaultDisk).

import Glibc
import TestSupport
import Testing

@testable import Disk

@Suite struct LinuxDiskTests {
  private let place = TemporaryDirectory()
  private let disk = LinuxDisk()

  @Test func `a lock is released although a copy of its descriptor is open`() throws {
    let path = place.file("lock")
    var lock = try disk.lock(path)
    var (file, other) = (stat(), stat())
    stat(path, &file)
    let descriptor = (0..<Int32(getdtablesize())).first {
      fstat($0, &other) == 0 && (other.st_dev, other.st_ino) == (file.st_dev, file.st_ino)
    }
    // A child process holds such a copy between fork and exec.
    let copy = dup(try #require(descriptor))
    defer { close(copy) }
    #expect(try disk.lock(path) == nil && lock != nil)
    lock = nil
    #expect(try disk.lock(path) != nil)
  }

  @Test(arguments: [4096, 16 << 10, 256 << 10, (1 << 20) + 4096])
  func `a zeroed file has the requested size, contains zeros and is writable`(_ count: Int) throws {
    let path = place.file("zeroed")
    let file = try disk.createZeroed(path, count: count)
    #expect(try file.size() == count)
    #expect(try file.read(at: 0, count: count + 1) == [UInt8](repeating: 0, count: count))
    try file.write([1, 2, 3], at: count - 3)
    try file.sync()
    let again = try disk.open(path, writable: false)
    #expect(try again.read(at: count - 4, count: 10) == [0, 1, 2, 3])
    let error = #expect(throws: StorageError.self) {
      _ = try disk.createZeroed(path, count: count)
    }
    #expect(error?.description.contains(path) == true)
  }

  @Test func `a zeroed file can be created without direct IO`() throws {
    // The result is the same whether or not tmpfs supports direct writes.
    let path = "/dev/shm/castle-zeroed-test"
    if try disk.exists(path) { try disk.remove(path) }
    let file = try disk.createZeroed(path, count: 1 << 20)
    defer { try? disk.remove(path) }
    #expect(try file.read(at: 0, count: 2 << 20) == [UInt8](repeating: 0, count: 1 << 20))
  }

  @Test(arguments: [0, 5, 4096, (1 << 20) - 1, (2 << 20) + 4099])
  func `a direct read returns the synced bytes`(_ count: Int) throws {
    let bytes = (0..<count).map { UInt8(truncatingIfNeeded: $0 &* 31) }
    // An in-memory file system may have no device.
    for path in [place.file("plain"), "/dev/shm/castle-direct-test"] {
      if try disk.exists(path) { try disk.remove(path) }
      let file = try disk.create(path)
      defer { try? disk.remove(path) }
      try file.write(bytes, at: 0)
      try file.sync()
      let direct = try file.onDevice()
      #expect(try direct.size() == count)
      #expect(try direct.read(at: 0, count: count + 1) == bytes)
      #expect(try direct.read(at: 4096, count: 3) == Array(bytes.dropFirst(4096).prefix(3)))
      #expect(try direct.read(at: 1 << 22, count: 3) == [])
    }
  }

  @Test
  func `a direct read continues after a short read, or is not used at all`() throws {
    let bytes = (0..<(3 << 20) + 5).map { UInt8(truncatingIfNeeded: $0 &* 31) }
    let path = place.file("short")
    let file = try disk.create(path)
    try file.write(bytes, at: 0)
    try file.sync()
    let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    let short = LinuxDirectFile(path, reopening: descriptor) {
      pread($0, $1, max(4096, $2 / 8192 * 4096), $3)
    }
    // An in-memory file system may have no device.
    if let short { #expect(try short.read(at: 0, count: bytes.count + 1) == bytes) }
    let refused = LinuxDirectFile(path, reopening: descriptor) { _, _, _, _ in
      errno = EINVAL
      return -1
    }
    #expect(refused == nil)
  }

  @Test
  func `durable writes replace cached bytes, continue after a short write, and report errors`()
    throws
  {
    let bytes = (0..<128 << 10).map { UInt8(truncatingIfNeeded: $0 % 251) }
    let path = place.file("log")
    let file = try disk.createZeroed(path, count: 1 << 20)
    let descriptor = Glibc.open(path, O_RDONLY | O_CLOEXEC)
    defer { close(descriptor) }
    func failing(_ code: Int32) -> LinuxDurableFile? {
      LinuxDurableFile(file, reopening: descriptor) { _, _, _, _ in
        errno = code
        return -1
      }
    }
    let short = LinuxDurableFile(file, reopening: descriptor) { pwrite($0, $1, min($2, 8192), $3) }
    // An in-memory file system may have no device.
    let writers: [any DiskFile] =
      [file.forDurableWrites()] + [short, failing(EINVAL)].compactMap { $0 }
    for (number, writer) in writers.enumerated() {
      let offset = 4096 + number * bytes.count
      #expect(try file.read(at: offset, count: bytes.count).allSatisfy { $0 == 0 })
      try writer.write(bytes, at: offset)
      try writer.sync()
      #expect(try file.read(at: offset, count: bytes.count) == bytes)
    }
    guard let broken = failing(EIO) else { return }
    let error = #expect(throws: StorageError.self) { try broken.write(bytes, at: 0) }
    #expect(error?.code == EIO)
  }

  @Test func `a hard link is the same file under a second name`() throws {
    let file = try disk.create(place.file("one"))
    try file.write([1], at: 0)
    try disk.makeDirectory(place.file("deep"))
    try disk.link(place.file("one"), to: place.file("deep/two"))
    try disk.remove(place.file("one"))
    try file.write([2], at: 1)
    let two = try disk.open(place.file("deep/two"), writable: false)
    #expect(try two.read(at: 0, count: 9) == [1, 2])
    #expect(throws: StorageError.self) { try disk.link(place.file("one"), to: place.file("x")) }
    #expect(throws: StorageError.self) { try disk.removeDirectory(place.file("deep")) }
    try disk.remove(place.file("deep/two"))
    try disk.removeDirectory(place.file("deep"))
    #expect(try !disk.exists(place.file("deep")))
  }

  @Test func `gradual removal deletes a file and leaves its hard links intact`() throws {
    let bytes = [UInt8](repeating: 7, count: (16 << 20) + 5)
    try disk.create(place.file("alone")).write(bytes, at: 0)
    try disk.removeGradually(place.file("alone"))
    #expect(try !disk.exists(place.file("alone")))

    try disk.create(place.file("shared")).write(bytes, at: 0)
    try disk.link(place.file("shared"), to: place.file("other"))
    try disk.removeGradually(place.file("shared"))
    #expect(try !disk.exists(place.file("shared")))
    let other = try disk.open(place.file("other"), writable: false)
    #expect(try other.size() == bytes.count)
    #expect(try other.read(at: bytes.count - 3, count: 9) == [7, 7, 7])

    try disk.makeDirectory(place.file("tree"))
    try disk.link(place.file("other"), to: place.file("tree/linked"))
    try disk.create(place.file("tree/own")).write([1], at: 0)
    try disk.removeTree(place.file("tree"), gently: true)
    #expect(try !disk.exists(place.file("tree")))
    #expect(try other.size() == bytes.count && disk.exists(place.file("other")))
    #expect(throws: StorageError.self) { try disk.removeGradually(place.file("missing")) }
  }

  @Test func `allocated space exists and reads as zeros`() throws {
    let file = try disk.create(place.file("reserve"))
    try file.allocate(1 << 20)
    #expect(try file.size() == 1 << 20)
    #expect(try file.read(at: 1000, count: 8) == [UInt8](repeating: 0, count: 8))
    #expect(try disk.freeBytes(place.path) > 0)
  }
}
