// ExcustodyMain: the entry point of excustody, which connects a blockchain to Castle.
//
// Not here: keys, which stay in the chain node's wallet.

import ArgumentParser
import Glibc
import Support

/// The root command.
@main struct Excustody: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "excustody",
    abstract: "Connect a Bitcoin-family chain to Castle.",
    discussion: """
      excustody reports deposits to Castle and pays approved withdrawals from the chain node's \
      wallet. It holds no keys. The configuration file has one 'key = value' per line:

      \(Settings.keys.map { "  \($0.key): \($0.value)" }.joined(separator: "\n"))

      The exit code is 0 on success, 1 on failure, 64 for an invalid command line, and 74 if the \
      journal cannot be written.
      """,
    version: ProductVersion.current,
    subcommands: [
      RunCommand.self, ConfigCommand.self, ReconcileCommand.self, RefillCommand.self,
      EvacuateCommand.self, ResumeCommand.self,
    ])

  static func main() {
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
}

extension Settings {
  /// The implementation of the configured chain.
  func makeChain() -> any Chain { BitcoinChain(self) }

  func makeClient() throws -> CastleClient {
    CastleClient(self, token: try InputFile.secret(adminTokenFile, what: "admin-token-file"))
  }

  /// Returns a connector that holds the journal's lock.
  /// - Parameter withArchive: whether it needs the journal's old payments too.
  func makeConnector(withArchive: Bool = false) throws -> Connector {
    Connector(
      self, chain: makeChain(), castle: try makeClient(),
      journal: try Journal(journal, unpacking: withArchive))
  }
}
