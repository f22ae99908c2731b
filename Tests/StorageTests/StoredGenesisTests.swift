// StoredGenesisTests: a data directory keeps its bootstrap record across any crash, and can switch to
// another cluster only while it is empty.

import Disk
import DiskSupport
import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct StoredGenesisTests {
  private static let own = [UInt8](repeating: 0xA1, count: 32)
  private static let other = [UInt8](repeating: 0xB2, count: 32)
  private static let genesis = Array("{}".utf8)
  private static let crashes: [FaultDisk.Crash] =
    [.process, .power] + (0..<8).map { .tornPower(seed: $0) }

  private func open(
    _ disk: FaultDisk, hash: [UInt8] = own, genesis: [UInt8]? = genesis
  ) throws -> DataDirectory {
    try DataDirectory.open(
      path: "/data", node: NodeID(1), genesisHash: hash, randomIncarnation: 77, genesis: genesis,
      disk: disk)
  }

  private func storedGenesis(_ disk: FaultDisk) throws -> StoredGenesis? {
    try DataDirectory.founding(at: "/data", disk: disk)
  }

  @Test func `the stored genesis survives any crash`() throws {
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = FaultDisk(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? open(disk)) != nil
      for crash in Self.crashes {
        let after = disk.after(crash)
        let found = try storedGenesis(after)
        #expect(found != nil || !isDone, "\(stopAfter), \(crash)")
        if let found {
          #expect(found == StoredGenesis(genesisHash: Self.own, genesis: Self.genesis))
        }
        #expect(try open(after).incarnation == 77)
      }
      stopAfter += 1
    }
    #expect(stopAfter > 8)
  }

  @Test func `a new directory and one from an older version have no genesis`() throws {
    let disk = FaultDisk()
    #expect(try storedGenesis(disk) == nil)
    _ = try open(disk, genesis: nil)
    #expect(try storedGenesis(disk) == StoredGenesis(genesisHash: Self.own, genesis: nil))
  }

  @Test func `an empty directory switches to another cluster atomically`() throws {
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let start = FaultDisk()
      let directory = try open(start)
      _ = try directory.openLog(options: LogScenario.options)
      try directory.join(genesisHash: Self.other)
      let disk = start.after(.process)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? storedGenesis(disk)) != nil
      for crash in Self.crashes {
        let after = disk.after(crash)
        #expect(
          try storedGenesis(after) == StoredGenesis(genesisHash: Self.other, genesis: []),
          "\(stopAfter), \(crash)")
        let joined = try open(after, hash: Self.other)
        #expect(joined.incarnation == 77 && !joined.isNew)
        #expect(try joined.openLog(options: LogScenario.options).1.last == .zero)
      }
      stopAfter += 1
    }
    #expect(stopAfter > 8)
  }

  @Test func `switching clusters stores the new genesis if it is known`() throws {
    let disk = FaultDisk()
    // Releases up to 0.6 could store the genesis after the hash.
    let directory = try open(disk, genesis: nil)
    try disk.replace(directory.path + "/joins", with: Self.other + Self.genesis)
    #expect(
      try storedGenesis(disk.after(.process))
        == StoredGenesis(genesisHash: Self.other, genesis: Self.genesis))
  }

  @Test func `a node that has voted stays in its cluster`() throws {
    let disk = FaultDisk()
    let directory = try open(disk)
    let (log, _) = try directory.openLog(options: LogScenario.options)
    try directory.join(genesisHash: Self.other)
    let vote = HardState(term: Term(1), vote: NodeID(2))
    try log.write([LogWrite(sequence: 1, entries: [], hardState: vote)])
    let after = disk.after(.process)
    #expect(try storedGenesis(after) == StoredGenesis(genesisHash: Self.own, genesis: Self.genesis))
    #expect(try open(after).openLog(options: LogScenario.options).1.hardState == vote)
    #expect(try !after.exists("/data/joins"))
  }
}
