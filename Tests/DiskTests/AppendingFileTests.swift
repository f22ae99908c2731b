// AppendingFileTests: appends of any size and alignment, with and without direct I/O.

import Disk
import TestSupport
import Testing
import Wire

@Suite struct AppendingFileTests {
  private let folder = TemporaryDirectory("appending")

  @Test(arguments: [false, true])
  func `the file and the reported chunks equal the appended bytes`(isDirect: Bool) throws {
    var random = SeededRandom(isDirect ? 1 : 2)
    let file = try AppendingFile(
      creating: folder.file("file"), chunkBytes: 16_384, isDirect: isDirect)
    let reader = try LinuxDisk().open(file.path, writable: false)
    var (expected, chunks): ([UInt8], [UInt8]) = ([], [])
    for _ in 0..<100 {
      let sizes = [
        0, 1, 4096, 4096 - expected.count % 4096, 16_384 - expected.count % 16_384, 40_000,
      ]
      let bytes = random.bytes(sizes[Int(random.next() % 6)])
      try bytes.withUnsafeBytes { try file.append($0) { chunks += $0 } }
      expected += bytes
      guard random.next() % 3 == 0 else { continue }
      try file.flush()
      let isSame = try reader.read(at: 0, count: expected.count + 1) == expected
      #expect(isSame && file.isUnchanged)
    }
    let isReported = chunks + file.withLastChunk { Array($0) } == expected
    #expect(isReported && file.count == expected.count)
  }

  @Test func `an existing file is not overwritten`() throws {
    let path = try LinuxDisk().create(folder.file("file")).path
    #expect(throws: StorageError.self) {
      try AppendingFile(creating: path, chunkBytes: 4096, isDirect: true)
    }
  }
}
