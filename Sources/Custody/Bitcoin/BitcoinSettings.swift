// BitcoinSettings: the configuration of a connector for a Bitcoin-family chain.
//
// Not here: checks that need the chain node or Castle (BitcoinConnector).

import Support
import Wire

/// The configuration of one connector, which serves one asset on one network.
struct BitcoinSettings: ChainSettings {
  /// The cold wallet, and the hot balances at which coins are swept to it.
  struct Cold: Equatable {
    var wallet: String
    var address: String
    var hotMax: Units
    var hotTarget: Units
  }

  static let keys: KeyValuePairs<String, String> = [
    "genesis-block": "The hash that the chain's first block must have.",
    "rpc-url": "The chain node's RPC address. Required.",
    "rpc-cookie-file": "The node's cookie, or a file with USER:PASSWORD. Required.",
    "hot-wallet": "The name of the node's wallet that pays (default hot).",
    "hot-min": "Alert below this hot balance, in coins (default 0).",
    "cold-wallet": "The name of the node's watch-only wallet.",
    "cold-address": "The address in cold-wallet that receives sweeps.",
    "hot-max": "Sweep above this hot balance, in coins.",
    "hot-target": "The hot balance after a sweep, in coins (default: midway).",
    "fee-rate-min": "The lowest fee rate, in sat/vB (default 2).",
    "fee-rate-max": "The highest fee rate, in sat/vB (default 200).",
    "fee-max":
      "The highest fee of one transaction, in coins (default 0.01, or that of 1,000 vB at fee-rate-max).",
    "fee-target-blocks": "The confirmation target of fee estimates (default 3).",
    "bump-after-blocks": "Raise the fee after this many blocks (default 3).",
    "coins-max": "Consolidate above this number of coins, or never if 0 (default 100).",
    "consolidate-fee-rate": "Consolidate only at this fee rate or below (default: fee-rate-min).",
  ]

  private static let coin: Units = 100_000_000
  /// Ten times the fee of the largest standard transaction at the highest rate. A larger cap was meant in satoshis.
  private static let highestFeeMax = 100 * coin

  var common: CommonSettings
  var genesis: String?
  var rpcURL: NodeURL
  var rpcCookieFile: String
  var hotWallet: String
  var hotMin: Units
  var cold: Cold?
  var fees: FeePolicy
  var coinsMax: Int64
  var consolidationRate: Int64

  init(_ lines: consuming SettingLines) throws {
    common = CommonSettings(&lines, pollMilliseconds: 5_000)
    lines.require("rpc-url", "rpc-cookie-file")
    genesis = lines.value("genesis-block", "64 hexadecimal digits") {
      Hex.decode($0.utf8)?.count == 32 ? $0.lowercased() : nil
    }
    rpcURL =
      lines.value("rpc-url", "a URL such as http://127.0.0.1:8332") {
        NodeURL($0)
      } ?? NodeURL(host: "", port: 0)
    rpcCookieFile = lines.path("rpc-cookie-file") ?? ""
    hotWallet = lines.text("hot-wallet") ?? "hot"
    hotMin = lines.amount("hot-min") ?? 0
    cold = Self.cold(&lines, hotWallet: hotWallet, hotMin: hotMin)
    fees = Self.fees(&lines)
    coinsMax = lines.number("coins-max", 0...100_000) ?? 100
    consolidationRate = lines.number("consolidate-fee-rate", 1...10_000) ?? fees.rateMin
    try lines.finish(Self.keys)
  }

  var coldAddress: String? { cold?.address }
  var hotMinimums: [String: Units] { ["": hotMin] }

  var values: [String: String?] {
    [
      "genesis-block": genesis, "rpc-url": "\(rpcURL)", "rpc-cookie-file": rpcCookieFile,
      "hot-wallet": hotWallet,
      "hot-min": Amount.text(hotMin), "cold-wallet": cold?.wallet, "cold-address": coldAddress,
      "hot-max": cold.map { Amount.text($0.hotMax) },
      "hot-target": cold.map { Amount.text($0.hotTarget) },
      "fee-rate-min": String(fees.rateMin), "fee-rate-max": String(fees.rateMax),
      "fee-target-blocks": String(fees.targetBlocks), "bump-after-blocks": String(fees.bumpBlocks),
      "fee-max": Amount.text(fees.feeMax), "coins-max": String(coinsMax),
      "consolidate-fee-rate": String(consolidationRate),
    ]
  }

  private static func fees(_ lines: inout SettingLines) -> FeePolicy {
    let rateMax = lines.number("fee-rate-max", 1...10_000) ?? 200
    let fees = FeePolicy(
      rateMin: lines.number("fee-rate-min", 1...10_000) ?? 2, rateMax: rateMax,
      targetBlocks: lines.number("fee-target-blocks", 1...1_008) ?? 3,
      bumpBlocks: lines.number("bump-after-blocks", 1...1_008) ?? 3,
      feeMax: lines.amount("fee-max") ?? Units(max(1_000_000, 1_000 * rateMax)))
    let least = Units(CoinSelection.smallestSize * fees.rateMin)
    lines.check(fees.rateMin <= fees.rateMax, "fee-rate-min must not exceed fee-rate-max")
    lines.check(
      fees.feeMax >= least,
      "fee-max must be at least \(Amount.text(least)), the fee of one payment at fee-rate-min")
    lines.check(
      fees.feeMax <= highestFeeMax,
      "fee-max is in coins and must be at most \(highestFeeMax / coin), got \(lines.text("fee-max") ?? ""); "
        + "for that many satoshis, write \(Amount.text(fees.feeMax / coin))")
    return fees
  }

  private static func cold(_ lines: inout SettingLines, hotWallet: String, hotMin: Units) -> Cold? {
    let keys = ["cold-wallet", "cold-address", "hot-max", "hot-target"]
    guard keys.contains(where: { lines.text($0) != nil }) else { return nil }
    lines.require("cold-wallet", "cold-address", "hot-max")
    let target = lines.amount("hot-target")
    guard let wallet = lines.text("cold-wallet"), let address = lines.text("cold-address"),
      let hotMax = lines.amount("hot-max")
    else { return nil }
    let hotTarget = target ?? hotMin + (hotMax - hotMin) / 2
    lines.check(wallet != hotWallet, "cold-wallet and hot-wallet must differ")
    lines.check(
      hotMin < hotTarget && hotTarget < hotMax,
      "hot-min, hot-target and hot-max must increase in this order")
    return Cold(wallet: wallet, address: address, hotMax: hotMax, hotTarget: hotTarget)
  }
}
