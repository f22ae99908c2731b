// FundsHandlers: admin routes for deposits, transfers between accounts, and immediate or
// two-phase withdrawals.
//
// Not here: the custody connector's routes (CustodyHandlers, PaymentHandlers), validation (Engine).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for deposits, withdrawals and transfers.
struct FundsHandlers: AdminHandlers {
  let context: AdminContext

  private static let withdrawalsPerPageMax: Int64 = 1_000

  // MARK: Writes

  func bookDeposit() throws(AdminRequestError) -> Action { try moveFunds(deposit: true) }

  func bookWithdrawal() throws(AdminRequestError) -> Action { try moveFunds(deposit: false) }

  /// Books a deposit or withdrawal from `{account, asset, amount, id}`. The response adds the new
  /// `free` balance and `repeated`, which is true if the id was already booked.
  private func moveFunds(deposit: Bool) throws(AdminRequestError) -> Action {
    let (name, assetName) = try fundsNames()
    let account = try context.fundsAccount(name)
    let asset = try context.asset(assetName)
    let funds = try context.readBody { fields throws(AdminFailure) in
      _ = (fields.value("account"), fields.value("asset"))
      return ManualMovement(
        account: account.id, asset: asset.id,
        amount: try fields.amount(in: context.catalog.unit(of: asset)),
        id: try fields.movementID())
    }
    @Sendable func book(_ warning: String?) -> Action {
      context.write(
        deposit ? .deposit(funds) : .withdraw(funds),
        fields: { reply, w in
          w.field("accountId", funds.account.value)
          Self.write(asset, funds.amount, funds.id, reply, to: &w)
          w.field(warning: warning)
        }, proposed: { $1.field(warning: warning) })
    }
    let networks = context.catalog.networks.filter { $0.asset == asset.id }
    let transaction = TransactionID.normalised(funds.id)
    @Sendable func conflict(_ problem: String) -> Action {
      .respond(AdminResponse.error(AdminFailure(409, problem)))
    }
    if deposit {
      guard networks.contains(where: { !$0.sharedAddress.isEmpty }) else { return book(nil) }
      return UntaggedDeposit.scan().run { records, model in
        // The engine checks the listed items, but not those that are dropped or dismissed.
        let ids = networks.map {
          UntaggedDeposit.id(network: $0.name, transaction: transaction, output: 0)
        }
        let isRecorded = UntaggedDeposit.latest(records).contains {
          $0["asset"] == asset.name
            && ($0.id == funds.id || TransactionID.normalised($0["transaction"]) == transaction)
        }
        let isReported = try isRecorded || (ids + [funds.id]).contains(where: model.isItemClosed)
        guard try isReported && !model.isDepositBooked(funds.id) else { return book(nil) }
        return conflict(
          "a connector has reported \(funds.id) without a valid tag; assign it on the console's Reviews page"
        )
      }
    }
    guard !networks.isEmpty else { return book(nil) }
    let shared = SharedBankID(funds.id, asset: asset.id, withdrawal: nil)
    return .withState(failure: AdminResponse.notRead) { model in
      if let paid = try shared.withdrawals(of: account.id, model).first?.id,
        try !model.isDebitBooked(funds.id)
      {
        return conflict(
          "\(funds.id) has paid withdrawal \(paid) of \(account.name), which debits the account; "
            + "for a further payment in that transaction, use another id")
      }
      // The engine would reject it only after the approvals.
      if networks.allSatisfy({ model.bankAccount($0.bankName) != nil }),
        try !model.isDebitBooked(funds.id)
      {
        return .respond(AdminResponse.rejected(.debitedByStatement))
      }
      return networks.contains(where: \.isBank) ? shared.warning(then: book) : book(nil)
    }
  }

  /// Reads the names first, because parsing the amount requires the asset's scale.
  private func fundsNames() throws(AdminRequestError) -> (account: String, asset: String) {
    try context.readBody { fields throws(AdminFailure) in
      let names = (try fields.accountName("account"), try fields.text("asset"))
      _ = (fields.value("amount"), fields.value("id"))
      return names
    }
  }

  /// Transfers funds from `{from, to, asset, amount, id}`. The response adds the payer's new `free`
  /// balance and `repeated`.
  func transfer() throws(AdminRequestError) -> Action {
    let names = try context.readBody { fields throws(AdminFailure) in
      let names = (
        from: try fields.accountName("from"), to: try fields.accountName("to"),
        asset: try fields.text("asset")
      )
      _ = (fields.value("amount"), fields.value("id"))
      return names
    }
    let (from, to) = (try context.fundsAccount(names.from), try context.fundsAccount(names.to))
    let asset = try context.asset(names.asset)
    guard from.id != to.id else {
      throw .failure(AdminFailure(400, "from and to must be different accounts"))
    }
    let (amount, id) = try context.readBody { fields throws(AdminFailure) in
      _ = (fields.value("from"), fields.value("to"), fields.value("asset"))
      return (try fields.amount(in: context.catalog.unit(of: asset)), try fields.movementID())
    }
    let command = InternalTransfer(
      from: from.id, to: to.id, asset: asset.id, amount: amount, id: id)
    return context.write(.transfer(command)) { reply, w in
      w.field("from", from.name)
      w.field("to", to.name)
      Self.write(asset, amount, id, reply, to: &w)
    }
  }

