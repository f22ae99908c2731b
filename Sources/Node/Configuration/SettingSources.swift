// Merges the sources of settings. In order of precedence: flag, environment, file, default.
//
// Invariant: a setting has the same name everywhere: `--data-dir`, `EXNODE_DATA_DIR`, `data-dir =
// ...`.
// Not here: validation (NodeSettings), file syntax (Support's SettingLine).

import Glibc
import Support
import Wire

/// Every setting. The raw value is the flag without dashes.
enum SettingName: String, CaseIterable {
  case id
  case dataDirectory = "data-dir"
  case clientListen = "client-listen"
  case peerListen = "peer-listen"
  case adminListen = "admin-listen"
  case peers
  case adminTokenFile = "admin-token-file"
  case clusterSecretFile = "cluster-secret-file"
  case nextSecretFile = "next-secret-file"
  case genesis
  case config
  case logLevel = "log-level"
  case requestWeight = "request-weight-per-minute"
  case rawRequests = "raw-requests-per-5-minutes"
  case connectionAttempts = "websocket-attempts-per-5-minutes"
  case connections = "connections-per-address"
  case streamConnections = "websocket-connections-per-address"
  case streamMessages = "stream-messages-per-second"
  case outcomes = "outcomes-max"
  case addedSyncDelay = "added-sync-delay-us"
  case priority
  case leaderTimeout = "leader-timeout-ms"
  case zone
  case lowSpace = "low-space-mib"
  case unarchivedLog = "unarchived-log-mib"
  case snapshotSpeed = "snapshot-mib-per-second"
  case clusterState = "cluster-state"
  case eventDays = "events-days"
  case historyDays = "history-days"
  case historyArchive = "history-archive"
  case historyArchiveSize = "history-archive-mib"
  case trustedProxies = "trusted-proxies"
  case proxyProtocolPorts = "proxy-protocol-ports"
  case sharedListen = "shared-listen"
  case fixListen = "fix-listen"
  case fixMarketListen = "fix-market-listen"
  case fixMessages = "fix-messages-per-10-seconds"
  case fixDropCopyMessages = "fix-drop-copy-messages-per-minute"
  case fixMarketMessages = "fix-market-messages-per-minute"
  case fixConnections = "fix-connections-per-account"
  case fixMarketConnections = "fix-market-connections-per-account"
  case fixLogons = "fix-logons-per-30-seconds"
  case fixMarketLogons = "fix-market-logons-per-5-minutes"
  case fixMarketStreams = "fix-market-streams"
  case web
  case webFolder = "web-dir"
  case webVendorFolder = "web-vendor-dir"
  case brandingFolder = "branding-dir"
  case webName = "web-name"
  case webLogo = "web-logo"
  case webSupportURL = "web-support-url"
  case webTermsURL = "web-terms-url"
  case webPrivacyURL = "web-privacy-url"
  case networkNames = "network-names"
  case nodeURLs = "node-urls"
  case reservesFile = "reserves-file"
  case tlsCertificate = "tls-certificate"
  case tlsKey = "tls-key"
  case tlsPorts = "tls-ports"
  case adminCertificate = "admin-tls-certificate"
  case adminKey = "admin-tls-key"
  case publicURL = "public-url"
  case passkeyDomain = "passkey-rp-id"
  case adminPasskeyDomain = "admin-passkey-rp-id"
  case mailURL = "mail-url"
  case mailFrom = "mail-from"
  case mailUser = "mail-user"
  case mailPasswordFile = "mail-password-file"
  case mailCAFile = "mail-ca-file"
  case mailHeloName = "mail-helo-name"
  case mailQuota = "mail-quota"
  case accessLog = "access-log"
  case logFormat = "log-format"
  case slow = "slow-ms"
  case traceURL = "trace-url"
  case traceRatio = "trace-sample-ratio"
  case traceHeadersFile = "trace-headers-file"
  case traceCAFile = "trace-ca-file"
  case screeningURL = "screening-url"
  case screeningHeadersFile = "screening-headers-file"
  case screeningCAFile = "screening-ca-file"
  case oidcIssuer = "oidc-issuer"
  case oidcClientID = "oidc-client-id"
  case oidcClientSecretFile = "oidc-client-secret-file"
  case oidcLabel = "oidc-label"
  case oidcCAFile = "oidc-ca-file"

  /// The settings that SIGHUP reloads. All others require a restart.
  static let reloaded: Set<SettingName> = [
    .adminTokenFile, .accessLog, .logFormat, .logLevel, .slow, .requestWeight, .rawRequests,
    .connectionAttempts, .connections,
    .streamConnections, .streamMessages, .trustedProxies, .proxyProtocolPorts, .fixMessages,
    .fixDropCopyMessages,
    .fixMarketMessages, .fixConnections, .fixMarketConnections, .fixLogons, .fixMarketLogons,
    .fixMarketStreams,
  ]

  /// Whether the value is the path of a file or directory.
  var isPath: Bool {
    rawValue.hasSuffix("-file") || rawValue.hasSuffix("-dir")
      || [
        .genesis, .config, .webLogo, .tlsCertificate, .tlsKey, .adminCertificate, .adminKey,
        .accessLog,
      ].contains(self)
  }

  /// The quotes and comments of the value. In a list, a comment after `;` could hide further items.
  var syntax: SettingLine.Syntax {
    let lists: [Self] = [
      .peers, .trustedProxies, .proxyProtocolPorts, .networkNames, .nodeURLs, .tlsPorts,
    ]
    return isPath ? .literal : lists.contains(self) ? .list : .text
  }

