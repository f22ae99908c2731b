// JournalTests: the journal survives crashes, detects damage, and refuses a second payment.

import DiskSupport
import TestSupport
import Testing
import Wire

@testable import excustody

@Suite struct JournalTests {
  static let path = "/custody/journal"
  static let records: [JournalRecord] = [
    header, .exchange("7"), .addresses(["a", "b"]),
    .position(ScanPosition(tip: ChainTip(hash: "ff", height: 9, work: "0a"), hot: "ee")),
    .watched(Receipt(transaction: "dd", output: 2, transfer: transfer)), .unwatched("dd:2"),
    .opened(order), .signed(transaction("aa", "c:0")), .signed(transaction("bb", "c:0", "d:1")),
    .closed(id: "w1", transaction: "aa"), .accepted("cc"), .change("e"),
    .found(Finding(kind: .noOwner, subject: "dd", part: "2", text: "why")),
    .resolved("no-owner:dd:2"), .found(Finding(kind: .restore, subject: "7", text: "why")),
    .found(Finding(kind: .ownPayment, subject: "dd", part: "3", text: "why")),
    .found(Finding(kind: .noOwner, subject: "dd", part: "4", text: "why", unowed: 5)),
  ]

  private func written() throws -> FaultDisk {
    let disk = FaultDisk()
    let journal = try Journal(Self.path, on: disk)
    for record in Self.records { try journal.append(record) }
    return disk.after(.power)
  }

  private func read(_ disk: FaultDisk) throws -> [JournalRecord] {
    var found: [JournalRecord] = []
    _ = try JournalFile(Self.path, on: disk) { json, _ in
      found.append(try JournalRecord(json))
      return JournalFile.Span()
    }
    return found
  }

  @Test func `the records of release 0_3 are read, and the stored form of the others is unchanged`()
    throws
  {
    let old = """
      {"type":"header","version":1,"asset":"LTC","network":"LTC","genesis":"00ab"}
      {"type":"exchange","id":"7"}
      {"type":"addresses","addresses":["a","b"]}
      {"type":"position","block":"ff","height":9,"work":"0a","hot":"ee","cold":""}
      {"type":"watched","txId":"dd","output":2,"address":"destination","amount":"0.00050000"}
      {"type":"unwatched","id":"dd:2"}
      {"type":"opened","id":"w1","address":"destination","amount":"0.00050000",\
      "account":"1000","fee":"0.00000010"}
      {"type":"signed","id":"w1","txId":"aa","height":9,"inputs":["c:0"],"output":1,\
      "fee":"0.00000282","feeRate":2,"bytes":"02aa"}
      {"type":"batch","txId":"bb","height":9,"inputs":["c:0","d:1"],"payments":[{"id":"w1","output":1}],\
      "change":"","fee":"0.00000282","feeRate":2,"bytes":"02bb"}
      {"type":"closed","id":"w1","txId":"aa"}
      {"type":"accepted","id":"cc"}
      {"type":"change","address":"e"}
      {"type":"found","kind":"no-owner","subject":"dd","part":"2","text":"why"}
      {"type":"resolved","id":"no-owner:dd:2"}
      {"type":"found","kind":"restore","subject":"7","part":"","text":"why","unowed":"0.00000000"}
      {"type":"found","kind":"own-payment","subject":"dd","part":"3","text":"why","unowed":"0.00000000"}
      {"type":"found","kind":"no-owner","subject":"dd","part":"4","text":"why","unowed":"0.00000005"}
      """
    let disk = try written()
    #expect(try read(disk) == Self.records)
    disk.damage(Self.path) { bytes in
      bytes = old.split(separator: "\n").flatMap {
        Array("\(Hex.encode(CRC32C.of(Array($0.utf8)))) \($0)\n".utf8)
      }
    }
    #expect(try read(disk) == Self.records)
  }

