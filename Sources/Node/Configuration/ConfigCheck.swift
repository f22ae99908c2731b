// `exnode config check FILE`: reports every problem that would stop a node from starting, or prints its settings.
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
  @OptionGroup(visibility: .private) var flags: NodeFlags

  func run() throws {
    var errors: [SettingError] = []
    var settings: NodeSettings?
    do throws(SettingError) {
      let text = try SmallFile.readText(file, what: "configuration file")
      let sources = SettingSources(
        file: file, text, flags: flags.values, environment: SettingSources.environment, &errors)
      settings = Self.validate(sources, &errors)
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
    for warning in StartupCheck(settings).warnings { Self.printLine("warning: \(warning)") }
    Self.printLine("\(file) is valid")
  }

  private static func printLine(_ line: String) {
    let bytes = Array("\(LogLine.escaped(line))\n".utf8)
    _ = write(1, bytes, bytes.count)
  }

  /// Removes invalid settings one by one, so that a single run reports all of them. Returns the remaining settings.
  static func validate(
    _ all: SettingSources, _ errors: inout [SettingError]
  ) -> NodeSettings? {
    var sources = all
    var removed: [SettingName] = []
    func report(_ error: SettingError, at value: SettingValue?) {
      // Do not report an error that arises only because an invalid setting was removed above.
      guard !removed.contains(where: { error.description.contains("--\($0.rawValue)") }) else {
        return
      }
      errors.append(value.map { error.prefixed(at: $0) } ?? error)
    }
    while true {
      do throws(SettingError) {
        let settings = try NodeSettings(sources)
        for (name, error) in StartupCheck(settings).problems { report(error, at: sources[name]) }
        return settings
      } catch {
        let cause = sources.setting(causing: error)
        report(error, at: cause?.value)
        guard let name = cause?.name else { return nil }
        sources.remove(name)
        removed.append(name)
      }
    }
  }
}

extension SettingError {
  /// Prefixes the message with the setting's origin, unless it already starts with it.
  fileprivate func prefixed(at value: SettingValue) -> SettingError {
    let hasOrigin = description.hasPrefix(value.origin)
    return SettingError(
      hasOrigin ? description : "\(value.origin): \(description)", line: value.line)
  }
}