  /// The environment variable, such as `EXNODE_DATA_DIR`.
  var variable: String {
    "EXNODE_"
      + String(
        decoding: rawValue.utf8.map { byte -> UInt8 in
          switch byte {
          case UInt8(ascii: "-"): UInt8(ascii: "_")
          case UInt8(ascii: "a")...UInt8(ascii: "z"): byte - 32
          default: byte
          }
        }, as: UTF8.self)
  }
}

/// A raw value and its origin, for error messages.
struct SettingValue: Equatable {
  var name: SettingName
  var text: String
  /// "--id", "EXNODE_ID" or "node.conf line 3".
  var origin: String
  /// The line number in the configuration file.
  var line: Int?
}

/// The merged sources.
struct SettingSources {
  private var values: [SettingName: SettingValue] = [:]
  /// Whether required settings may be absent, as in `config check`.
  private(set) var isPartial = false

  init(
    flags: [SettingName: String], environment: [String: String],
    readFile: (String) throws(SettingError) -> PlainText
  ) throws(SettingError) {
    var merged = Self.merge(flags, environment)
    if let file = merged[.config] {
      var errors: [SettingError] = []
      let parsed = Self.parse(try readFile(file.text), file: file.text, &errors)
      if let first = errors.min(by: { $0.line ?? 0 < $1.line ?? 0 }) { throw first }
      merged.merge(parsed) { preferred, _ in preferred }
    }
    values = merged
  }

  /// Merges the sources for `config check`: invalid lines are added to `errors` and skipped.
  init(
    file: String, _ text: PlainText, flags: [SettingName: String], environment: [String: String],
    _ errors: inout [SettingError]
  ) {
    let parsed = Self.parse(text, file: file, &errors)
    values = Self.merge(flags, environment).merging(parsed) { preferred, _ in preferred }
    isPartial = true
  }

  /// The `EXNODE_` variables of this process.
  static var environment: [String: String] {
    var found: [String: String] = [:]
    for name in SettingName.allCases {
      if let value = getenv(name.variable) { found[name.variable] = String(cString: value) }
    }
    return found
  }

  private static func merge(
    _ flags: [SettingName: String], _ environment: [String: String]
  ) -> [SettingName: SettingValue] {
    var merged: [SettingName: SettingValue] = [:]
    for name in SettingName.allCases {
      if let text = flags[name] {
        merged[name] = SettingValue(name: name, text: text, origin: "--\(name.rawValue)")
      } else if let text = environment[name.variable], !text.isEmpty {
        merged[name] = SettingValue(name: name, text: text, origin: name.variable)
      }
    }
    return merged
  }

  subscript(name: SettingName) -> SettingValue? { values[name] }

  mutating func remove(_ name: SettingName) { values[name] = nil }

  private static func parse(
    _ text: PlainText, file: String, _ errors: inout [SettingError]
  ) -> [SettingName: SettingValue] {
    var found: [SettingName: SettingValue] = [:]
    var wrong: [PlainText.Failure] = []
    let lines = SettingLine.all(in: text, wrong: &wrong) {
      SettingName(rawValue: $0)?.syntax ?? .text
    }
    errors += wrong.map { SettingError("\(file) \($0)", line: $0.line) }
    for line in lines {
      let origin = "\(file) line \(line.number)"
      func reject(_ reason: String) {
        errors.append(SettingError("\(origin): \(reason)", line: line.number))
      }
      guard let name = SettingName(rawValue: line.key), name != .config else {
        let known = SettingName.allCases.filter { $0 != .config }.map(\.rawValue)
        let suggestion =
          SpellingSuggestion.to(line.key, among: known).map { "; did you mean '\($0)'?" } ?? ""
        reject("unknown setting '\(line.key)'\(suggestion)")
        continue
      }
      guard found[name] == nil else {
        reject("'\(line.key)' is given twice")
        continue
      }
      found[name] = SettingValue(name: name, text: line.value, origin: origin, line: line.number)
    }
    return found
  }
}

extension SettingSources {
  /// Parses a `host:port` setting. Returns `nil` if it is not set.
  func address(_ name: SettingName) throws(SettingError) -> NodeAddress? {
    guard let value = self[name] else { return nil }
    guard let address = NodeAddress(value.text) else {
      throw value.invalid("'\(value.text)' is not host:port")
    }
    return address
  }

  /// Parses a setting that is one of a few words, in any case. Returns `nil` if it is not set.
  func choice<Value>(_ name: SettingName, _ choices: KeyValuePairs<String, Value>)
    throws(SettingError) -> Value?
  {
    guard let value = self[name] else { return nil }
    let word = PlainText.trimmed(value.text).lowercased()
    guard let choice = choices.first(where: { $0.key == word }) else {
      throw value.invalid(
        "'\(value.text)' is not valid; use one of \(choices.map(\.key).joined(separator: ", "))")
    }
    return choice.value
  }

  /// Rejects the paths that were written for a shell.
  func checkPaths() throws(SettingError) {
    for name in SettingName.allCases where name.isPath {
      guard let value = self[name],
        let problem = ShellPath.problem(value.text, exists: { access($0, F_OK) == 0 })
      else { continue }
      throw value.invalid(problem)
    }
  }

  /// Parses an integer setting within `range`. Returns `nil` if it is not set.
  func number(_ name: SettingName, _ range: ClosedRange<Int>) throws(SettingError) -> Int? {
    guard let value = self[name] else { return nil }
    guard let number = Int(value.text), range.contains(number) else {
      throw value.invalid(
        "'\(value.text)' is not a number from \(range.lowerBound) to \(range.upperBound)"
      )
    }
    return number
  }
}