  /// Requests a withdrawal from `{account, asset, amount, fee?, network?, address, tag?, id}`, locking
  /// the amount and fee. The response includes the new `free` balance and `repeated`. Without a
  /// network, an operator pays it by hand.
  func requestWithdrawal() throws(AdminRequestError) -> Action {
    let names = try context.readBody { fields throws(AdminFailure) in
      let names = (
        account: try fields.accountName("account"), asset: try fields.text("asset")
      )
      for name in ["amount", "fee", "network", "address", "tag", "id"] { _ = fields.value(name) }
      return names
    }
    let account = try context.fundsAccount(names.account)
    let asset = try context.asset(names.asset)
    let request = try context.readBody { fields throws(AdminFailure) in
      _ = (fields.value("account"), fields.value("asset"))
      let fee = try fields.optionalAmount("fee", in: context.catalog.unit(of: asset)) ?? 0
      let named = PlainText.trimmed(try fields.optionalText("network") ?? "")
      let network = context.catalog.network(asset.id, named.uppercased())?.name ?? named
      guard isPrintable(network, 0...CommandCodec.Limit.network) else {
        throw fields.invalid(
          "network", "must be up to 20 printable ASCII characters without spaces")
      }
      let typed = try fields.text("address")
      let address = context.catalog.network(asset.id, network)?.normalised(address: typed) ?? typed
      guard isPrintable(address, 1...CommandCodec.Limit.address) else {
        throw fields.invalid(
          "address", "must be 1 to 128 printable ASCII characters without spaces")
      }
      var request = RequestWithdrawal(
        account: account.id, asset: asset.id,
        amount: try fields.amount(in: context.catalog.unit(of: asset)), fee: fee,
        network: network, address: address, id: try fields.movementID())
      request.tag = try fields.word("tag", 0...CommandCodec.Limit.address)
      return request
    }
    let write = context.write(.requestWithdrawal(request)) { reply, w in
      w.field("account", account.name)
      w.field("fee", decimal: request.fee, scale: Int(asset.scale))
      Self.write(asset, request.amount, request.id, reply, to: &w)
    }
    guard !request.network.isEmpty else { return write }
    return .withState { model in
      // A repeat must get the engine's answer, even if the terms have changed since.
      guard let problem = try Self.problem(of: request, asset, model),
        try model.withdrawal(request.id) == nil
      else { return write }
      return .respond(AdminResponse.error(AdminFailure(400, problem)))
    }
  }

  /// Applies a customer's checks. An operator may go below the minimum, to pay out what is left of an account.
  private static func problem(of request: RequestWithdrawal, _ asset: AssetInfo, _ model: ReadModel)
    throws -> String?
  {
    guard let network = model.catalog.network(asset.id, request.network) else {
      // A mistyped name would skip the checks. Only for an asset without networks is the name a mere label.
      let known = model.catalog.networks.first { $0.asset == asset.id }?.name
      return try (known ?? model.wallets(of: asset.id).map(\.network).min()).map {
        "network must be a network of \(asset.name), such as \($0), not '\(request.network)'; omit it to pay by hand"
      }
    }
    do throws(AdminFailure) {
      try network.require(address: request.address, tag: request.tag)
    } catch {
      return error.message
    }
    guard Int128(request.amount) + Int128(request.fee) > Int128(network.withdrawalMax) else {
      return nil
    }
    let most = CommandFields.decimal(network.withdrawalMax, scale: Int(asset.scale))
    return
      "amount and fee exceed \(most), the max of \(network.name); split the withdrawal, or raise max"
  }

  func approve() throws(AdminRequestError) -> Action { try moveWithdrawal(to: .approved) }

  func reject() throws(AdminRequestError) -> Action { try moveWithdrawal(to: .rejected) }

  func cancel() throws(AdminRequestError) -> Action { try moveWithdrawal(to: .cancelled) }

  func fail() throws(AdminRequestError) -> Action { try moveWithdrawal(to: .failed) }

