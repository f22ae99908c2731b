// EthereumSettings: the configuration of a connector for Ethereum.
//
// Not here: checks that need secrets, the endpoint or Castle (EthereumSettings+Commands).

import Support

/// The configuration of one connector, which serves ETH and its tokens on one network.
struct EthereumSettings: ChainSettings {
  static let keys: KeyValuePairs<String, String> = [
    "chain-id": "The id that the endpoint must report; 1 for mainnet. Required.",
    "start-block": "A block from before the mnemonic's first use. Required.",
    "rpc-url": "The JSON-RPC endpoint, if its URL has no path.",
    "rpc-url-file": "Instead of rpc-url, a secret file with the endpoint's URL.",
    "second-rpc-url-file": "Such a file for a second endpoint, which must agree.",
    "rpc-ca-file": "The issuers of the endpoints' certificates, as PEM.",
    "mnemonic-file": "The secret file with the BIP 39 words. Required.",
    "hot-address": "The mnemonic's hot address, to detect wrong words. Required.",
    "tokens": "The ERC-20 tokens, as a list of ASSET:CONTRACT:DECIMALS.",
    "collect-min": "AMOUNTS from which a deposit address is emptied. Required.",
    "hot-min": "AMOUNTS on the hot address below which an alert fires.",
    "cold-address": "The address that receives sweeps and an evacuation.",
    "hot-max": "AMOUNTS on the hot address above which it is swept.",
    "fee-max": "The highest fee of one transaction, in ETH (default 0.01).",
    "gas-max": "The most gas for a token or a contract (default: 15 plain calls).",
    "tip-min": "The lowest priority fee per gas, in gwei (default 0.01).",
  ]

  /// With its margin, this stays below the 2^24 that a transaction may have (EIP-7825).
  static let gasCeiling: Int64 = 10_000_000
  private static let gwei = EthereumAsset(name: "gwei", decimals: 9)

  var common: CommonSettings
  var chainID: Int64
  var startBlock: Int64
  var rpcURL: NodeURL?
  var rpcURLFile: String?
  var secondURLFile: String?
  var rpcCAFile: String?
  var mnemonicFile: String
  var hot: EthereumAddress
  var cold: EthereumAddress?
  /// ETH, followed by the tokens.
  var assets: [EthereumAsset]
  var feeMax: Wei
  var tipMin: Wei
  var gasMax: Int64?

  var coldAddress: String? { cold?.description }
  var ether: EthereumAsset { assets[0] }
  var tokens: [EthereumAsset] { assets.filter(\.isToken) }

  init(_ lines: consuming SettingLines) throws {
    common = CommonSettings(&lines, pollMilliseconds: 12_000)
    lines.require("chain-id", "start-block", "mnemonic-file", "hot-address", "collect-min")
    chainID = lines.number("chain-id", 1...1 << 53) ?? 0
    startBlock = lines.number("start-block", 0...1 << 53) ?? 0
    rpcURL = lines.value(
      "rpc-url", "a URL such as http://127.0.0.1:8545 (use rpc-url-file for one with a path)"
    ) {
      NodeURL($0)
    }
    rpcURLFile = Self.secretPath("rpc-url-file", &lines)
    lines.check(
      (lines.text("rpc-url") == nil) != (lines.text("rpc-url-file") == nil),
      "set either rpc-url or rpc-url-file")
    secondURLFile = Self.secretPath("second-rpc-url-file", &lines)
    rpcCAFile = lines.path("rpc-ca-file")
    mnemonicFile = Self.secretPath("mnemonic-file", &lines) ?? ""
    hot =
      lines.value("hot-address", "0x and 40 hexadecimal digits with a valid checksum") {
        EthereumAddress($0)
      } ?? .zero
    // Nothing else would detect a typing error.
    cold = lines.value(
      "cold-address", "an address in the mixed case of its checksum, as its wallet shows it"
    ) { text in
      EthereumAddress(text).flatMap { $0.description == text ? $0 : nil }
    }
    let syntax = "a list of ASSET:CONTRACT:DECIMALS, with valid checksums and at most 18 decimals"
    assets =
      [EthereumAsset(name: common.asset)] + (lines.value("tokens", syntax, Self.tokens) ?? [])
    let cap = lines.amount("fee-max") ?? 1_000_000
    lines.check(
      (1...100_000_000).contains(cap), "fee-max is in ETH, and must be above 0 and at most 1")
    feeMax = assets[0].wei(cap)
    gasMax = lines.number("gas-max", 10_000...Self.gasCeiling)
    let tip = lines.amount("tip-min") ?? 1_000_000
    lines.check(
      (1...10_000_000_000).contains(tip), "tip-min is in gwei, and must be above 0 and at most 100")
    tipMin = Self.gwei.wei(tip)
    common.tokenNames = tokens.map(\.name)
    lines.check(
      Set(assets.map(\.name)).count == assets.count
        && Set(assets.map(\.contract)).count == assets.count,
      "tokens must name each asset and each contract once")
    lines.check(
      cold != .zero && !tokens.contains { $0.contract == cold },
      "cold-address must be neither the zero address nor a token's contract")
    readLimits(&lines)
    try lines.finish(Self.keys)
  }

