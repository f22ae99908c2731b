// Hot reload: rereads the configuration on SIGHUP and applies the settings that need no restart.
//
// Invariant: invalid settings are logged and change nothing.
// Not here: the list of reloadable settings (SettingName), certificates (CertificateReloader).

import Logging

extension NodeSettings {
  /// Whether the node has anything to reload on SIGHUP.
  var reloadsOnSIGHUP: Bool {
    (certificate ?? adminCertificate) != nil || logs.accessLog != nil || sources[.config] != nil
  }
}

extension NodeProcess {
  /// Reads flags, environment and file again. Blocking.
  func reload() {
    for certificate in certificates.all { certificate.reload() }
    let old = settings.withLock { $0 }
    let new: NodeSettings
    let accessFile: AccessFile?
    do {
      new = try ExnodeMain.readSettings()
      // Reopen the file to support log rotation.
      accessFile = try new.logs.accessLog.map { try AccessFile($0) }
    } catch {
      log.error("\(error); keeping the previous settings")
      return
    }
    func changed(since earlier: NodeSettings, isReloaded: Bool) -> [String] {
      SettingName.allCases.filter { name in
        SettingName.reloaded.contains(name) == isReloaded
          && new.sources[name]?.text != earlier.sources[name]?.text
      }.map(\.rawValue)
    }
    var applied = changed(since: old, isReloaded: true)
    let needRestart = changed(since: ports.admin.facts.settings, isReloaded: false)
    if new.adminToken != old.adminToken { applied.append("the admin token") }
    for warning in new.web.branding.ignoredErrors { log.warning("\(warning)") }
    ports.apply(new)
    shared.requests.configure(accessFile, slowMilliseconds: new.logs.slowMilliseconds)
    LogLine.useJSON(new.logs.isJSON)
    var logger = log
    logger.logLevel = new.logs.level
    settings.withLock { $0 = new }
    log.notice(
      "settings reloaded: \(applied.isEmpty ? "no changes" : applied.joined(separator: ", "))")
    if !needRestart.isEmpty {
      log.warning(
        "these changes require a restart: \(needRestart.joined(separator: ", "))")
    }
  }
}
