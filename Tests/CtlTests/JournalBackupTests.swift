// JournalBackupTests: saving, expiring and restoring the copies of a connector's journal.
//
// Not here: a real connector's journal (Tests/Cluster/test_chain_restores.py).

import TestSupport
import Testing
import Wire

@testable import exctl

@Suite struct JournalBackupTests {
  private let destination = MemoryDestination()
  private let folder = TemporaryDirectory()
  private var backup: JournalBackup { JournalBackup(destination: destination, name: "btc") }

  private func lines(_ records: String...) -> [UInt8] {
    records.flatMap { "\(Hex.encode(CRC32C.of(Array($0.utf8)))) \($0)\n".utf8 }
  }

  @Test func `the complete lines are saved once and restored`() throws {
    let path = try folder.write("journal", lines("{}", "[]") + lines("{}").dropLast(2))
    #expect(try backup.save(path).name == backup.save(path).name && destination.files.count == 1)
    try backup.restore(try #require(try backup.copies().last), to: folder.file("restored"))
    #expect(try folder.read("restored") == lines("{}", "[]"))
  }

  @Test func `a damaged or empty journal is not saved`() throws {
    var damaged = lines("{}", "[]", "{}")
    damaged[21] ^= 1
    #expect(message { try backup.save(folder.write("a", damaged)) }.contains("damaged in line 2"))
    #expect(message { try backup.save(folder.write("b", [])) }.contains("has no records"))
    #expect(destination.files.isEmpty)
  }

  @Test func `a corrupt copy is not restored`() throws {
    destination.files[try backup.save(folder.write("journal", lines("{}"))).name]?[9] ^= 1
    let copy = try #require(try backup.copies().last)
    #expect(message { try backup.restore(copy, to: folder.file("restored")) }.contains("corrupt"))
    #expect(try folder.names() == ["journal"])
  }

  @Test func `a copy expires only after a newer one has been kept long enough`() throws {
    for name in ["btc/20300101", "btc/20300102", "btc/20300120", "btc2/20300101", "btc2/20300102"] {
      destination.files["journals/\(name)T000000Z-00000000"] = [1]
    }
    try backup.removeExpired(after: 10 * day, now: january + 25 * day)
    #expect(try backup.copies().map(\.seconds) == [january + day, january + 19 * day])
    try backup.removeExpired(after: 10 * day, now: january + 900 * day)
    #expect(try backup.copies().count == 1 && destination.files.count == 3)
  }
}
