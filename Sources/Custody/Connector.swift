// Connector: one round of the connector's work, and the checks that precede it.
//
// Invariants: the process may be killed at any point, because every round starts from the journal,
// the chain and Castle; no work is done while the chain node is behind the journal, or while Castle
// is a different cluster than the journal names.
// Not here: the work itself (Connector+Deposits, +Withdrawals, +Returns, +Holdings, +Reconcile).

/// A problem that needs an operator.
struct Finding: Hashable {
  /// The withdrawal id or transaction id that `reconcile --accept` takes.
  var subject: String
  var text: String
}

/// The wallets' state at one block.
struct Snapshot {
  var tip: ChainTip
  var hot: Activity
  var cold: Activity
  var balances: [Wallet: Int64]
}

/// Connects one chain to one network in Castle.
final class Connector {
  /// Transactions are watched for reorganisations until they are at least this deep.
  private static let watchedBlocks: Int64 = 100

  let settings: Settings
  let chain: any Chain
  let castle: CastleClient
  let journal: Journal

  /// The tip, and the network's required confirmations, in the current round.
  var tip = ChainTip(hash: "", height: 0, work: "")
  var needed: Int64 = 1
  var findings: [Finding] = []
  var gauges = Gauges()

  // The following properties only avoid repeated requests.
  var cursors: (hot: String, cold: String)
  var reported: [String: ReportedDeposit] = [:]
  var bookedFees: Set<String> = []
  var reportedHoldings: (holdings: [Holding], height: Int64, time: Double)?
  var unsentAddresses: [String] = []
  private var isScaleChecked = false

  init(_ settings: Settings, chain: any Chain, castle: CastleClient, journal: Journal) {
    (self.settings, self.chain, self.castle, self.journal) = (settings, chain, castle, journal)
    cursors = (journal.state.position?.hot ?? "", journal.state.position?.cold ?? "")
  }

  var watchedDepth: Int64 { max(Self.watchedBlocks, 2 * needed) }

  /// Does all work that is possible now.
  func round() throws {
    findings = []
    try checkChain()
    try checkExchange(connectToCastle(preferring: journal.state.exchange))
    // Deposits come first, because a reversal switches withdrawals off.
    try attempt("the wallets") { try report(snapshot()) }
    try attempt("the address stock") { try fillAddressStock() }
    try attempt("the payments") { try makePayments() }
  }

  /// Runs `work`. An error that concerns only this work becomes a finding.
  /// - Returns: whether the work succeeded.
  @discardableResult
  func attempt(_ name: String, subject: String? = nil, _ work: () throws -> Void) throws -> Bool {
    do {
      try work()
      return true
    } catch let error as CustodyError where !error.endsRound {
      findings.append(Finding(subject: subject ?? name, text: "\(name): \(error)"))
      return false
    }
  }

  // MARK: Checks

  /// Throws a pause unless the node has the journal's chain and wallet, and has caught up.
  func checkChain() throws {
    tip = try chain.tip()
    let genesis = try chain.checkSetup(settings)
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
    if let address = journal.state.latestAddress, try !chain.owns(address, .hot) {
      throw CustodyError(
        "the wallet '\(settings.hotWallet)' lacks the deposit address \(address); load the right "
          + "wallet, or run keypoolrefill and rescanblockchain if it was restored", .paused(.wallet)
      )
    }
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
    needed = try castle.confirmationsNeeded()
    if !isScaleChecked { try castle.checkScale() }
    isScaleChecked = true
    return exchange
  }

  private func checkExchange(_ exchange: String) throws {
    if journal.state.exchange == exchange { return }
    let remedy = "stop excustody and run 'excustody reconcile'"
    if let old = journal.state.exchange {
      throw CustodyError(
        "Castle was restored or replaced (exchangeId \(exchange), was \(old)); \(remedy)",
        .paused(.reconcile))
    }
    guard try castle.workList().allSatisfy({ $0.state == .approved }),
      try chain.activity(.hot, since: nil, depth: watchedDepth).possibleSpends.isEmpty
    else {
      throw CustodyError(
        "the journal \(journal.path) is new, but payments were made or claimed before; restore "
          + "the journal if you can, then \(remedy)", .paused(.reconcile))
    }
    try journal.append(.exchange(exchange))
  }

  // MARK: Reading the wallets

  /// Reads the wallets, and starts again if a block arrives meanwhile.
  func snapshot() throws -> Snapshot {
    for _ in 0..<10 {
      let hot = try chain.activity(.hot, since: cursors.hot, depth: watchedDepth)
      var snapshot = Snapshot(
        tip: tip, hot: hot, cold: Activity(), balances: [.hot: try chain.balance(.hot)])
      if settings.cold != nil {
        snapshot.cold = try chain.activity(.cold, since: cursors.cold, depth: watchedDepth)
        snapshot.balances[.cold] = try chain.balance(.cold)
      }
      tip = try chain.tip()
      try checkNotBehind()
      if tip == snapshot.tip { return snapshot }
    }
    throw CustodyError("the chain node is connecting blocks too quickly", .paused(.chainSyncing))
  }

  /// Reports deposits, network fees and holdings. The cursors move once Castle has accepted them.
  func report(_ snapshot: Snapshot) throws {
    if journal.state.position?.tip != snapshot.tip {
      try journal.append(
        .position(ScanPosition(tip: snapshot.tip, hot: cursors.hot, cold: cursors.cold)))
    }
    let areDepositsSettled = try reportDeposits(snapshot.hot.receipts)
    let refills = try refills(in: snapshot.cold)
    let areFeesBooked = try bookFees(snapshot.hot.spends + refills)
    findUnknownSpends(in: snapshot.hot)
    try reportHoldings(snapshot, refills: refills)
    if areDepositsSettled, areFeesBooked { cursors = (snapshot.hot.cursor, snapshot.cold.cursor) }
  }
}

extension Chain {
  /// Throws a pause if the node contradicts the settings. Returns the genesis block.
  func checkSetup(_ settings: Settings) throws -> String {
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