  @Test func `a power loss at any call keeps every acknowledged record`() throws {
    for stop in 0..<40 {
      for seed in 0..<UInt64(4) {
        let disk = FaultDisk(FaultDisk.Faults(stopAfter: stop))
        var acknowledged = 0
        if let journal = try? Journal(Self.path, on: disk) {
          for record in Self.records {
            guard (try? journal.append(record)) != nil else { break }
            acknowledged += 1
          }
        }
        let found = try read(disk.after(.tornPower(seed: seed)))
        #expect(found.count >= acknowledged, "stop \(stop), seed \(seed)")
        #expect(Self.records.starts(with: found), "stop \(stop), seed \(seed)")
      }
    }
  }

  @Test func `a torn last record is discarded, and appending continues`() throws {
    for missing in 1...30 {
      let disk = try written()
      disk.damage(Self.path) { $0.removeLast(missing) }
      try Journal(Self.path, on: disk).append(.exchange("8"))
      let expected: [JournalRecord] = Self.records.dropLast() + [.exchange("8")]
      #expect(try read(disk.after(.power)) == expected)
    }
  }

  @Test func `a flipped bit in any record is reported`() throws {
    let size = try written().bytes(Self.path).count
    for byte in stride(from: 0, to: size - 1, by: 7) {
      let disk = try written()
      disk.flip(Self.path, byte: byte, bit: 0)
      #expect(failure { try read(disk) }.contains("is damaged in line"), "byte \(byte)")
    }
  }

  @Test func `a foreign file is not truncated`() throws {
    let disk = try written()
    disk.damage(Self.path) { $0 = Array("my token".utf8) }
    #expect(failure { try read(disk) }.contains("is damaged in line 1"))
    #expect(disk.bytes(Self.path).count == 8)
  }

  @Test func `only one process can use a journal`() throws {
    let directory = TemporaryDirectory()
    let first = try Journal(directory.file("journal"))
    #expect(failure { try Journal(first.path) }.contains("another excustody process"))
    withExtendedLifetime((first, directory)) {}
  }

  @Test func `a failed write is fatal and is not applied`() throws {
    let disk = try written()
    let journal = try Journal(Self.path, on: disk)
    disk.setFaults(FaultDisk.Faults(failAt: 2))
    let error = #expect(throws: CustodyError.self) { try journal.append(.exchange("8")) }
    #expect(error?.kind == .journal && journal.state.exchange == "7")
  }

  @Test func `a reopened payment accepts only transactions that conflict with all earlier ones`()
    throws
  {
    let journal = try Journal(Self.path, on: written())
    try journal.append(.opened(order))
    for inputs in [["e:0"], ["d:1"]] {
      var second = transaction("cc")
      second.inputs = inputs
      let message = failure { try journal.append(.signed(second)) }
      #expect(message.contains("a second time"))
    }
    var redirected = order
    redirected.transfer.address = "elsewhere"
    #expect(failure { try journal.append(.opened(redirected)) }.contains("a different payment"))
    try journal.append(.signed(transaction("cc", "c:0")))
    #expect(journal.state.open.first?.versions == ["aa", "bb", "cc"])
  }

  @Test func `a payment may be signed again with a coin that descends from a rival of its parent`()
    throws
  {
    let journal = try Journal(Self.path, on: written())
    for id in ["child", "later"] {
      try journal.append(.opened(PaymentOrder(id: id, transfer: transfer)))
    }
    try journal.append(.signed(transaction("first", "bb:0").paying("child")))
    try journal.append(.signed(transaction("next", "aa:0").paying("later")))
    // Another output of the same parent can be mined together with the first version.
    for coin in ["bb:2", "other:0"] {
      let record = JournalRecord.signed(transaction("second", coin).paying("child"))
      #expect(failure { try journal.append(record) }.contains("a second time"))
    }
    try journal.append(.signed(transaction("second", "next:0").paying("child")))
  }

  @Test func `an output pays only one payment`() throws {
    let journal = try Journal(Self.path, on: written())
    try journal.append(.opened(PaymentOrder(id: "w2", transfer: transfer)))
    #expect(
      failure { try journal.append(.signed(transaction("aa", "c:0").paying("w2"))) }.contains(
        "a second time"))
  }
}
