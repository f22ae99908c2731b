// CustomerCall+Funds: a customer's deposits and withdrawals.
//
// Invariant: a withdrawal is prechecked before its code is verified, because each verification
// counts as an attempt, and five rejected withdrawals would otherwise end the session.
// Not here: the address book (CustomerCall+Payees), error messages (FundsRejection), API clients
// (BinanceAPI).

import Gateway
import Market
import Schema
import Support

extension CustomerCall {
  private static let entriesMax: Int64 = 500

  // MARK: Lists

  /// Returns `{deposits: [{id, asset, network, amount, address, tag, txId, confirmations, needed,
  /// levelNeeded, state, time}], next}`, newest first. Pass `?before=next` for the next page. A correction
  /// adds `corrects`.
  func listDeposits(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    try list("deposits", caller) { [time] entry, model, w in
      w.field("amount", decimal: entry.amount, scale: Int(entry.asset.scale))
      w.field("confirmations", entry.deposit?.confirmations ?? 0)
      w.field("needed", entry.deposit?.needed ?? 0)
      let pending = entry.deposit?.state == .pending ? entry.deposit : nil
      let level = pending.flatMap { model.catalog.directory.missingLevel(of: $0, at: time) }
      let isHeld = pending.map { $0.review.isHeld || $0.isConfirmed && level != nil } ?? false
      w.field("levelNeeded", optional: level)
      w.field("state", isHeld ? "held" : "\(entry.deposit?.state ?? .credited)")
    }
  }

  /// Returns `{withdrawals: [{id, asset, network, address, tag, txId, amount, arrives, fee, state,
  /// cancellable, time, updated}], next}`, paged like `listDeposits`. `amount` includes the fee.
  func listWithdrawals(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    try list("withdrawals", caller) { entry, model, w in
      let (scale, fee) = (Int(entry.asset.scale), entry.withdrawal?.fee ?? 0)
      w.field("amount", decimal: entry.amount + fee, scale: scale)
      w.field("arrives", decimal: entry.amount, scale: scale)
      w.field("fee", decimal: fee, scale: scale)
      w.field("state", "\(entry.withdrawal?.state ?? .confirmed)")
      let network = model.catalog.network(entry.asset.id, entry.network)
      let isCancellable = entry.withdrawal.map {
        $0.state.leads(to: .cancelled)
          && !$0.mayBePaidByHand(on: network, at: model.catalog.behaviour)
      }
      w.field("cancellable", isCancellable ?? false)
      w.field("updated", entry.withdrawal?.updatedAt ?? entry.time)
    }
  }

  private func list(
    _ name: StaticString, _ caller: AuthenticatedUser,
    _ write: @escaping @Sendable (FundsEntry, ReadModel, inout JSONWriter) -> Void
  ) throws(UserError) -> Action {
    let parameters = try parameters()
    let before = try Self.integer("before", parameters) ?? .max
    let limit = Int(min(max(1, try Self.integer("limit", parameters) ?? 50), Self.entriesMax))
    let areDeposits = "\(name)" == "deposits"
    var list = FundsList(account: caller.user.account, areDeposits: areDeposits, limit: limit)
    list.end = before - 1
    return read(list, caller) { entries, model in
      .json(capacity: 32 + 384 * entries.count) {
        $0.object {
          $0.key(name)
          $0.array { json in
            for entry in entries {
              json.object {
                $0.field("id", entry.id)
                $0.field("asset", entry.asset.name)
                $0.field("network", entry.network)
                $0.field("address", entry.address)
                $0.field("tag", entry.tag)
                $0.field("txId", entry.transaction)
                if let original = entry.corrects { $0.field("corrects", original) }
                write(entry, model, &$0)
                $0.field("time", entry.time)
              }
            }
          }
          $0.key("next")
          if entries.count >= limit, let last = entries.last {
            $0.int(last.time)
          } else {
            $0.null()
          }
        }
      }
    }
  }

  private func read(
    _ list: FundsList, _ caller: AuthenticatedUser,
    _ render: @escaping @Sendable ([FundsEntry], ReadModel) -> Response
  ) -> Action {
    readState(caller) { [self] model, _ in
      var list = list
      guard let entries = try list.read(model) else { return read(list, caller, render) }
      var response = render(entries, model)
      response.index = model.appliedIndex
      return .respond(response)
    }
  }

  // MARK: Deposits

