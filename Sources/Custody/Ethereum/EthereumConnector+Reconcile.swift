// EthereumConnector+Reconcile: compares the journal, the chain and Castle after one of them was restored.
//
// A restored Castle can have forgotten a nonce, and nothing shows that the journal has it. Another node could mine
// that transaction at any time. So the fence first uses up every nonce that it could have.
// Invariants: no withdrawal gets a new nonce; the journal is tied to a restored cluster only when no finding is left.

import Glibc
import Wire

extension EthereumConnector {
  /// The addresses that a lost cluster may have issued without the journal's knowledge.
  private static let skippedAddresses: Int64 = 1_000
  private static let failuresMax = 5

  func reconcile(_ resolutions: Resolutions) throws {
    guard resolutions.sinceBlock.isEmpty else {
      throw CustodyError(
        "--since-block does not apply to Ethereum, whose history is in the journal; omit it")
    }
    try checkChain()
    let exchange = try beginReconciling(connectToCastle)
    try journal.compact(closedBefore: 0)
    let deposits = try readCastle(hasAllEntries: true)
    try repeating { true }
    findUnread(deposits)
    var unused = try accept(resolutions)
    // A wrong mnemonic or start block must not lead to a payment, or to a second credit by the audit.
    if isBlind { return }
    if journal.state.exchange != exchange {
      try castle.retireUnusedAddresses()
      if !isRestoreRecorded(exchange) {
        _ = try newAddresses(Self.skippedAddresses)
        try recordRestore(exchange)
      }
      memo = Self.memo(of: exchange)
      try repeating(until: fence)
    }
    try takeDismissals()
    try repeating(until: audit)
    try readHistory()
    for (id, hash) in resolutions.assigned { try assign(hash, to: id) }
    let strays = try unassigned()
    try settleAll(strays)
    unused = try accept(unused)
    // A dismissal can release a deposit, or reveal that a withdrawal is unpaid.
    try settleAll(strays)
    unused = try accept(unused)
    try reportHoldings()
    if openFindings.isEmpty {
      try findShortfalls(remedy: "check cold-address and the dismissed findings")
      _ = try accept(unused)
    }
    try liftRestoreHold()
    try finishReconciling(with: exchange, resolutions)
    try journal.compact(closedBefore: .max)
  }

  /// Reads blocks and runs `step` until it returns true. Gives up after several failures without progress.
  private func repeating(until step: () throws -> Bool) throws {
    var (failures, logged) = (0, Set<String>())
    while true {
      let position = state.position
      findings = []
      try castle.renewLease()
      do {
        try checkChain()
        try scan()
        if try step() { return }
        failures = 0
      } catch let error as CustodyError where error.kind != .journal {
        failures = position == state.position ? failures + 1 : 0
        if failures == Self.failuresMax || error.kind == .failed { throw error }
        note(.failure, "reconcile", error.description)
      }
      for finding in findings where logged.insert(finding.text).inserted { Log.info(finding.text) }
      usleep(UInt32(settings.pollMilliseconds) * 1_000)
    }
  }

  /// Returns whether every nonce that a forgotten transaction could have is final, and otherwise uses them up.
  ///
  /// The endpoint may lag, so the count starts at the first empty payment that names this cluster. Its nonce was not
  /// final before the restore.
  private func fence() throws -> Bool {
    let first = hotEntries.filter { $0.value.origin?.memo == memo }.keys.min() ?? finalNonce
    let end = first + Self.window
    if finalNonce >= end { return true }
    let mined = try node.nonce(of: keys.hot)
    let cost = try Wei(max(0, end - mined)) * market().offer(gas: emptyGas()).cost
    guard try node.balance(of: keys.hot, in: settings.ether) >= cost else {
      throw CustodyError(
        "ruling out forgotten transactions costs up to \(settings.ether.text(cost)); send that to \(keys.hot), and run "
          + "this command again")
    }
    note(.failure, "fence", "waiting until the hot address's nonces below \(end) are final")
    try readWork()
    try publish(mined: mined, upTo: end)
    return false
  }

