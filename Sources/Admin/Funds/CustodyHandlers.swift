// CustodyHandlers: routes for the custody connector's deposit addresses and deposits.
//
// Invariant: every call is safe to repeat.
// Not here: withdrawals (PaymentHandlers), holdings and network fees (WalletHandlers), connector
// credentials (PolicyHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for the custody connector.
struct CustodyHandlers: AdminHandlers {
  let context: AdminContext

  /// The maximum number of addresses per request.
  private static let addressesMax = 1_000

  // MARK: Addresses

  /// Returns the number of unassigned deposit addresses per network.
  func listAddressPool() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      let stock = model.unusedAddresses()
      return AdminResponse.list("stock", stock, at: model.appliedIndex) {
        $1.field("network", $0.network)
        $1.field("unused", $0.unused)
      }
    }
  }

  /// Adds up to 1,000 deposit addresses from `{network, addresses}`, skipping known ones, and
  /// returns the unassigned count as `stock`. An operator may add only as many as fit in one
  /// command, because each command consumes an authenticator code.
  func addAddresses() throws(AdminRequestError) -> Action {
    var maximum = Self.addressesMax
    if case .user(let login) = context.caller, login.session.scope == .operator {
      maximum = AddAddresses.countMax
    }
    let (network, addresses) = try context.readBody { fields throws(AdminFailure) in
      let (name, texts) = (try fields.networkName(), try Self.texts(&fields, maximum: maximum))
      // An address serves every asset on its chain.
      for network in context.catalog.networks where network.name == name {
        for address in texts { try network.requireFormat(address) }
      }
      return (name, texts)
    }
    return add(addresses[...], to: network)
  }

  /// Retires the unused addresses `{network, addresses}`, or all of them with `{network, all: true}`, so that they
  /// are never assigned. Returns `{network, stock}`.
  func retireAddresses() throws(AdminRequestError) -> Action {
    let stock = try context.readBody { fields throws(AdminFailure) in
      let isAll = try fields.optionalFlag("all") ?? false
      return AddAddresses(
        network: try fields.networkName(),
        addresses: isAll ? [] : try Self.texts(&fields, maximum: AddAddresses.countMax))
    }
    return context.write(.funds(.custody(.retireAddresses(stock)))) { reply, w in
      w.field("network", stock.network)
      if case .stock(let unused) = reply { w.field("stock", unused) }
    }
  }

  /// Lists deposit addresses as `{network, address, state, accountId}`: `?network=&state=&after=&limit=`.
  func listAddresses() throws(AdminRequestError) -> Action {
    let query = try PageQuery(context)
    let state = try context.queryChoice("state", of: DepositAddress.states)
    return query.scan("addresses") { model, after, limit in
      try model.addressPage(after: after, limit: limit) {
        query.includes($0.network) && (state == nil || $0.state == state)
      }
    } write: { address, _, w in
      w.field("network", address.network)
      w.field("address", address.address)
      w.field("state", address.state)
      w.key("accountId")
      if address.state == "assigned" { w.int(address.account.value) } else { w.null() }
    }
  }

  private static func texts(
    _ fields: inout AdminFields, maximum: Int
  ) throws(AdminFailure) -> [String] {
    let texts = (try fields.optionalElements("addresses") ?? []).map {
      PlainText.trimmed($0.text ?? "")
    }
    guard (1...maximum).contains(texts.count),
      texts.allSatisfy({ isPrintable($0, 1...CommandCodec.Limit.address) })
    else {
      throw fields.invalid(
        "addresses", "must contain 1 to \(maximum) addresses of up to 128 characters")
    }
    return texts
  }

  /// Submits the addresses in batches, one command at a time.
  private func add(_ addresses: ArraySlice<String>, to network: String) -> Action {
    let count = AddAddresses.countMax
    let command = AddAddresses(network: network, addresses: Array(addresses.prefix(count)))
    return context.submit(.funds(.addAddresses(command))) { reply, index in
      let rest = addresses.dropFirst(count)
      guard rest.isEmpty else { return add(rest, to: network) }
      guard case .stock(let unused) = reply else { return .respond(AdminResponse.unreadable) }
      return .respond(
        AdminResponse.at(
          index,
          .json {
            $0.object {
              $0.field("network", network)
              $0.field("stock", unused)
            }
          }))
    }
  }

  // MARK: Deposits

  /// Records a deposit from `{network, txId, output?, address, tag?, asset, amount,
  /// confirmations}`. `gone: true` replaces `confirmations` if the chain dropped the transaction.
  /// Returns `{id, state, accountId, confirmations, needed}`.
  func reportDeposit() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let report = try context.readBody(depositReport)
    guard report.isGone else { return submit(report) }
    // An assigned deposit that is dropped must not return to the queue as confirmed.
    return note(report, ifKnown: true) { _ in submit(report) }
  }

  func depositReport(_ fields: inout AdminFields) throws(AdminFailure) -> ReportDeposit {
    let asset = try context.asset(in: &fields)
    let isGone = try fields.optionalFlag("gone") ?? false
    let range = 0...Int64(UInt32.max)
    let confirmations = try fields.optionalInteger("confirmations", in: range)
    guard isGone || confirmations != nil else { throw fields.missing("confirmations") }
    let network = try fields.networkName()
    let id = try fields.word("txId", 1...CommandCodec.Limit.address)
    let terms = context.catalog.network(asset.id, network)
    return ReportDeposit(
      network: network,
      transaction: terms?.normalised(transaction: id) ?? id,
      output: try fields.output() ?? 0,
      address: try fields.word("address", 1...CommandCodec.Limit.address),
      tag: try fields.word("tag", 0...CommandCodec.Limit.address),
      asset: asset.id, amount: try fields.amount(in: context.catalog.unit(of: asset)),
      confirmations: UInt32(confirmations ?? 0), isGone: isGone)
  }

  private func submit(_ report: ReportDeposit) -> Action {
    context.submit(
      .funds(.reportDeposit(report)),
      rejected: { noteVanished(report, $0) ?? noteUntagged(report, $0) },
      then: { reply, index in
        guard case .deposit(let deposit) = reply else {
          // The engine recorded a reversal.
          let conflict = AdminResponse.rejected(.depositCredited)
          return .respond(AdminResponse.at(index, conflict))
        }
        return .respond(
          AdminResponse.at(
            index,
            .json {
              $0.object {
                $0.field("id", deposit.id)
                $0.field("state", deposit.state.text)
                $0.field("accountId", deposit.account.value)
                $0.field("confirmations", deposit.confirmations)
                $0.field("needed", deposit.needed)
              }
            }))
      })
  }

  /// Writes an audit record for a report that contradicts a credited deposit, if the engine could record no reversal.
  private func noteVanished(_ report: ReportDeposit, _ rejection: Rejection) -> Action? {
    guard rejection == .depositCredited else { return nil }
    let note = AuditNote(
      subject: .nobody, action: "deposit.vanished",
      details: "network=\(report.network) transaction=\(report.transaction)")
    return context.submit(.users(.note(note))) { _, _ in
      .respond(AdminResponse.rejected(rejection))
    }
  }

  /// Lists a deposit without a valid tag as unassigned. The connector gets the rejection only once it is recorded.
  private func noteUntagged(_ report: ReportDeposit, _ rejection: Rejection) -> Action? {
    guard rejection == .addressUnknown else { return nil }
    let rejected = AdminResponse.rejected(rejection)
    return note(report) { index in
      .respond(index.map { AdminResponse.at($0, rejected) } ?? rejected)
    }
  }

  /// Records a report for a shared address, if it is news. Continues with the index of that write, if there was one.
  ///
  /// - Parameter ifKnown: whether only a deposit with an earlier record gets one.
  private func note(
    _ report: ReportDeposit, ifKnown: Bool = false, then: @escaping @Sendable (UInt64?) -> Action
  ) -> Action {
    .withState { model in
      guard let item = try UntaggedDeposit.item(of: report, model) else { return then(nil) }
      return UntaggedDeposit.scan(ids: [item.id]).run { records, model in
        let (known, hasItems) = (
          UntaggedDeposit.latest(records).first, model.catalog.behaviour >= Behaviour.books
        )
        guard
          try !ifKnown || known != nil || model.unassignedItem(item.id) != nil
            || model.deposit(item.id) != nil
        else {
          return then(nil)
        }
        var commands: [Command] = []
        if !hasItems || report.isGone || known != nil,
          let note = UntaggedDeposit.note(
            of: item, isGone: report.isGone, known: known, model.catalog)
        {
          commands.append(.users(.note(note)))
        }
        if hasItems, known?.isDismissed != true {
          commands.append(.books(.report(item, isGone: report.isGone)))
        }
        return submit(commands[...], then: then)
      }
    }
  }

  private func submit(
    _ commands: ArraySlice<Command>, after index: UInt64? = nil,
    then: @escaping @Sendable (UInt64?) -> Action
  ) -> Action {
    guard let command = commands.first else { return then(index) }
    return context.submit(command) { _, index in
      submit(commands.dropFirst(), after: index, then: then)
    }
  }

  /// Lists on-chain deposits in any state, in id order: `?network=&state=&after=&limit=`.
  func listDeposits() throws(AdminRequestError) -> Action {
    let query = try PageQuery(context)
    let state = try context.queryChoice("state", of: DepositState.allCases.map(\.text))
    return query.scan("deposits") { model, after, limit in
      try model.depositPage(
        onlyPending: state == DepositState.pending.text, after: after, limit: limit
      ) {
        query.includes($0.network) && (state == nil || $0.state.text == state)
      }
    } write: {
      FundsHandlers.write($0, $1, at: context.time, to: &$2)
    }
  }
}

extension DepositState {
  /// The state's name in the admin API.
  var text: String { "\(self)" }
}

extension DepositAddress {
  static let states = ["unused", "assigned", "shared", "retired"]

  /// The address's state in the admin API.
  fileprivate var state: String {
    switch account {
    case .operator: "unused"
    case .custody: "shared"
    case .retired: "retired"
    default: "assigned"
    }
  }
}
