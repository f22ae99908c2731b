// AccountingTests: the parts of the ledger reports and of the proof build that need no cluster.
//
// CASTLE_PROOF_ACCOUNTS=1000000 turns the proof test into a measurement of time and memory.

import Disk
import Glibc
import Market
import Reserves
import Schema
import Storage
import Support
import TestSupport
import Testing
import Wire

@testable import Gateway
@testable import exctl

@Suite struct AccountingTests {
  @Test(arguments: [1, 500, 100_000, 1 << 20])
  func `the sorter sorts whatever share of the records fits in memory`(bytesMax: Int) throws {
    var random = SeededRandom(UInt64(bytesMax))
    let folder = TemporaryDirectory()
    let records = (0..<600).map { _ in random.bytes(Int.random(in: 0...400, using: &random)) }
    var sorter = try RecordSorter(scratch: folder.path, bytesMax: bytesMax)
    for record in records + records.prefix(9) { try sorter.add(record) }
    var sorted: [[UInt8]] = []
    try sorter.finish { sorted.append($0) }
    let isSorted =
      sorted == (records + records.prefix(9)).sorted { $0.lexicographicallyPrecedes($1) }
    #expect(isSorted, "seed \(bytesMax)")
    #expect(try folder.names().isEmpty)
  }

  @Test func `an output file replaces the old one only when it is finished`() throws {
    let folder = TemporaryDirectory()
    let path = try folder.write("report", "old".utf8)
    do { try OutputFile(path).append("abandoned".utf8) }
    #expect(try folder.names() == ["report"] && folder.read("report") == Array("old".utf8))
    let file = try OutputFile(path)
    try file.append("new".utf8)
    try file.finish()
    #expect(try folder.names() == ["report"] && folder.read("report") == Array("new".utf8))
    #expect(message { try OutputFile(folder.path) }.contains("not a regular file"))
  }

  @Test func `a period of dates includes both days`() throws {
    let start = microseconds(0)
    for from in ["2030-01-01", " 2030-01-01 00:00", "2030-01-01t01:00+01:00", "\(january)"] {
      let journal = try ReportCommand.Journal.parse([
        "--file", "j", "--from", from, "--to", "2030-01-01",
      ])
      #expect(try journal.period() == (start, microseconds(day)), "\(from)")
    }
    #expect(try CivilTime.Span("", "2030-01-01+01:00").start == microseconds(-3600))
  }

  @Test(arguments: [
    "report journal --file j --from 2030-01-02 --to 2030-01-01": "--from must be before --to",
    "report journal --file j --from 01/02/2030": "not '01/02/2030'",
    "report balances --file b --at 2030-02-30": "not '2030-02-30'",
    "report balances --file b --history-archive /tmp": "expects s3://",
    "reserves build --file p --block-height BTC=-1": "not 'BTC=-1'",
    "reserves build --file p --block-height BTC=1 --block-height btc=2": "names BTC twice",
    "reserves build --file p --wallet-address bc1q": "NETWORK=ADDRESS",
  ])
  func `invalid usage names the problem`(line: String, problem: String) {
    #expect(
      message { try Exctl.parseAsRoot(line.split(separator: " ").map(String.init)) }.contains(
        problem))
  }

  // MARK: Proof

  private static let assets = (1...3).map { AssetInfo(id: AssetID($0), name: "A\($0)", scale: 8) }

  /// Stores accounts that each hold every asset. `missing` is issued to no account.
  private static func fill(_ path: String, accounts: Int, missing: Int64 = 0) throws {
    let store = try StateStore.open(path: path)
    defer { store.close() }
    var rows = RowBatch()
    func put(_ account: AccountID, _ asset: AssetInfo, free: Int64, locked: Int64) {
      var value = ByteWriter()
      value.u8(1)
      value.i64(free)
      value.i64(locked)
      rows.put(EngineRows.balanceKey(account: account, asset: asset.id), value.bytes)
    }
    for asset in assets {
      rows.put(EngineRows.assetKey(asset.id), EngineRows.row(asset))
      put(.custody, asset, free: -1_000 * Int64(accounts) - 9 - missing, locked: 0)
      put(.fees, asset, free: 9, locked: 0)
    }
    for number in 0..<UInt64(accounts) {
      let info = AccountInfo(
        id: AccountID(1001 + number), name: "customer-\(number)", permissions: [],
        limits: .standard, createdAt: 0, parent: number == 1 ? .firstCustomer : .operator)
      rows.put(EngineRows.accountKey(info.id), EngineRows.row(info))
      for asset in assets { put(info.id, asset, free: 700, locked: 300) }
      guard rows.count >= 20_000 else { continue }
      try store.write(rows)
      rows.removeAll()
    }
    try store.write(rows)
    try store.flush()
  }

  private static func build(_ folder: TemporaryDirectory) throws -> JSONValue {
    let file = try OutputFile(folder.file("proof"))
    let summary = try LedgerSnapshot.open(folder.file("state"), exchange: exchange) {
      try ProofBuild(snapshot: $0).write(to: file)
    }
    try file.finish()
    return try JSONValue.parse(summary)
  }

  @Test func `the proof covers free and locked funds, but not the fee account`() throws {
    let measured = getenv("CASTLE_PROOF_ACCOUNTS").flatMap { Int(String(cString: $0)) }
    let (folder, accounts) = (TemporaryDirectory(), measured ?? 100)
    try Self.fill(folder.file("state"), accounts: accounts)
    let start = ContinuousClock.now
    let summary = try Self.build(folder)
    let duration = ContinuousClock.now - start
    let total = Decimal.text(1_000 * Int64(accounts), scale: 8)
    #expect(summary["assets"]?.elements?.map { $0["liabilities"]?.text } == [total, total, total])
    let file = try LinuxDisk().open(folder.file("proof"), writable: false)
    let proof = try ProofFile(size: file.size()) { try file.read(at: $0, count: $1) }
    for account in [1001, 1000 + UInt64(accounts)] {
      let sums = try proof.inclusions(of: AccountID(account)).map {
        $0.paths.reduce(0) { $0 + $1.leaf.amount }
      }
      #expect(sums == [1_000, 1_000, 1_000])
    }
    #expect(try proof.inclusions(of: .fees).isEmpty)
    #expect(try proof.subAccounts(of: .firstCustomer, limit: 9) == [AccountID(1002)])
    guard measured != nil else { return }
    var usage = rusage()
    getrusage(RUSAGE_SELF.rawValue, &usage)
    let (peak, size) = (usage.ru_maxrss >> 10, try file.size() >> 20)
    print("\(accounts) accounts, 3 assets each: \(duration), peak \(peak) MiB, file \(size) MiB")
    #expect(duration <= .seconds(60) && peak <= 1024)
  }

  @Test func `balances that differ from the issued total yield no proof`() throws {
    let folder = TemporaryDirectory()
    try Self.fill(folder.file("state"), accounts: 3, missing: 1)
    #expect(
      failure { try Self.build(folder) }?.description.hasPrefix(
        "customers hold 0.00003000 A1, but the ledger has issued 0.00003001") == true)
    #expect(try folder.names() == ["state"])
  }
}
