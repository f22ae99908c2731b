// InvalidFileTests: faults in files that no checksum detects cause errors, and do not stop the process.

import Disk
import Glibc
import Raft
import TestSupport
import Testing
import Wire

@testable import Storage

@Suite struct InvalidFileTests {
  private let folder = TemporaryDirectory("invalid")
  private let disk = LinuxDisk()

  private func openLog() throws -> LogStore {
    try LogStore.open(
      disk: disk, directory: folder.file("log"), identity: LogScenario.identity,
      options: LogScenario.options
    ).0
  }

  private func manifest(at applied: EntryID = .zero, hashBytes: Int = 32) throws -> SnapshotManifest
  {
    let contents = SnapshotContents(
      applied: applied, configuration: nil, stateHash: 0,
      genesisHash: [UInt8](repeating: 7, count: hashBytes), behaviour: 1)
    return try SnapshotManifest(contents: contents, files: [])
  }

  @Test func `a read fails if an open log file was truncated within a block`() throws {
    let log = try openLog()
    try LogRepairTests.write(log)
    try #require(truncate(log.path(1), 2 * 4096 + 100) == 0)
    let error = #expect(throws: StorageError.self) { try log.read(after: .zero, bytesMax: 1) }
    #expect(error?.message.contains("truncated") == true)
  }

  @Test func `a file with the highest number in its name is ignored`() throws {
    let name = Hex.encode(UInt64.max)
    for path in ["log", "snapshots/\(name)", "data/state-\(name)"] {
      try disk.makeDirectory(folder.file(path))
    }
    _ = try disk.create(folder.file("log/\(name).segment"))
    #expect(try openLog().bounds.last == .zero)
    #expect(try SnapshotStore.open(directory: folder.file("snapshots")).snapshots.isEmpty)
    #expect(try StatePointer.unusedName(folder.file("data"), disk) == "state-0000000000000001")
  }

  @Test(arguments: [
    EntryID(term: Term(.max), index: LogIndex(1)), EntryID(term: Term(1), index: LogIndex(.max)),
  ])
  func `a backup with the highest term or index is rejected`(id: EntryID) throws {
    let encoded = try manifest(at: id).encoded
    #expect(throws: WireError.invalid("term or index")) { try SnapshotManifest(decoding: encoded) }
    var page = LogPage(genesisHash: LogPageTests.genesis, exchange: 0, after: id, entries: [])
    page.entries = [Entry(id: id, kind: .noop, payload: [])]
    #expect(throws: WireError.invalid("term or index")) { try LogPage(decoding: page.encoded) }
  }

  @Test(arguments: [(1, 31), (0, 32), (NodeID.readers.lowerBound, 32)] as [(UInt64, Int)])
  func `a restore rejects an invalid node id or genesis hash`(node: UInt64, hashBytes: Int) throws {
    let manifest = try manifest(hashBytes: hashBytes)
    #expect(throws: StorageError.self) {
      try SnapshotRestore.restore(
        manifest, to: folder.file("data"), node: NodeID(node), incarnation: 1,
        describe: { _ in manifest.contents }, read: { _, _, _ throws(StorageError) in [] })
    }
    #expect(try !disk.exists(folder.file("data")))
  }
}
