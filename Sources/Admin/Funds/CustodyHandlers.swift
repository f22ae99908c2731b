// CustodyHandlers: routes for the custody connector: payments, addresses, deposits, and the
// wallet holdings for reserve reconciliation.
//
// Invariants: every call is safe to repeat; a payment is returned exactly as it must be signed and,
// once claimed, only to the connector that claimed it.
// Not here: operator review (FundsHandlers), connector credentials (PolicyHandlers).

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

  // MARK: Payments

  /// Lists the withdrawals available to claim (`approved`), then the caller's unconfirmed claims
  /// (`sending`, `sent`). Each state is listed oldest first.
  func listPayments() throws(AdminRequestError) -> Action {
    let connector = self.connector
    return .read(linearizable: true) { model in
      do {
        let free = try model.openWithdrawals(.approved)
        let claimed = try model.claimedWithdrawals().filter { $0.connector == connector }
        return AdminResponse.list("withdrawals", free + claimed, at: model.appliedIndex) {
          Self.write(payment: $0, model.catalog, to: &$1)
        }
      } catch {
        return AdminResponse.unreadable
      }
    }
  }

  /// The identity under which this caller's claims are recorded.
  private var connector: PersonID {
    switch context.caller {
    case .token: .nobody
    case .person(let login): login.person.id
    }
  }

  /// Claims the withdrawal `{id}`. Returns the payment as `listPayments` does, plus `repeated`.
  func claim() throws(AdminRequestError) -> Action {
    let id = try context.readBody { fields throws(AdminFailure) in try fields.movementID() }
    return context.submit(.money(.claim(id: id))) { reply, _ in
      guard case .withdrawal(let result) = reply else { return .respond(AdminResponse.unreadable) }
      return .readState(
        then: { model in
          guard let payment = try? model.withdrawal(id) else {
            return .respond(AdminResponse.unreadable)
          }
          return .respond(
            AdminResponse.at(
              model.appliedIndex,
              .json { w in
                w.object { w in
                  Self.write(payment: payment, model.catalog, to: &w)
                  w.field("repeated", result.isRepeated)
                }
              }))
        },
        failure: AdminResponse.error(
          AdminFailure(503, "the withdrawal was claimed but could not be read; repeat the claim")))
    }
  }

  private static func write(
    payment: Withdrawal, _ catalog: Catalog, to w: inout JSONWriter
  ) {
    let asset = catalog.asset(payment.asset)
    w.field("id", payment.id)
    w.field("state", payment.state.text)
    w.field("asset", asset?.name ?? "")
    w.field("network", payment.network)
    w.field("address", payment.address)
    w.field("tag", payment.tag)
    w.field("send", decimal: payment.amount, scale: asset.map { Int($0.scale) } ?? 0)
    w.field("txId", payment.transaction)
  }

  // MARK: Addresses

  /// Returns the number of unassigned deposit addresses per network.
  func listAddressPool() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      guard let stock = try? model.unusedAddresses() else { return AdminResponse.unreadable }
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
    if case .person(let login) = context.caller, login.session.scope == .operator {
      maximum = AddAddresses.countMax
    }
    let (network, addresses) = try context.readBody { fields throws(AdminFailure) in
      (try fields.networkName(), try Self.texts(&fields, maximum: maximum))
    }
    return add(addresses[...], to: network)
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
    return context.submit(.money(.addAddresses(command))) { reply, index in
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
    let report = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      let isGone = try fields.optionalFlag("gone") ?? false
      let range = 0...Int64(UInt32.max)
      let confirmations = try fields.optionalInteger("confirmations", in: range)
      guard isGone || confirmations != nil else { throw fields.missing("confirmations") }
      return ReportDeposit(
        network: try fields.networkName(),
        transaction: try Self.word("txId", &fields, 1...CommandCodec.Limit.address),
        output: UInt32(try fields.optionalInteger("output", in: range) ?? 0),
        address: try Self.word("address", &fields, 1...CommandCodec.Limit.address),
        tag: try Self.word("tag", &fields, 0...CommandCodec.Limit.address),
        asset: asset.id, amount: try fields.amount(of: asset),
        confirmations: UInt32(confirmations ?? 0), isGone: isGone)
    }
    return context.submit(
      .money(.reportDeposit(report)), rejected: { noteVanished(report, $0) },
      then: { reply, index in
        guard case .deposit(let deposit) = reply else {
          // The engine recorded a reversal.
          let conflict = AdminResponse.error(AdminResponse.failure(of: .depositCredited))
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

  /// Writes an audit record for a report that contradicts a credited deposit. This is needed below
  /// `Behaviour.custodyChecks`, where the engine records no reversal.
  private func noteVanished(_ report: ReportDeposit, _ rejection: Rejection) -> Action? {
    guard rejection == .depositCredited else { return nil }
    let note = AuditNote(
      subject: .nobody, action: "deposit.vanished",
      details: "network=\(report.network) transaction=\(report.transaction)")
    return context.submit(.people(.note(note))) { _, _ in
      .respond(AdminResponse.error(AdminResponse.failure(of: rejection)))
    }
  }

  /// Reads a printable ASCII field without spaces. The field is optional if `count` includes 0.
  private static func word(
    _ name: String, _ fields: inout AdminFields, _ count: ClosedRange<Int>
  ) throws(AdminFailure) -> String {
    let text = PlainText.trimmed(
      count.contains(0) ? try fields.optionalText(name) ?? "" : try fields.text(name))
    guard isPrintable(text, count) else {
      throw fields.invalid(
        name,
        "must be \(count.lowerBound) to \(count.upperBound) printable ASCII characters without spaces"
      )
    }
    return text
  }

  // MARK: Holdings

  /// Compares the wallets' holdings with the amounts owed, and returns
  /// `{"holdings": [{asset, held, owed, fees, inFlight, missing, short, reported, toldAt}]}`.
  /// Without a wallet report, `held` and `toldAt` are 0.
  func listHoldings() throws(AdminRequestError) -> Action {
    .read(linearizable: true) { model in
      guard let reserves = try? model.reserves() else { return AdminResponse.unreadable }
      return AdminResponse.list("holdings", reserves, at: model.appliedIndex) { reserve, w in
        let asset = model.catalog.asset(reserve.asset)
        let scale = asset.map { Int($0.scale) } ?? 0
        w.field("asset", asset?.name ?? "")
        w.field("held", decimal: reserve.holding?.amount ?? 0, scale: scale)
        w.field("owed", decimal: reserve.owed, scale: scale)
        w.field("fees", decimal: reserve.fees, scale: scale)
        w.field("inFlight", decimal: reserve.inFlight, scale: scale)
        w.field("missing", decimal: reserve.missing, scale: scale)
        w.field("short", reserve.missing > 0)
        w.field("reported", reserve.holding != nil)
        w.field("toldAt", reserve.holding?.reportedAt ?? 0)
      }
    }
  }

  /// Records the wallets' current balance of an asset from `{asset, amount}`.
  func reportHolding() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let (asset, amount) = try context.readBody { fields throws(AdminFailure) in
      let asset = try context.asset(in: &fields)
      let amount = try fields.amount("amount", scale: Int(asset.scale))
      guard amount >= 0 else { throw fields.invalid("amount", "must not be negative") }
      return (asset, amount)
    }
    return context.write(.money(.reportHolding(asset: asset.id, amount: amount))) { _, w in
      w.field("asset", asset.name)
      w.field("amount", decimal: amount, scale: Int(asset.scale))
    }
  }
}

extension DepositState {
  /// The state's name in the admin API.
  var text: String { "\(self)" }
}
