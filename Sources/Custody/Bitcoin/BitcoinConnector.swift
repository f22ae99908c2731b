// BitcoinConnector: one round of the connector's work, and the checks that precede it.
//
// Invariants: the process may be killed at any point, because every round starts from the journal,
// the chain and Castle; no work is done while the chain node is behind the journal, or while Castle
// is a different cluster than the journal names.
// Not here: the work itself (the other BitcoinConnector+ files).

/// The wallets' state at one block.
struct Snapshot {
  var tip: ChainTip
  var hot: Activity
  var cold: Activity
  var balances: [Wallet: Units]
  var refills: [Spend] = []
}

/// The figures that one round of payments reads only once.
struct PaymentRound {
  /// The work list, by id, with this round's claims and reports.
  var work: [String: Withdrawal] = [:]
  var estimate: Int64 = 0
  /// Whether the hot wallet can sign.
  var canSign = false
  /// The results of `BitcoinChain.confirmations`.
  var depths: [String: Int64?] = [:]
  /// The unmined transactions whose fees were looked up in Castle.
  var checkedFees: Set<String> = []
}

/// Connects a Bitcoin-family chain to one network in Castle.
final class BitcoinConnector: ChainConnector {
  /// Transactions are watched for reorganisations until they are at least this deep. A coinbase output matures
  /// before that, at 101 confirmations.
  private static let watchedBlocks: Int64 = 120

  let settings: BitcoinSettings
  let chain: BitcoinChain
  let castle: CastleClient
  let journal: Journal

  /// The tip, and the network's required confirmations, in the current round.
  var tip = ChainTip(hash: "", height: 0, work: "")
  var needed: Int64 = 1
  var findings: [Finding] = []
  var gauges = Gauges()
  var current = PaymentRound()

  // The following properties only avoid repeated requests.
  var cursors: (hot: String, cold: String)
  var reported: [String: ReportedDeposit] = [:]
  var earlierOwnDeposits: Set<String>?
  var bookedFees: Set<String> = []
  var reportedHoldings: (holdings: [Holding], height: Int64, time: Double)?
  var unsentAddresses: [String] = []
  var listedPayments: [String: Bool] = [:]
  /// The withdrawals that wait for more to join their batch, and the rounds for which the first has waited.
  var gathered: (ids: Set<String>, rounds: Int) = ([], 0)
  /// The block at which a consolidation was last considered.
  var consolidationBlock = ""
  private var isScaleChecked = false
  /// The node's first block, as of the last `checkChain`.
  private var genesis: String?

  init(_ settings: BitcoinSettings, chain: BitcoinChain, castle: CastleClient, journal: Journal) {
    (self.settings, self.chain, self.castle, self.journal) = (settings, chain, castle, journal)
    cursors = (journal.state.position?.hot ?? "", journal.state.position?.cold ?? "")
  }

  var watchedDepth: Int64 { max(Self.watchedBlocks, 2 * needed) }

  func round() throws {
    findings = []
    try checkChain()
    try evacuateIfStopped()
    try checkExchange(connectToCastle(preferring: journal.state.exchange)) {
      try chain.activity(.hot, since: nil, depth: watchedDepth).possibleSpends.isEmpty
    }
    // Deposits come first, because a reversal switches withdrawals off.
    var listed: [Spend]?
    try attempt("the wallets") {
      let snapshot = try snapshot()
      if try report(snapshot) { listed = snapshot.hot.possibleSpends }
    }
    try attempt("the address stock") { try fillAddressStock() }
    try attempt("the payments") { try makePayments() }
    // While the cursors lag, the wallet still lists old payments, which would be unknown once they are archived.
    if let listed, journal.needsCompaction {
      try attempt("the journal") {
        try recordPosition()
        let recent = listed.filter { $0.confirmations <= watchedDepth }.map(\.transaction)
        try journal.compact(closedBefore: tip.height - 2 * watchedDepth, keeping: recent)
      }
    }
    try attempt("the findings") { try publishFindings() }
  }

  // MARK: Checks

  /// Throws a pause unless the node has the journal's chain and wallet, and has caught up.
  func checkChain() throws {
    tip = try chain.tip()
    let genesis = try chain.checkSetup(settings)
    self.genesis = genesis
    let header = JournalRecord.header(
      asset: settings.asset, network: settings.network, genesis: genesis)
    if journal.state.header == nil { try journal.append(header) }
    if case .header(let asset, let network, let first) = journal.state.header,
      journal.state.header != header
    {
      throw CustodyError(
        "the journal \(journal.path) belongs to \(asset) on \(network) with the genesis block "
          + "\(first), but the node's is \(genesis)", .paused(.wrongChain))
    }
    try checkNotBehind()
    try checkAddresses()
  }

