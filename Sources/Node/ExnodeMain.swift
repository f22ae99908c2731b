// The entry point of exnode.
//
// Exit codes: 0 stopped on request, 1 cannot start, 64 usage error, 74 disk failure.
// Not here: settings (NodeSettings), running the node (NodeProcess), signal handling (Shutdown).

import Admin
import ArgumentParser
import CLinux
import Disk
import Glibc
import Logging
import Support

/// The root command, which provides the help text.
struct ExnodeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "exnode", abstract: "Run one node of a Castle exchange.",
    discussion: """
      Every setting can also be given as an environment variable (EXNODE_DATA_DIR=...) or in the \
      --config file (data-dir = ...). Flags override the environment, which overrides the file. \
      SIGHUP reloads the file and applies client limits, logging settings and the admin token.
      """, subcommands: [ConfigCommand.self])
  @OptionGroup var flags: NodeFlags
}

@main
struct ExnodeMain {
  static func main() {
    cl_report_crashes("exnode", ProductVersion.current)
    signal(SIGPIPE, SIG_IGN)
    var signals = sigset_t()
    sigemptyset(&signals)
    sigaddset(&signals, SIGTERM)
    sigaddset(&signals, SIGINT)
    sigaddset(&signals, Restart.signal)
    sigaddset(&signals, SIGHUP)
    // Block the signals before any thread starts, so all inherit the mask and only `Shutdown`
    // receives them.
    pthread_sigmask(SIG_BLOCK, &signals, nil)
    Shutdown.exitOnSignalDuringStartup(signals: signals)
    let settings: NodeSettings
    do {
      settings = try readSettings()
    } catch {
      fail("\(error)", code: 1)
    }
    if !settings.reloadsOnSIGHUP { restoreSIGHUP(of: &signals) }
    LogLine.useJSON(settings.logs.isJSON)
    let log = Logger(label: "exnode") { StderrLog(label: $0, level: settings.logs.level) }
    let node: NodeProcess
    do {
      node = try NodeProcess(settings, log: log)
    } catch let rebuild as StoreRebuild {
      log.error(
        "the state store cannot be used (\(rebuild.damage)): restarting to replay the whole log"
      )
      Restart.now()
    } catch var error as StorageError {
      error.serviceDirectory = settings.dataDirectory
      fail("\(error)", code: 1)
    } catch {
      fail("\(error)", code: 1)
    }
    Shutdown.wait(node, signals: signals, log: log)
  }

  /// Restores the inherited handling of SIGHUP, for a node that has nothing to reload.
  private static func restoreSIGHUP(of signals: inout sigset_t) {
    sigdelset(&signals, SIGHUP)
    var hangUp = sigset_t()
    sigemptyset(&hangUp)
    sigaddset(&hangUp, SIGHUP)
    pthread_sigmask(SIG_UNBLOCK, &hangUp, nil)
  }

  /// Reads the current settings from flags, environment and configuration file.
  static func readSettings() throws -> NodeSettings {
    let flags = parseFlags()
    if flags.version {
      let line = Array("exnode \(ProductVersion.current)\n".utf8)
      write(1, line, line.count)
      exit(0)
    }
    let environment = SettingSources.environment
    let sources = try SettingSources(flags: flags.values, environment: environment) {
      path throws(SettingError) in
      try SmallFile.readText(path, what: "configuration file")
    }
    return try NodeSettings(sources)
  }

  private static func parseFlags() -> NodeFlags {
    do {
      var command = try ExnodeCommand.parseAsRoot()
      if let node = command as? ExnodeCommand { return node.flags }
      do { try command.run() } catch { ExnodeCommand.exit(withError: error) }
      exit(0)
    } catch {
      if ExnodeCommand.exitCode(for: error) == .success { ExnodeCommand.exit(withError: error) }
      let reason =
        ExnodeCommand.message(for: error).split(separator: "\n").first ?? "invalid arguments"
      fail("\(reason) (see exnode --help)", code: 64)
    }
  }

  private static func fail(_ reason: String, code: Int32) -> Never {
    let line = Array("exnode: \(LogLine.escaped(reason))\n".utf8)
    write(2, line, line.count)
    // An event loop may still be closing the store, and `exit` would destroy RocksDB's globals under it.
    _exit(code)
  }
}
