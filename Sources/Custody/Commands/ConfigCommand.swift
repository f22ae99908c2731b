// ConfigCommand: checks a configuration file against the chain node and Castle, without changes.

import ArgumentParser
import Disk

struct ConfigCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "config", abstract: "Work with the configuration file.", subcommands: [Check.self])

  struct Check: ParsableCommand {
    static let configuration = CommandConfiguration(
      abstract: "Print the settings, and check them, the journal, the chain node and Castle.",
      discussion: "The command changes nothing, and works while the connector is running.")
    @OptionGroup var options: ConfigOption
    @Flag(help: "Check only the file and the secrets, and contact no server.")
    var offline = false

    func run() throws {
      let settings = try options.settings()
      for line in settings.effectiveLines { writeLine(line) }
      let castle = try settings.makeClient()
      try settings.checkSecrets()
      writeLine("configuration: ok")
      if offline { return }
      let results = [
        check("journal") {
          guard try LinuxDisk().exists(settings.journal) else { return "not created yet" }
          var state = JournalState()
          try JournalFile.check(settings.journal, on: LinuxDisk()) {
            // The payments are left out, because the archive can be large.
            if $0["type"]?.text == "header" || $0["tokens"] != nil {
              try state.apply(JournalRecord($0))
            }
          }
          try settings.checkJournal(state)
          return "intact"
        },
        check("chain node", settings.checkNode),
        check("Castle") {
          let exchange = try castle.connect(preferring: nil)
          let terms = try settings.checkTerms(castle)
          _ = try castle.workList()
          return "exchangeId \(exchange), \(terms)"
        },
      ]
      if results.contains(false) { throw ExitCode.failure }
    }

    private func check(_ name: String, _ describe: () throws -> String) -> Bool {
      do {
        writeLine("\(name): ok, \(try describe())")
        return true
      } catch {
        writeLine("\(name): failed: \(error)")
        return false
      }
    }
  }
}
