// FoundingTests: a data directory keeps its bootstrap record across any crash, and can switch to
// another cluster only while it is empty.

import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct FoundingTests {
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

  private func founding(_ disk: FaultDisk) throws -> StoredGenesis? {
    try DataDirectory.founding(at: "/data", disk: disk)
  }

  @Test func `who founds a cluster can do so after any crash`() throws {
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let disk = FaultDisk(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? open(disk)) != nil
      for crash in Self.crashes {
        let after = disk.after(crash)
        let found = try founding(after)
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

  @Test func `a new directory and one of an earlier program have no genesis`() throws {
    let disk = FaultDisk()
    #expect(try founding(disk) == nil)
    _ = try open(disk, genesis: nil)
    #expect(try founding(disk) == StoredGenesis(genesisHash: Self.own, genesis: nil))
  }

  @Test func `an empty directory changes over to another cluster, whatever crashes`() throws {
    var stopAfter = 0
    var isDone = false
    while !isDone {
      let start = FaultDisk()
      let directory = try open(start)
      _ = try directory.openLog(options: LogScenario.options)
      try directory.join(genesisHash: Self.other)
      let disk = start.after(.process)
      disk.setFaults(FaultDisk.Faults(stopAfter: stopAfter))
      isDone = (try? founding(disk)) != nil
      for crash in Self.crashes {
        let after = disk.after(crash)
        #expect(
          try founding(after) == StoredGenesis(genesisHash: Self.other, genesis: []),
          "\(stopAfter), \(crash)")
        let joined = try open(after, hash: Self.other)
        #expect(joined.incarnation == 77 && !joined.isNew)
        #expect(try joined.openLog(options: LogScenario.options).1.last == .zero)
      }
      stopAfter += 1
    }
    #expect(stopAfter > 8)
  }

  @Test func `who may found the other cluster keeps what it begins with`() throws {
    let disk = FaultDisk()
    try open(disk, genesis: nil).join(genesisHash: Self.other, genesis: Self.genesis)
    #expect(
      try founding(disk.after(.process))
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
    #expect(try founding(after) == StoredGenesis(genesisHash: Self.own, genesis: Self.genesis))
    #expect(try open(after).openLog(options: LogScenario.options).1.hardState == vote)
    #expect(try !after.exists("/data/joins"))
  }
}
