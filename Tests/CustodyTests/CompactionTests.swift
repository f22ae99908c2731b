// CompactionTests: compacting the journal loses nothing, and keeps old payments out of the start-up.

import DiskSupport
import TestSupport
import Testing

@testable import excustody

@Suite struct CompactionTests {
  private static let path = "/custody/journal"

  /// Appends a batch of two payments, with a fee bump, that is closed at `height` unless that is `nil`.
  private func pay(_ number: Int, closedAt height: Int64?, _ journal: Journal) throws {
    let ids = ["a\(number)", "b\(number)"]
    for id in ids { try journal.append(.opened(PaymentOrder(id: id, transfer: transfer))) }
    for version in ["t", "u"] {
      try journal.append(
        .signed(transaction("\(version)\(number)", "c:\(number)").paying(ids[0], ids[1])))
    }
    for id in ids where height != nil {
      try journal.append(.closed(id: id, transaction: "u\(number)", height: height))
    }
  }

  private func filled(_ disk: FaultDisk) throws -> Journal {
    let journal = try Journal(Self.path, on: disk)
    for record in JournalTests.records.dropLast() { try journal.append(record) }
    try journal.append(.watched(Receipt(transaction: "ee", output: 0, transfer: transfer)))
    for (number, height) in [10, 20, nil].enumerated() {
      try pay(number, closedAt: height.map { Int64($0) }, journal)
    }
    return journal
  }

  private func expectSame(_ found: JournalState, _ wanted: JournalState, _ place: Comment = "") {
    #expect(found.payments == wanted.payments && found.openIDs == wanted.openIDs, place)
    #expect(
      found.transactions.mapValues(\.outputs) == wanted.transactions.mapValues(\.outputs), place)
    #expect(
      found.transactions["u2"] == wanted.transactions["u2"] && found.watched == wanted.watched,
      place)
    #expect(
      found.addressesInOrder == wanted.addressesInOrder && found.change?.address == "e", place)
    #expect(found.exchange == wanted.exchange && found.position == wanted.position, place)
    #expect(found.findings == wanted.findings && found.accepted == wanted.accepted, place)
  }

  @Test func `a start skips the archive, and reconciling makes it current again`() throws {
    let disk = FaultDisk()
    let journal = try filled(disk)
    let before = journal.state
    for (height, left) in [(15, ["a1", "a2", "b1", "b2"]), (25, ["a2", "b2"])] {
      try journal.compact(closedBefore: Int64(height))
      #expect(journal.state.payments.keys.sorted() == left)
      expectSame(try Journal(Self.path, on: disk.after(.power)).state, journal.state)
    }
    let restarted = disk.after(.power)
    expectSame(try Journal(Self.path, on: restarted, unpacking: true).state, before)
    expectSame(try Journal(Self.path, on: restarted.after(.power)).state, before)
  }

  @Test func `returns and undebited withdrawals stay current`() throws {
    let journal = try filled(FaultDisk())
    let id = "return-\(String(repeating: "a", count: 32))-1"
    for record: JournalRecord in [
      .opened(PaymentOrder(id: id, transfer: transfer)),
      .signed(transaction("r", "r:0").paying(id)),
      .closed(id: id, transaction: "r"), .accepted("undebited:a0"),
    ] { try journal.append(record) }
    try journal.compact(closedBefore: 100)
    #expect(journal.state.payments.keys.sorted() == ["a0", "a2", "b0", "b2", id])
  }

  @Test func `a batch stays current while the wallet lists one of its versions`() throws {
    let journal = try filled(FaultDisk())
    try journal.compact(closedBefore: 100, keeping: ["t0"])
    #expect(journal.state.payments.keys.sorted() == ["a0", "a2", "b0", "b2"])
  }

  @Test func `a power loss during a compaction keeps every payment`() throws {
    for stop in 0..<12 {
      let disk = FaultDisk()
      let journal = try filled(disk)
      let before = journal.state
      disk.setFaults(FaultDisk.Faults(stopAfter: stop))
      try? journal.compact(closedBefore: 25)
      let crashed = disk.after(.tornPower(seed: UInt64(stop)))
      expectSame(try Journal(Self.path, on: crashed, unpacking: true).state, before, "stop \(stop)")
    }
  }

  @Test func `damage in the archive stops a compaction and a reconciliation, but not a start`()
    throws
  {
    let disk = FaultDisk()
    try filled(disk).compact(closedBefore: 25)
    let damaged = disk.after(.power)
    let secondEnd = damaged.bytes(Self.path).enumerated().filter { $0.element == 0x0A }[1].offset
    damaged.flip(Self.path, byte: secondEnd + 20, bit: 0)
    #expect(
      failure { try Journal(Self.path, on: damaged).compact(closedBefore: 25) }.contains(
        "damaged in line 3"))
    #expect(
      failure { try Journal(Self.path, on: damaged.after(.power), unpacking: true) }.contains(
        "damaged in line 3"))
  }
}
