// ConnectorSetup: creates an asset's network and its connector's token and binding, and prints its configuration.
//
// Invariants: each step first reads the cluster, so a repeated run neither repeats a change nor a proposal. A token
// file is never overwritten.
// Not here: the single steps as commands (NetworkCommands, PolicyCommands, ConnectorCommands).

import ArgumentParser
import Gateway
import Glibc
import Schema
import Support

extension ConnectorCommand {
  struct Setup: ParsableCommand {
    static let configuration = CommandConfiguration(
      commandName: "setup",
      abstract:
        "Create an asset's network and its connector's token and binding, and print the configuration.",
      discussion: """
        A new network takes deposits and withdrawals unless you say otherwise, and an asset's first network is its \
        default. It needs confirmations, creditMax, networkFeeMax and addressFormat; without them, the command \
        proposes the usual ones for BTC, LTC and ETH. For a further asset on the same network, name the same service.

        While a step waits for two-person approval, the command names the proposals and exits with 1. Run it again \
        after their approval. It skips the steps that are done.
        """)
    @Argument(help: "The asset, for example USDT.") var asset: String
    @Argument(help: "The network, for example ETH.") var network: String
    @Argument(help: "KEY=VALUE settings, as for 'exctl network set'.") var terms: [String] = []
    @Option(help: "The name of the connector's service login.") var service: String
    @Option(help: ArgumentHelp("The file that receives a new service's token.", valueName: "file"))
    var tokenFile: String
    @Option(
      help:
        "An address or range for a new token's IP allowlist. Can be repeated. Default: any address."
    )
    var address: [String] = []
    @OptionGroup var cluster: ClusterOptions

    func run() throws {
      var steps = try SetupSteps(self)
      let text = try steps.run()
      cluster.printing.show(.object([.init("configuration", .string(text))])) { text }
    }
  }
}

/// One run of `exctl connector setup`. Progress goes to standard error.
private struct SetupSteps {
  private let command: ConnectorCommand.Setup
  private let client: AdminClient
  private let terms: [NetworkSetting]
  private let isNew: Bool
  private let service: String
  /// Read before the state, so that a proposal that is approved in between is not made again.
  private let proposals: [JSONValue]
  private let networks: [JSONValue]
  /// The network as it would be with the given terms.
  private let wanted: JSONValue
  private var waiting: [Int64] = []

  private var asset: String { wanted.cell("asset") }
  private var network: String { wanted.cell("network") }

  init(_ command: ConnectorCommand.Setup) throws {
    guard let name = LoginName(command.service) else {
      throw ValidationError(
        "'\(command.service)' is not a valid service name; use one such as btc-1")
    }
    (self.command, service) = (command, name.text)
    let given = try command.terms.map(NetworkSetting.init)
    client = try command.cluster.client()
    proposals = try client.send(.get("proposals"))["proposals"]?.elements ?? []
    networks = try client.send(.get("networks"))["networks"]?.elements ?? []
    let (asset, network) = (
      PlainText.trimmed(command.asset).uppercased(), PlainText.trimmed(command.network).uppercased()
    )
    let siblings = networks.filter { $0.cell("asset") == asset }
    isNew = !siblings.contains { $0.cell("network") == network }
    let switches = isNew ? ["deposits", "withdrawals"] + (siblings.isEmpty ? ["default"] : []) : []
    terms =
      try switches.filter { name in !given.contains { $0.name == name } }.map {
        try NetworkSetting("\($0)=on")
      } + given
    do {
      wanted = try client.send(NetworkCommand.set(asset, network, terms, isDryRun: true))
    } catch {
      guard error.errorCode == "terms", let usual = Self.usualTerms(of: asset, on: network) else {
        throw error
      }
      throw CtlFailure(
        "\(error). On a main chain, the usual ones are: \(usual)", errorCode: "terms")
    }
  }

  /// The confirmations last about an hour, and the limits suit a small exchange.
  private static func usualTerms(of asset: String, on network: String) -> String? {
    switch (asset, network) {
    case ("BTC", "BTC"):
      "confirmations=6 addressFormat=segwit:bc,base58check:0,base58check:5 creditMax=2 networkFeeMax=0.02"
    case ("LTC", "LTC"):
      "confirmations=24 addressFormat=segwit:ltc,base58check:48,base58check:50 creditMax=1000 networkFeeMax=1"
    // excustody reports only finalized blocks.
    case (_, "ETH"):
      "confirmations=1 addressFormat=eip55 creditMax=\(asset == "ETH" ? "50" : "AMOUNT") networkFeeMax=1"
    default: nil
    }
  }

  mutating func run() throws -> String {
    // The service comes first, because its checks of the token file can still fail.
    let person = try createService()
    try setNetwork()
    if waiting.isEmpty, let person { try bind(person) }
    guard waiting.isEmpty else {
      let commands = waiting.map { "'exctl proposal approve \($0)'" }.joined(separator: " and ")
      throw CtlFailure(
        "another operator must run \(commands); then repeat this command", errorCode: "approval")
    }
    return configuration
  }

