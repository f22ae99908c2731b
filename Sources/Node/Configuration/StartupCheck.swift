// Validates a node's settings against each other and against this machine, at start-up and for `exnode config check`.
//
// Invariant: it writes nothing, takes no lock and occupies no configured port, so it can run beside the node.
// Not here: the syntax of each setting (NodeSettings).

import Disk
import Glibc
import NIOCore
import Schema
import Storage
import Support
import Wire

/// The checks that a node must pass before it opens its data directory.
struct StartupCheck {
  private let settings: NodeSettings

  init(_ settings: NodeSettings) { self.settings = settings }

  /// Every reason why the node cannot start, with the setting to correct.
  var problems: [SettingError] {
    var found: [SettingError] = []
    func check(_ setting: SettingName, _ body: () throws -> Void) {
      do {
        try body()
      } catch var error as StorageError {
        error.serviceDirectory = settings.dataDirectory
        found.append(SettingError("\(error)", in: setting))
      } catch {
        let related = (error as? SettingError)?.related ?? []
        found.append(SettingError("\(error)", in: setting, related: related))
      }
    }
    let listeners = listeners
    for (index, listener) in listeners.enumerated() {
      guard let other = listeners[..<index].first(where: listener.overlaps) else { continue }
      let message =
        "--\(other.setting.rawValue) \(other.address) and --\(listener.setting.rawValue) "
        + "\(listener.address) use the same port; change one of them"
      let isGiven = settings.sources[listener.setting] != nil
      found.append(
        SettingError(
          message, in: isGiven ? listener.setting : other.setting,
          related: [listener.setting, other.setting]))
    }
    check(.tlsCertificate) { _ = try certificate(isAdmin: false) }
    check(.adminCertificate) { _ = try certificate(isAdmin: true) }
    if let path = settings.logs.accessLog { check(.accessLog) { try Self.checkAccessLog(path) } }
    // The genesis is used only for a new directory. A partial file may leave the directory to the command line.
    var isNew: Bool?
    if settings.sources[.dataDirectory] != nil {
      check(.dataDirectory) { isNew = try checkDataDirectory() }
    }
    if isNew == true { check(.clusterSecretFile, checkNewSecret) }
    if isNew ?? (settings.genesisFile != nil) {
      check(.genesis) { _ = try ClusterGenesis.forNewDirectory(settings) { _ in } }
    }
    check(.historyArchive) { _ = try settings.history.archiveBucket() }
    return found
  }

  /// Listen addresses that this machine does not have at present, and TLS files that the node or clients reject. These
  /// are not errors, because systemd never retries a unit whose configuration check has failed. An address can appear
  /// later during boot, and a node with a bad chain still votes.
  var warnings: [String] {
    let plain =
      "--admin-listen \(settings.adminListen) has no TLS, so from behaviour version \(Behaviour.adminTLS) it serves other "
      + "machines only health checks and metrics: set --admin-tls-certificate and --admin-tls-key"
    return [false, true].compactMap { try? certificate(isAdmin: $0)?.objection }
      + (settings.lacksAdminTLS ? [plain] : [])
      + listeners.filter { !$0.isLocal }.map {
        "--\($0.setting.rawValue) \($0.address): this machine has no such address, so the node cannot listen there"
      }
  }

  /// Rejects a new cluster with a flawed secret. A node that joins a cluster must have that cluster's secret.
  private func checkNewSecret() throws {
    guard settings.mayBootstrap, let flaw = settings.secretFlaw else { return }
    throw SettingError(
      "\(flaw); a new cluster needs a file that contains only its secret, as from 'openssl rand -hex 32' "
        + "(to join a running cluster instead, use --cluster-state existing)",
      related: [.clusterSecretFile, .clusterState])
  }

  private func certificate(isAdmin: Bool) throws -> CertificateChoice? {
    try (isAdmin ? settings.adminCertificate : settings.certificate).map {
      try CertificateChoice($0, saved: SavedCertificate(settings, isAdmin: isAdmin))
    }
  }