  /// Moves the withdrawal `{id, note?}` to `state`. If more approvals are required, the response's
  /// `state` stays `requested`, and `agreed` and `needed` give the counts.
  private func moveWithdrawal(to state: WithdrawalState) throws(AdminRequestError) -> Action {
    let move = try context.readBody { fields throws(AdminFailure) in
      MoveWithdrawal(
        account: .operator, id: try fields.movementID(), state: state,
        note: try fields.note())
    }
    return context.write(.moveWithdrawal(move)) { reply, w in
      w.field("id", move.id)
      Self.write(reply, state, to: &w)
    }
  }

  /// Releases the claim on the unsent withdrawal `{id, note?}`, so that any connector can claim it.
  func release() throws(AdminRequestError) -> Action {
    let (id, note) = try context.readBody { fields throws(AdminFailure) in
      (try fields.movementID(), try fields.note())
    }
    return context.write(.funds(.release(id: id, note: note))) { reply, w in
      w.field("id", id)
      Self.write(reply, .approved, to: &w)
    }
  }

  /// Writes the result of a request to move a withdrawal to `state`.
  static func write(_ reply: Reply, _ state: WithdrawalState, to w: inout JSONWriter) {
    guard case .withdrawal(let result) = reply else { return w.field("state", state.text) }
    w.field("state", result.state.text)
    w.field("agreed", result.agreed)
    w.field("needed", result.needed)
    w.field("repeated", result.isRepeated)
  }

  // MARK: Reads

  /// Lists withdrawals in id order: `?state=requested&account=NAME&network=NAME&id=ID&after=ID&limit=N`.
  /// `next` is the `after` value for the next page, or null.
  func listWithdrawals() throws(AdminRequestError) -> Action {
    let name = context.queryText("account")
    let account = name == nil ? nil : try context.fundsAccount(name ?? "")
    let stateName = context.queryText("state")
    let state = WithdrawalState.allCases.first { $0.text == stateName }
    guard stateName == nil || state != nil else {
      let known = WithdrawalState.allCases.map(\.text).joined(separator: ", ")
      throw .failure(AdminFailure(400, "state must be one of \(known)"))
    }
    let network = context.queryText("network")?.uppercased()
    let (id, after) = (context.queryText("id"), context.queryText("after"))
    let maximum = try context.queryInteger("limit", in: 1...Self.withdrawalsPerPageMax)
    let limit = Int(maximum ?? Self.withdrawalsPerPageMax)
    return SteppedList(
      name: "withdrawals", cursor: after.map { Array($0.utf8) }, limit: limit, stepsMax: 50
    ) { model, after, limit in
      let wanted = { (withdrawal: Withdrawal) in
        (state == nil || withdrawal.state == state)
          && (account == nil || withdrawal.account == account?.id)
          && (network == nil || withdrawal.network == network)
      }
      guard let id else {
        return try model.withdrawalPage(in: state, after: after, limit: limit, where: wanted)
      }
      return ListPage(items: try [id].compactMap(model.withdrawal).filter(wanted))
    } write: { (withdrawal: Withdrawal, model, w) in
      Self.write(withdrawal, model.catalog, to: &w)
      context.writeHolder(of: withdrawal, model, to: &w)
      w.field("depositReversed", model.hasOpenReversal(withdrawal.account))
      w.field(
        "restoreHold",
        withdrawal.state.isOpen && model.catalog.holdsWithdrawals(on: withdrawal.network))
    } rest: { next, w in
      w.field("next", optional: next.map { String(decoding: $0, as: UTF8.self) })
    }.action
  }

  /// Lists pending deposits, newest first. With `?account=NAME`, lists that account's deposits in
  /// any state. Also accepts `state`, `review` and `limit`.
  func listDeposits() throws(AdminRequestError) -> Action {
    let name = context.queryText("account")
    let account = name == nil ? nil : try context.fundsAccount(name ?? "")
    let review = try context.queryChoice("review", of: Review.names)
    let orLevel = try context.queryChoice("or", of: ["level"]) != nil
    let reviewState = Review.State.allCases.first { Review($0).text == review }
    let stateName = context.queryText("state")
    let state = DepositState.allCases.first { $0.text == stateName }
    guard stateName == nil || state != nil, account != nil || state ?? .pending == .pending else {
      throw .failure(
        AdminFailure(
          400, "state must be pending, or, with an account, credited, gone, small or returned"))
    }
    let maximum = try context.queryInteger("limit", in: 1...Self.withdrawalsPerPageMax)
    let limit = Int(maximum ?? Self.withdrawalsPerPageMax)
    /// Responds with the matching ones of the deposits that `read` returns.
    func list<Cursor: Sendable>(
      _ read: @escaping @Sendable (ReadModel, Cursor?, Int) throws -> ListPage<Deposit, Cursor>
    ) -> Action {
      SteppedList<Deposit, Cursor>(name: "deposits", limit: limit) { model, cursor, left in
        let page = try read(model, cursor, cursor == nil ? left : Int(Self.withdrawalsPerPageMax))
        let wanted = page.items.filter {
          (state == nil || $0.state == state)
            && (review == nil || $0.review.state == reviewState
              || orLevel && model.catalog.directory.missingLevel(of: $0, at: context.time) != nil
              || orLevel && model.catalog.holds($0))
        }
        return ListPage(items: Array(wanted.prefix(left)), next: page.next)
      } write: {
        Self.write($0, $1, at: context.time, to: &$2)
      }.action
    }
    guard let account else {
      return list {
        $0.pendingDeposits(onlyHeld: reviewState == .held && !orLevel, before: $1, limit: $2)
      }
    }
    return list { (model, before: Int64?, limit) in
      let found = try model.deposits(account.id, before: before, limit: limit)
      return ListPage(items: found, next: found.count < limit ? nil : found.last?.seenAt)
    }
  }

