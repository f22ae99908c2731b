// ClusterRecoveryTests: atomic recovery of a stopped node as a new single-node cluster.
//
// Not here: the operator prompts (exctl).

import Disk
import DiskSupport
import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct ClusterRecoveryTests {
  private static let genesis = [UInt8](repeating: 0xA1, count: 32)
  private static let members = (UInt64(1)...3).map { Member(id: NodeID($0), incarnation: 100 + $0) }

  /// Creates stopped node `id`, with a configuration entry and `entries` more entries in `term`.
  private func makeStoppedNode(
    _ disk: any Disk, _ id: UInt64, entries: Int, term: UInt64 = 1, commit: UInt64 = 0
  ) throws {
    let data = try DataDirectory.open(
      path: "/n\(id)", node: NodeID(id), genesisHash: Self.genesis, randomIncarnation: 100 + id,
      disk: disk)
    let (store, _) = try data.openLog(options: LogScenario.options)
    let configuration = try #require(Configuration(voters: Self.members)).encoded
    var made = [
      Entry(
        id: EntryID(term: Term(1), index: LogIndex(1)), kind: .configuration,
        payload: configuration)
    ]
    for index in 0..<entries {
      let place = EntryID(term: Term(term), index: LogIndex(UInt64(index) + 2))
      made.append(Entry(id: place, kind: .command, payload: [UInt8](repeating: 3, count: 3000)))
    }
    let state = HardState(term: Term(term), vote: nil, commit: LogIndex(commit))
    try store.write([LogWrite(sequence: 1, entries: made, hardState: state)])
  }

  private func errorMessage(_ body: () throws -> Void) throws -> String {
    let error = #expect(throws: StorageError.self) { try body() }
    let text = try #require(error).description
    #expect(!text.contains("\n"))
    return text
  }

  private func reopen(
    _ disk: FaultDisk, _ id: UInt64 = 2
  ) throws -> (DataDirectory, RecoveredLog, [Entry]) {
    let data = try DataDirectory.openExisting(path: "/n\(id)", disk: disk)
    let (_, log) = try data.openLog(options: LogScenario.options)
    return (data, log, try log.entries(after: log.base.index))
  }

  @Test
  func `recovery keeps the longest log and makes its node the only voter with a new incarnation`()
    throws
  {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 9, term: 1, commit: 10)
    try makeStoppedNode(disk, 2, entries: 5, term: 2)
    let before = try reopen(disk).2
    do {
      let recovery = try ClusterRecovery.survey(["/n1", "/n2"], disk: disk)
      #expect(recovery.source.directory.node == NodeID(2), "a later term is above a longer log")
      #expect(recovery.keptUpTo == before.last?.id && recovery.knownUpTo == LogIndex(10))
      #expect(recovery.newTerm == Term(1002) && recovery.isQuorum)
      try recovery.begin(incarnation: 777, options: LogScenario.options)
    }
    let (data, log, entries) = try reopen(disk.after(.power))
    #expect(data.incarnation == 777 && data.epoch == 1 && data.logPath == "/n2/log-1")
    #expect(entries.dropLast().map(\.id) == before.map(\.id))
    #expect(entries.dropFirst().dropLast() == before.dropFirst())
    let last = try #require(entries.last)
    #expect(entries.first?.payload == last.payload, "no member of the old cluster is left in it")
    let configuration = try Configuration(decoding: last.payload)
    #expect(last.term == Term(1002) && last.kind == .configuration)
    #expect(configuration.voters == [Member(id: NodeID(2), incarnation: 777)])
    #expect(configuration.lineage == 777, "it is another cluster")
    #expect(log.hardState.term == Term(1002) && log.claim == .none)
    #expect(try disk.list("/n2/log").contains { $0.hasSuffix(".segment") }, "the old log stays")
    // Recovery can be repeated.
    try ClusterRecovery.survey(["/n2"], disk: disk)
      .begin(incarnation: 778, options: LogScenario.options)
    #expect(try reopen(disk.after(.power)).0.epoch == 2)
  }

  @Test func `recovery to an index keeps a copy of the later entries of the newest log`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 9, term: 2)
    try makeStoppedNode(disk, 2, entries: 6, term: 2)
    try makeStoppedNode(disk, 3, entries: 12, term: 1)
    let newest = try reopen(disk, 1).2
    func survey(_ paths: String..., to index: UInt64) throws -> ClusterRecovery {
      // Only the store of node 1 has passed index 4.
      try ClusterRecovery.survey(paths, disk: disk) {
        SnapshotContents(
          applied: newest[$0.hasPrefix("/n1") ? 5 : 0].id, configuration: nil, stateHash: 0,
          genesisHash: Self.genesis, behaviour: 1)
      }.ending(at: LogIndex(index))
    }
    #expect(try errorMessage { _ = try survey("/n1", to: .max) }.contains("ends at index 10"))
    // Node 3 has other, uncommitted entries.
    #expect(try errorMessage { _ = try survey("/n1", "/n3", to: 4) }.contains("already at index 6"))
    #expect(try survey("/n1", "/n2", to: 6).chosen == 0)
    #expect(try survey("/n1", to: 10).discardedLog == nil)
    try ArchivePoint(index: 7, time: 1).write(reopen(disk).0)
    try survey("/n1", "/n2", "/n3", to: 4).begin(incarnation: 777, options: LogScenario.options)

    #expect(try errorMessage { _ = try survey("/n2", "/n3", to: 3) }.contains("earlier recovery"))
    let restarted = disk.after(.power)
    let (data, log, entries) = try reopen(restarted)
    #expect(entries.dropLast() == newest[1..<4] && log.hardState.commit == LogIndex(4))
    #expect(log.last == EntryID(term: Term(1002), index: LogIndex(5)))
    #expect(try ArchivePoint.read(data)?.index == 4)
    let copy = try DataDirectory.openExisting(path: "/n2/discarded-1", disk: restarted)
    let saved = try copy.openLog(options: LogScenario.options).1
    #expect(try saved.entries(after: saved.base.index)[...] == newest[4...])
  }

  @Test func `a read replica does not become the new cluster`() throws {
    let (disk, reader) = (FaultDisk(), UInt64(1 << 40))
    try makeStoppedNode(disk, reader, entries: 4)
    try makeStoppedNode(disk, 1, entries: 2)
    let message = try errorMessage { _ = try ClusterRecovery.survey(["/n\(reader)"], disk: disk) }
    #expect(message.contains("belongs to a read replica"))
    #expect(try ClusterRecovery.survey(["/n\(reader)", "/n1"], disk: disk).chosen == 1)
  }

  @Test func `one node of three is not a quorum, and a corrupt log does not count`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 2)
    try makeStoppedNode(disk, 3, entries: 4)
    #expect(try !ClusterRecovery.survey(["/n3"], disk: disk).isQuorum)
    #expect(try ClusterRecovery.survey(["/n1", "/n3"], disk: disk).isQuorum)
    disk.flip("/n3/log/0000000000000001.segment", byte: 3 * 4096 + 300, bit: 1)
    let damaged = try ClusterRecovery.survey(["/n1", "/n3"], disk: disk)
    #expect(!damaged.isQuorum && damaged.source.directory.node == NodeID(1))
    #expect(damaged.knownUpTo == LogIndex(5))
  }

  /// Records the age of node `id`'s directory and the ages that it last saw for its peers.
  private func recordBoots(
    _ disk: FaultDisk, _ id: UInt64, age: UInt64, _ peers: [(UInt64, UInt64)]
  )
    throws
  {
    let file = try BootFile.open(disk: disk, directory: "/n\(id)", nonce: 7)
    for _ in 1..<age { _ = try file.grow() }
    try file.keep(
      peers.map { DirectoryBoot(node: NodeID($0.0), incarnation: 100 + $0.0, age: $0.1, nonce: 7) })
  }

  @Test func `rolled-back disks do not form a quorum`() throws {
    let disk = FaultDisk()
    for id in 1...3 as ClosedRange<UInt64> { try makeStoppedNode(disk, id, entries: Int(id)) }
    #expect(try ClusterRecovery.survey(["/n1", "/n2", "/n3"], disk: disk).isQuorum)
    // The third copy is the most recent.
    try recordBoots(disk, 1, age: 5, [(2, 5), (3, 5)])
    try recordBoots(disk, 2, age: 10, [(1, 10), (3, 10)])
    try recordBoots(disk, 3, age: 15, [(1, 15), (2, 15)])
    let all = try ClusterRecovery.survey(["/n1", "/n2", "/n3"], disk: disk)
    #expect(all.outdated == [NodeID(1), NodeID(2)] && !all.isQuorum)
  }

  @Test func `the other disks form a quorum if one was rolled back`() throws {
    let disk = FaultDisk()
    for id in 1...3 as ClosedRange<UInt64> { try makeStoppedNode(disk, id, entries: 3) }
    try recordBoots(disk, 1, age: 5, [(2, 5), (3, 5)])
    try recordBoots(disk, 2, age: 15, [(1, 15), (3, 15)])
    try recordBoots(disk, 3, age: 15, [(1, 15), (2, 15)])
    let all = try ClusterRecovery.survey(["/n1", "/n2", "/n3"], disk: disk)
    #expect(all.outdated == [NodeID(1)] && all.isQuorum)
  }

  @Test func `a recovered exchange gets a higher number than its predecessor`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 2, entries: 2)
    for drawn in [UInt64.max - 9, 5, 5] {
      try ClusterRecovery.survey(["/n2"], disk: disk)
        .begin(incarnation: drawn, options: LogScenario.options)
    }
    let last = try #require(try reopen(disk).2.last)
    #expect(try Configuration(decoding: last.payload).lineage > .max - 8)
  }

  @Test(arguments: [0xC123_4567_89AB_CDEF, 0xC123_FFFF_FFFF_FFFF] as [UInt64])
  func `later copies of an exchange that release 0.5 restored get higher numbers`(parent: UInt64)
    throws
  {
    let member = Member(id: NodeID(1), incarnation: parent, address: "")
    let old = try #require(Configuration(voters: [member], lineage: parent))
    // The random halves fall while the time rises.
    let copies = (0..<3 as Range<UInt64>).map {
      NewLog.lineage(after: old, (1_800_000_000 + $0) << 32 | (0xFFFF_FFFF - $0 << 24))
    }
    #expect(zip([parent] + copies, copies).allSatisfy(<))
  }

  @Test func `a compacted log keeps its base`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 2, entries: 20)
    do {
      let data = try DataDirectory.openExisting(path: "/n2", disk: disk)
      let (store, _) = try data.openLog(options: LogScenario.options)
      try store.reset(to: EntryID(term: Term(1), index: LogIndex(50)))
      try LogRepairTests.write(store, 2, term: 3)
    }
    let recovery = try ClusterRecovery.survey(["/n2"], disk: disk)
    #expect(recovery.configuration == nil && !recovery.isQuorum)
    try recovery.begin(incarnation: 777, options: LogScenario.options)
    let (_, log, entries) = try reopen(disk.after(.power))
    #expect(log.base.index == LogIndex(50) && entries.count == 3)
  }

  private func state(_ index: UInt64, term: UInt64 = 1) -> SnapshotContents {
    SnapshotContents(
      applied: EntryID(term: Term(term), index: LogIndex(index)),
      configuration: Configuration(voters: Self.members), stateHash: 1, genesisHash: Self.genesis,
      behaviour: 1)
  }

  @Test func `a state that is ahead of its log is kept, and the new log starts after it`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 9)
    try makeStoppedNode(disk, 2, entries: 5)
    do {
      let recovery = try ClusterRecovery.survey(["/n1", "/n2"], disk: disk) { path in
        path.hasPrefix("/n2/") ? state(50) : state(4)
      }
      #expect(recovery.source.directory.node == NodeID(2), "its state covers more than any log")
      #expect(recovery.keptUpTo == state(50).applied)
      #expect(recovery.configuration?.voters == Self.members)
      try recovery.begin(incarnation: 777, options: LogScenario.options)
    }
    let (_, log, entries) = try reopen(disk.after(.power))
    #expect(log.base == state(50).applied)
    #expect(entries.count == 1 && entries[0].index == LogIndex(51))
    #expect(try Configuration(decoding: entries[0].payload).voters.map(\.incarnation) == [777])
  }

  @Test
  func `the new log starts after the state and keeps the later entries of the old log`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 2, entries: 9)
    let before = try reopen(disk).2
    do {
      let recovery = try ClusterRecovery.survey(["/n2"], disk: disk) { _ in state(4) }
      #expect(recovery.keptUpTo == before.last?.id)
      try recovery.begin(incarnation: 777, options: LogScenario.options)
    }
    let (_, log, entries) = try reopen(disk.after(.power))
    #expect(log.base == state(4).applied, "who joins gets the state, and not the old members")
    #expect(entries.dropLast() == before.dropFirst(4))
    #expect(log.hardState.commit >= log.base.index)
  }

  @Test
  func `a corrupt log that conflicts with its state is not continued`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 2, entries: 4)
    let used = try LogStore.verify(disk: disk, directory: "/n2/log").logFiles[0].bytesUsed
    do {
      let data = try DataDirectory.openExisting(path: "/n2", disk: disk)
      let place = EntryID(term: Term(2), index: LogIndex(4))
      let entry = Entry(id: place, kind: .command, payload: [4])
      try data.openLog(options: LogScenario.options).0.write([
        LogWrite(
          sequence: 1, truncateAfter: LogIndex(3), entries: [entry],
          hardState: HardState(term: Term(2)))
      ])
    }
    disk.flip("/n2/log/0000000000000001.segment", byte: used + 300, bit: 1)
    let recovery = try ClusterRecovery.survey(["/n2"], disk: disk) { _ in state(4, term: 2) }
    #expect(recovery.source.log.suspect != nil)
    #expect(recovery.keptUpTo == state(4, term: 2).applied)
    try recovery.begin(incarnation: 777, options: LogScenario.options)
    let (_, log, entries) = try reopen(disk.after(.power))
    #expect(log.base == state(4, term: 2).applied && entries.count == 1)
  }

  @Test func `a directory with an unusable state is skipped, or rejected if it is the only one`()
    throws
  {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 9)
    try makeStoppedNode(disk, 2, entries: 5)
    func describe(_ path: String) throws -> SnapshotContents {
      guard path.hasPrefix("/n2/") else {
        throw StorageError(path, "the rows do not add up", isCorruption: true)
      }
      return state(3)
    }
    do {
      let recovery = try ClusterRecovery.survey(["/n1", "/n2"], disk: disk, describe: describe)
      #expect(recovery.source.directory.node == NodeID(2))
      #expect(recovery.candidates[0].stateCorruption != nil)
    }
    let alone = try errorMessage {
      _ = try ClusterRecovery.survey(["/n1"], disk: disk, describe: describe)
    }
    #expect(alone.contains("do not add up") && alone.contains("restore a snapshot"))
    do {
      let data = try DataDirectory.openExisting(path: "/n2", disk: disk)
      try data.openLog(options: LogScenario.options).0.reset(
        to: EntryID(term: Term(1), index: LogIndex(60)))
    }
    let behind = try errorMessage {
      _ = try ClusterRecovery.survey(["/n2"], disk: disk) { _ in state(3) }
    }
    #expect(behind.contains("before the start of the log"))
  }

  @Test func `errors name mismatched, missing, locked and repeated directories`() throws {
    let disk = FaultDisk()
    try makeStoppedNode(disk, 1, entries: 2)
    _ = try DataDirectory.open(
      path: "/other", node: NodeID(4), genesisHash: [UInt8](repeating: 0xB2, count: 32),
      randomIncarnation: 1, disk: disk
    ).openLog(options: LogScenario.options)
    let mixed = try errorMessage { _ = try ClusterRecovery.survey(["/n1", "/other"], disk: disk) }
    #expect(mixed.contains("a1a1") && mixed.contains("b2b2") && mixed.hasPrefix("/other"))
    let gone = try errorMessage { _ = try ClusterRecovery.survey(["/none"], disk: disk) }
    #expect(gone.contains("identity"))
    let twice = try errorMessage { _ = try ClusterRecovery.survey(["/n1", "/n1"], disk: disk) }
    #expect(twice.contains("in use"))
    let running = try DataDirectory.openExisting(path: "/n1", disk: disk)
    let busy = try errorMessage { _ = try ClusterRecovery.survey([running.path], disk: disk) }
    #expect(busy.contains("in use"))
  }

  @Test func `a crash after any disk operation leaves the old node or the new one`() throws {
    let whole = FaultDisk()
    try makeStoppedNode(whole, 2, entries: 5)
    let before = try reopen(whole).2
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = whole.after(.power)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      if let recovery = try? ClusterRecovery.survey(["/n2"], disk: disk) {
        isDone =
          (try? recovery.begin(incarnation: 777, options: LogScenario.options)) != nil
      }
      for crash in LogRepairTests.crashes {
        let place = "stop \(stopAfter), \(crash)"
        let restarted = disk.after(crash)
        let (data, log, entries) = try reopen(restarted)
        let isNew = data.incarnation == 777
        #expect(isNew || !isDone && data.incarnation == 102, "\(place)")
        #expect(log.tail == .clean, "\(place): \(log.tail)")
        #expect(entries.prefix(before.count).map(\.id) == before.map(\.id), "\(place)")
        #expect(entries.prefix(before.count).dropFirst() == before.dropFirst(), "\(place)")
        #expect((entries[0] == before[0]) == !isNew, "\(place)")
        #expect(entries.count == before.count + (isNew ? 1 : 0), "\(place)")
      }
      stopAfter += 1
    }
    #expect(stopAfter > 15)
  }
}

