// BankRequests: the steps that the routes for banks share: naming a bank account, reading a long list, and running a
// job.
//
// Not here: the routes (StatementHandlers, PayoutHandlers, BankAccountHandlers).

import Banking
import Gateway
import Market
import Schema
import Support
import Wire

extension Action {
  /// Reads a list in steps, so that other queries run in between, and continues with all of it.
  static func gather<Element: Sendable, Cursor: Sendable>(
    from cursor: Cursor? = nil, after chunks: [[Element]] = [],
    _ read: @escaping @Sendable (ReadModel, Cursor?) throws -> ListPage<Element, Cursor>,
    then: @escaping @Sendable ([Element], ReadModel) throws -> Action
  ) -> Action {
    .withState(failure: AdminResponse.notRead) { model in
      let page = try read(model, cursor)
      guard let next = page.next else {
        return try then(Array((chunks + [page.items]).joined()), model)
      }
      return gather(from: next, after: chunks + [page.items], read, then: then)
    }
  }

  /// Continues on the thread for statements and batches.
  static func bankWork(_ work: @escaping @Sendable () throws -> Action) -> Action {
    let busy = AdminFailure(
      503, "not executed: this node is busy with other bank files; retry later")
    return .offload(
      .bank,
      then: {
        do { return try work() } catch let failure as AdminFailure { return .fail(failure) } catch {
          return .fail(AdminFailure(400, "\(error)", code: "statement"))
        }
      }, failure: AdminResponse.error(busy))
  }

  static func fail(_ failure: AdminFailure) -> Action { .respond(AdminResponse.error(failure)) }
}

extension ReadModel {
  /// Returns a page of a bank account's open withdrawals in these states, oldest first.
  func payouts(of bank: BankName, in states: [WithdrawalState], after cursor: String?) throws
    -> ListPage<Withdrawal, String>
  {
    try payments(in: states, after: cursor.flatMap { Hex.decode($0.utf8) }, limit: 1_000) {
      $0.asset == bank.asset && $0.network == bank.network
    }
  }
}

extension Catalog {
  func statementAccount(_ network: Network) -> StatementAccount {
    let (name, scale) = terms(of: network.asset)
    return StatementAccount(iban: network.sharedAddress, currency: name, scale: scale)
  }

  /// Returns whether the account is a customer's, and not one of the exchange.
  func isCustomer(_ account: AccountID) -> Bool { directory.account(account) != nil }
}

extension JSONWriter {
  /// Writes `asset` and `network`.
  mutating func fields(_ bank: BankName, _ catalog: Catalog) {
    field("asset", catalog.terms(of: bank.asset).name)
    field("network", bank.network)
  }
}

extension AdminContext {
  /// The time for which a request waits for its job, in microseconds.
  private static let jobTimeout: Int64 = 50_000_000

  /// Returns the bank network with these names. Those that leave no choice can be omitted.
  func bank(asset: String?, network: String?) throws(AdminFailure) -> Network {
    let banks = catalog.networks.filter(\.isBank)
    let found = banks.filter { bank in
      asset.map { PastedText.name($0) == catalog.terms(of: bank.asset).name.uppercased() } ?? true
        && network.map { PastedText.name($0) == bank.name } ?? true
    }
    if found.count == 1 { return found[0] }
    let names = banks.prefix(20).map { "\(catalog.terms(of: $0.asset).name) on \($0.name)" }
    guard !names.isEmpty else {
      throw AdminFailure(404, "no network is a bank; set one up with addressFormat=iban")
    }
    throw AdminFailure(
      found.isEmpty ? 404 : 400,
      "asset and network must name one of \(names.joined(separator: ", "))")
  }

  /// Returns the bank network that `?asset=&network=` names.
  func queryBank() throws(AdminRequestError) -> Network {
    try requireFreshCatalog()
    do { return try bank(asset: queryText("asset"), network: queryText("network")) } catch {
      throw .failure(error)
    }
  }

  func requireBooks() throws(AdminRequestError) {
    try requireFreshCatalog()
    guard catalog.behaviour >= Behaviour.books else { throw .failure(Self.behaviourTooOld) }
  }

  /// Whether a command that needs a second factor can succeed.
  var hasFactor: Bool {
    guard case .user = caller else { return true }
    return request.browser?.code?.isEmpty == false || passkeyRequest().isSigned
  }

  /// Stages a job, submits the command that starts it, and continues when the job has ended.
  func run(
    _ parts: ArraySlice<JobPart>, of bank: BankName, with command: Command,
    proposed: @escaping ProposalFields = { _, _ in },
    then: @escaping @Sendable (ReadModel) throws -> Action
  ) -> Action {
    let now = later()
    guard let part = parts.first, hasFactor else {
      return now.submit(
        command, then: { _, _ in self.awaitJob(bank, then: then) }, proposed: proposed)
    }
    // The second factor is for the last command, and a part can be repeated.
    guard let request = now.request(.books(.stage(part))) else { return Self.tooLong }
    return .submit(request) { outcome in
      switch outcome {
      case .reply(.stock, _, _):
        self.run(parts.dropFirst(), of: bank, with: command, proposed: proposed, then: then)
      case .unknown: .fail(AdminFailure(503, "not executed: the leader has changed; retry"))
      default: .respond(self.response(outcome, { _, _ in }, { _, _ in }))
      }
    }
  }

  private func awaitJob(_ bank: BankName, then: @escaping @Sendable (ReadModel) throws -> Action)
    -> Action
  {
    let running = AdminFailure(
      504, "the work has started, and will finish by itself; see 'exctl bank status'")
    return .withState(failure: AdminResponse.error(running)) { model in
      guard model.bankJob(bank)?.isRunning == true else { return try then(model) }
      return self.later().time - self.time < Self.jobTimeout
        ? self.awaitJob(bank, then: then) : .fail(running)
    }
  }
}
