// BootFileTests: a data directory's age is stored durably and survives the loss of either slot.

import Disk
import DiskSupport
import Raft
import TestSupport
import Testing

@testable import Storage

@Suite struct BootFileTests {
  private static let peer = DirectoryBoot(node: NodeID(2), incarnation: 20, age: 7, nonce: 5)

  /// Simulates a process starting on the directory.
  private static func boot(_ disk: any Disk, nonce: UInt64 = 1) throws -> BootFile {
    let file = try open(disk, nonce: nonce)
    try file.begin()
    return file
  }

  private static func open(_ disk: any Disk, nonce: UInt64 = 1) throws -> BootFile {
    try disk.makeDirectory("/data")
    return try BootFile.open(disk: disk, directory: "/data", nonce: nonce)
  }

  @Test func `each boot and each periodic update increases the directory age`() throws {
    let disk = FaultDisk()
    let first = try Self.boot(disk)
    #expect(first.history.age == 1 && first.peers == [])
    #expect(try first.grow() == 2)
    try first.keep([Self.peer])
    let second = try Self.boot(disk, nonce: 9)
    #expect(second.history.age == 3 && second.history.nonce == 9)
    #expect(second.peers == [Self.peer] && second.note == nil)
  }

  @Test func `opening the file without starting does not count as a boot`() throws {
    let disk = FaultDisk()
    try Self.boot(disk).keep([Self.peer])
    for nonce in 2..<1_000 as Range<UInt64> { _ = try Self.open(disk, nonce: nonce) }
    let file = try Self.boot(disk, nonce: 1_000)
    #expect(file.history.age == 2)
    #expect(file.history.holds(DirectoryBoot(node: NodeID(1), incarnation: 1, age: 1, nonce: 1)))
  }

  @Test func `the age survives too many peers and many boots`() throws {
    let disk = FaultDisk()
    let boots = (1...1_000 as ClosedRange<UInt64>).map {
      DirectoryBoot(node: NodeID($0), incarnation: $0, age: 1, nonce: 1)
    }
    for nonce in 1...300 as ClosedRange<UInt64> { _ = try Self.boot(disk, nonce: nonce) }
    try Self.boot(disk).keep(boots)
    let again = try Self.boot(disk)
    #expect(again.history.age == 302 && again.peers == boots.suffix(DirectoryBoot.rememberedMax))
  }

  @Test func `an announced age survives a crash at any point`() throws {
    var stops = 0
    while stops < 1_000 {
      let disk = FaultDisk(.init(stopAfter: stops))
      var announced: UInt64 = 0
      do {
        for _ in 0..<3 {
          announced = try Self.boot(disk).history.age
          announced = try Self.boot(disk).grow()
        }
      } catch {}
      for seed in 0..<4 as Range<UInt64> {
        let after = disk.after(seed == 0 ? .power : .tornPower(seed: seed))
        #expect(try Self.boot(after).history.age > announced, "stop \(stops), \(seed)")
      }
      guard disk.isStopped else { break }
      stops += 1
    }
    #expect(stops > 20 && stops < 1_000)
  }

  /// The contents must exceed one sector, or no write could be torn.
  @Test func `a second crash does not lose the age that survived the first`() throws {
    let whole = FaultDisk()
    try Self.boot(whole).keep(
      (1...60 as ClosedRange<UInt64>).map {
        DirectoryBoot(node: NodeID($0), incarnation: $0, age: 1, nonce: 1)
      })
    for first in 0..<12 {
      for second in 0..<12 {
        for seed in 1..<6 as Range<UInt64> {
          var disk = whole
          var announced: UInt64 = 0
          for stop in [first, second] {
            disk = disk.after(.tornPower(seed: seed &+ UInt64(stop)))
            disk.setFaults(FaultDisk.Faults(stopAfter: stop))
            do {
              let file = try Self.boot(disk)
              announced = file.history.age
              announced = try file.grow()
            } catch {}
          }
          let left = try Self.boot(disk.after(.tornPower(seed: seed)))
          #expect(left.history.age > announced, "stops \(first) and \(second), \(seed)")
          #expect(left.peers.count == 60 && left.note == nil)
        }
      }
    }
  }

  @Test func `one corrupt slot is recovered from the other, and two are reported`() throws {
    let disk = FaultDisk()
    let file = try Self.boot(disk)
    try file.keep([Self.peer])
    for slot in 0..<2 {
      disk.flip("/data/lives", byte: slot * 8192 + 12, bit: 0)
      let found = try Self.boot(disk)
      #expect(found.history.age == UInt64(slot + 2) && found.peers == [Self.peer])
      #expect(found.note == nil)
    }
    for slot in 0..<2 { disk.flip("/data/lives", byte: slot * 8192 + 12, bit: 0) }
    let lost = try Self.boot(disk)
    #expect(lost.history.age == 1)
    #expect(lost.note?.description.contains("cannot read the boot history") == true)
  }

  @Test func `an unreadable slot does not prevent start-up`() throws {
    for slot in 0..<2 {
      let disk = FaultDisk()
      try Self.boot(disk).keep([Self.peer])
      disk.makeUnreadable("/data/lives", byte: slot * 8192)
      #expect(try Self.boot(disk).peers == [Self.peer])
    }
  }
}
