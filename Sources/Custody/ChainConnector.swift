// ChainConnector: the protocol of a connector, and the steps that all chains share.
//
// Not here: the work on a Bitcoin-family chain (BitcoinConnector) or on Ethereum (EthereumConnector).

/// Connects one chain to one network in Castle.
protocol ChainConnector: AnyObject {
  var castle: CastleClient { get }
  var journal: Journal { get }
  /// The findings of the current round.
  var findings: [Finding] { get set }
  var gauges: Gauges { get set }
  /// The new deposit addresses that Castle has not accepted yet.
  var unsentAddresses: [String] { get set }
  /// The outputs that this process has reported as unassigned payments, and whether they are still listed.
  var listedPayments: [String: Bool] { get set }

  /// Does all work that is possible now.
  func round() throws
  /// Repairs the differences that need no decision, and leaves the others in `findings`.
  func reconcile(_ resolutions: Resolutions) throws
  /// Does one round of moving the hot funds to the cold address. It needs no Castle node.
  func evacuate() throws
  /// Takes up to `count` addresses that the journal does not have yet, and adds them to it.
  func newAddresses(_ count: Int64) throws -> [String]
  /// Returns the id of a withdrawal that has paid this deposit back, or may still do so.
  func signedReturn(of deposit: String) -> String?
}

extension ChainConnector {
  var stop: PaymentStop { PaymentStop(castle.settings) }

  func evacuateIfStopped() throws {
    // This must work without Castle, which may be the cause of the emergency.
    if try stop.isSet {
      note(
        .failure, "stopped",
        "payments are stopped by 'excustody evacuate'; run 'excustody resume' to continue")
      try attempt("the evacuation") { try evacuate() }
    }
  }

  /// Continues the emergency stop of the connector that has served the network last.
  func inheritStop(destination: String) throws {
    let stopped = Finding.id(.failure, "stopped")
    _ = try castle.connect(preferring: journal.state.exchange)
    guard try !stop.isSet, try castle.findings().contains(where: { $0.id == stopped }) else {
      return
    }
    try stop.set(destination: destination)
  }

  /// Throws a pause unless the journal belongs to this cluster, and this process has the network's lease. A new journal
  /// is tied to the cluster if `isUnused`.
  func checkExchange(_ exchange: String, isUnused: () throws -> Bool) throws {
    if journal.state.exchange != exchange { try tieJournal(to: exchange, isUnused: isUnused) }
    try castle.holdLease()
  }

  private func tieJournal(to exchange: String, isUnused: () throws -> Bool) throws {
    let remedy = "stop excustody and run 'excustody reconcile'"
    if let old = journal.state.exchange {
      throw CustodyError(
        "Castle was restored or replaced (exchangeId \(exchange), was \(old)); \(remedy)",
        .paused(.reconcile))
    }
    guard try !castle.isHeldByRestore() else {
      throw CustodyError(
        "Castle was restored, and holds the network; \(remedy)", .paused(.reconcile))
    }
    guard try castle.workList().allSatisfy({ $0.state == .approved }), try isUnused() else {
      throw CustodyError(
        "the journal \(journal.path) is new, but payments were made, or the network was served before; restore "
          + "the journal if you can, then \(remedy)", .paused(.reconcile))
    }
    try journal.append(.exchange(exchange))
  }

  /// Refills the stock once half of it is used.
  func fillAddressStock() throws {
    let unused = try castle.unusedAddresses()
    gauges.unusedAddresses = unused
    if unsentAddresses.isEmpty, 2 * unused <= castle.settings.addressStock {
      unsentAddresses = try newAddresses(castle.settings.addressStock - unused)
    }
    guard !unsentAddresses.isEmpty else { return }
    try castle.add(addresses: unsentAddresses)
    Log.info("added \(unsentAddresses.count) deposit addresses")
    unsentAddresses = []
  }
}