  /// Detects a wrong wallet, and one that was restored without its newer keys or labels.
  private func checkAddresses() throws {
    let latest = journal.state.latestAddress
    for (kind, address) in [("deposit", latest), ("change", journal.state.change?.address)] {
      guard let address, try !chain.owns(address, .hot) else { continue }
      throw CustodyError(
        "the wallet '\(settings.hotWallet)' lacks the \(kind) address \(address); load the right wallet, or, if it "
          + "was restored, \(Self.rescanRemedy(keys: journal.state.addresses.count))",
        .paused(.wallet))
    }
    if let latest, try !chain.listsPayments(to: latest) {
      _ = try chain.listPayments(to: journal.state.addressesInOrder)
      Log.info("labelled the deposit addresses in the restored wallet")
    }
  }

  /// Returns the commands that make a restored wallet find the coins of this many addresses.
  static func rescanRemedy(keys: Int) -> String {
    "run 'keypoolrefill \(keys + 1_000)' and 'rescanblockchain'"
  }

  /// A node that crashed restarts at a lower height. Its reports would reverse credited deposits.
  private func checkNotBehind() throws {
    guard let seen = journal.state.position?.tip, tip.work < seen.work else { return }
    throw CustodyError(
      "the chain node is behind block \(seen.height), which it had before; waiting for it to catch up",
      .paused(.chainSyncing))
  }

  /// Returns the cluster's `exchangeId`.
  func connectToCastle(preferring preferred: String?) throws -> String {
    let exchange = try castle.connect(preferring: preferred)
    needed = try settings.safeTerms(castle, genesis: genesis).confirmations
    if !isScaleChecked { try castle.readScales() }
    isScaleChecked = true
    return exchange
  }

  // MARK: Reading the wallets

  /// Reads the wallets, and starts again if a block arrives meanwhile.
  func snapshot() throws -> Snapshot {
    for _ in 0..<10 {
      let hot = try chain.activity(.hot, since: cursors.hot, depth: watchedDepth)
      var snapshot = Snapshot(
        tip: tip, hot: hot, cold: Activity(),
        balances: [.hot: try chain.balance(.hot, evicted: hot.evicted)])
      if settings.cold != nil {
        snapshot.cold = try chain.activity(.cold, since: cursors.cold, depth: watchedDepth)
        snapshot.balances[.cold] = try chain.balance(.cold, evicted: snapshot.cold.evicted)
        snapshot.refills = try refills(in: snapshot.cold)
      }
      tip = try chain.tip()
      try checkNotBehind()
      if tip == snapshot.tip { return snapshot }
    }
    throw CustodyError("the chain node is connecting blocks too quickly", .paused(.chainSyncing))
  }

  /// Reports deposits, network fees and holdings.
  /// - Returns: whether Castle has accepted all of them, so that the cursors have moved.
  @discardableResult
  func report(_ snapshot: Snapshot) throws -> Bool {
    try reopenReorganised(snapshot.hot)
    if journal.state.position?.tip != tip { try recordPosition() }
    try adoptMinedVersions(snapshot.hot.spends)
    try findUnexplained(in: snapshot)
    let areDepositsSettled = try reportDeposits(in: snapshot.hot)
    let areFeesBooked = try bookFees(snapshot.hot.spends + snapshot.refills)
    try reportHoldings(snapshot)
    guard areDepositsSettled, areFeesBooked else { return false }
    cursors = (snapshot.hot.cursor, snapshot.cold.cursor)
    return true
  }

  private func recordPosition() throws {
    try journal.append(.position(ScanPosition(tip: tip, hot: cursors.hot, cold: cursors.cold)))
  }
}

extension BitcoinChain {
  /// Throws a pause if the node contradicts the settings. Returns the genesis block.
  func checkSetup(_ settings: BitcoinSettings) throws -> String {
    let genesis = try genesis()
    if let expected = settings.genesis, expected != genesis {
      throw CustodyError(
        "the chain node's genesis block is \(genesis), but the configuration says \(expected)",
        .paused(.wrongChain))
    }
    if let cold = settings.cold, try !owns(cold.address, .cold) || owns(cold.address, .hot) {
      throw CustodyError(
        "cold-address \(cold.address) must be in the wallet '\(cold.wallet)', and not in "
          + "'\(settings.hotWallet)'", .paused(.wallet))
    }
    return genesis
  }
}
