// DepositReviewHandlers: routes with which operators hold, release or return a deposit that has not
// been credited.
//
// Not here: the transitions (Engine's FundsState+Reviews), credited deposits (ReversalHandlers).

import Gateway
import Market
import Schema
import Support

/// The routes for reviewing deposits. Each takes `{id, note?}` and returns `{id, state, repeated}`.
struct DepositReviewHandlers: AdminHandlers {
  let context: AdminContext

  func hold() throws(AdminRequestError) -> Action { try decide(.hold) }

  func release() throws(AdminRequestError) -> Action { try decide(.release) }

  func merge() throws(AdminRequestError) -> Action { try decide(.merge) }

  func discard() throws(AdminRequestError) -> Action { try decide(.discard) }

  private func decide(_ action: ReviewDeposit.Action) throws(AdminRequestError) -> Action {
    let review = try context.readBody { fields throws(AdminFailure) in
      ReviewDeposit(
        id: try fields.movementID(), action: action,
        note: try fields.note())
    }
    return submit(review)
  }

  /// Pays the deposit back to `{address, tag?}`. The response adds the id of the `withdrawal` that does so.
  func payBack() throws(AdminRequestError) -> Action {
    let review = try context.readBody { fields throws(AdminFailure) in
      ReviewDeposit(
        id: try fields.movementID(), action: .return,
        note: try fields.note(),
        address: PlainText.trimmed(try fields.text("address")),
        tag: try fields.word("tag", 0...CommandCodec.Limit.address))
    }
    return Action.withState { model in
      guard let deposit = try model.deposit(review.id),
        let network = model.catalog.network(deposit.asset, deposit.network)
      else { return .respond(AdminResponse.rejected(.depositUnknown)) }
      var review = review
      review.address = network.normalised(address: review.address)
      do throws(FundsRejection) {
        try network.check(address: review.address, tag: review.tag)
      } catch {
        return .respond(AdminResponse.error(AdminFailure(400, error.error.message)))
      }
      return submit(review)
    }
  }

  private func submit(_ review: ReviewDeposit) -> Action {
    context.submit(
      .funds(.custody(.reviewDeposit(review))),
      rejected: {
        $0 == .depositUnknown
          ? respondSettled(review) : $0 == .reviewRefused ? Self.explainRefusal(review) : nil
      },
      then: { reply, _ in
        guard case .deposit(let deposit) = reply else { return .respond(AdminResponse.unreadable) }
        return .reading { model in
          let stored = review.action == .return ? try model.deposit(review.id) : nil
          return Self.response(stored ?? deposit, isRepeated: deposit.seenAt == 0, model)
        }
      })
  }

  private static func explainRefusal(_ review: ReviewDeposit) -> Action {
    let rule =
      switch review.action {
      case .hold: "a deposit that is being returned cannot be held"
      case .release, .merge: "the deposit must be held"
      case .return: "the deposit must be held and confirmed, and have no other return"
      case .discard:
        "the deposit must be held; if it lacks confirmations, first hold the customer's other pending deposits of "
          + "this asset, or wait for them, because one may replace it"
      }
    let message = "cannot \(review.action) \(review.id): \(rule); see 'exctl deposit list'"
    return .respond(AdminResponse.error(AdminFailure(409, message, code: "review")))
  }

  /// Answers a decision about a deposit that is no longer pending, which may be a repeat.
  private func respondSettled(_ review: ReviewDeposit) -> Action {
    .reading { model in
      guard let deposit = try model.deposit(review.id), deposit.state != .pending else {
        return AdminResponse.rejected(.depositUnknown)
      }
      switch (review.action, deposit.review.state) {
      case (.release, .released), (.merge, .released), (.return, .returning):
        return Self.response(deposit, isRepeated: true, model)
      default:
        let message = "the deposit is \(deposit.state.text); only a pending deposit can be reviewed"
        return AdminResponse.error(AdminFailure(409, message, code: "review"))
      }
    }
  }

  private static func response(_ deposit: Deposit, isRepeated: Bool, _ model: ReadModel) -> Response
  {
    AdminResponse.object(at: model.appliedIndex) { w in
      w.field("id", deposit.id)
      w.field("state", deposit.state.text)
      w.field("repeated", isRepeated)
      if deposit.review.state == .returning { w.field("withdrawal", deposit.review.reason) }
    }
  }
}
