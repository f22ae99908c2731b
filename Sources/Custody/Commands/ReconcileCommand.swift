// ReconcileCommand: runs a reconciliation, and prints its findings.
//
// Not here: the comparison (BitcoinConnector+Reconcile, EthereumConnector+Reconcile).

import ArgumentParser
import Support
import Wire

struct ReconcileCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reconcile", abstract: "Compare the journal, the chain and Castle.",
    discussion: """
      Stop the connector first. Run this command after restoring Castle, the wallet or the \
      journal. It reports missing deposits and network fees to Castle, adds missing payments to \
      the journal, and retires the unused addresses of a restored cluster. It starts no payment. On Ethereum, \
      it first rules out forgotten transactions with empty ones, and waits until they are final.

      Each remaining difference is printed as a finding with its remedy, and the exit code is 1. \
      The connector works with a restored cluster only after a run without findings, which also ends the \
      cluster's hold on the network.
      """)
  @OptionGroup var options: ConfigOption
  @Option(
    help: ArgumentHelp(
      "Dismiss a finding, or the present ones about a withdrawal or transaction that you have settled by hand.",
      valueName: "id"))
  var accept: [String] = []
  @Option(
    help: ArgumentHelp(
      "Record that a transaction of the hot wallet paid a withdrawal.", valueName: "id=txid"))
  var assign: [String] = []
  @Option(
    help: ArgumentHelp(
      "Read the wallets' history only after this block, which must be older than every backup used.",
      valueName: "hash"))
  var sinceBlock: String?

  func validate() throws {
    if let pair = assign.first(where: { !$0.contains("=") }) {
      throw ValidationError("--assign must have the form ID=TXID, got '\(pair)'")
    }
    if let sinceBlock, Hex.decode(sinceBlock.utf8)?.count != 32 {
      throw ValidationError("--since-block must be a block hash, got '\(sinceBlock)'")
    }
  }

  func run() throws {
    let connector = try options.settings().makeConnector(withArchive: true)
    let pairs = assign.compactMap { pair in
      pair.lastIndex(of: "=").map {
        (withdrawal: String(pair[..<$0]), transaction: pair[$0...].dropFirst().lowercased())
      }
    }
    try connector.reconcile(
      Resolutions(accepted: accept, assigned: pairs, sinceBlock: sinceBlock ?? ""))
    let findings = connector.openFindings
    // The other remedies can depend on these.
    for finding in findings.filter({ $0.kind == .match }) + findings.filter({ $0.kind != .match }) {
      writeLine("finding: \(finding.text)")
      writeLine("  id: \(finding.id)")
    }
    for reserve in try connector.castle.reserves() {
      let figures = try ["held", "inFlight", "owed", "missing"].map {
        "\($0) \(try reserve.string(at: $0))"
      }
      writeLine("\(try reserve.string(at: "asset")): \(figures.joined(separator: ", "))")
    }
    guard findings.isEmpty else {
      throw CustodyError(
        "\(findings.count) finding(s); resolve each one, or dismiss it with --accept, and run again"
      )
    }
    writeLine("The journal, the chain and Castle agree on all payments and deposits.")
  }
}
