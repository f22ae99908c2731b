// NewerReleaseTests: exctl names the behaviour version of a newer release's data, instead of calling it corrupt.

import Disk
import Raft
import Replica
import Schema
import Storage
import TestSupport
import Testing
import Wire

@testable import exctl

@Suite struct NewerReleaseTests {
  private let folder = TemporaryDirectory("newer")
  private let newer = Behaviour.newest + 1
  private var remedy: String {
    "\(newer), but this binary supports only up to \(Behaviour.newest): upgrade exctl"
  }

  @Test func `a newer snapshot is rejected before its files are read`() throws {
    let contents = SnapshotContents(
      applied: entryID(5), configuration: nil, stateHash: 1,
      genesisHash: Array(repeating: 1, count: 32), behaviour: newer)
    let manifest = try SnapshotManifest(contents: contents, files: []).encoded
    _ = try folder.write("manifest", manifest)
    let backup = MemoryDestination()
    let name = backup.addSnapshot(5, day: 1)
    backup.files["\(name)/manifest"] = manifest
    let item = try #require(SnapshotCatalog(folder.path).items.first)
    var restoration = Restoration(path: folder.file("node"), node: NodeID(1), erased: nil)

    let failures = [
      failure { try BackupVerification(folder.path, scratch: folder.path) },
      failure { try item.withDirectory(scratch: folder.path) { $0 } },
      failure { try restoration.run(snapshot: folder.path) },
      failure { try restoration.run(backup, exchange: nil, toIndex: nil, toTime: nil) },
    ]
    for found in failures { #expect(found?.description.hasSuffix(remedy) == true) }
    #expect(try folder.names() == ["manifest"])
  }

  @Test func `a newer state is rejected before its rows are decoded or hashed`() throws {
    var settings = ByteWriter()
    settings.u8(.max)
    settings.u32(newer)
    var rows = RowBatch()
    rows.put(EngineRows.settingsKey, settings.bytes)
    let store = try StateStore.open(path: folder.path)
    try store.write(rows)
    try store.flush()
    #expect(throws: BinaryTooOld.self) { try StateSummary(of: store) }
    #expect(throws: BinaryTooOld.self) { try StateSummary(recounting: store) }
    store.close()
    #expect(message { try StateReading.contents(folder.path) }.hasSuffix(remedy))
  }

  @Test func `a replay stops at the entry that raises the version`() throws {
    let header = CommandHeader(
      requestID: RequestID(0, 0, 0, 1), key: .admin, timestamp: 0, deadline: .max)
    var request = ByteWriter()
    CommandCodec.encode(
      Request(header: header, command: .setBehaviour(SetBehaviour(version: newer))), into: &request)
    let payload = EntryPayload.encode(stamp: microseconds(1), requests: [request.bytes])
    let text = message {
      var replay = try Replay(path: folder.path)
      try replay.apply(Entry(id: entryID(1), kind: .command, payload: payload))
    }
    #expect(text.contains("log entry 1:") && text.hasSuffix(remedy))
  }
}