  // MARK: Rendering

  private static func write(
    _ asset: AssetInfo, _ amount: Int64, _ id: String, _ reply: Reply, to w: inout JSONWriter
  ) {
    w.field("asset", asset.name)
    w.field("amount", decimal: amount, scale: Int(asset.scale))
    w.field("id", id)
    guard case .funds(let free, let repeated) = reply else { return }
    w.field("free", decimal: free, scale: Int(asset.scale))
    w.field("repeated", repeated)
  }

  static func write(
    _ withdrawal: Withdrawal, _ catalog: Catalog, to w: inout JSONWriter
  ) {
    let asset = catalog.asset(withdrawal.asset)
    let scale = asset.map { Int($0.scale) } ?? 0
    w.field("id", withdrawal.id)
    w.field("state", withdrawal.state.text)
    w.field("accountId", withdrawal.account.value)
    w.field("account", catalog.accountName(withdrawal.account))
    w.field("asset", asset?.name ?? String(withdrawal.asset.value))
    w.field("amount", decimal: withdrawal.amount, scale: scale)
    w.field("fee", decimal: withdrawal.fee, scale: scale)
    w.field("network", withdrawal.network)
    w.field("address", withdrawal.address)
    w.field("tag", withdrawal.tag)
    w.field("note", withdrawal.note)
    withdrawal.writeTransactions(to: &w)
    withdrawal.review.write(to: &w)
    w.field("agreed", withdrawal.approvers.count)
    w.key("approvers")
    w.array { w in for user in withdrawal.approvers { w.int(user.value) } }
    w.field("needed", withdrawal.needed)
    w.key("connector")
    if withdrawal.connector == .nobody { w.null() } else { w.int(withdrawal.connector.value) }
    w.field("requestedAt", withdrawal.requestedAt)
    w.field("updatedAt", withdrawal.updatedAt)
  }

  static func write(_ deposit: Deposit, _ model: ReadModel, at time: Int64, to w: inout JSONWriter)
  {
    let (catalog, asset) = (model.catalog, model.catalog.asset(deposit.asset))
    w.field("id", deposit.id)
    w.field("state", deposit.state.text)
    w.field("accountId", deposit.account.value)
    w.field("account", catalog.accountName(deposit.account))
    w.field("asset", asset?.name ?? String(deposit.asset.value))
    w.field("amount", decimal: deposit.amount, scale: asset.map { Int($0.scale) } ?? 0)
    w.field("network", deposit.network)
    w.field("address", deposit.address)
    w.field("tag", deposit.tag)
    w.field("txId", deposit.transaction)
    w.field("output", deposit.output)
    w.field("confirmations", deposit.confirmations)
    w.field("needed", deposit.needed)
    deposit.review.write(to: &w)
    w.field("levelNeeded", optional: catalog.directory.missingLevel(of: deposit, at: time))
    w.field("restoreHold", catalog.holds(deposit))
    if let other = deposit.similarDeposit.flatMap({ try? model.deposit($0) }) {
      let (name, scale) = catalog.terms(of: other.asset)
      w.key("similarTo")
      w.object {
        $0.field("id", other.id)
        $0.field("txId", other.transaction)
        $0.field("account", catalog.accountName(other.account))
        $0.field("asset", name)
        $0.field("amount", decimal: other.amount, scale: scale)
      }
    }
    w.field("seenAt", deposit.seenAt)
    w.field("updatedAt", deposit.updatedAt)
  }
}

extension WithdrawalState {
  /// The state's name in the admin API.
  var text: String {
    switch self {
    case .requested: "requested"
    case .approved: "approved"
    case .sending: "sending"
    case .sent: "sent"
    case .confirmed: "confirmed"
    case .cancelled: "cancelled"
    case .rejected: "rejected"
    case .failed: "failed"
    }
  }
}
