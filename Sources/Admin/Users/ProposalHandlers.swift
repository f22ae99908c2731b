// ProposalHandlers: two-person approval (maker-checker, or the four-eyes principle). Lists pending
// proposals, and approves or rejects them.
//
// Invariant: a proposal is rendered from its stored command, so the approver sees exactly what will
// run.
// Not here: which commands need approval (Schema's Privilege), running them (Engine).

import Banking
import Gateway
import Market
import Schema
import Support

/// The routes for two-person approval.
struct ProposalHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the pending proposals as
  /// `{"proposals": [{number, person, action, details, command, fields, previous, agreed, ends}]}`, oldest
  /// first. `fields` holds `{name, value}`, and `current` where the command replaces a different
  /// value. `previous` has these values by name, and also those of fields that the command removes.
  /// `details` holds the same fields on one line, and `named` has names instead of ids.
  func listProposals() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      do {
        let found = try model.proposals().filter { $0.end > context.time }.map {
          (
            $0, try model.record($0.number)?.note, try fields(of: $0.command, model),
            try Self.replaced(by: $0.command, model)
          )
        }
        var names = CustomerNames(model, context.authenticator)
        return AdminResponse.list("proposals", found, at: model.appliedIndex) { item, w in
          Self.write(item.0, item.1, item.2, previous: item.3, to: &w)
          w.field("named", names.named(item.2.appended(to: "")))
        }
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  func approve(_ number: String) throws(AdminRequestError) -> Action {
    try decide(number, agrees: true)
  }

  func reject(_ number: String) throws(AdminRequestError) -> Action {
    try decide(number, agrees: false)
  }

  /// Records the decision on a proposal and returns `{number}`.
  private func decide(_ text: String, agrees: Bool) throws(AdminRequestError) -> Action {
    guard let number = UInt64(text) else {
      throw .failure(
        AdminFailure(404, "no such proposal: \(text.prefix(20)); expected a proposal number"))
    }
    @Sendable func write() -> Action {
      context.write(.users(.decide(Decide(proposal: number, agrees: agrees)))) { _, w in
        w.field("number", number)
      }
    }
    guard agrees else { return write() }
    // A deposit may have been dropped or dismissed since it was proposed.
    return .withState { model in
      let proposal = try model.proposals().first { $0.number == number }
      if case .importStatement = proposal?.command.books {
        let problem =
          "a statement is approved with your own download of it: on the Reviews page, or with 'exctl bank import FILE "
          + "--approve \(number)'"
        return .fail(AdminFailure(409, problem, code: "statement"))
      }
      guard case .funds(.bookTransfer(let transfer)) = proposal?.command else { return write() }
      return UntaggedDeposit.check(
        transfer, since: try model.record(number)?.stamp ?? 0, then: write)
    }
  }

  // MARK: Rendering

  /// Returns the command's fields, plus the names and personal data that the audit log omits.
  private func fields(of command: Command, _ model: ReadModel) throws -> CommandFields {
    let catalog = model.catalog
    var fields = CommandFields(
      command, assets: catalog.assets, symbols: catalog.symbols,
      withdrawal: try command.withdrawalID.flatMap { try model.withdrawal($0) },
      reversal: try command.reversalID.flatMap { try model.reversal($0) },
      deposit: try command.depositID.flatMap { try model.deposit($0) })
    if case .settle(let settlement) = command.books,
      let item = model.unassignedItem(settlement.item)
    {
      fields.add(item, settledBy: settlement)
      if (try? context.require(anyOf: [.decide])) != nil {
        let details = ItemDetails(bytes: context.secrets.open(item.details))
        fields.add(optional: "party", PlainText.trimmed("\(details.name) \(details.iban)"))
        fields.add(optional: "text", details.text)
      }
    }
    for (name, value) in fields.all {
      guard let id = UInt64(value) else { continue }
      if ["account", "to", "parent", "payer"].contains(name) {
        fields.add(name + "Name", catalog.accountName(AccountID(id)))
      } else if name == "person", let authenticator = context.authenticator,
        let user = catalog.directory.user(UserID(id))
      {
        fields.add("login", try UserHandlers.displayName(of: user, model, authenticator))
      }
    }
    switch command {
    case .createKey(let create):
      let ranges = create.terms.addresses.map(\.description).joined(separator: ",")
      fields.add("addresses", ranges.isEmpty ? "any" : ranges)
      fields.add("label", create.terms.label)
    // Show these settings also when the proposal switches them off.
    case .funds(.setNetwork(let network)):
      let old = catalog.network(network.asset, network.name)
      if old?.hasCustodyTerms == true { fields.add(custodyTermsOf: network) }
      if old?.hasExactStep == true { fields.add("exactStep", String(network.hasExactStep)) }
    case .users(.setPolicy(let policy)) where catalog.directory.policy.identityChecks != .off:
      fields.add(policy.identityChecks)
    case .users(.addUser(let add)): fields.add("login", login(of: add))
    case .users(.addService(let add)): fields.add("login", login(of: add.user))
    case .users(.setUser(let set)) where set.change == .state(.active):
      try addLocks(of: set.user, to: &fields, model)
    case .users(.recover(let recover)):
      let cipher = try context.vault.flatMap {
        PersonalDataCipher(try model.secrets(of: recover.user), $0)
      }
      fields.add("newLogin", masked(cipher?.profile(recover.profile).login ?? ""))
      try addLocks(of: recover.user, to: &fields, model)
    case .funds(.custody(.reviewDeposit(let review))):
      guard let other = try model.deposit(review.id)?.similarDeposit.flatMap(model.deposit) else {
        break
      }
      let amount = catalog.text(other.amount, of: other.asset)
      fields.add(
        "similarTo", "\(other.transaction), \(amount) for \(catalog.accountName(other.account))")
    case .funds(.correct(let correction)):
      if case .deposit(let id) = CorrectedRecord(correction.original),
        let deposit = try model.deposit(id)
      {
        fields.add("transaction", deposit.transaction)
      }
      fields.add(
        "leftToCorrect",
        catalog.text(try model.amountLeft(for: correction), of: correction.asset))
    default: break
    }
    return fields
  }

  private func addLocks(of id: UserID, to fields: inout CommandFields, _ model: ReadModel) throws {
    guard let user = model.catalog.directory.user(id), user.state == .locked else { return }
    var names = CustomerNames(model, context.authenticator)
    let causes = try LockCause.all(of: user, scanMax: 200, model).map { $0.text(&names) }
    fields.add("lockedBy", causes.isEmpty ? "see the audit log" : causes.joined(separator: "; "))
  }

  /// Returns the login name of a proposed user. A customer's is masked unless the caller can
  /// approve.
  private func login(of add: AddUser) -> String {
    let name =
      context.authenticator.flatMap { PersonalDataCipher(add.secrets, $0.vault) }?.profile(
        add.profile
      ).login ?? ""
    return add.roles.isEmpty ? masked(name) : name
  }

  private func masked(_ name: String) -> String {
    (try? context.require(anyOf: [.decide])) == nil ? UserHandlers.masked(name) : name
  }

  private static func replaced(by command: Command, _ model: ReadModel) throws -> [(
    name: String, value: String
  )] {
    guard let old = try model.restoring(command) else { return [] }
    return CommandFields.replaced(
      by: command, restoring: old, assets: model.catalog.assets, symbols: model.catalog.symbols)
  }

  private static func write(
    _ proposal: Proposal, _ note: AuditNote?, _ fields: CommandFields,
    previous: [(name: String, value: String)],
    to w: inout JSONWriter
  ) {
    // The audit record starts with `proposal=N action=NAME`.
    let start = (note?.details ?? "").split(separator: " ").prefix(2)
    w.field("number", proposal.number)
    w.field("person", proposal.user.value)
    w.field("action", note?.action ?? "")
    w.field("details", fields.appended(to: start.joined(separator: " ")))
    w.field("command", String(start.last?.dropFirst("action=".count) ?? ""))
    w.key("fields")
    w.array { w in
      for (name, value) in fields.all {
        let old = previous.first { $0.name == name }?.value
        w.object { w in
          w.field("name", name)
          w.field("value", value)
          if let old { w.field("current", old) }
        }
      }
    }
    w.key("previous")
    w.object { w in
      for (name, value) in previous {
        w.key(dynamic: name)
        w.string(value)
      }
    }
    w.key("agreed")
    w.array { w in for user in proposal.agreed { w.int(user.value) } }
    w.field("ends", proposal.end)
  }
}
