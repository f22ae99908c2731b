// The flags and validation of the FIX ports and their limits.
//
// Invariant: a FIX port that other machines can reach uses TLS, because only the Logon is signed.
// Not here: enforcing the limits (the FIX module).

import ArgumentParser
import FIX
import Support

/// The ports that a node opens only on request.
struct OptionalPorts {
  /// An additional client port shared by all nodes on this machine. The kernel assigns each
  /// connection to a running node.
  var shared: NodeAddress?
  /// FIX order entry and drop copy.
  var fix: NodeAddress?
  var fixMarket: NodeAddress?
  var isTLSOnlyForFIX: Bool

  init(_ sources: SettingSources) throws(SettingError) {
    shared = try sources.address(.sharedListen)
    fix = try Self.fixAddress(.fixListen, sources)
    fixMarket = try Self.fixAddress(.fixMarketListen, sources)
    isTLSOnlyForFIX = try sources.choice(.tlsPorts, ["all": false, "fix": true]) ?? false
    if isTLSOnlyForFIX, fix == nil, fixMarket == nil, let value = sources[.tlsPorts] {
      throw value.needs(.fixListen, ", or no port would use TLS")
    }
  }

  private static func fixAddress(
    _ name: SettingName, _ sources: SettingSources
  ) throws(SettingError) -> NodeAddress? {
    guard let address = try sources.address(name) else { return nil }
    guard address.isLoopback || sources[.tlsCertificate] != nil else {
      throw SettingError(
        "--\(name.rawValue) \(address) is reachable from other machines: set --tls-certificate and --tls-key",
        in: name, related: [.tlsCertificate]
      )
    }
    return address
  }
}

extension FIXLimits {
  /// Each limit's setting.
  static var settings: [SettingName: WritableKeyPath<FIXLimits, Int>] {
    [
      .fixMessages: \.messagesPer10Seconds, .fixDropCopyMessages: \.dropCopyMessagesPerMinute,
      .fixMarketMessages: \.marketMessagesPerMinute, .fixConnections: \.connections,
      .fixMarketConnections: \.marketConnections, .fixLogons: \.logonsPer30Seconds,
      .fixMarketLogons: \.marketLogonsPer5Minutes, .fixMarketStreams: \.marketStreams,
    ]
  }

  init(_ sources: SettingSources) throws(SettingError) {
    self.init()
    let settings = Self.settings
    for name in SettingName.allCases {
      guard let limit = settings[name], let value = try sources.number(name, 1...1_000_000_000)
      else { continue }
      self[keyPath: limit] = value
    }
  }
}

struct FIXFlags: ParsableArguments {
  @Option(
    help: """
      The host:port for FIX order entry and drop copy sessions. Requires --tls-certificate unless \
      it is a loopback address (default: none).
      """)
  var fixListen: String?
  @Option(
    help: """
      The host:port for FIX market data sessions. Requires --tls-certificate unless it is a \
      loopback address (default: none).
      """)
  var fixMarketListen: String?
  @Option(
    help: """
      The ports that use --tls-certificate: all, or fix to leave the client and admin ports without TLS \
      (default: all).
      """)
  var tlsPorts: String?
  @Option(
    name: .customLong("fix-messages-per-10-seconds"),
    help: """
      The maximum number of messages that an order entry session may send in 10 seconds (default: \
      10000).
      """)
  var fixMessages: String?
  @Option(
    help: """
      The maximum number of messages that a drop copy session may send per minute (default: 60).
      """)
  var fixDropCopyMessagesPerMinute: String?
  @Option(
    help: """
      The maximum number of messages that a market data session may send per minute (default: \
      2000).
      """)
  var fixMarketMessagesPerMinute: String?
  @Option(
    help: """
      The maximum number of open order entry sessions per account, and of drop copy sessions \
      (default: 10).
      """)
  var fixConnectionsPerAccount: String?
  @Option(help: "The maximum number of open market data sessions per account (default: 100).")
  var fixMarketConnectionsPerAccount: String?
  @Option(
    name: .customLong("fix-logons-per-30-seconds"),
    help: """
      The maximum number of order entry logons per account in 30 seconds, and of drop copy logons \
      (default: 15).
      """)
  var fixLogons: String?
  @Option(
    name: .customLong("fix-market-logons-per-5-minutes"),
    help: "The maximum number of market data logons per account in 5 minutes (default: 300).")
  var fixMarketLogons: String?
  @Option(help: "The maximum number of streams per market data session (default: 1000).")
  var fixMarketStreams: String?

  var values: [(SettingName, String?)] {
    [
      (.fixListen, fixListen), (.fixMarketListen, fixMarketListen), (.fixMessages, fixMessages),
      (.fixDropCopyMessages, fixDropCopyMessagesPerMinute),
      (.fixMarketMessages, fixMarketMessagesPerMinute), (.fixConnections, fixConnectionsPerAccount),
      (.fixMarketConnections, fixMarketConnectionsPerAccount), (.fixLogons, fixLogons),
      (.fixMarketLogons, fixMarketLogons), (.fixMarketStreams, fixMarketStreams),
      (.tlsPorts, tlsPorts),
    ]
  }
}
