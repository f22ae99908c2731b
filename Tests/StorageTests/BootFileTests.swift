// BootFileTests: a data directory's age is stored durably and survives the loss of either slot.

import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct BootFileTests {
  private static let peer = DirectoryBoot(node: NodeID(2), incarnation: 20, age: 7, nonce: 5)

  /// Simulates a process starting on the directory.
  private static func begin(_ disk: any Disk, nonce: UInt64 = 1) throws -> BootFile {
    let file = try open(disk, nonce: nonce)
    try file.begin()
    return file
  }

  private static func open(_ disk: any Disk, nonce: UInt64 = 1) throws -> BootFile {
    try disk.makeDirectory("/data")
    return try BootFile.open(disk: disk, directory: "/data", nonce: nonce)
  }

  @Test func `each start and each count makes the directory older`() throws {
    let disk = FaultDisk()
    let first = try Self.begin(disk)
    #expect(first.history.age == 1 && first.peers == [])
    #expect(try first.grow() == 2)
    try first.keep([Self.peer])
    let second = try Self.begin(disk, nonce: 9)
    #expect(second.history.age == 3 && second.history.nonce == 9)
    #expect(second.peers == [Self.peer] && second.note == nil)
  }

  @Test func `a process that came no further than to open its files was none`() throws {
    let disk = FaultDisk()
    try Self.begin(disk).keep([Self.peer])
    for nonce in 2..<1_000 as Range<UInt64> { _ = try Self.open(disk, nonce: nonce) }
    let file = try Self.begin(disk, nonce: 1_000)
    #expect(file.history.age == 2)
    #expect(file.history.holds(DirectoryBoot(node: NodeID(1), incarnation: 1, age: 1, nonce: 1)))
  }

  @Test func `more peers than fit are no reason to lose the age, and neither are many starts`()
    throws
  {
    let disk = FaultDisk()
    let boots = (1...1_000 as ClosedRange<UInt64>).map {
      DirectoryBoot(node: NodeID($0), incarnation: $0, age: 1, nonce: 1)
    }
    for nonce in 1...300 as ClosedRange<UInt64> { _ = try Self.begin(disk, nonce: nonce) }
    try Self.begin(disk).keep(boots)
    let again = try Self.begin(disk)
    #expect(again.history.age == 302 && again.peers == boots.suffix(DirectoryBoot.rememberedMax))
  }

  @Test func `an age that was told is there after a crash at any moment`() throws {
    var stops = 0
    while stops < 1_000 {
      let disk = FaultDisk(.init(stopAfter: stops))
      var told: UInt64 = 0
      do {
        for _ in 0..<3 {
          told = try Self.begin(disk).history.age
          told = try Self.begin(disk).grow()
        }
      } catch {}
      for seed in 0..<4 as Range<UInt64> {
        let after = disk.after(seed == 0 ? .power : .tornPower(seed: seed))
        #expect(try Self.begin(after).history.age > told, "stop \(stops), \(seed)")
      }
      guard disk.isStopped else { break }
      stops += 1
    }
    #expect(stops > 20 && stops < 1_000)
  }

  /// The contents must exceed one sector, or no write could be torn.
  @Test func `a second crash does not take what the first one left`() throws {
    let whole = FaultDisk()
    try Self.begin(whole).keep(
      (1...60 as ClosedRange<UInt64>).map {
        DirectoryBoot(node: NodeID($0), incarnation: $0, age: 1, nonce: 1)
      })
    for first in 0..<12 {
      for second in 0..<12 {
        for seed in 1..<6 as Range<UInt64> {
          var disk = whole
          var told: UInt64 = 0
          for stop in [first, second] {
            disk = disk.after(.tornPower(seed: seed &+ UInt64(stop)))
            disk.setFaults(FaultDisk.Faults(stopAfter: stop))
            do {
              let file = try Self.begin(disk)
              told = file.history.age
              told = try file.grow()
            } catch {}
          }
          let left = try Self.begin(disk.after(.tornPower(seed: seed)))
          #expect(left.history.age > told, "stops \(first) and \(second), \(seed)")
          #expect(left.peers.count == 60 && left.note == nil)
        }
      }
    }
  }

  @Test func `one damaged slot is made good by the other; two are noticed`() throws {
    let disk = FaultDisk()
    let file = try Self.begin(disk)
    try file.keep([Self.peer])
    for slot in 0..<2 {
      disk.flip("/data/lives", byte: slot * 8192 + 12, bit: 0)
      let found = try Self.begin(disk)
      #expect(found.history.age == UInt64(slot + 2) && found.peers == [Self.peer])
      #expect(found.note == nil)
    }
    for slot in 0..<2 { disk.flip("/data/lives", byte: slot * 8192 + 12, bit: 0) }
    let lost = try Self.begin(disk)
    #expect(lost.history.age == 1)
    #expect(lost.note?.description.contains("cannot read the boot history") == true)
  }

  @Test func `a slot that the device cannot read keeps no node from starting`() throws {
    for slot in 0..<2 {
      let disk = FaultDisk()
      try Self.begin(disk).keep([Self.peer])
      disk.makeUnreadable("/data/lives", byte: slot * 8192)
      #expect(try Self.begin(disk).peers == [Self.peer])
    }
  }
}
