// StoreCorruptionTests: a flipped bit in rows that are never queried is detected before a copy is
// trusted.
//
// A store that was condemned for a transient read error is reopened once.
//
// Not here: the files of finished snapshots (SnapshotCorruptionTests).

import Disk
import Glibc
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct StoreCorruptionTests {
  private static let genesis = [UInt8](repeating: 7, count: 32)

  /// Describes the store from the marker row alone, ignoring history rows.
  private static func describe(_ rows: any RowReader) throws -> SnapshotContents {
    var reader = ByteReader(try rows.row([1]) ?? [])
    let index = LogIndex(try reader.u64())
    return SnapshotContents(
      applied: EntryID(term: Term(1), index: index), configuration: nil, stateHash: 0,
      genesisHash: genesis, behaviour: 1)
  }

  private static func directory(_ path: String) throws -> DataDirectory {
    try DataDirectory.open(
      path: path, node: NodeID(1), genesisHash: genesis, randomIncarnation: 5)
  }

  /// Creates and closes a store with 2000 history rows in one table file.
  private static func makeStoreWithHistory(_ path: String) throws {
    let store = try StateStore.open(path: path)
    var random = SeededRandom(4)
    var batch = RowBatch()
    for row in 0..<2000 { batch.put([0x90, UInt8(row >> 8), UInt8(row & 255)], random.bytes(100)) }
    var writer = ByteWriter()
    writer.u64(10)
    batch.put([1], writer.bytes)
    try store.write(batch)
    try store.flush()
    store.close()
  }

  /// Flips one bit `part` thousandths of the way into the store's table file.
  private static func flip(_ path: String, at part: Int) throws {
    let disk = LinuxDisk()
    let name = try #require(try disk.list(path).first { $0.hasSuffix(".sst") })
    let file = try disk.open(path + "/" + name, writable: true)
    let offset = try file.size() * part / 1000
    try file.write([try file.read(at: offset, count: 1)[0] ^ 8], at: offset)
  }

  @Test(arguments: [100, 333, 500, 900])
  func `corrupt history prevents a snapshot, and reopening the store once it is condemned`(
    part: Int
  ) throws {
    let place = TemporaryDirectory()
    let data = try Self.directory(place.file("data"))
    try Self.makeStoreWithHistory(data.statePath)
    try Self.flip(data.statePath, at: part)
    let snapshots = try SnapshotStore.open(directory: data.snapshotsPath)
    let store = try StateStore.open(path: data.statePath)
    #expect(try Self.describe(store).applied.index == LogIndex(10), "it looks sound")
    #expect(store.damage == nil)
    let refused = #expect(throws: StorageError.self) {
      try snapshots.make(of: store, describe: Self.describe)
    }
    #expect(refused?.description.contains("Corruption") == true)
    #expect(store.damage == refused && snapshots.snapshots.isEmpty)
    #expect(try LinuxDisk().list(data.snapshotsPath).isEmpty)
    store.close()
    let reopened = try StateStore.open(path: data.statePath)
    reopened.condemn(try #require(refused))
    reopened.close()
    for _ in 1...2 {
      let error = #expect(throws: StorageError.self) { try StateStore.open(path: data.statePath) }
      let text = try #require(error).description
      #expect(text.contains("was found damaged") && text.contains("Corruption"), "\(text)")
      #expect(!text.contains("\n"))
    }
    #expect(throws: StorageError.self) {
      try StateStore.withReadOnly(path: data.statePath) { _ in }
    }
  }

  @Test func `a snapshot with valid checksums over corrupt rows is not installed`() throws {
    let place = TemporaryDirectory()
    let sender = try Self.directory(place.file("sender"))
    try Self.makeStoreWithHistory(sender.statePath)
    try Self.flip(sender.statePath, at: 400)
    let snapshots = try SnapshotStore.open(directory: sender.snapshotsPath)
    let store = try StateStore.open(path: sender.statePath)
    let contents = try Self.describe(store)
    let snapshot = try snapshots.make { (path) throws(StorageError) in
      try store.checkpoint(to: path)
    } describe: { _ in
      contents
    }
    store.close()
    #expect(snapshots.verify(snapshot).isEmpty)
    let receiver = try Self.directory(place.file("receiver"))
    let install = try SnapshotInstall(receiver, manifest: snapshot.manifest)
    while let chunk = try install.wanted().first {
      let bytes = try snapshots.read(
        snapshot, file: chunk.file, at: chunk.offset, count: chunk.count)
      _ = try install.receive(file: chunk.file, offset: chunk.offset, bytes: bytes)
    }
    let error = #expect(throws: StorageError.self) { try install.finish(reading: Self.describe) }
    #expect(error?.description.contains("Corruption") == true && !install.isSwapped)
  }

  /// Makes reads of the store's open table files fail. Reading the lowest addresses of
  /// /proc/self/mem gives the same error as a failing device.
  private static func failReads(_ path: String) throws {
    let memory = Glibc.open("/proc/self/mem", O_RDONLY | O_CLOEXEC)
    try #require(memory >= 0)
    defer { close(memory) }
    var count = 0
    for name in try LinuxDisk().list("/proc/self/fd") {
      var target = [CChar](repeating: 0, count: 1024)
      let length = readlink("/proc/self/fd/\(name)", &target, 1024)
      let bytes = target.prefix(max(0, length)).map { UInt8(truncatingIfNeeded: $0) }
      let file = String(decoding: bytes, as: UTF8.self)
      guard let number = Int32(name), file.hasPrefix(path + "/"), file.hasSuffix(".sst") else {
        continue
      }
      try #require(dup2(memory, number) == number)
      count += 1
    }
    try #require(count > 0)
  }

  @Test func `a read error is reported but is no damage if the file can be read again`() throws {
    let place = TemporaryDirectory()
    let path = place.file("state")
    try Self.makeStoreWithHistory(path)
    let store = try StateStore.open(path: path)
    try Self.failReads(path)
    let error = #expect(throws: StorageError.self) { try store.row([0x90, 3, 0]) }
    #expect(error?.description.contains("Input/output error") == true)
    #expect(store.damage == nil)
    #expect(store.takeSystemFailure() == error)
    #expect(store.takeSystemFailure() == nil)
    store.close()
  }

  /// Condemns an intact store, as after a device has failed a read twice and then recovered.
  private static func injectReadError(_ path: String) throws {
    let store = try StateStore.open(path: path)
    let error = StorageError(path + "/000008.sst", unreadableAt: 0, code: EIO)
    store.condemn(error)
    #expect(store.stateDamage == error)
    store.close()
  }

  @Test func `a second read error without a full verification marks the store corrupt`() throws {
    let place = TemporaryDirectory()
    let path = place.file("state")
    try Self.makeStoreWithHistory(path)
    try Self.injectReadError(path)
    // After a second read error with no full verification in between, the store does not open.
    try Self.injectReadError(path)
    let refused = #expect(throws: StorageError.self) { try StateStore.open(path: path) }
    #expect(refused?.description.contains("was found damaged") == true)
    // Read-only access is still allowed, because a tool reads every row anyway.
    let index = try StateStore.withReadOnly(path: path) { try Self.describe($0).applied.index }
    #expect(index == LogIndex(10))
  }

  @Test func `a full scrub clears an earlier read error`() throws {
    let place = TemporaryDirectory()
    let path = place.file("state")
    try Self.makeStoreWithHistory(path)
    for _ in 1...2 {
      try Self.injectReadError(path)
      let store = try StateStore.open(path: path)
      var cursor = StateScrubCursor()
      while cursor.rounds == 0 { try store.scrub(&cursor, bytes: 10_000) }
      store.close()
    }
    #expect(try StateStore.open(path: path).damage == nil)
  }

  @Test func `incremental scrubbing visits every row and finds corruption`() throws {
    let place = TemporaryDirectory()
    let path = place.file("state")
    try Self.makeStoreWithHistory(path)
    do {
      let store = try StateStore.open(path: path)
      var cursor = StateScrubCursor()
      var steps = 0
      while cursor.rounds < 2 {
        try store.scrub(&cursor, bytes: 10_000)
        steps += 1
      }
      #expect(steps > 40 && store.damage == nil)
      store.close()
    }
    try Self.flip(path, at: 700)
    let store = try StateStore.open(path: path)
    var cursor = StateScrubCursor()
    #expect(throws: StorageError.self) {
      while cursor.rounds == 0 { try store.scrub(&cursor, bytes: 10_000) }
    }
    #expect(store.damage != nil)
    store.close()
  }
}