  func asset(named name: String) throws -> EthereumAsset {
    guard let asset = assets.first(where: { $0.name == name }) else {
      throw CustodyError("the asset \(name) is not configured; add it to tokens")
    }
    return asset
  }

  var hotMinimums: [String: Units] {
    Dictionary(uniqueKeysWithValues: assets.map { ($0.name, $0.units($0.hotMin)) })
  }

  var values: [String: String?] {
    func list(_ items: [String]) -> String? { items.isEmpty ? nil : items.joined(separator: ", ") }
    func amounts(_ limit: (EthereumAsset) -> Wei?) -> String? {
      list(
        assets.compactMap { asset in
          limit(asset).map { "\(asset.name):\(Amount.text(asset.units($0)))" }
        })
    }
    return [
      "chain-id": String(chainID), "start-block": String(startBlock),
      "rpc-url": rpcURL?.description,
      "rpc-url-file": rpcURLFile, "second-rpc-url-file": secondURLFile, "rpc-ca-file": rpcCAFile,
      "mnemonic-file": mnemonicFile, "hot-address": hot.description,
      "cold-address": coldAddress,
      "tokens": list(tokens.map(\.definition)), "collect-min": amounts(\.collectMin),
      "hot-min": amounts(\.hotMin), "hot-max": amounts(\.hotMax),
      "fee-max": Amount.text(ether.units(feeMax)), "gas-max": gasMax.map { String($0) },
      "tip-min": Amount.text(Self.gwei.units(tipMin)),
    ]
  }

  /// Reads a path, and keeps a secret that was pasted in its place out of all messages.
  private static func secretPath(_ key: String, _ lines: inout SettingLines) -> String? {
    let text = lines.text(key) ?? ""
    let isPath = !text.contains("://") && text.split(separator: " ").count < 12
    lines.check(isPath, "\(key) must be the path of a file that contains the secret")
    return isPath ? lines.path(key) : nil
  }

  private mutating func readLimits(_ lines: inout SettingLines) {
    let names = assets.map(\.name)
    let limits = ["collect-min", "hot-min", "hot-max"].map { key in
      // Most tokens stand for a currency, whose thousands people separate with a dot.
      for item in Self.items(lines.text(key) ?? "", count: 2) ?? []
      where names.dropFirst().contains(item[0]) {
        lines.check(
          item[1].wholeMatch(of: #/[1-9][0-9]{0,2}\.[0-9]{3}/#) == nil,
          "\(key): \(item[0]):\(item[1]) has two readings; write \(item[1].replacing(".", with: "")) or \(item[1])0"
        )
      }
      return lines.value(
        key, "a list of ASSET:AMOUNT for \(names.joined(separator: ", ")), such as \(names[0]):0.5"
      ) {
        Self.amounts($0, of: names)
      }
    }
    lines.check(
      limits[2] == nil || lines.text("cold-address") != nil, "hot-max requires cold-address")
    for (index, var asset) in assets.enumerated() {
      let own = limits.map { $0?[asset.name].map(asset.wei) }
      (asset.collectMin, asset.hotMin, asset.hotMax) = (own[0] ?? 0, own[1] ?? 0, own[2])
      // Without a minimum, anyone could use up the gas with tiny deposits.
      lines.check(
        limits[0] == nil || asset.collectMin > 0,
        "collect-min needs an amount above 0 for \(asset.name)")
      lines.check(
        asset.hotMin < asset.hotMax ?? .max, "hot-max must exceed hot-min for \(asset.name)")
      assets[index] = asset
    }
  }

  /// Splits a list into items of `count` parts, with the first part in upper case.
  private static func items(_ text: String, count: Int) -> [[String]]? {
    let joined = text.split(separator: ":", omittingEmptySubsequences: false).map {
      PlainText.trimmed($0)
    }
    .joined(separator: ":")
    let items = joined.split { $0 == "," || $0 == ";" || $0.isWhitespace }.map {
      $0.split(separator: ":")
    }
    guard items.allSatisfy({ $0.count == count }) else { return nil }
    return items.map { [$0[0].uppercased()] + $0.dropFirst().map(String.init) }
  }

  private static func tokens(_ text: String) -> [EthereumAsset]? {
    guard let items = items(text, count: 3) else { return nil }
    let tokens = items.compactMap { parts -> EthereumAsset? in
      guard parts[0].allSatisfy({ $0.isLetter || $0.isNumber }),
        let contract = EthereumAddress(parts[1]),
        let decimals = Int(parts[2]), (0...18).contains(decimals)
      else { return nil }
      return EthereumAsset(name: parts[0], contract: contract, decimals: decimals)
    }
    return tokens.count == items.count ? tokens : nil
  }

  private static func amounts(_ text: String, of names: [String]) -> [String: Units]? {
    guard let items = items(text, count: 2) else { return nil }
    var amounts: [String: Units] = [:]
    for parts in items where names.contains(parts[0]) { amounts[parts[0]] = Amount.parse(parts[1]) }
    return amounts.count == items.count ? amounts : nil
  }
}
