// CheckNodeCommand: checks that the connector understands the operator's Ethereum endpoints.
//
// Not here: the check (NodeCheck).

import ArgumentParser

struct CheckNodeCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "check-node",
    abstract: "Check that the connector understands an Ethereum endpoint.",
    discussion: """
      The command reads the last 100 finalized blocks from each endpoint, and compares the \
      transfers and fees of the last 16 with the balances of up to 20 addresses for each asset. \
      It sends no transaction, and needs neither the mnemonic nor Castle.
      """)
  @OptionGroup var options: ConfigOption

  func run() throws {
    guard let settings = try options.settings() as? EthereumSettings else {
      throw CustodyError(
        "check-node needs 'chain = ethereum'; for other chains, run 'excustody config check'")
    }
    for endpoint in try settings.makeEndpoints() {
      try NodeCheck(settings: settings, endpoint: endpoint).run()
    }
    writeLine("Castle understands these blocks.")
  }
}
