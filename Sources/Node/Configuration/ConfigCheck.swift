// `exnode config check FILE`: reports every problem that would stop a node from starting or spoil its branding, or
// prints its settings.
//
// Nothing is started or written. Required settings may be absent, since a file can leave them to the command line.
// Not here: the checks themselves (NodeSettings, StartupCheck).

import ArgumentParser
import Glibc
import Wire

/// The `exnode config` command.
struct ConfigCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Work with configuration files.",
    subcommands: [ConfigCheck.self])
}

struct ConfigCheck: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check",
    abstract: "Validate a configuration file as start-up does, and print the effective settings.",
    discussion: """
      Run it as the node's user, with the node's working directory and environment. Flags of the node may follow the \
      file. It changes nothing and works while the node runs. Exits with 0 if the settings are valid, with 1 if not.
      """)
  @Argument(help: "The configuration file to validate.") var file: String
  @Flag(help: "Report errors in the branding's files as warnings, as a starting node does.")
  var ignoreBrandingErrors = false
  @OptionGroup(visibility: .private) var flags: NodeFlags

  func run() throws {
    var errors: [SettingError] = []
    var settings: NodeSettings?
    do throws(SettingError) {
      let text = try SmallFile.readText(file, what: "configuration file")
      let sources = SettingSources(
        file: file, text, flags: flags.values, environment: SettingSources.environment, &errors)
      settings = Self.validate(sources, &errors, checksBranding: !ignoreBrandingErrors)
    } catch {
      errors.append(error)
    }
    guard errors.isEmpty, let settings else {
      for problem in errors.sorted(by: { $0.line ?? .max < $1.line ?? .max }) {
        Self.printLine(problem.description)
      }
      throw ExitCode(1)
    }
    for line in settings.effectiveLines { Self.printLine(line) }
    for warning in StartupCheck(settings).warnings + settings.warnings {
      Self.printLine("warning: \(warning)")
    }
    Self.printLine("\(file) is valid")
  }

  private static func printLine(_ line: String) {
    let bytes = Array("\(LogLine.escaped(line))\n".utf8)
    _ = write(1, bytes, bytes.count)
  }

  /// Removes invalid settings one by one, so that a single run reports all of them. Returns the remaining settings.
  static func validate(
    _ all: SettingSources, _ errors: inout [SettingError], checksBranding: Bool = true
  ) -> NodeSettings? {
    var sources = all
    var removed: [SettingName] = []
    func report(_ error: SettingError) {
      // Do not report an error that arises only because an invalid setting was removed above.
      guard !error.related.contains(where: removed.contains) else { return }
      guard let value = error.setting.flatMap({ sources[$0] }) else { return errors.append(error) }
      // Messages are written for the command line, so a flag needs no prefix.
      let isFlag = value.origin == "--\(value.name.rawValue)"
      let message = error.namesOrigin || isFlag ? error.description : "\(value.label): \(error)"
      errors.append(SettingError(message, line: value.line))
    }
    while true {
      do throws(SettingError) {
        let settings = try NodeSettings(sources)
        StartupCheck(settings).problems.forEach(report)
        if checksBranding { settings.web.branding.errors.forEach(report) }
        return settings
      } catch {
        report(error)
        guard let name = error.setting, sources[name] != nil else { return nil }
        sources.remove(name)
        removed.append(name)
      }
    }
  }
}
