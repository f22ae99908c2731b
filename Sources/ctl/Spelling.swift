// Spelling: what is said to who typed a verb that there is not.
//
// Not here: options, whose closest name the parser tells.

import ArgumentParser
import Wire

enum Spelling {
  /// Why a command line cannot be meant, if a word of it is no verb: the closest one, or all that there are.
  static func objection(to arguments: [String]) -> String? {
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
      // Without a verb another one may be meant, which takes such words.
      if let closest = Closest.to(word, among: known) {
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
