// EthereumSettings+Commands: checks the settings against the keys, the endpoints and Castle, and runs an evacuation.

import Glibc
import Support

extension EthereumSettings {
  private static let evacuationSeconds = 900

  func makeConnector(withArchive: Bool) throws -> any ChainConnector {
    try EthereumConnector(
      self, castle: makeClient(), journal: Journal(common.journal, unpacking: withArchive))
  }

  func makeKeyring() throws -> Keyring {
    let keys = Keyring(try Mnemonic(file: mnemonicFile))
    guard keys.hot == hot else {
      throw CustodyError(
        "the hot address of the mnemonic in \(mnemonicFile) is \(keys.hot), but hot-address is \(hot); check both"
      )
    }
    keys.derive(EthereumConnector.lookahead)
    if let cold, keys.hasKey(cold) {
      throw CustodyError(
        "cold-address \(cold) belongs to the mnemonic; use an address whose key is offline")
    }
    return keys
  }

  func makeEndpoints() throws -> [Endpoint] {
    let all = try [
      rpcURL.map { Endpoint($0, caFile: rpcCAFile) },
      rpcURLFile.map { try Endpoint(file: $0, setting: "rpc-url-file", caFile: rpcCAFile) },
      secondURLFile.map {
        try Endpoint(file: $0, setting: "second-rpc-url-file", caFile: rpcCAFile)
      },
    ].compactMap { $0 }
    guard all.count == 1 || all[0] != all[1] else {
      throw CustodyError(
        "second-rpc-url-file has the URL of the first endpoint; use an independent one")
    }
    return all
  }

  var header: JournalRecord {
    .header(
      asset: common.asset, network: common.network, genesis: "\(chainID)/\(hot)/\(startBlock)")
  }

  func checkJournal(_ state: JournalState) throws {
    if case .header(let asset, let network, let genesis) = state.header, state.header != header {
      let old = zip(["chain-id", "hot-address", "start-block"], genesis.split(separator: "/")).map {
        "\($0) = \($1)"
      }
      throw CustodyError(
        "the journal \(common.journal) belongs to \(asset) on \(network) with \(old.joined(separator: ", ")); use these "
          + "settings, or another journal", .paused(.wrongChain))
    }
    if let old = state.ethereum.tokens.subtracting(tokens.map(\.definition)).min() {
      throw CustodyError(
        "the journal has balances of the token \(old); keep it in tokens, and switch its network off instead",
        .paused(.wrongChain))
    }
  }

  func checkSecrets() throws { _ = try (makeKeyring(), makeEndpoints()) }

  /// Throws a pause unless the endpoint has this chain and these tokens.
  /// - Parameter earlier: tokens that have passed before. If one stops responding, the others must keep working.
  func check(_ endpoint: Endpoint, trusting earlier: Set<String> = []) throws {
    func wrong(_ problem: String) -> CustodyError {
      CustodyError("\(endpoint.url) \(problem)", .paused(.wrongChain))
    }
    let id = try endpoint.chainID()
    guard id == chainID else {
      throw wrong("has the chain id \(id), but chain-id is \(chainID); check both")
    }
    for token in assets {
      guard let contract = token.contract else { continue }
      let decimals = try endpoint.decimals(of: contract)
      if decimals == nil, earlier.contains(token.definition) { continue }
      guard try endpoint.hasCode(contract) else {
        throw wrong(
          "has no contract at \(contract) for \(token.name); correct tokens, or wait for the node to sync"
        )
      }
      guard decimals == Wei(token.decimals) else {
        throw wrong(
          "reports \(decimals.map { String($0) } ?? "no") decimals for \(token.name), not \(token.decimals); correct tokens"
        )
      }
    }
  }

  func checkNode() throws -> String {
    try makeEndpoints().map { endpoint in
      try check(endpoint)
      let (final, latest) = try (endpoint.finalized(), endpoint.latest())
      guard startBlock <= latest.height else {
        throw CustodyError(
          "start-block \(startBlock) is after the latest block \(latest.height); lower it")
      }
      return "\(endpoint.url) has finalized block \(final.height) of chain \(chainID)"
    }.joined(separator: ", ")
  }

  func checkTerms(_ castle: CastleClient) throws -> String {
    let all = try assets.map { try castle.terms(of: $0.name) }
    try castle.readScales()
    for (asset, terms) in zip(assets, all) {
      let needed: KeyValuePairs = try [
        "confirmations=1": terms.int(at: "confirmations") == 1,
        "addressFormat=eip55": ["eip55", "eip-55"].contains(terms.string(at: "addressFormat")),
        "sharedAddress=": terms.string(at: "sharedAddress").isEmpty,
        "step=\(Amount.text(asset.step))": terms.amount(at: "step").isMultiple(of: asset.step),
        "exactStep=on": asset.step <= castle.smallestAmounts[asset.name] ?? 1
          || terms.isTrue("exactStep"),
      ]
      let wrong = needed.filter { !$0.value }.map(\.key).joined(separator: " ")
      guard wrong.isEmpty else {
        throw CustodyError(
          "the network's terms do not suit Ethereum; run 'exctl network set \(asset.name) \(common.network) \(wrong)'",
          .paused(.castle))
      }
    }
    return "terms of \(common.assetNames.joined(separator: ", "))"
  }

  func evacuate() throws {
    guard let cold else {
      throw CustodyError("there is no cold address for the funds; set cold-address")
    }
    let (stop, deadline) = (PaymentStop(common), time(nil) + Self.evacuationSeconds)
    var (connector, logged): (EthereumConnector?, Set<String>) = (nil, [])
    let before = coldBalances(cold)
    writeLine("Waiting until the transfers to \(cold) are mined.")
    while try stop.outcome == nil {
      guard time(nil) < deadline, try stop.isSet else {
        throw CustodyError(
          "the evacuation is not complete; check the connector's log, and run this command again")
      }
      do {
        // The token file is not read, because it may have been withdrawn in this emergency.
        connector =
          try connector
          ?? EthereumConnector(
            self, castle: CastleClient(common, token: ""), journal: Journal(common.journal))
        connector?.findings = []
        try connector?.checkChain()
        try connector?.evacuate()
      } catch let error as CustodyError
        where error.kind == .journalInUse || (connector != nil && error.kind != .journal)
      {
        connector?.note(.failure, "evacuation", error.description)
      }
      for finding in connector?.findings ?? [] where logged.insert(finding.text).inserted {
        Log.warning(finding.text)
      }
      usleep(UInt32(min(common.pollMilliseconds, 4_000)) * 1_000)
    }
    // A running connector makes the transfers in another process, and a thief can be faster.
    let after = coldBalances(cold)
    for asset in assets {
      guard let balance = after[asset.name] else { continue }
      let gain =
        before[asset.name].map { ", of which \(asset.text(max(0, balance - $0))) has just arrived" }
        ?? ""
      writeLine("\(cold) has \(asset.text(balance))\(gain)")
    }
    if let problem = try stop.outcome, problem != EthereumConnector.evacuated {
      throw CustodyError(problem)
    }
    writeLine(
      "The other addresses are empty, except for dust and deposits that the finalized blocks do not show."
    )
  }

  /// Returns the latest balances up to the first that cannot be read, because that must not delay an evacuation.
  private func coldBalances(_ cold: EthereumAddress) -> [String: Wei] {
    var balances: [String: Wei] = [:]
    do {
      let node = try makeEndpoints()[0]
      for asset in assets {
        balances[asset.name] = try node.unlessReverted { try node.balance(of: cold, in: asset) }
      }
    } catch {
      Log.warning("\(error)")
    }
    return balances
  }
}
