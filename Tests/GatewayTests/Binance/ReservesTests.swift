// ReservesTests: the proof of liabilities includes every balance, survives corruption, and shows
// each account only its own paths.
//
// Not here: the verifiers in web/ (Tests/Web, Tests/Cluster/test_reserves.py).

import Market
import Schema
import Support
import TestSupport
import Testing
import Wire

@testable import Gateway
@testable import Reserves

@Suite struct ReservesTests {
  private typealias Balance = ProofWriter<SeededRandom>.Balance
  private static let index: UInt64 = 77
  private static let asset = AssetInfo(id: AssetID(1), name: "BTC", scale: 8)

  private static func build(
    _ balances: [Balance], seed: UInt64, subAccounts: [(AccountID, AccountID)] = []
  ) throws -> (bytes: [UInt8], root: SumNode, depth: Int) {
    var bytes: [UInt8] = []
    var writer = ProofWriter(exchange: "x", index: index, random: SeededRandom(seed)) {
      bytes += $0
    }
    // An asset without holders comes first, so that the tested tree has an offset.
    _ = try writer.add(AssetInfo(id: AssetID(2), name: "ETH", scale: 2), [])
    let (root, depth) = try writer.add(asset, balances)
    try writer.finish(
      subAccounts: subAccounts.map { (parent: $0, account: $1) },
      summary: Array(#"{"published":true}"#.utf8))
    return (bytes, root, depth)
  }

  private static func open(_ bytes: [UInt8]) throws -> ProofFile {
    try ProofFile(size: bytes.count) { Array(bytes.dropFirst($0).prefix($1)) }
  }

  /// Follows a path as the manual specifies, without the product's hashing code.
  private static func root(of path: ProofFile.Path, _ account: AccountID) -> SumNode {
    var leaf = ByteWriter()
    leaf.u8(0)
    leaf.u64(index)
    leaf.raw(SHA256.of("BTC".utf8))
    leaf.u64(account.value)
    leaf.u128(path.leaf.salt)
    leaf.i64(path.leaf.amount)
    var node = SumNode(hash: SHA256.of(leaf.bytes), sum: path.leaf.amount)
    for (level, sibling) in path.siblings.enumerated() {
      var parent = ByteWriter()
      parent.u8(1)
      for child in (path.position >> level) & 1 == 0 ? [node, sibling] : [sibling, node] {
        parent.raw(child.hash)
        parent.i64(child.sum)
      }
      node = SumNode(hash: SHA256.of(parent.bytes), sum: node.sum + sibling.sum)
    }
    return node
  }

  @Test(arguments: [0, 1, 31, 32, 33, 150])
  func `every balance is split over leaves that lead to the root`(count: Int) throws {
    let seed = UInt64(count)
    var random = SeededRandom(seed)
    let balances: [Balance] = (0..<count).map {
      let most = random.oneIn(4) ? 2 : Amounts.amountMax / Int64(count)
      return (AccountID(1001 + 2 * UInt64($0)), Int64.random(in: 1...most, using: &random))
    }
    let (bytes, root, depth) = try Self.build(balances, seed: seed)
    let proof = try Self.open(bytes)
    #expect(root.sum == balances.reduce(0) { $0 + $1.amount }, "seed \(seed)")
    var all: [ProofFile.Path] = []
    for (account, amount) in balances {
      let inclusions = try proof.inclusions(of: account)
      #expect(inclusions.map(\.asset) == ["BTC"], "seed \(seed)")
      let paths = inclusions.flatMap(\.paths)
      #expect((2...3).contains(paths.count), "seed \(seed)")
      #expect(paths.reduce(0) { $0 + $1.leaf.amount } == amount, "seed \(seed)")
      for path in paths {
        #expect(
          path.siblings.count == depth && Self.root(of: path, account) == root, "seed \(seed)")
        #expect(path.leaf.amount >= 0 && path.siblings.allSatisfy { $0.sum >= 0 }, "seed \(seed)")
      }
      #expect(try proof.inclusions(of: AccountID(account.value + 1)).isEmpty, "seed \(seed)")
      all += paths
    }
    #expect(Set(all.map(\.position)).count == all.count, "seed \(seed)")
    #expect(Set(all.map(\.leaf.salt)).count == all.count, "seed \(seed)")
    #expect(count < 31 || all.map(\.position) != all.map(\.position).sorted(), "seed \(seed)")
    #expect(try proof.inclusions(of: .operator).isEmpty, "padding belongs to no account")
  }

  @Test(arguments: 0..<3 as Range<UInt64>)
  func `a corrupt file yields an error or the account's whole balance`(seed: UInt64) throws {
    let balances: [Balance] = (1001...1020).map { (AccountID($0), Int64($0)) }
    let (bytes, root, _) = try Self.build(balances, seed: seed)
    let account = AccountID(1010)
    var errors = 0
    for offset in stride(from: Int(seed), to: bytes.count, by: 3) {
      var damaged = bytes
      damaged[offset] ^= 1
      guard let paths = try? Self.open(damaged).inclusions(of: account).flatMap(\.paths) else {
        errors += 1
        continue
      }
      #expect(
        paths.allSatisfy { Self.root(of: $0, account) == root }, "seed \(seed) offset \(offset)")
      #expect(paths.reduce(0) { $0 + $1.leaf.amount } == 1010, "seed \(seed) offset \(offset)")
    }
    #expect(errors > 10, "seed \(seed)")
    for length in [0, 7, 16, bytes.count / 2, bytes.count - 1] {
      #expect(throws: WireError.self) { try Self.open(Array(bytes.prefix(length))) }
    }
  }

