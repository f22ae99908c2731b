// ExcustodyMain: the entry point of excustody, which connects a blockchain to Castle.

import ArgumentParser
import CLinux
import Glibc
import Support

/// The root command.
@main struct Excustody: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "excustody",
    abstract: "Connect a Bitcoin-family chain or Ethereum to Castle.",
    discussion: """
      excustody reports deposits to Castle and pays approved withdrawals. The configuration file has \
      one 'key = value' per line:

      \(list(CommonSettings.keys))

      On a Bitcoin-family chain, the node's wallet holds the keys:

      \(list(BitcoinSettings.keys))

      On Ethereum (a preview), the keys come from a mnemonic. AMOUNTS is a list such as \
      'ETH:0.5, USDT:1000':

      \(list(EthereumSettings.keys))

      The exit code is 0 on success, 1 on failure, 64 for an invalid command line, and 74 if the \
      journal cannot be written.
      """,
    version: ProductVersion.current,
    subcommands: [
      RunCommand.self, ConfigCommand.self, ReconcileCommand.self, RefillCommand.self,
      EvacuateCommand.self, ResumeCommand.self, MnemonicCommand.self, CheckNodeCommand.self,
    ])

  private static func list(_ keys: KeyValuePairs<String, String>) -> String {
    keys.map { "  \($0.key): \($0.value)" }.joined(separator: "\n")
  }

  static func main() {
    cl_report_crashes("excustody", ProductVersion.current)
    do {
      var command = try parseAsRoot()
      try command.run()
    } catch let error as CustodyError {
      writeLine("excustody: \(error)", to: STDERR_FILENO)
      Glibc.exit(error.kind == .journal ? 74 : 1)
    } catch {
      exit(withError: error)
    }
  }
}

/// The option that all subcommands share.
struct ConfigOption: ParsableArguments {
  @Option(help: ArgumentHelp("The configuration file.", valueName: "file"))
  var config: String

  func settings() throws -> any ChainSettings {
    let lines = SettingLines(
      try InputFile.text(config, what: "the configuration file"), file: config)
    return try lines.isEthereum
      ? EthereumSettings(lines) : BitcoinSettings(lines)
  }
}