@Suite struct SnapshotRestoreTests {
  /// Creates a snapshot on `disk`.
  private func snapshot(_ disk: FaultDisk) throws -> Snapshot {
    let store = try SnapshotStore.open(disk: disk, directory: "/backup")
    return try ModelSnapshot(index: 50, tables: [1, 2]).make(store, disk)
  }

  private func restore(_ disk: FaultDisk, from path: String, to: String = "/new") throws {
    try SnapshotRestore.restore(
      from: path, to: to, node: NodeID(9), incarnation: 777, disk: disk,
      options: LogScenario.options
    ) { try ModelSnapshot.read(disk, $0) }
  }

  @Test func `a snapshot is restored as a single-node cluster`() throws {
    let disk = FaultDisk()
    let made = try snapshot(disk)
    try restore(disk, from: made.directory)
    let restarted = disk.after(.power)
    let data = try DataDirectory.open(
      path: "/new", node: NodeID(9), genesisHash: ModelSnapshot.genesis, randomIncarnation: 1,
      disk: restarted)
    #expect(data.incarnation == 777 && data.installed == made.applied && !data.isNew)
    #expect(try ModelSnapshot.read(restarted, data.statePath) == made.manifest.contents)
    let (_, log) = try data.openLog(options: LogScenario.options)
    #expect(log.base == made.applied && log.last.index == made.applied.index.next)
    let entry = try #require(try log.entries(after: log.base.index).first)
    #expect(
      try Configuration(decoding: entry.payload).voters
        == [Member(id: NodeID(9), incarnation: 777)])
    #expect(log.hardState.term == entry.term && entry.term > made.applied.term)
  }

  @Test func `restore rejects a corrupt or missing snapshot and a used directory`() throws {
    let disk = FaultDisk()
    let made = try snapshot(disk)
    func errorMessage(_ path: String, to: String = "/new", on disk: FaultDisk) throws -> String {
      let error = #expect(throws: StorageError.self) { try restore(disk, from: path, to: to) }
      let text = try #require(error).description
      #expect(!text.contains("\n"))
      return text
    }
    #expect(try errorMessage("/nowhere", on: disk).contains("is not a snapshot"))
    let damaged = disk.after(.process)
    damaged.flip(made.directory + "/000001.sst", byte: 5, bit: 5)
    #expect(try errorMessage(made.directory, on: damaged).contains("000001.sst: is damaged"))
    damaged.flip(made.directory + "/manifest", byte: 5, bit: 5)
    #expect(try errorMessage(made.directory, to: "/other", on: damaged).contains("manifest"))
    try restore(disk, from: made.directory)
    #expect(try errorMessage(made.directory, on: disk).contains("already in use by a node"))
  }

  @Test func `a snapshot whose rows contradict its manifest fails verification and restore`() throws
  {
    let disk = FaultDisk()
    let made = try snapshot(disk)
    let store = try SnapshotStore.inspect(disk: disk, directory: "/backup")
    #expect(store.objection(made) { try ModelSnapshot.read(disk, $0) } == nil)
    func wrongContents(_ path: String) throws -> SnapshotContents {
      var found = try ModelSnapshot.read(disk, path)
      found.stateHash ^= 1
      return found
    }
    #expect(
      store.objection(made, describe: wrongContents)?.message.contains("its manifest says") == true)
    let error = #expect(throws: StorageError.self) {
      try SnapshotRestore.restore(
        from: made.directory, to: "/new", node: NodeID(9), incarnation: 777, disk: disk,
        options: LogScenario.options, describe: wrongContents)
    }
    #expect(try #require(error).message.contains("its manifest says"))
    #expect(try !disk.exists("/new/log-created"))
    try restore(disk, from: made.directory)
  }

  @Test func `a restore can be repeated after a crash at any disk operation`() throws {
    let whole = FaultDisk()
    let made = try snapshot(whole)
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = whole.after(.process)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? restore(disk, from: made.directory)) != nil
      for crash in LogRepairTests.crashes where !isDone {
        let restarted = disk.after(crash)
        // If the log was already created, the restore needs a new directory.
        do {
          try restore(restarted, from: made.directory)
        } catch let error as StorageError {
          #expect(error.message.contains("already in use by a node"), "stop \(stopAfter): \(error)")
          try restore(restarted, from: made.directory, to: "/second")
        }
      }
      stopAfter += 1
    }
    #expect(stopAfter > 40)
  }
}
