// Settings: reads and validates the connector's configuration file.
//
// Invariant: every error in the file is reported at once, with its line.
// Not here: checks that need the chain node or Castle (Connector).

import Disk
import Glibc
import Support
import Wire

/// The configuration of one connector, which serves one asset on one network.
struct Settings {
  /// The cold wallet, and the hot balances at which coins are swept to it.
  struct Cold: Equatable {
    var wallet: String
    var address: String
    var hotMax: Int64
    var hotTarget: Int64
  }

  /// Every key with its description, for the help text.
  static let keys: KeyValuePairs<String, String> = [
    "asset": "The asset in Castle. Required.",
    "network": "The network in Castle. Required.",
    "admin-urls": "Castle's admin URLs, separated by commas. Required.",
    "admin-token-file": "The token of a service with the custody role. Required.",
    "admin-ca-file": "The issuer of the admin ports' certificates, as PEM.",
    "journal": "The journal file. Required.",
    "chain": "The chain that the node must report, such as main. Required.",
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
    "address-stock": "The number of unused deposit addresses (default 100).",
    "poll-milliseconds": "The pause between rounds (default 5000).",
    "metrics-listen": "The address of /metrics and /health (default: none).",
  ]

  private static let coin: Int64 = 100_000_000
  /// Ten times the fee of the largest standard transaction at the highest rate. A larger cap was meant in satoshis.
  private static let highestFeeMax = 100 * coin

  var asset: String
  var network: String
  var adminURLs: [NodeURL]
  var adminTokenFile: String
  var adminCAFile: String?
  var journal: String
  var chain: String
  var genesis: String?
  var rpcURL: NodeURL
  var rpcCookieFile: String
  var hotWallet: String
  var hotMin: Int64
  var cold: Cold?
  var fees: FeePolicy
  var coinsMax: Int64
  var consolidationRate: Int64
  var addressStock: Int64
  var pollMilliseconds: Int64
  var metricsAddress: NodeAddress?

  init(file: String) throws {
    try self.init(InputFile.text(file, what: "the configuration file"), file: file)
  }

  /// Parses the contents of `file`. Relative paths start in that file's directory.
  init(_ text: PlainText, file: String) throws {
    var lines = SettingLines(text, folder: DiskPath.parent(of: file))
    lines.require(
      "asset", "network", "admin-urls", "admin-token-file", "journal", "chain", "rpc-url",
      "rpc-cookie-file")
    asset = lines.text("asset")?.uppercased() ?? ""
    network = lines.text("network")?.uppercased() ?? ""
    adminURLs = lines.value("admin-urls", "URLs separated by commas", NodeURL.list) ?? []
    adminTokenFile = lines.path("admin-token-file") ?? ""
    adminCAFile = lines.path("admin-ca-file")
    journal = lines.path("journal") ?? ""
    chain = lines.text("chain")?.lowercased() ?? ""
    genesis = lines.value("genesis-block", "64 hexadecimal digits") {
      Hex.decode($0.utf8)?.count == 32 ? $0.lowercased() : nil
    }
    rpcURL =
      lines.value("rpc-url", "a URL such as http://127.0.0.1:8332") {
        $0.contains("@") ? nil : NodeURL($0)
      } ?? NodeURL(host: "", port: 0)
    rpcCookieFile = lines.path("rpc-cookie-file") ?? ""
    hotWallet = lines.text("hot-wallet") ?? "hot"
    hotMin = lines.amount("hot-min") ?? 0
    cold = Self.cold(&lines, hotWallet: hotWallet, hotMin: hotMin)
    fees = Self.fees(&lines)
    coinsMax = lines.number("coins-max", 0...100_000) ?? 100
    consolidationRate = lines.number("consolidate-fee-rate", 1...10_000) ?? fees.rateMin
    addressStock = lines.number("address-stock", 1...1_000) ?? 100
    pollMilliseconds = lines.number("poll-milliseconds", 10...60_000) ?? 5_000
    metricsAddress = lines.value("metrics-listen", "HOST:PORT") { NodeAddress($0) }
    guard lines.errors.isEmpty else {
      throw CustodyError("\(file): \(lines.errors.joined(separator: "; "))")
    }
  }