  @Test func `an account gets its own and its sub-accounts' paths, and no others`() throws {
    let venue = try Venue()
    let path = "/castle/v1/reserves/proof"
    #expect(venue.finish(venue.action("GET", path)).text == #"{"published":false}"#)
    let (alice, bob, desk) = (AccountID(1001), AccountID(1002), AccountID(1003))
    let deskKey = String(repeating: "D", count: 64)
    try venue.administer(
      .createAccount(
        CreateAccount(
          name: "desk", permissions: [], limits: .standard, apiKey: deskKey,
          sealedSecret: venue.secrets.seal(Array(RESTFixture.secret.utf8)), parent: alice)))
    let built = try Self.build(
      [(alice, 5), (bob, 6), (desk, 7)], seed: 1, subAccounts: [(alice, desk)])
    venue.publish(try Self.open(built.bytes))
    func total(_ query: String, _ key: String) throws -> Int64? {
      let response = venue.send("GET", path, query, key: key)
      guard let leaves = response.json["assets"]?.elements?.first?["leaves"]?.elements else {
        #expect(response.failure.hasPrefix("400 -1130"), "\(response.text)")
        return nil
      }
      return try leaves.reduce(0) {
        try $0 + Decimal.parse(($1["amount"]?.text ?? "").utf8, scale: 8)
      }
    }
    #expect(try total("", RESTFixture.apiKey) == 5 && total("", Venue.bobKey) == 6)
    #expect(try total("", deskKey) == 7 && total("accountId=1003", RESTFixture.apiKey) == 7)
    for (account, key) in [
      (1002, RESTFixture.apiKey), (1003, Venue.bobKey), (1001, deskKey), (0, Venue.bobKey),
      (9999, Venue.bobKey),
    ] { #expect(try total("accountId=\(account)", key) == nil, "account \(account)") }
    #expect(field(venue.send("GET", path), "subAccounts", "0", "name") == "desk")
    #expect(venue.send("GET", path, key: Venue.bobKey).json["subAccounts"] == .array([]))
    #expect(venue.get(path).status == 401 && venue.keyed("GET", path).status == 400)
    #expect(venue.keyed("GET", "/castle/v1/reserves").text == #"{"published":true}"#)
  }
}
