// LargeInstallTests: an install reuses the large files of an earlier download without reading them.

import Disk
import Glibc
import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct LargeInstallTests {
  @Test func `a newer snapshot keeps the large files that both have, and checks the small ones`()
    throws
  {
    let folder = TemporaryDirectory("install")
    let data = try DataDirectory.open(
      path: folder.file("node"), node: NodeID(1), genesisHash: ModelSnapshot.genesis,
      randomIncarnation: 1)
    let large = SnapshotManifest.File.smallBytesMax + 1
    func manifest(_ index: UInt64, _ files: [(number: UInt64, bytes: Int, checksum: UInt128)])
      throws -> SnapshotManifest
    {
      let contents = SnapshotContents(
        applied: EntryID(term: Term(1), index: LogIndex(index)), configuration: nil, stateHash: 0,
        genesisHash: ModelSnapshot.genesis, behaviour: 13)
      return try SnapshotManifest(
        contents: contents,
        files: files.map {
          .init(name: SegmentFile.name($0.number), bytes: $0.bytes, checksum: $0.checksum)
        })
    }
    let old = try manifest(1, [(1, large, 1), (2, large, 2), (3, 100, 3), (4, large + 1, 4)])
    let first = try SnapshotInstall(data, manifest: old)
    // The files are empty, so reading them would not give their checksums. The last one never arrived.
    for file in old.files.dropLast() {
      try #require(
        truncate(try LinuxDisk().create(DiskPath.join(first.path, file.name)).path, file.bytes) == 0
      )
    }
    let new = try manifest(2, [(1, large, 1), (2, large, 5), (3, 100, 3), (4, large + 1, 4)])
    for _ in 0..<2 {
      let install = try SnapshotInstall(data, manifest: new)
      #expect(Set(try install.wanted(chunks: .max).map(\.file)) == [1, 2, 3])
    }
  }
}
