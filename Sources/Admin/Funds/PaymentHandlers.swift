// PaymentHandlers: routes with which a connector pays withdrawals: the work list, claims, and the
// reports of a transaction.
//
// Invariants: every call is safe to repeat, also after the withdrawal has closed; a payment is
// returned exactly as it must be signed and, once claimed, only to the connector that claimed it.
// Not here: operator review (FundsHandlers), deposits and addresses (CustodyHandlers).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for paying withdrawals.
struct PaymentHandlers: AdminHandlers {
  let context: AdminContext

  /// Lists the withdrawals available to claim (`approved`) and the caller's unconfirmed claims (`sending`, `sent`):
  /// `?network=&after=&limit=`, oldest first. Without parameters, lists up to 1,000 approved ones and then all claims.
  /// Only a reconciling connector sees those that a restore holds.
  func listPayments() throws(AdminRequestError) -> Action {
    let query = try PageQuery(context)
    let (connector, isConnector) = (context.connector, context.isConnector)
    return .step { model in
      let bindings = isConnector ? model.connectorBindings() : []
      let catalog = model.catalog
      let reconciled = try catalog.restoreSteps.heldWithdrawals.filter {
        try model.lease($0)?.isReconciling(by: connector, at: context.time) == true
      }
      let isWanted = { @Sendable (payment: PaymentClass) -> Bool in
        guard query.includes(payment.network), !payment.isPaidByHand,
          !catalog.holdsWithdrawals(on: payment.network) || reconciled.contains(payment.network)
        else { return false }
        return payment.state == .approved
          ? bindings.allow(connector, on: payment.network) : payment.connector == connector
      }
      let page = try model.payments(
        in: query.isEmpty ? [.approved] : [.approved, .sending, .sent], after: query.after,
        limit: query.limit, where: isWanted)
      // A reconciling connector must see the withdrawals that it has paid under earlier terms.
      let payable = page.items.filter {
        $0.state != .approved || reconciled.contains($0.network)
          || catalog.acceptsDestination(of: $0)
      }
      let claims = (query.isEmpty ? [WithdrawalState.sending, .sent] : []).flatMap {
        model.paymentIDs(in: $0, where: isWanted)
      }
      return try SteppedList<Withdrawal, Int>(name: "withdrawals") {
        [first = payable] model, start, limit in
        let ids = claims.dropFirst(start ?? 0).prefix(limit)
        // A claim may have ended since the first step.
        let found = try ids.compactMap(model.withdrawal).filter {
          ($0.state == .sending || $0.state == .sent) && isWanted(PaymentClass($0))
        }
        return ListPage(
          items: start == nil ? first + found : found,
          next: ids.endIndex < claims.count ? ids.endIndex : nil)
      } write: {
        write(payment: $0, $1, to: &$2)
      } rest: { [next = page.next] in
        $1.field("next", optional: next)
      }.start(model)
    }
  }

  /// Claims the withdrawal `{id}`. Returns the payment as `listPayments` does, plus `repeated`.
  func claim() throws(AdminRequestError) -> Action {
    let id = try context.readBody { fields throws(AdminFailure) in try fields.movementID() }
    let unread = AdminResponse.error(
      AdminFailure(503, "the withdrawal could not be read; repeat the claim"))
    let byHand =
      "withdrawal \(id) has no network, so an operator pays it by hand; a connector cannot claim it"
    return .withState(failure: unread) { model in
      // A withdrawal that is requested after this read must not be claimed unchecked.
      guard let withdrawal = try model.withdrawal(id) else {
        return .respond(AdminResponse.rejected(.withdrawalUnknown))
      }
      if withdrawal.isPaidByHand { return .respond(AdminResponse.error(AdminFailure(409, byHand))) }
      guard withdrawal.state == .approved, !model.catalog.holdsWithdrawals(on: withdrawal.network),
        !model.catalog.acceptsDestination(of: withdrawal)
      else { return claim(id) }
      let problem =
        "\(withdrawal.network) does not accept the address or tag of withdrawal \(id); an operator must reject it"
      return .respond(AdminResponse.error(AdminFailure(409, problem)))
    }
  }

  private func claim(_ id: String) -> Action {
    context.submit(.funds(.claim(id: id))) { reply, _ in
      guard case .withdrawal(let result) = reply else { return .respond(AdminResponse.unreadable) }
      return .readState(
        then: { model in
          guard let payment = try? model.withdrawal(id) else {
            return .respond(AdminResponse.unreadable)
          }
          return .respond(
            AdminResponse.object(at: model.appliedIndex) { w in
              write(payment: payment, model, to: &w)
              w.field("repeated", result.isRepeated)
            })
        },
        failure: AdminResponse.error(
          AdminFailure(503, "the withdrawal was claimed but could not be read; repeat the claim")))
    }
  }

  private func write(payment: Withdrawal, _ model: ReadModel, to w: inout JSONWriter) {
    let asset = model.catalog.terms(of: payment.asset)
    w.field("id", payment.id)
    w.field("state", payment.state.text)
    w.field("asset", asset.name)
    w.field("network", payment.network)
    w.field("address", payment.address)
    w.field("tag", payment.tag)
    context.writeHolder(of: payment, model, to: &w)
    w.field("send", decimal: payment.amount, scale: asset.scale)
    payment.writeTransactions(to: &w)
  }

  // MARK: Reports

  /// Records the transaction `{id, txId, output?, replaces?}`. `note` may take the place of `txId`.
  func markSent() throws(AdminRequestError) -> Action { try report(isConfirmed: false) }

  /// Debits the withdrawal `{id, note?}`. `txId` and `output` name the mined transaction after a fee bump.
  func confirm() throws(AdminRequestError) -> Action { try report(isConfirmed: true) }

