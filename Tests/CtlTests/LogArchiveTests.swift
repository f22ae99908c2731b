// LogArchiveTests: archiving the log, and reading it back despite gaps, overlaps and corrupt files.

import Storage
import Testing

@testable import Remote
@testable import exctl

@Suite struct LogArchiveTests {
  private let backup = MemoryDestination()

  /// Returns a node that has the entries in `log` and returns them one at a time.
  private func node(log: ClosedRange<UInt64>, term: UInt64 = 1) -> AdminClient {
    FakeCluster(nodes: 1) { _, path in
      guard let from = UInt64(path.dropFirst("log?from=".count)) else {
        return .status(200, #"{"ready":true,"commitIndex":\#(log.upperBound)}"#)
      }
      guard from >= log.lowerBound else { return .status(410, #"{"error":"gone","code":"cut"}"#) }
      let page = logPage(from...from, term: term)
      return .success(HTTPClientResponse(status: 200, body: page.encoded))
    }.client
  }

  private func archive(
    log: ClosedRange<UInt64>, snapshot: UInt64, others: [UInt64] = [], term: UInt64 = 1
  ) throws -> LogArchive.Progress {
    var archive = backup.archive
    return try archive.follow(node(log: log, term: term), snapshot: snapshot, others: others)
  }

  @Test(arguments: 0..<4)
  func `a file that is removed behind a running backup requires a new snapshot`(file: Int) throws {
    var archive = backup.archive
    // Three merged files, and then three single ones.
    #expect(try archive.follow(node(log: 1...771), snapshot: 0, others: []) == .upTo(771))
    try archive.recheck(archive.files())
    #expect(try archive.follow(node(log: 1...771), snapshot: 0, others: []) == .upTo(771))
    try backup.remove(try backup.list("")[file].name)
    try archive.recheck(archive.files())
    #expect(try archive.follow(node(log: 1...772), snapshot: 0, others: []) == .needsSnapshot)
  }

  @Test func `the names show a gap between two single pages`() throws {
    backup.addLog(1...3, 6...7)
    #expect(try archive(log: 1...7, snapshot: 7) == .upTo(7))
    #expect(LogArchive.lastGapEnd(try backup.archive.files()) == 6)
  }

  @Test func `archiving continues behind a corrupt page once there is a newer snapshot`() throws {
    backup.addLog(1...3)
    backup.files[backup.add(logPage(4...5))]?[20] ^= 1
    #expect(try archive(log: 1...7, snapshot: 2) == .needsSnapshot)
    #expect(try archive(log: 1...9, snapshot: 7, others: [2]) == .upTo(9))
    #expect(try backup.replayed(after: 7) == [8, 9])
  }

  @Test func `archiving starts after the oldest snapshot and resumes where it stopped`() throws {
    #expect(try archive(log: 1...7, snapshot: 6, others: [4, 6]) == .upTo(7))
    #expect(try archive(log: 8...9, snapshot: 6, others: [4, 6]) == .upTo(9))
    #expect(try backup.replayed(after: 4) == [5, 6, 7, 8, 9])
  }

  @Test func `entries that the nodes no longer have require a new snapshot`() throws {
    backup.addLog(1...3)
    #expect(try archive(log: 8...10, snapshot: 2) == .needsSnapshot)
    #expect(try archive(log: 8...10, snapshot: 8, others: [2]) == .upTo(10))
    #expect(try backup.replayed(after: 8) == [9, 10])
    #expect(try archive(log: 8...10, snapshot: 2) == .needsSnapshot)
  }

  @Test func `a backup that is ahead of the cluster is not reported as archived`() {
    #expect(
      message { try archive(log: 1...3, snapshot: 7) }
        .contains("ends at index 7, but the cluster is at index 3"))
    backup.addLog(1...9)
    #expect(
      message { try archive(log: 1...3, snapshot: 0) }
        .contains("ends at index 9, but the cluster is at index 3"))
  }

  @Test func `the log of another cluster is not continued`() throws {
    backup.addLog(1...3)
    #expect(
      message { try archive(log: 1...5, snapshot: 0, term: 2) }
        .contains("the archived entry 3 of exchange \(exchange) differs"))
    #expect(try backup.replayed(after: 0) == [1, 2, 3])
  }

  @Test func `a snapshot must have the timestamp of the archived entry at its index`() throws {
    backup.addLog(1...3, 7...9)
    func check(_ index: UInt64, second: Int) -> String {
      message {
        try backup.archive.requireSameHistory(as: "it", index: index, stamp: microseconds(second))
      }
    }
    for index in [1, 3, 7, 9] {
      #expect(check(UInt64(index), second: index) == "")
      #expect(check(UInt64(index), second: 50).contains("whose entry \(index) differs"))
    }
    for index in [0, 5, 10] as [UInt64] { #expect(check(index, second: 50) == "") }
  }

  @Test func `merging small files loses no entry`() throws {
    #expect(try archive(log: 1...258, snapshot: 0) == .upTo(258))
    #expect(backup.files.count == 3)
    #expect(try backup.replayed(after: 0) == Array(1...258))
  }

  @Test func `overlapping files yield each entry once`() throws {
    backup.addLog(1...4, 3...6)
    #expect(try backup.replayed(after: 1) == [2, 3, 4, 5, 6])
    #expect(try backup.replayed(after: 1, upTo: 3) == [2, 3])
  }

  @Test func `a gap names the missing entries and the last restorable index`() throws {
    backup.addLog(1...3, 7...9)
    #expect(
      message { try backup.replayed(after: 0) }
        == "memory: entries 4 to 6 are missing; the last restorable index is 3 (--to-index 3)")
    #expect(try backup.replayed(after: 0, upTo: 3) == [1, 2, 3])
    #expect(try backup.replayed(after: 6) == [7, 8, 9])
  }

  @Test func `a corrupt file stops only the restores that need it`() throws {
    backup.addLog(1...3, 7...9)
    let name = backup.add(logPage(4...6))
    backup.files[name]?.removeLast(9)
    #expect(message { try backup.replayed(after: 0) }.contains("\(name) is corrupt"))
    #expect(try backup.replayed(after: 0, upTo: 3) == [1, 2, 3])
    #expect(try backup.replayed(after: 6) == [7, 8, 9])
  }

  @Test func `a file from another exchange or another history is rejected`() {
    backup.addLog(1...3)
    backup.add(logPage(4...6, lineage: 0xbb))
    #expect(
      message { try backup.replayed(after: 0) }.contains("belongs to exchange 00000000000000bb"))
    backup.add(logPage(4...6, term: 2))
    #expect(
      message { try backup.replayed(after: 0) }.contains("does not continue the preceding log"))
  }

  @Test func `a time selects the last entry at or before it`() throws {
    #expect(try backup.archive.index(at: 0) == nil)
    backup.addLog(3...5, 6...8, 12...14)
    let cases: [Int: UInt64] = [0: 2, 3: 3, 5: 5, 6: 6, 12: 12, 99: 14]
    for (second, index) in cases {
      #expect(try backup.archive.index(at: microseconds(second)) == index)
    }
    #expect(try backup.archive.index(at: microseconds(6) - 1) == 5)
    #expect(
      message { try backup.archive.index(at: microseconds(10)) }.contains("9 to 11 are missing"))
  }
}
