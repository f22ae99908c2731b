// ProofBuild: builds the proof of liabilities from the balances in a snapshot.
//
// Invariant: each tree's total equals the amount that custody has issued, less the fee account.
// Not here: the trees and the file format (Gateway's ProofWriter), the options (ReservesCommand).

import Gateway
import Market
import Reserves
import Schema
import Support
import Wire

/// Builds one proof.
struct ProofBuild {
  /// Published facts that let anyone check the holdings on a chain.
  struct Chain {
    var network: String
    var blockHeight: UInt64?
    var addresses: [String] = []
  }

  private typealias Writer = ProofWriter<BufferedRandom>

  let snapshot: LedgerSnapshot
  var chains: [Chain] = []

  /// Writes the proof and returns its public summary as JSON.
  ///
  /// - Complexity: O(balances). Holds 16 bytes per balance, and one asset's tree at a time.
  func write(to file: OutputFile) throws -> [UInt8] {
    let model = snapshot.model
    var balances = try customerBalances()
    let reserves = try model.reserves()
    var writer = Writer(
      exchange: snapshot.exchange, index: model.appliedIndex, random: BufferedRandom()
    ) { try file.append($0) }
    var assets: [[UInt8]] = []
    for asset in model.catalog.assets {
      let (root, depth) = try writer.add(asset, balances.removeValue(forKey: asset.id) ?? [])
      let reserve = reserves.first { $0.asset == asset.id }
      let issued = reserve.map { $0.owed - $0.fees } ?? 0
      guard root.sum == issued else {
        let scale = Int(asset.scale)
        throw CtlFailure(
          """
          customers hold \(CSV.decimal(root.sum, scale: scale)) \(asset.name), but the ledger has \
          issued \(CSV.decimal(issued, scale: scale)) to them; run 'exctl snapshot verify'
          """)
      }
      assets.append(Self.json(asset, root, depth, reserve))
    }
    var subAccounts: [(parent: AccountID, account: AccountID)] = []
    try model.eachAccount {
      if $0.parent != .operator { subAccounts.append(($0.parent, $0.id)) }
    }
    let summary = summary(assets)
    try writer.finish(subAccounts: subAccounts, summary: summary)
    return summary
  }

  private func customerBalances() throws -> [AssetID: [Writer.Balance]] {
    var balances: [AssetID: [Writer.Balance]] = [:]
    try PastBalances().each(snapshot.model) { account, asset, amount in
      guard account >= .firstCustomer else { return }
      guard amount > 0 else {
        throw CtlFailure(
          "account \(account.value) has a negative balance; run 'exctl snapshot verify'")
      }
      balances[asset, default: []].append((account, amount))
    }
    return balances
  }

  private static func json(
    _ asset: AssetInfo, _ root: SumNode, _ depth: Int, _ reserve: Reserve?
  ) -> [UInt8] {
    let scale = Int(asset.scale)
    var json = JSONWriter()
    json.object {
      $0.field("asset", asset.name)
      $0.field("scale", scale)
      $0.field("root", Hex.encode(root.hash))
      $0.field("depth", depth)
      $0.field("liabilities", decimal: root.sum, scale: scale)
      if let reserve, reserve.unassigned > 0 {
        $0.field("unassigned", decimal: reserve.unassigned, scale: scale)
      }
      if let reserve, reserve.debts > 0 { $0.field("debts", decimal: reserve.debts, scale: scale) }
      guard let reserve, let holding = reserve.holding else { return }
      $0.field("held", decimal: holding.amount, scale: scale)
      $0.field("inFlight", decimal: reserve.inFlight, scale: scale)
      $0.field("uncredited", decimal: reserve.uncredited, scale: scale)
      $0.field("reportedAt", CivilTime.iso(holding.reportedAt))
    }
    return json.bytes
  }

  private func summary(_ assets: [[UInt8]]) -> [UInt8] {
    var json = JSONWriter()
    json.object { json in
      json.field("published", true)
      json.field("index", snapshot.model.appliedIndex)
      json.field("time", CivilTime.iso(snapshot.model.stamp))
      json.key("assets")
      json.array { for asset in assets { $0.raw(asset) } }
      json.key("networks")
      json.array { json in
        for chain in chains {
          json.object { json in
            json.field("network", chain.network)
            if let height = chain.blockHeight { json.field("blockHeight", height) }
            json.key("addresses")
            json.array { for address in chain.addresses { $0.string(address) } }
          }
        }
      }
    }
    return json.bytes
  }
}

/// Cryptographic randomness, fetched in blocks because a proof needs millions of numbers.
private struct BufferedRandom: RandomNumberGenerator {
  private var block = ByteReader([])

  mutating func next() -> UInt64 {
    while true {
      if let number = try? block.u64() { return number }
      block = ByteReader(Random.bytes(1 << 16))
    }
  }
}