  /// Returns the customer's deposit address: `?asset=&network=` ->
  /// `{asset, network, address, tag, holder?, qr}`, where `qr` is `QRCode.rows`. The first call assigns an
  /// address. A customer who awaits approval or verification gets none.
  func depositAddress(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let parameters = try parameters()
    let names: (asset: String?, network: String?)
    do throws(APIError) {
      names = (try parameters.text("asset"), try parameters.text("network"))
    } catch {
      throw .input(InputError(error))
    }
    guard let name = names.asset else { throw .input(.missingParameter("asset")) }
    let (asset, network) = try initialCatalog.terms(of: name, over: names.network)
    guard network.takesDeposits else {
      throw .funds(.depositsClosed(asset, api.networkNames[network.name]))
    }
    let response: @Sendable (DepositAddress) -> Response = { address in
      .json {
        $0.object {
          $0.field("asset", asset.name)
          $0.field("network", address.network)
          $0.field("address", address.address)
          $0.field("tag", address.tag)
          if !network.holder.isEmpty { $0.field("holder", network.holder) }
          $0.key("qr")
          $0.array { json in for row in QRCode(address.address)?.rows ?? [] { json.string(row) } }
        }
      }
    }
    return readState(caller) { [self] model, user in
      guard user.state != .pending else { throw UserError.funds(.awaitsApproval) }
      let account = user.account
      if let level = model.catalog.directory.missingDepositLevel(account, at: time) {
        throw UserError.funds(.depositLevel(level))
      }
      if let known = try model.depositAddress(account, network: network.name) {
        return read(caller) { _, _ in response(known) }
      }
      return write(.funds(.takeAddress(account, network: network.name)), caller) { reply in
        guard case .address(let address) = reply else { return UserError.unclear.response }
        return response(address)
      }
    }
  }

  // MARK: Withdrawals

  /// Requests a withdrawal: `{payee, amount, asset?, code}` -> `{id, state, arrives, fee}`.
  /// `amount` includes the fee, and `asset` defaults to the payee's.
  func withdraw(_ caller: AuthenticatedUser) throws(UserError) -> Action {
    let (number, amount, name, sent) = try CustomerFields.read(request.body) {
      fields throws(UserError) in
      guard let payee = try fields.integer("payee", in: 1...Int64.max) else {
        throw .input(.missing("payee"))
      }
      return (
        UInt64(payee), try fields.text("amount"), try fields.optionalText("asset"),
        try ProofFields(&fields)
      )
    }
    // Using a recovery code puts withdrawals on hold, including this one.
    if case .recovery = sent.code { throw .input(.recoveryCode) }
    let account = caller.user.account
    let id =
      headers.idempotencyKey.map { WithdrawalID.of(account, page: $0) } ?? WithdrawalID.generate()
    return steps.readState { [self] model in
      guard let payee = try model.payees(account).first(where: { $0.number == number }) else {
        throw UserError.unknown(.address)
      }
      let asset =
        try name.map { try model.catalog.terms(of: $0, over: payee.network).0 }
        ?? model.catalog.asset(payee.asset)
      guard let asset else { throw UserError.unknown(.asset) }
      let pay = PayOut(
        account: account, asset: asset.id,
        amount: try PastedText.amount(amount, in: model.catalog.unit(of: asset)),
        network: payee.network, address: payee.address, tag: payee.tag, id: id)
      // A retry after a lost response carries a code that is already consumed.
      if let known = try model.withdrawal(id) {
        guard known.isSame(as: pay) else { throw UserError(.fundsIDReused) }
        return .respond(Self.response(known, asset))
      }
      if let refusal = try WithdrawalPrecheck(pay, to: payee, model, at: time).refusal() {
        throw UserError.funds(refusal)
      }
      return try prove(sent, caller, needsVerification: true) {
        [self] proof, _, secrets throws(UserError) in
        submit(proven(.funds(.payOut(pay)), proof, secrets), pay, asset, caller)
      }
    }
  }

  private func submit(
    _ command: Command, _ pay: PayOut, _ asset: AssetInfo, _ caller: AuthenticatedUser
  ) -> Action {
    steps.commit(
      command, as: caller.session.id,
      refused: { [steps, time] rejection in
        steps.readState { model in
          let refusal = try FundsRejection(rejection, of: pay, model, at: time)
          return UserSteps.fail(refusal.map { .funds($0) } ?? UserError(rejection))
        }
      },
      then: { [steps] _ in
        steps.readState { model in
          guard let made = try model.withdrawal(pay.id) else { return UserSteps.fail(.unclear) }
          return .respond(Self.response(made, asset))
        }
      })
  }

  private static func response(_ withdrawal: Withdrawal, _ asset: AssetInfo) -> Response {
    .json {
      $0.object {
        $0.field("id", withdrawal.id)
        $0.field("state", "\(withdrawal.state)")
        $0.field("arrives", decimal: withdrawal.amount, scale: Int(asset.scale))
        $0.field("fee", decimal: withdrawal.fee, scale: Int(asset.scale))
      }
    }
  }

  func cancelWithdrawal(_ id: String, _ caller: AuthenticatedUser) -> Action {
    let cancel = MoveWithdrawal(
      account: caller.user.account, id: String(id.prefix(CommandCodec.Limit.evidence)),
      state: .cancelled)
    return steps.submit(
      .moveWithdrawal(cancel), as: caller.session.id,
      refused: { [steps] rejection in
        // This may be a retry of a cancel that succeeded.
        steps.readState { model in
          let known = try model.withdrawal(cancel.id)
          return known?.account == cancel.account && known?.state == .cancelled
            ? .respond(Self.done) : UserSteps.fail(UserError(rejection))
        }
      }, then: { _, _ in .respond(Self.done) })
  }
}

extension Withdrawal {
  /// Returns whether this withdrawal matches the request `pay`.
  fileprivate func isSame(as pay: PayOut) -> Bool {
    (account, asset, amount + fee) == (pay.account, pay.asset, pay.amount)
      && (network, address, tag) == (pay.network, pay.address, pay.tag)
  }
}
