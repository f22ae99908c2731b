// ExtremeValueTests: stray backup files, impossible responses and extreme options are errors, or are ignored.

import Glibc
import Raft
import Schema
import TestSupport
import Testing
import Wire

@testable import Reserves
@testable import exctl

@Suite struct ExtremeValueTests {
  private let backup = MemoryDestination()
  private let folder = TemporaryDirectory()

  @Test(arguments: ["0", "\(UInt64.max)", "00000000000000000001-\(UInt64.max)"])
  func `a file whose name has an impossible index is not part of the backup`(name: String) throws {
    backup.addLog(1...3, 4...5)
    backup.files["\(exchange)/log-\(name)"] = [1]
    backup.addSnapshot(.max, day: 1)
    #expect(try backup.archive.files().map(\.first) == [1, 4])
    #expect(try LogArchive.lastGapEnd(backup.archive.files()) == 1)
    #expect(try backup.snapshotIndexes().isEmpty)
  }

  @Test func `a lease with an impossible number or time does not block a snapshot`() throws {
    backup.files["\(exchange)/turn-0-\(Int.max)"] = []
    backup.files["\(exchange)/turn-0-1"] = Array("\(Int.min)".utf8)
    #expect(
      try BackupLease(destination: backup, exchange: exchange, after: nil).acquire(now: january))
  }

  @Test func `a journal copy ends with its contents, whatever size is listed`() {
    backup.files["copy"] = [1]
    let copy = JournalBackup.Copy(
      file: BackupFile(name: "copy", bytes: .max), seconds: 0, checksum: 0)
    let journal = JournalBackup(destination: backup, name: "btc")
    #expect(message { try journal.restore(copy, to: folder.file("restored")) }.contains("corrupt"))
  }

  @Test func `a restore rejects the id of a read replica`() {
    let words = ["backup", "--data-dir", "data", "--id", "\(NodeID.readers.lowerBound)"]
    #expect(
      message { try SnapshotCommand.Restore.parse(words) }.contains("reserved for read replicas"))
  }

  @Test func `events are not exported to a pipe`() throws {
    try #require(mkfifo(folder.file("pipe"), 0o600) == 0)
    #expect(message { try EventFile(path: folder.file("pipe")) }.contains("not a regular file"))
  }

  @Test(arguments: ["<html>\n", #"{"sequence":"5-0"}"#])
  func `a response without new events is not a page`(body: String) {
    var pages = EventPages(client: FakeCluster(.status(200, body)).client, start: "", last: "5-0")
    #expect(message { try pages.next() }.contains("not the next page"))
  }

  @Test func `negative numbers in a response end no command`() {
    let body = """
      {"id":1,"members":[{"id":-2}],"snapshot":-1,"node":-1,"time":1,"nodes":[{"id":-2,"lastSeen":\(Int64.min)}]}
      """
    let client = FakeCluster(.status(200, body)).client
    #expect(UnreachableMember.find(StatusPoll(client), client).count == 1)
    #expect(failure { try SnapshotDownload.save(client, to: backup, mibPerSecond: 1) } != nil)
  }

  @Test func `a QR code may have rows of different lengths`() {
    #expect(Terminal.qrCode(of: ["100", "1"]) == Terminal.qrCode(of: ["1", "1"]))
  }

  @Test func `a damaged proof without checksums cannot give one account every share`() throws {
    var bytes: [UInt8] = []
    var writer = ProofWriter(exchange: "x", index: 1, random: SeededRandom(1)) { bytes += $0 }
    let balances = (1001...1032).map { (account: AccountID($0), amount: Int64(5)) }
    _ = try writer.add(AssetInfo(id: AssetID(1), name: "BTC", scale: 8), balances)
    try writer.finish(subAccounts: [], summary: [])
    var (leaf, trailer) = (ByteReader(bytes), ByteReader(Array(bytes.suffix(16))))
    let (owner, start) = try (AccountID(leaf.u64()), Int(trailer.u64()))
    let directory = try ProofDirectory(
      decoding: Array(bytes[start...].dropLast(16)), fileSize: bytes.count)

    var old = ByteWriter()
    old.raw(Array(bytes[..<directory.checksumsOffset]) + directory.encoded)
    old.u64(UInt64(directory.checksumsOffset))
    old.raw(ProofDirectory.magic)
    var file = old.bytes
    let proof = try ProofFile(size: file.count) { Array(file.dropFirst($0).prefix($1)) }
    #expect(try proof.inclusions(of: owner).flatMap(\.paths).count == 2)
    let tree = directory.trees[0]
    for offset in tree.positionOffset(0)..<tree.positionOffset(tree.shares) { file[offset] = 0 }
    #expect(throws: WireError.self) { try proof.inclusions(of: owner) }
  }
}