  /// One line per setting in the syntax of the file, with the value in effect. Secrets appear only as file names.
  var effectiveLines: [String] {
    let values: [String: String?] = [
      "asset": asset, "network": network,
      "admin-urls": adminURLs.map { "\($0)" }.joined(separator: ","),
      "admin-token-file": adminTokenFile, "admin-ca-file": adminCAFile, "journal": journal,
      "chain": chain,
      "genesis-block": genesis, "rpc-url": "\(rpcURL)", "rpc-cookie-file": rpcCookieFile,
      "hot-wallet": hotWallet,
      "hot-min": Amount.text(hotMin), "cold-wallet": cold?.wallet, "cold-address": cold?.address,
      "hot-max": cold.map { Amount.text($0.hotMax) },
      "hot-target": cold.map { Amount.text($0.hotTarget) },
      "fee-rate-min": String(fees.rateMin), "fee-rate-max": String(fees.rateMax),
      "fee-target-blocks": String(fees.targetBlocks), "bump-after-blocks": String(fees.bumpBlocks),
      "fee-max": Amount.text(fees.feeMax), "coins-max": String(coinsMax),
      "consolidate-fee-rate": String(consolidationRate),
      "address-stock": String(addressStock), "poll-milliseconds": String(pollMilliseconds),
      "metrics-listen": metricsAddress?.description,
    ]
    return Self.keys.map { key, _ in values[key]?.map { "\(key) = \($0)" } ?? "# \(key) is not set"
    }
  }

  private static func fees(_ lines: inout SettingLines) -> FeePolicy {
    let rateMax = lines.number("fee-rate-max", 1...10_000) ?? 200
    let fees = FeePolicy(
      rateMin: lines.number("fee-rate-min", 1...10_000) ?? 2, rateMax: rateMax,
      targetBlocks: lines.number("fee-target-blocks", 1...1_008) ?? 3,
      bumpBlocks: lines.number("bump-after-blocks", 1...1_008) ?? 3,
      feeMax: lines.amount("fee-max") ?? max(1_000_000, 1_000 * rateMax))
    let least = CoinSelection.smallestSize * fees.rateMin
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

  private static func cold(_ lines: inout SettingLines, hotWallet: String, hotMin: Int64) -> Cold? {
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

/// The lines of a configuration file, and the errors found in them so far.
private struct SettingLines {
  private var lines: [String: SettingLine] = [:]
  private let folder: String?
  private(set) var errors: [String] = []

  init(_ text: PlainText, folder: String?) {
    self.folder = folder
    var malformed: [PlainText.Failure] = []
    let known = Settings.keys.map(\.key)
    for line in SettingLine.all(in: text, wrong: &malformed, syntax: Self.syntax) {
      if !known.contains(line.key) {
        let hint = SpellingSuggestion.to(line.key, among: known).map { " (did you mean '\($0)'?)" }
        errors.append("line \(line.number): unknown setting '\(line.key)'\(hint ?? "")")
      } else if let first = lines[line.key] {
        errors.append("line \(line.number): \(line.key) is already set in line \(first.number)")
      } else if !line.value.isEmpty {
        lines[line.key] = line
      }
    }
    errors += malformed.map(\.description)
  }

  private static func syntax(of key: String) -> SettingLine.Syntax {
    key == "journal" || key.hasSuffix("-file") ? .literal : key == "admin-urls" ? .list : .text
  }

  mutating func check(_ holds: Bool, _ message: String) {
    if !holds { errors.append(message) }
  }

  mutating func require(_ keys: String...) {
    for key in keys { check(lines[key] != nil, "\(key) is required") }
  }

  func text(_ key: String) -> String? { lines[key]?.value }

  mutating func path(_ key: String) -> String? {
    guard let line = lines[key] else { return nil }
    let resolved = { [folder] (path: String) in
      path.hasPrefix("/") ? path : folder.map { DiskPath.join($0, path) } ?? path
    }
    if let problem = ShellPath.problem(line.value, exists: { access(resolved($0), F_OK) == 0 }) {
      errors.append("line \(line.number): \(key): \(problem)")
    }
    return resolved(line.value)
  }

  mutating func value<Value>(_ key: String, _ expected: String, _ parse: (String) -> Value?)
    -> Value?
  {
    guard let line = lines[key] else { return nil }
    let value = parse(line.value)
    // A URL may contain a password.
    let shown = line.value.contains("@") ? "a value with credentials" : "'\(line.value)'"
    check(value != nil, "line \(line.number): \(key) must be \(expected), got \(shown)")
    return value
  }

  mutating func amount(_ key: String) -> Int64? {
    value(key, "an amount such as 0.5, with at most 8 decimals") { Amount.parse($0) }
  }

  mutating func number(_ key: String, _ range: ClosedRange<Int64>) -> Int64? {
    value(key, "a whole number from \(range.lowerBound) to \(range.upperBound)") {
      Int64($0).flatMap { range.contains($0) ? $0 : nil }
    }
  }
}
