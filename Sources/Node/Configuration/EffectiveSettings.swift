// Lists the settings that a node would run with, for `exnode config check`.
//
// Secrets are never settings themselves: only the names of their files appear.

import FIX
import Gateway
import Replica

extension NodeSettings {
  /// The problems in the settings that do not stop a node from starting.
  var warnings: [String] {
    let proxies =
      "trusted-proxies includes every address, so any client can claim any address; list only your proxies"
    return history.warnings + web.branding.warnings + [secretFault].compactMap { $0 }
      + (trustedProxies.includesEveryone ? [proxies] : [])
  }

  /// One line per setting in the syntax of the configuration file, with the source of the value as a comment.
  /// With a branding directory, the branding in effect follows as comments.
  var effectiveLines: [String] {
    settingLines
      + (sources[.brandingFolder] == nil
        ? [] : web.branding.effectiveLines.map { "# branding: \($0)" })
  }

  private var settingLines: [String] {
    SettingName.allCases.filter { $0 != .config }.map { name in
      if let value = sources[name] { return "\(name.rawValue) = \(value.text)  # \(value.origin)" }
      if let value = brandingValue(of: name) {
        return "\(name.rawValue) = \(value)  # \(Branding.settingsFile)"
      }
      if let value = defaultValue(of: name) { return "\(name.rawValue) = \(value)  # default" }
      let isRequired =
        name == .dataDirectory || name == .adminTokenFile || (name == .id && !id.isReader)
      return "# \(name.rawValue) is not set"
        + (isRequired ? ": pass it when starting the node" : "")
    }
  }

  /// Returns the value that the branding directory supplies for a setting that was not given.
  private func brandingValue(of name: SettingName) -> String? {
    let branding = web.branding
    switch name {
    case .webName: return branding.ownName
    case .webSupportURL: return branding.links["support"]
    case .webTermsURL: return branding.links["terms"]
    case .webPrivacyURL: return branding.links["privacy"]
    case .networkNames:
      let pairs = branding.networkNames.byCode.map { "\($0.key)=\($0.value)" }.sorted()
      return pairs.isEmpty ? nil : pairs.joined(separator: ", ")
    default: return nil
    }
  }

  /// Returns the value in effect for a setting that was not given; `nil` if it has none.
  private func defaultValue(of name: SettingName) -> String? {
    switch name {
    case .clientListen: clientListen.description
    case .peerListen: peerListen.description
    case .adminListen: adminListen.description
    case .logLevel: logs.level.rawValue
    case .logFormat: "text"
    case .slow: String(logs.slowMilliseconds)
    case .requestWeight: String(GatewaySettings().weightPerMinute)
    case .rawRequests: String(GatewaySettings().rawRequestsPer5Minutes)
    case .connectionAttempts: String(limits.connectionAttemptsPer5Minutes)
    case .connections: String(limits.connectionsPerAddress)
    case .streamConnections: String(limits.streamConnectionsPerAddress)
    case .streamMessages: String(limits.streamMessagesPerSecond)
    case .outcomes: String(ReplicaSettings.standardDuplicatesMax)
    case .addedSyncDelay: String(addedSyncMicroseconds)
    case .priority: String(election.priority)
    case .leaderTimeout: String(election.leaderTimeoutMilliseconds)
    case .lowSpace: String(space.lowMiB)
    case .unarchivedLog: String(space.unarchivedLogMiB)
    case .snapshotSpeed: String(snapshotMiBPerSecond)
    case .clusterState: ClusterState.new.rawValue
    case .eventDays: String(eventDays)
    case .historyDays: String(history.days)
    case .historyArchiveSize: history.archive == nil ? nil : String(history.archivedBytesMin >> 20)
    case .web: "on"
    case .proxyProtocolPorts: trustedProxies.isEmpty ? nil : "fix"
    case .tlsPorts: certificate == nil ? nil : "all"
    case .passkeyDomain: web.passkeys.customers?.id
    case .adminPasskeyDomain: web.passkeys.operators.id
    case .webName: web.branding.name
    case .mailHeloName: mail?.server.heloName
    case .mailQuota: mail.map { String($0.quota) }
    case .oidcLabel: services.openID?.registration.label
    case .traceRatio: tracing.map { String($0.ratio) }
    default: FIXLimits.settings[name].map { String(limits.fix[keyPath: $0]) }
    }
  }
}