  /// Returns the user id of the service, or `nil` while it waits for approval.
  private mutating func createService() throws -> String? {
    let (step, path) = ("service \(service)", command.tokenFile)
    let saved = try savedToken()
    let operators = try client.send(.get("people?roles=yes"))["people"]?.elements ?? []
    if let id = operators.first(where: { $0.cell("name").lowercased() == service.lowercased() })?
      .cell("person")
    {
      let user = try client.send(.get("people/\(id)"))
      guard user["roles"]?.texts == ["custody"],
        let session = user["sessions"]?.elements?.first?["session"]
      else {
        throw CtlFailure(
          "\(service) is not a connector with a valid token; choose another --service")
      }
      guard saved == nil || saved == session.integer else {
        throw CtlFailure(
          "\(path) does not hold the token of \(service); choose another --token-file")
      }
      printError(
        "\(step): exists\(saved == nil ? "; put its token in \(path), or close it and use a new name" : "")\n"
      )
      if !command.address.isEmpty {
        printError("  It keeps its first --address; another one needs a new service.\n")
      }
      return id
    }
    if isProposed(step, "person.add", ["login": service]) { return nil }
    guard saved == nil else {
      throw CtlFailure(
        "\(path) holds another token, or that of a rejected proposal; remove it or choose another file"
      )
    }
    // The token is shown only once, so find out first whether it can be saved.
    let file = try SessionFile(path)
    try adoptOwner(ofSecret: path)
    try file.write("")
    try file.clear()
    let response = try send(
      step, ServiceCommand.create(service, role: "custody", addresses: command.address))
    try file.write(response.cell("token"))
    return response["person"]?.cell
  }

  /// Returns the number of the session whose token is in the file, or `nil` if there is no file.
  private func savedToken() throws -> Int64? {
    guard access(command.tokenFile, F_OK) == 0 else { return nil }
    guard let token = (try? ClusterOptions.token(command.tokenFile)).flatMap({ SessionToken($0) })
    else {
      throw CtlFailure(
        "\(command.tokenFile) exists, but has no readable service token; choose another --token-file"
      )
    }
    return Int64(clamping: token.session.openingRecord)
  }

  private mutating func setNetwork() throws {
    let step = "network \(network) of \(asset)"
    if networks.contains(wanted) { return printError("\(step): exists\n") }
    if isProposed(step, "network.set", ["asset": asset, "network": network]) { return }
    _ = try send(isNew ? "new \(step)" : step, NetworkCommand.set(asset, network, terms))
  }

  private mutating func bind(_ person: String) throws {
    let step = "binding of \(service) to \(network)"
    let bindings = try client.send(.get("custody/connectors"))["connectors"]?.elements ?? []
    let bound = bindings.first { $0.cell("person") == person }?["networks"]?.texts ?? []
    if bound.contains(network) { return printError("\(step): exists\n") }
    if isProposed(step, "connector.bind", ["person": person]) { return }
    _ = try send(step, ConnectorCommand.bind(person, to: bound + [network]))
  }

  /// Returns whether the step waits for an earlier proposal with this action and these fields.
  private mutating func isProposed(_ step: String, _ action: String, _ fields: [String: String])
    -> Bool
  {
    let found = proposals.first { proposal in
      let matching = proposal["fields"]?.elements?.count {
        fields[$0.cell("name")] == $0.cell("value")
      }
      return proposal.cell("command") == action && matching == fields.count
    }
    guard let number = found?["number"]?.integer else { return false }
    wait(step, for: number)
    printError("  That proposal keeps its values; to change them, reject it first.\n")
    return true
  }

  private mutating func send(_ step: String, _ call: AdminClient.Call) throws -> JSONValue {
    let response = try client.send(call)
    if let number = response["proposal"]?.integer {
      wait(step, for: number)
    } else {
      printError("\(step): done\n")
    }
    return response
  }

  private mutating func wait(_ step: String, for proposal: Int64) {
    waiting.append(proposal)
    printError("\(step): waits for proposal \(proposal)\n")
  }

  /// The settings of `excustody` that Castle knows, followed by the names of those that depend on the chain.
  private var configuration: String {
    let isEthereum = wanted.cell("addressFormat").contains("eip")
    // An Ethereum connector is configured for the coin that pays gas, and lists the other assets as tokens.
    let hasEther = networks.contains { ($0.cell("asset"), $0.cell("network")) == ("ETH", network) }
    var lines = [
      "asset = \(isEthereum && hasEther ? "ETH" : asset)", "network = \(network)",
      "admin-urls = \(client.urls.map(\.description).joined(separator: ","))",
      "admin-token-file = \(command.tokenFile)",
    ]
    if let ca = client.caFile { lines.append("admin-ca-file = \(ca)") }
    if wanted.cell("addressFormat") == "iban" { return lines.joined(separator: "\n") }
    lines +=
      ["journal = \(network.lowercased()).journal"] + (isEthereum ? ["chain = ethereum"] : [])
    let rest =
      isEthereum
      ? "chain-id, start-block, rpc-url, mnemonic-file, hot-address, collect-min and any tokens"
      : "chain, rpc-url and rpc-cookie-file"
    return (lines + ["# Add \(rest). See 'excustody --help'."]).joined(separator: "\n")
  }
}
