// ReservesCommand: builds the proof of liabilities.
//
// Not here: the build (ProofBuild), serving the proof (Node).

import ArgumentParser
import Support

struct ReservesCommand: ParsableCommand {
  static let configuration = CommandConfiguration(
    commandName: "reserves", abstract: "Build the proof of liabilities.", subcommands: [Build.self])

  struct Build: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "build",
      abstract: "Build a Merkle sum tree of all customer balances for each asset.",
      discussion: """
        Reads a snapshot and writes one file. To publish the proof, copy that file to the \
        --reserves-file of every node. The file lists every balance, so protect it like a backup.
        """)
    @Option(help: "The file to write. An existing file is replaced.") var file: String
    @Option(
      help: ArgumentHelp(
        "Publish the block at which the wallets were counted. Repeat it for each network.",
        valueName: "network=height"))
    var blockHeight: [String] = []
    @Option(
      help: ArgumentHelp(
        "Publish a wallet address. Repeat it for each address.", valueName: "network=address"))
    var walletAddress: [String] = []
    @OptionGroup var source: SnapshotOptions

    private static let addressesMax = 1_000

    func validate() throws { _ = try chains() }

    /// Groups the published facts by network, in name order.
    func chains() throws -> [ProofBuild.Chain] {
      guard walletAddress.count <= Self.addressesMax else {
        throw ValidationError("at most \(Self.addressesMax) addresses can be published")
      }
      var chains: [String: ProofBuild.Chain] = [:]
      for text in blockHeight {
        guard let (network, value) = Self.pair(text), let height = UInt32(value) else {
          throw ValidationError("--block-height expects a value such as BTC=870000, not '\(text)'")
        }
        guard chains[network] == nil else {
          throw ValidationError("--block-height names \(network) twice")
        }
        chains[network] = .init(network: network, blockHeight: UInt64(height))
      }
      for text in walletAddress {
        guard let (network, address) = Self.pair(text) else {
          throw ValidationError(
            "--wallet-address expects NETWORK=ADDRESS in at most 200 ASCII characters, not '\(text)'"
          )
        }
        chains[network, default: .init(network: network)].addresses.append(address)
      }
      return chains.values.sorted { $0.network < $1.network }
    }

    private static func pair(_ text: String) -> (String, String)? {
      let parts = text.split(separator: "=", maxSplits: 1).map { PlainText.trimmed($0) }
      guard parts.count == 2, text.utf8.count <= 200,
        parts.allSatisfy({ !$0.isEmpty && $0.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F } })
      else { return nil }
      return (parts[0].uppercased(), parts[1])
    }

    func run() throws {
      let chains = try chains()
      let bytes = try source.read(into: file) { snapshot, file in
        let known = Set(snapshot.model.catalog.networks.map { $0.name.uppercased() })
        for chain in chains where !known.contains(chain.network) {
          throw CtlFailure("no such network: \(chain.network); 'exctl network list' shows them")
        }
        return try ProofBuild(snapshot: snapshot, chains: chains).write(to: file)
      }
      let summary = try JSONValue.parse(bytes, bytesMax: bytes.count)
      source.cluster.printing.show(summary) {
        var table = Table("ASSET", "LIABILITIES", "HELD", "IN FLIGHT", "ROOT", "NOT CREDITED")
        for item in summary["assets"]?.elements ?? [] {
          table.add(
            item.cell("asset"), item.cell("liabilities"), item["held"]?.text ?? "-",
            item["inFlight"]?.text ?? "-", item.cell("root"), item["uncredited"]?.text ?? "-")
        }
        return "\(file): index \(summary.cell("index")), \(summary.cell("time"))\n\(table.text)"
      }
    }
  }
}