  private func report(isConfirmed: Bool) throws(AdminRequestError) -> Action {
    let state: WithdrawalState = isConfirmed ? .confirmed : .sent
    let (payment, command) = try context.readBody { fields throws(AdminFailure) in
      try Self.command(state, &fields)
    }
    guard context.catalog.networks.contains(where: \.isBank) else {
      return submit(command, payment, warning: nil)
    }
    return .withState(failure: AdminResponse.notRead) { model in
      guard let paid = try model.withdrawal(payment.id),
        model.catalog.network(paid.asset, paid.network)?.isBank == true
      else { return submit(command, payment, warning: nil) }
      // The engine would reject these only after the approvals.
      if model.catalog.behaviour >= Behaviour.books,
        paid.state == .approved || paid.isExported && paid.state.isOpen
      {
        return .respond(AdminResponse.rejected(.paidInBatch))
      }
      guard !payment.transaction.isEmpty else { return submit(command, payment, warning: nil) }
      if paid.state.isOpen, !context.isConnector,
        try model.debit(payment.transaction)?.account == paid.account
      {
        let problem =
          "\(payment.transaction) is already debited to this account by hand; refund the withdrawal with 'exctl "
          + "withdrawal fail', or give the id of its own payment"
        return .fail(AdminFailure(409, problem, code: "debited"))
      }
      return SharedBankID(payment.transaction, asset: paid.asset, withdrawal: paid.id).warning {
        submit(command, payment, warning: $0)
      }
    }
  }

  private func submit(_ command: Command, _ payment: ReportPayment, warning: String?) -> Action {
    context.submit(
      command,
      rejected: { rejection in
        switch rejection {
        case .fundsIDReused: .respond(AdminResponse.error(Self.conflict(payment)))
        case .claimedByOther where !context.isConnector:
          .respond(AdminResponse.error(Self.claimed(payment)))
        case .withdrawalUnknown: respondClosed(payment)
        default: nil
        }
      },
      then: { reply, index in
        .respond(
          AdminResponse.object(at: index) { w in
            w.field("id", payment.id)
            FundsHandlers.write(reply, payment.isConfirmed ? .confirmed : .sent, to: &w)
            w.field(warning: warning)
          })
      }, proposed: { $1.field(warning: warning) })
  }

  private static func conflict(_ payment: ReportPayment) -> AdminFailure {
    if payment.transaction.isEmpty {
      return AdminFailure(
        409,
        "an operator has already sent withdrawal \(payment.id), or proposed to; only that operator should pay it"
      )
    }
    return AdminFailure(
      409,
      "withdrawal \(payment.id) was already sent in another transaction than \(payment.transaction); "
        + "do not pay it again. Check both transactions on the chain, and report a fee bump with 'replaces'"
    )
  }

  private static func claimed(_ payment: ReportPayment) -> AdminFailure {
    AdminFailure(
      409,
      "a connector has claimed withdrawal \(payment.id); do not pay it by hand. If the connector is lost, check the "
        + "chain, and then give the transaction hash or run 'exctl withdrawal release'")
  }

  /// Reads a report. One that only changes the state, as for a payment by hand, becomes a `MoveWithdrawal`.
  private static func command(_ state: WithdrawalState, _ fields: inout AdminFields)
    throws(AdminFailure) -> (ReportPayment, Command)
  {
    let length = 0...CommandCodec.Limit.address
    let isConfirmed = state == .confirmed
    var payment = ReportPayment(
      id: try fields.movementID(), isConfirmed: isConfirmed,
      transaction: try fields.word("txId", length), output: try fields.output(),
      replaces: isConfirmed ? "" : try fields.word("replaces", length))
    // This note may stand for the transaction id, so it must be one ASCII word.
    let note = (try fields.optionalText("note") ?? "").split(whereSeparator: \.isWhitespace)
      .joined(separator: "-")
    guard isPrintable(note, length) else {
      throw fields.invalid("note", "must be up to \(length.upperBound) characters, all ASCII")
    }
    if !isConfirmed, payment.transaction.isEmpty { payment.transaction = note }
    if payment.output == nil, payment.replaces.isEmpty, !isConfirmed || payment.transaction.isEmpty
    {
      let move = MoveWithdrawal(
        account: .operator, id: payment.id, state: state,
        note: isConfirmed ? note : payment.transaction)
      return (payment, .moveWithdrawal(move))
    }
    guard !payment.transaction.isEmpty else { throw fields.missing("txId") }
    return (payment, .funds(.custody(.reportPayment(payment))))
  }

  /// Answers a report of a withdrawal that is no longer open. Only its row still has the transactions.
  private func respondClosed(_ payment: ReportPayment) -> Action {
    let (connector, isConnector) = (context.connector, context.isConnector)
    return .reading { model in
      guard let closed = try model.withdrawal(payment.id), !closed.state.isOpen else {
        return AdminResponse.rejected(.withdrawalUnknown)
      }
      guard closed.state == .confirmed else {
        let message = "the withdrawal is \(closed.state.text) and must not be paid"
        return AdminResponse.error(AdminFailure(409, message, code: "closed"))
      }
      guard !isConnector || closed.connector == connector else {
        return AdminResponse.rejected(.claimedByOther)
      }
      let id = payment.transaction
      guard id.isEmpty || closed.knows(id) || closed.hashOnChain == id else {
        return AdminResponse.rejected(.transactionUnknown)
      }
      return AdminResponse.object(at: model.appliedIndex) { w in
        w.field("id", closed.id)
        w.field("state", closed.state.text)
        w.field("repeated", true)
      }
    }
  }
}
