// BitcoinSettings+Commands: the parts of the commands that are specific to a Bitcoin-family chain.

import Glibc

extension BitcoinSettings {
  /// A running connector may first have to wait for Castle's timeouts.
  private static let waitSeconds = 180

  func makeConnector(withArchive: Bool) throws -> any ChainConnector {
    BitcoinConnector(
      self, chain: BitcoinChain(self), castle: try makeClient(),
      journal: try Journal(common.journal, unpacking: withArchive))
  }

  /// The node's cookie exists only while the node runs, so `checkNode` reads it.
  func checkSecrets() {}

  /// The journal is tied to the genesis block, which the connector gets from the node.
  func checkJournal(_ state: JournalState) {}

  func checkNode() throws -> String {
    let chain = BitcoinChain(self)
    let (tip, genesis) = try (chain.tip(), chain.checkSetup(self))
    if try chain.isLocked() { throw CustodyError(lockedMessage) }
    return "block \(tip.height) of \(common.chain), genesis \(genesis)"
  }

  func checkTerms(_ castle: CastleClient) throws -> String {
    let needed = try safeTerms(castle, genesis: genesis ?? (try? BitcoinChain(self).genesis()))
      .confirmations
    try castle.readScales()
    return "\(needed) confirmations"
  }

  func evacuate() throws {
    guard let cold else {
      throw CustodyError(
        "there is no cold wallet for the coins; set cold-wallet")
    }
    let chain = BitcoinChain(self)
    let (start, _) = try (chain.tip(), chain.checkSetup(self))
    if try chain.isLocked() { throw CustodyError(lockedMessage) }
    let deadline = time(nil) + Self.waitSeconds
    var isRunning = try !evacuateUnlessRunning()
    while isRunning, try movable(chain) > 0, time(nil) < deadline {
      if let problem = try PaymentStop(common).outcome { throw CustodyError(problem) }
      usleep(200_000)
      isRunning = try !evacuateUnlessRunning()
    }
    // The wallet's records also show what a running connector, or a thief, has sent.
    let spends = try chain.activity(.hot, since: start.hash, depth: 1).spends
    for spend in spends {
      for transfer in spend.transfers.sorted(by: { $0.key < $1.key }).map(\.value)
      where transfer != .marker {
        writeLine(
          "\(spend.transaction) pays \(Amount.text(transfer.amount)) to \(transfer.address)")
      }
    }
    let left = try movable(chain)
    guard left == 0 else {
      throw CustodyError(
        "the hot wallet still has \(Amount.text(left)); check the connector's log, or stop the connector and run "
          + "this command again")
    }
    let script = try chain.script(of: cold.address)
    let isSent = try spends.flatMap(\.transfers.values).contains {
      try chain.script(of: $0.address) == script
    }
    writeLine(
      isSent
        ? "The hot wallet's coins are sent to \(cold.address)."
        : "The hot wallet has no coins to send.")
    let incoming = try chain.incoming()
    guard incoming > 0 else { return }
    let rest = "\(Amount.text(incoming)) more is unconfirmed or immature"
    guard isRunning else {
      throw CustodyError("\(rest); start the connector, or run this command again later")
    }
    writeLine("\(rest). The connector sends it once it can be spent.")
  }

  /// Returns false if another process has the journal.
  private func evacuateUnlessRunning() throws -> Bool {
    do {
      // The token file is not read, because it may have been withdrawn in this emergency.
      let connector = BitcoinConnector(
        self, chain: BitcoinChain(self), castle: CastleClient(common, token: ""),
        journal: try Journal(common.journal))
      try connector.checkChain()
      try connector.evacuate()
      for finding in connector.findings { Log.warning(finding.text) }
      return true
    } catch let error as CustodyError where error.kind == .journalInUse {
      return false
    }
  }

  /// Returns the hot wallet's balance, without the coins that are too small to send.
  private func movable(_ chain: BitcoinChain) throws -> Units {
    let evicted = try chain.evicted(at: chain.tip())
    let balance = try chain.balance(.hot, evicted: evicted)
    let coins = try chain.coins() + chain.inputs(of: evicted, .hot)
    let sent = fees.evacuation(
      of: coins, estimate: try chain.feeRate(blocks: BitcoinConnector.evacuationBlocks))
    let small = Amount.sum(coins.map(\.amount)) - Amount.sum(sent.batches.joined().map(\.amount))
    return max(0, balance - small)
  }
}
