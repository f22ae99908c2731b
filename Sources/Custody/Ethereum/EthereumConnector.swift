// EthereumConnector: one round of the work on Ethereum.
//
// Invariants: credits, confirmations, fees and holdings come only from finalized blocks, so no code handles
// reorganisations; the process may be killed at any point.
// Not here: the work itself (the other EthereumConnector+ files).

/// Connects ETH and its tokens to one network in Castle.
final class EthereumConnector: ChainConnector {
  let settings: EthereumSettings
  let keys: Keyring
  /// The first endpoint serves all calls. A second one must agree about blocks, balances and refunds.
  let endpoints: [Endpoint]
  let castle: CastleClient
  let journal: Journal

  var findings: [Finding] = []
  var gauges = Gauges()
  var unsentAddresses: [String] = []
  var listedPayments: [String: Bool] = [:]
  /// The highest block seen.
  var head = LatestBlock()
  /// The work list of the current round, by id.
  var work: [String: Withdrawal] = [:]
  /// The deposits, by key, that the balances include but Castle does not count.
  var unowed: [String: Movement] = [:]
  /// The input of empty payments.
  var memo: [UInt8] = []

  // The following properties only avoid repeated requests.
  var isEndpointChecked = false
  var hasReadCastle = false
  var quotes = BlockQuotes()
  var known = CastleHistory()
  /// The finalized block at which each unsettled deposit was last reported.
  var reportedAt: [String: Int64] = [:]
  /// The keys of the settled deposits in entries that are still open.
  var settledDeposits: Set<String> = []
  var auditPlan = AuditPlan()
  var reportedHoldings: (holdings: [[Holding]], height: Int64, time: Double)?
  var transfers = OwnTransfers()
  /// The subjects that were logged since the last finalized block.
  var logged: Set<String> = []

  init(_ settings: EthereumSettings, castle: CastleClient, journal: Journal) throws {
    (self.settings, self.castle, self.journal) = (settings, castle, journal)
    (keys, endpoints) = try (settings.makeKeyring(), settings.makeEndpoints())
    watchAddresses()
  }

  var state: EthereumState { journal.state.ethereum }
  var node: Endpoint { endpoints[0] }
  /// The hot address's first nonce that is not final.
  var finalNonce: Int64 { state[keys.hot].nonce }

  func round() throws {
    findings = []
    try checkChain()
    try evacuateIfStopped()
    try checkExchange(connectToCastle(preferring: journal.state.exchange)) {
      try castle.addressStates().isEmpty && node.nonce(of: keys.hot) == 0
    }
    if !hasReadCastle { try readCastle() }
    if journal.needsCompaction {
      try attempt("the journal") { try journal.compact(closedBefore: .max) }
    }
    try scan()
    try takeDismissals()
    let waiting = try readWork()
    try settle(Array(state.entries.values))
    try attempt("the payments") { try makePayments(waiting) }
    try attempt("the address stock") { try fillAddressStock() }
    try attempt("the audit") {
      guard try audit() else { return }
      try reportHoldings()
    }
    try attempt("the collections") { try collect() }
    try attempt("the findings") { try publishFindings() }
  }

  func record(_ change: EthereumRecord) throws {
    if change != EthereumRecord() { try journal.append(.ethereum(change)) }
  }

  func isOwn(_ address: EthereumAddress) -> Bool {
    keys.hasKey(address) || address == settings.cold
  }

  /// Whether the keys may be stolen, so that nothing is paid until an operator has looked.
  var areKeysSuspect: Bool {
    journal.state.findings.values.contains {
      // An issuer can take tokens, but only a key can take ETH.
      [.unknownPayment, .delegated].contains($0.kind)
        || ($0.kind == .shortfall && $0.part.hasPrefix(settings.ether.name + ":"))
    }
  }

  /// Returns whether a token has delivered less than was sent, so that it is not sent again.
  func isSuspended(_ asset: EthereumAsset) -> Bool {
    journal.state.findings.values.contains { $0.kind == .shortPayment && $0.part == asset.name }
  }

  /// Returns the addresses from or for which an own transfer has failed, so that it is not repeated.
  func failedAddresses(_ asset: EthereumAsset) -> Set<EthereumAddress> {
    let failures = journal.state.findings.values.filter {
      $0.kind == .failedTransfer && $0.part.hasPrefix(asset.name + ":")
    }
    return Set(failures.compactMap { EthereumAddress($0.subject) })
  }

  /// Throws a pause unless the endpoint and the journal fit the settings, and reads the latest block.
  func checkChain() throws {
    let wasChecked = isEndpointChecked
    // An endpoint that has failed may come back with another chain.
    isEndpointChecked = false
    if !wasChecked {
      try settings.check(node, trusting: state.tokens)
      try settings.checkJournal(journal.state)
      if journal.state.header == nil { try journal.append(settings.header) }
      let tokens = Set(settings.tokens.map(\.definition))
      try record(EthereumRecord(tokens: tokens.subtracting(state.tokens).sorted()))
    }
    let latest = try node.latest()
    // A node behind a load balancer can lag. A much lower block means that the earlier one was wrong.
    if latest.height > head.height || latest.height < head.height - Self.lagMax {
      (head, quotes) = (latest, BlockQuotes())
    }
    (isEndpointChecked, gauges.feeEstimate) = (true, head.baseFee)
  }

  /// Returns the cluster's `exchangeId`.
  func connectToCastle(preferring preferred: String?) throws -> String {
    let exchange = try castle.connect(preferring: preferred)
    _ = try settings.checkTerms(castle)
    return exchange
  }

  func sign(_ call: Call, as sender: EthereumAddress, nonce: Int64, _ offer: GasOffer)
    -> RawTransaction
  {
    keys.sign(
      EthereumTransaction(chainID: settings.chainID, nonce: nonce, call: call, offer: offer),
      as: sender)
  }

  /// Sends a transaction. No decision depends on the answer, because another node may have it in any case.
  func broadcast(_ transaction: RawTransaction) {
    do {
      _ = try node.callOnce("eth_sendRawTransaction", [.data(transaction.bytes)])
    } catch {
      guard !"\(error)".contains("already known"), logged.insert(transaction.hash).inserted else {
        return
      }
      Log.info("\(transaction.hash) was not accepted: \(error)")
    }
  }
}
