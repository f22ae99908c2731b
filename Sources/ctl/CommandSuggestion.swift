// CommandSuggestion: suggests the closest match for a misspelled subcommand.
//
// Not here: misspelled options, which ArgumentParser handles.

import ArgumentParser
import Support
import Wire

enum CommandSuggestion {
  /// Returns an error message if an argument is an unknown subcommand. It names the closest match,
  /// or lists all subcommands.
  static func message(for arguments: [String]) -> String? {
    var command: any ParsableCommand.Type = Exctl.self
    var path = "exctl"
    for word in arguments {
      let below = command.configuration.subcommands
      if below.isEmpty || word.hasPrefix("-") || word == "help" { return nil }
      if let next = below.first(where: { names(of: $0).contains(word) }) {
        command = next
        path += " \(word)"
        continue
      }
      let known = below.compactMap { names(of: $0).first }
      // Without a close match, the word may be an argument of the default subcommand.
      if let closest = SpellingSuggestion.to(word, among: known) {
        return "unknown command '\(path) \(word)'; did you mean '\(path) \(closest)'?"
      }
      guard command.configuration.defaultSubcommand == nil else { return nil }
      return "unknown command '\(path) \(word)'; expected one of: \(known.joined(separator: ", "))"
    }
    return nil
  }

  private static func names(of command: any ParsableCommand.Type) -> [String] {
    [command._commandName] + command.configuration.aliases
  }
}