  private static func memo(of exchange: String) -> [UInt8] {
    Array(SHA256.of(exchange.utf8).prefix(8))
  }

  /// Returns whether the entry starts the fence of another cluster, which no fence of this one follows.
  func startsForeignFence(_ entry: ChainEntry) -> Bool {
    guard let other = entry.origin?.memo, !other.isEmpty, let nonce = hotNonce(entry),
      let own = castle.exchange.map(Self.memo), other != own
    else { return false }
    return !state.entries.values.contains { one in
      hotNonce(one).map { one.origin?.memo == ($0 > nonce ? own : other) && $0 != nonce } == true
    }
  }

  private func findUnread(_ deposits: [Receipt]) {
    let unread = deposits.filter { state.entries[$0.transaction] == nil }.map(\.key)
    guard let first = unread.min() else { return }
    note(
      .unreadable, "deposits", part: String(unread.count),
      "\(unread.count) deposit(s) in Castle, such as \(first), are not in the blocks from start-block to "
        + "\(state.position?.height ?? 0); wait for the endpoint, or lower start-block and move the journal away"
    )
  }

  private func readHistory() throws {
    let closed = try castle.allWithdrawals().filter { !$0.isOpen }
    known = try CastleHistory(
      deposits: Set(castle.allDeposits(withPending: false)),
      fees: Set(castle.allFees().map(\.transaction)),
      closedWithdrawals: Dictionary(closed.map { ($0.id, $0) }) { first, _ in first })
  }

  private func assign(_ hash: String, to id: String) throws {
    let entry = state.entries[hash.hasPrefix("0x") ? hash : "0x" + hash]
    guard let entry, let nonce = hotNonce(entry), let withdrawal = try castle.withdrawal(id),
      try state.payments[id]?.nonce == nonce
        || matches(of: withdrawal, among: unassigned()).contains(entry)
    else {
      throw CustodyError("the hot address has no unassigned transaction \(hash) that pays '\(id)'")
    }
    let payment = NoncePayment(
      order: withdrawal.order, asset: withdrawal.asset, nonce: nonce, since: entry.height)
    try record(EthereumRecord(payments: [payment]))
  }

  /// Settles all entries, and notes the open withdrawals that one of `strays` may have paid.
  private func settleAll(_ strays: [ChainEntry]) throws {
    findings = []
    try readWork()
    try settle(Array(state.entries.values))
    for withdrawal in try castle.allWithdrawals() where withdrawal.isOpen {
      for entry in try matches(of: withdrawal, among: strays) {
        note(
          .match, withdrawal.id, part: entry.id,
          "transaction \(entry.id) is not in the journal, and matches \(withdrawal.order.name); if it was made for "
            + "that withdrawal, pass --assign \(withdrawal.id)=\(entry.id)")
      }
    }
    try findLostReturns(
      among: strays.compactMap { entry in
        try entry.origin?.intent.map {
          let amount = try settings.asset(named: $0.asset).units($0.amount)
          return (entry.id, $0.asset, Transfer(address: $0.to.description, amount: amount))
        }
      })
  }

  /// Returns the hot address's outgoing payments that belong to no known withdrawal.
  private func unassigned() throws -> [ChainEntry] {
    var entries = hotEntries.filter {
      $0.value.origin?.isInternal == false && $0.value.delivered > 0
    }
    for payment in state.payments.values {
      if let entry = entries[payment.nonce], try isIntended(payment.order, payment.asset, by: entry)
      {
        entries[payment.nonce] = nil
      }
    }
    return entries.sorted { $0.key < $1.key }.map(\.value)
  }

  private func matches(of withdrawal: Withdrawal, among entries: [ChainEntry]) throws
    -> [ChainEntry]
  {
    guard withdrawal.output == nil, state.payments[withdrawal.id].map(mayBePaid) != true else {
      return []
    }
    return try entries.filter { try isIntended(withdrawal.order, withdrawal.asset, by: $0) }
  }
}
