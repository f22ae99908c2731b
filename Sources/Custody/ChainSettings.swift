// ChainSettings: the settings of every connector, and what the commands need from each kind of chain.
//
// Not here: the settings of one kind (BitcoinSettings, EthereumSettings).

import Support

/// The settings that do not depend on the kind of chain.
struct CommonSettings {
  static let keys: KeyValuePairs<String, String> = [
    "asset": "The chain's own coin, as an asset in Castle. Required.",
    "network": "The network in Castle. Required.",
    "admin-urls": "Castle's admin URLs, separated by commas. Required.",
    "admin-token-file": "The token of a service with the custody role. Required.",
    "admin-ca-file": "The issuer of the admin ports' certificates, as PEM.",
    "journal": "The journal file. Required.",
    "chain":
      "ethereum, or the chain that a Bitcoin-family node must report, such as main. Required.",
    "address-stock": "The number of unused deposit addresses (default 100).",
    "poll-milliseconds": "The pause between rounds (default 5000; Ethereum 12000).",
    "lease-seconds": "How long a silent connector keeps the network from a standby (default 60).",
    "metrics-listen": "The address of /metrics and /health (default: none).",
  ]

  var asset: String
  /// The other assets that the connector serves.
  var tokenNames: [String] = []
  var network: String
  var adminURLs: [NodeURL]
  var adminTokenFile: String
  var adminCAFile: String?
  var journal: String
  var chain: String
  var addressStock: Int64
  var pollMilliseconds: Int64
  var leaseSeconds: Int64
  var metricsAddress: NodeAddress?

  init(_ lines: inout SettingLines, pollMilliseconds standard: Int64) {
    lines.require("asset", "network", "admin-urls", "admin-token-file", "journal", "chain")
    asset = lines.text("asset")?.uppercased() ?? ""
    network = lines.text("network")?.uppercased() ?? ""
    adminURLs = lines.value("admin-urls", "URLs separated by commas", NodeURL.list) ?? []
    adminTokenFile = lines.path("admin-token-file") ?? ""
    adminCAFile = lines.path("admin-ca-file")
    journal = lines.path("journal") ?? ""
    chain = lines.text("chain")?.lowercased() ?? ""
    addressStock = lines.number("address-stock", 1...1_000) ?? 100
    pollMilliseconds = lines.number("poll-milliseconds", 10...60_000) ?? standard
    leaseSeconds = lines.number("lease-seconds", 2...3_600) ?? 60
    metricsAddress = lines.value("metrics-listen", "HOST:PORT") { NodeAddress($0) }
  }

  var assetNames: [String] { [asset] + tokenNames }

  fileprivate var values: [String: String?] {
    [
      "asset": asset, "network": network,
      "admin-urls": adminURLs.map { "\($0)" }.joined(separator: ","),
      "admin-token-file": adminTokenFile, "admin-ca-file": adminCAFile, "journal": journal,
      "chain": chain, "address-stock": String(addressStock),
      "poll-milliseconds": String(pollMilliseconds), "metrics-listen": metricsAddress?.description,
      "lease-seconds": String(leaseSeconds),
    ]
  }
}

/// The configuration for one kind of chain. The common settings appear as its members.
@dynamicMemberLookup protocol ChainSettings {
  /// The keys besides the common ones, with their descriptions for the help text.
  static var keys: KeyValuePairs<String, String> { get }
  /// The value in effect for each of `keys`.
  var values: [String: String?] { get }
  var common: CommonSettings { get }
  var coldAddress: String? { get }
  /// The setting `hot-min`, with the keys of `Gauges.balances`.
  var hotMinimums: [String: Units] { get }

  /// Returns a connector that holds the journal's lock.
  /// - Parameter withArchive: whether it needs the journal's old payments too.
  func makeConnector(withArchive: Bool) throws -> any ChainConnector
  /// Throws if a file with the chain's secrets is unusable. Contacts no server.
  func checkSecrets() throws
  /// Throws if the journal was written with settings that must not change.
  func checkJournal(_ state: JournalState) throws
  /// Throws if the chain node contradicts the settings, and otherwise describes its state.
  func checkNode() throws -> String
  /// Throws if the network's terms in Castle do not suit the chain, and otherwise describes them.
  func checkTerms(_ castle: CastleClient) throws -> String
  /// Moves the hot funds to the cold address, or waits for the running connector to do so.
  func evacuate() throws
}

extension ChainSettings {
  subscript<Value>(dynamicMember path: KeyPath<CommonSettings, Value>) -> Value {
    common[keyPath: path]
  }

  /// One line per setting in the syntax of the file, with the value in effect. Secrets appear only as file names.
  var effectiveLines: [String] {
    let all = values.merging(common.values) { own, _ in own }
    return [CommonSettings.keys, Self.keys].joined().map { key, _ in
      all[key]?.map { "\(key) = \($0)" } ?? "# \(key) is not set"
    }
  }

  func makeClient() throws -> CastleClient {
    CastleClient(
      common, token: try InputFile.secret(common.adminTokenFile, what: "admin-token-file"))
  }
}