  private var listeners: [Listener] {
    let all: [(SettingName, NodeAddress?)] = [
      (.clientListen, settings.clientListen), (.peerListen, settings.peerListen),
      (.adminListen, settings.adminListen), (.sharedListen, settings.sharedListen),
      (.fixListen, settings.optionalPorts.fix),
      (.fixMarketListen, settings.optionalPorts.fixMarket),
    ]
    return all.compactMap { setting, address in address.map { Listener(setting, $0) } }
  }

  /// Checks that this node can use the data directory, and returns whether the directory is new.
  private func checkDataDirectory() throws -> Bool {
    let path = settings.dataDirectory
    var existing = path
    while access(existing, F_OK) != 0, errno == ENOENT, Self.parent(of: existing) != existing {
      existing = Self.parent(of: existing)
    }
    if let reason = Self.whyNotWritable(directory: existing) {
      let place = existing == path ? "" : "\(existing): "
      let isDenied = access(existing, W_OK | X_OK) != 0 && errno == EACCES
      let remedy = isDenied ? "; " + FileOwner.remedy(for: existing, in: path) : ""
      throw SettingError("cannot use the data directory \(path): \(place)\(reason)\(remedy)")
    }
    guard let owner = try DataDirectory.node(at: path) else { return true }
    guard owner == settings.id || settings.sources[.id] == nil else {
      throw SettingError(
        "\(path): this data directory belongs to node \(owner), not to node \(settings.id)")
    }
    return false
  }

  private static func checkAccessLog(_ path: String) throws(SettingError) {
    guard path != "-" else { return }
    var status = stat()
    let reason: String?
    if stat(path, &status) != 0 {
      reason = errno == ENOENT ? whyNotWritable(directory: parent(of: path)) : systemError()
    } else if status.st_mode & S_IFMT == S_IFDIR {
      reason = "it is a directory"
    } else {
      reason = access(path, W_OK) == 0 ? nil : systemError()
    }
    if let reason { throw SettingError("cannot write the access log \(path): \(reason)") }
  }

  private static func whyNotWritable(directory: String) -> String? {
    // With the trailing "/." anything but a directory fails with ENOTDIR.
    guard access(directory + "/.", W_OK | X_OK) == 0 else { return systemError() }
    // root passes the permission check in /proc and /sys, where no file can be created.
    var volume = statvfs()
    guard statvfs(directory, &volume) == 0 else { return systemError() }
    return volume.f_blocks == 0 ? "its file system cannot store files" : nil
  }

  private static func parent(of path: String) -> String {
    let parts = path.split(separator: "/").dropLast().joined(separator: "/")
    return path.hasPrefix("/") ? "/" + parts : parts.isEmpty ? "." : parts
  }

  private static func systemError() -> String { String(cString: strerror(errno)) }
}

/// An address that the node listens on.
private struct Listener {
  let setting: SettingName
  let address: NodeAddress
  /// The resolved host, with port 0.
  private let resolved: SocketAddress?

  init(_ setting: SettingName, _ address: NodeAddress) {
    self.setting = setting
    self.address = address
    resolved = try? SocketAddress.makeAddressResolvingHost(address.host, port: 0)
  }

  private var ip: String { resolved?.ipAddress ?? address.host }

  /// Returns whether this address and `other` cannot both be bound. Port 0 lets the system choose.
  func overlaps(_ other: Listener) -> Bool {
    func covers(_ wide: String, _ narrow: String) -> Bool {
      wide == narrow || wide == "::" || (wide == "0.0.0.0" && !narrow.contains(":"))
    }
    return address.port != 0 && address.port == other.address.port
      && (covers(ip, other.ip) || covers(other.ip, ip))
  }

  /// Whether a socket can be bound to the host.
  var isLocal: Bool {
    guard let resolved else { return false }
    let descriptor = socket(resolved.protocol.rawValue, Int32(SOCK_STREAM.rawValue), 0)
    guard descriptor >= 0 else { return false }
    defer { close(descriptor) }
    return resolved.withSockAddr { bind(descriptor, $0, socklen_t($1)) == 0 }
  }
}
