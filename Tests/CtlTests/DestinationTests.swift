// DestinationTests: backups in folders and tar files.

import Disk
import TestSupport
import Testing

@testable import exctl

@Suite struct DestinationTests {
  private let directory = TemporaryDirectory()

  @Test func `the address selects the kind of destination`() throws {
    #expect(try openDestination(directory.file("new.TAR")) is TarDestination)
    #expect(try openDestination(directory.write("renamed", [0])) is TarDestination)
    #expect(try openDestination(directory.file("new")) is FolderDestination)
    #expect(message { try openDestination("gs://bucket") }.contains("gs is not supported"))
  }

  @Test func `a file in a folder is never overwritten`() throws {
    let folder = FolderDestination(address: directory.path)
    #expect(try folder.write("a/log-1", [1, 2, 3]))
    #expect(try !folder.write("a/log-1", [4]))
    #expect(try folder.read("a/log-1", at: 1, count: 9) == [2, 3])
    #expect(try folder.read("a/log-2") == nil)
    #expect(message { try folder.read("a/log-1", bytesMax: 2) }.contains("larger than 2 bytes"))
    try folder.remove("a/log-1")
    #expect(try directory.names().isEmpty)
  }

  @Test func `a failed write leaves no file`() throws {
    let folder = FolderDestination(address: directory.path)
    var chunks: [[UInt8]] = [[1]]
    func next() throws(CtlFailure) -> [UInt8] {
      guard let chunk = chunks.popLast() else { throw CtlFailure("lost") }
      return chunk
    }
    #expect(message { try folder.write("file", next) } == "lost")
    #expect(try directory.names().isEmpty)
  }

  @Test func `a tar file appears with its manifest and returns what was saved`() throws {
    let path = directory.file("venue.tar")
    let block = [UInt8](repeating: 7, count: 512)
    let files: [String: [UInt8]] = ["a/s/empty": [], "a/s/block": block, "a/s/more": block + [8]]
    let writer = TarDestination(address: path)
    for (name, bytes) in files { _ = try writer.write(name, bytes) }
    #expect(try !directory.names().contains("venue.tar"))
    _ = try writer.write("a/s/manifest", [9])
    #expect(try directory.names() == ["venue.tar"])
    let reader = TarDestination(address: path)
    for (name, bytes) in files { #expect(try reader.read(name) == bytes) }
    #expect(try reader.list("a/s/m").map(\.bytes) == [1, 513])
    #expect(message { try reader.requireWritable() }.contains("already exists"))
  }

  @Test func `an archive has the ustar layout`() {
    let bytes = TarDestination.archive([("dir/file", Array("123456789".utf8))])
    func text(_ range: Range<Int>) -> String {
      String(decoding: bytes[range].prefix { $0 != 0 }, as: UTF8.self)
    }
    #expect(bytes.count == 2048)
    #expect(text(0..<100) == "file")
    #expect(text(124..<136) == "00000000011")
    #expect(text(257..<263) == "ustar")
    #expect(text(345..<500) == "dir")
    #expect(text(512..<2048) == "123456789")
    var sum = 8 * 32
    for index in 0..<512 where !(148..<156).contains(index) { sum += Int(bytes[index]) }
    #expect(Int(text(148..<156), radix: 8) == sum)
  }

  @Test func `a file above the limit of the octal size field is stored in binary`() throws {
    let size = 9 << 30
    let header = try #require(TarDestination.header("large", bytes: size))
    #expect(header[124..<136] == [0x80, 0, 0, 0, 0, 0, 0, 2, 0x40, 0, 0, 0])
    let path = try directory.write("venue.tar", header)
    try LinuxDisk().open(path, writable: true).write(
      TarDestination.archive([("next", [1])]), at: 512 + size)
    #expect(try TarDestination(address: path).list("").map(\.bytes) == [size, 1])
  }

  @Test func `a corrupt header is reported with its offset`() throws {
    var bytes = TarDestination.archive([("a", [1]), ("b", [2])])
    bytes[1024] ^= 1
    let tar = TarDestination(address: try directory.write("venue.tar", bytes))
    #expect(message { try tar.list("") }.contains("corrupt at byte 1024"))
  }

  @Test func `a name that does not fit in a tar header is rejected`() {
    let tar = TarDestination(address: directory.file("venue.tar"))
    #expect(
      message { try tar.write(String(repeating: "n", count: 101), [1]) }.contains(
        "save to a folder"))
  }
}
