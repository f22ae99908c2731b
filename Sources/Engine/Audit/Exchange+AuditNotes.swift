// Exchange+AuditNotes: completes the audit note of an accepted or proposed command.
//
// Customers' orders and routine events, such as login attempts and session use, are not audited.
// Invariant: details are `name=value` pairs in printable ASCII, without secrets or personal data.
// From `Behaviour.strictApprovals` on, the details end with any fields that the command's audit text omits.
// From `Behaviour.readableAudit` on, `old.NAME` follows for each field whose value the command replaces.
// Not here: each command's text (the +Commands files), its fields (CommandFields), numbering and
// hashing (AuditLog).

import Schema

extension Exchange {
  /// Returns the command's fields for its audit record, or `nil` below behaviour version 7. Call it
  /// before the command runs, because closing a withdrawal removes it from memory.
  func auditFields(of command: Command) -> CommandFields? {
    guard isAt(Behaviour.strictApprovals) else { return nil }
    let index = command.withdrawalID.flatMap { funds.withdrawals.index(of: $0) }
    var fields = CommandFields(
      command, assets: symbols.assets, symbols: symbols.infos,
      withdrawal: index.map { funds.withdrawals.all[$0] },
      reversal: command.reversalID.flatMap { funds.reversals.all[$0] },
      deposit: command.depositID.flatMap { funds.deposits[$0] })
    if case .settle(let settlement) = command.books, let item = funds.books.item(settlement.item) {
      fields.add(item, settledBy: settlement)
    }
    guard isAt(Behaviour.readableAudit), let old = try? restoring(command) else { return fields }
    let replaced = CommandFields.replaced(
      by: command, restoring: old, assets: symbols.assets, symbols: symbols.infos)
    for (name, value) in replaced { fields.add("old." + name, value) }
    return fields
  }

  /// Returns the audit note of an accepted command, or `nil` if the command is not recorded.
  func note(
    of command: Command, _ reply: Reply, subject: UserID, _ fields: CommandFields?
  ) -> AuditNote? {
    var found: AuditNote?
    if case .users(let command) = command {
      found = users.auditNote(of: command, reply, subject)
    } else if let (action, details) = auditText(command, reply) {
      found = AuditNote(subject: subject, action: action, details: truncated(details))
    }
    guard let fields, var complete = found else { return found }
    complete.details = truncated(fields.appended(to: complete.details))
    return complete
  }

  /// Returns the audit note of a command that waits for approval.
  func note(
    proposing command: Command, _ number: UInt64, subject: UserID, _ fields: CommandFields?
  ) -> AuditNote {
    let inner = note(of: command, .done, subject: subject, nil)
    let start = "proposal=\(number) action=\(inner?.action ?? "")"
    guard let fields else {
      let details = truncated("\(start) \(inner?.details ?? "")")
      return AuditNote(subject: subject, action: "proposal.make", details: details)
    }
    // A proposed user has no id yet, and the next id may go to a different user.
    return AuditNote(
      subject: users.table.index(of: subject) == nil ? .nobody : subject, action: "proposal.make",
      details: truncated(fields.appended(to: start)), sealed: inner?.sealed ?? [])
  }

  private func truncated(_ details: String) -> String {
    let isComplete = isAt(Behaviour.strictApprovals)
    return String(details.prefix(isComplete ? AuditNote.recordedDetailsMax : AuditNote.detailsMax))
  }
}

extension AuditNote {
  /// Returns ` note=...` to append to an audit record's details, or an empty string if `note` is empty.
  static func reason(_ note: String) -> String {
    note.isEmpty ? "" : " note=" + CommandFields.escaped(note)
  }
}

extension SharedState {
  /// Rejects an operator's note that is too long or contains control characters.
  func check(note: String) throws(Rejection) {
    let limit = CommandCodec.Limit.address
    let isValid =
      isAt(Behaviour.readableAudit)
      ? note.utf8.count <= limit && note.utf8.allSatisfy { $0 >= 0x20 && $0 != 0x7F }
      : Names.isPrintable(note, 0...limit)
    guard isValid else { throw .invalidDefinition }
  }

  /// Returns the subject of a review of the account's funds. The customer's own activity list omits these actions.
  func reviewSubject(_ account: AccountID?) -> UserID {
    guard isAt(Behaviour.readableAudit), let account, let index = customer(account),
      accounts.owner(index) >= 0
    else { return .nobody }
    return UserID(userIDs[UInt64(accounts.owner(index)) + 1])
  }
}

extension SymbolTable {
  func name(of asset: AssetID) -> String { self.asset(asset)?.name ?? "" }

  func name(of symbol: SymbolID) -> String { index(of: symbol).map { infos[Int($0)].name } ?? "" }

  /// Formats an amount as a decimal without trailing zeros.
  func decimal(_ units: Int64, _ asset: AssetID) -> String {
    CommandFields.decimal(units, scale: Int(self.asset(asset)?.scale ?? 0))
  }
}
