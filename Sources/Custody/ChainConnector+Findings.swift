// ChainConnector+Findings: collects findings, shows them in Castle, and takes over the operators' dismissals.
//
// Invariant: a finding lasts until its cause is gone or an operator dismisses it. Most are found again in every round.
// Those whose cause leaves the connector's view after some blocks are kept in the journal.

import Wire

extension ChainConnector {
  /// Castle stores no more for one network.
  private static var publishedMax: Int { 1_000 }

  /// The findings that no operator has dismissed. Those that cannot be dismissed come first.
  var openFindings: [Finding] {
    var ids: Set<String> = []
    let all = findings + journal.state.findings.values.sorted { $0.id < $1.id }
    return (all.filter { !$0.isDismissible } + all.filter { $0.isDismissible && !isAccepted($0) })
      .filter { ids.insert($0.id).inserted }
  }

  /// The open findings, and those that allow a refund although they are dismissed.
  private var publishedFindings: [Finding] {
    openFindings
      + findings.filter { Finding.allowsRefund(id: $0.id) && $0.isDismissible && isAccepted($0) }
  }

  func isAccepted(_ finding: Finding) -> Bool {
    journal.state.isAccepted(finding.kind, finding.subject, finding.part)
  }

  /// Adds a finding to the current round.
  func note(_ kind: Finding.Kind, _ subject: String, part: String = "", _ text: String) {
    // A payment can fail in many ways, and dismissing one of them must not hide the others.
    var part = part
    if kind == .payment {
      part =
        text.hasSuffix(Finding.refundRemedy)
        ? Finding.refundable : Hex.encode(CRC32C.of(Array(text.utf8)))
    }
    findings.append(Finding(kind: kind, subject: subject, part: part, text: text))
  }

  /// Adds a finding to the journal.
  func keep(_ kind: Finding.Kind, _ subject: String, part: String = "", _ text: String) throws {
    let finding = Finding(kind: kind, subject: subject, part: part, text: text)
    if journal.state.findings[finding.id] != finding, !isAccepted(finding) {
      try journal.append(.found(finding))
    }
  }

  /// Removes a finding from the journal, if it is there.
  func resolve(_ kind: Finding.Kind, _ subject: String, part: String = "") throws {
    let id = Finding.id(kind, subject, part)
    if journal.state.findings[id] != nil { try journal.append(.resolved(id)) }
  }

  /// Runs `work`. An error that concerns only this work becomes a finding.
  /// - Returns: whether the work succeeded.
  @discardableResult
  func attempt(
    _ name: String, _ kind: Finding.Kind = .failure, subject: String? = nil,
    _ work: () throws -> Void
  )
    throws -> Bool
  {
    do {
      try work()
      return true
    } catch let error as CustodyError where !error.endsRound {
      note(kind, subject ?? name, "\(name): \(error)")
      return false
    }
  }

  @discardableResult
  func attempt(_ order: PaymentOrder, _ work: () throws -> Void) throws -> Bool {
    try attempt(order.name, .payment, subject: order.id, work)
  }

  /// Adds the operators' dismissals to the journal, and returns Castle's findings by id.
  @discardableResult
  func takeDismissals() throws -> [String: StoredFinding] {
    let stored = try castle.findings()
    for finding in stored where finding.isDismissed && !journal.state.accepted.contains(finding.id)
    {
      try journal.append(.accepted(finding.id))
      Log.info("an operator dismissed \(finding.id)")
    }
    return Dictionary(stored.map { ($0.id, $0) }) { first, _ in first }
  }

  /// Updates only the findings in Castle that allow a refund, which operators make while the connector is stopped.
  func publishRefunds() throws {
    let open = publishedFindings.filter { Finding.allowsRefund(id: $0.id) }
    for old in try castle.findings().map(\.id)
    where Finding.allowsRefund(id: old) && !open.contains(where: { $0.id == old }) {
      try castle.removeFinding(old)
    }
    for finding in open { try castle.report(finding) }
  }

  /// Makes Castle's list of the network's findings equal to `publishedFindings`.
  func publishFindings() throws {
    // A restored journal must learn again that a withdrawal may have been refunded.
    let stored = try takeDismissals()
    let refunds = [Finding.Kind.unpaid, .neverPaid].map { Finding.id($0, "") + ":" }
    let kept = stored.values.filter { $0.isDismissed && refunds.contains(where: $0.id.hasPrefix) }
    let open = publishedFindings.prefix(max(0, Self.publishedMax - kept.count))
    for id in Set(stored.keys).subtracting(open.map(\.id) + kept.map(\.id)) {
      try castle.removeFinding(id)
    }
    for finding in open where stored[finding.id]?.text != StoredFinding.text(of: finding) {
      try castle.report(finding)
    }
  }
}
