// RequestPipeline+Limits: applies the limits of a request's address, and lets cancels pass them.
//
// An address that is limited or banned may still have open orders, so its cancels use a budget of their account.
// Invariants: only an authenticated cancel uses that budget; a cancel within it counts no strike towards a ban.
// Not here: the counters (RateLimiter), the other checks (RequestPipeline).

import Gateway
import Market

extension RequestPipeline {
  /// Charges a call to its address. Returns `nil` if it is within the limits, and otherwise its action.
  func limit(
    _ call: Call, weight: Int, _ address: ClientAddress, _ catalog: Catalog, _ secrets: SecretBox,
    _ limiter: RateLimiter
  ) -> Action? {
    let (group, time) = (address.group, call.parameters.now)
    if call.isSessionMessage
      ? !limiter.isBanned(group, at: time) : limiter.tryUse(weight, group, at: time)
    {
      return nil
    }
    let rejection: @Sendable () -> Action = {
      .respond(.error(limiter.rejection(weight, group, at: time) ?? ErrorCode.overloaded))
    }
    guard let cancels = call.cancels, let account = try? key(call, catalog)?.info.account,
      limiter.affords(cancels, account, spending: false, at: time)
    else { return rejection() }
    // A session needs no signature check, so a stranger at its address cannot lock it out.
    let needsCheck = if case .session = call.credential { false } else { true }
    guard !needsCheck || limiter.beginCheck(cancels, group, at: time) else { return rejection() }
    do throws(APIError) {
      guard let action = try checked(call, address, catalog, secrets, failureWeight: 0) else {
        return rejection()
      }
      return action.onceAuthenticated { write in
        if needsCheck { limiter.passCheck(cancels, group, at: time) }
        return limiter.affords(cancels, account, spending: true, at: time) ? write : rejection()
      }
    } catch {
      return .respond(.error(error))
    }
  }
}

extension Call {
  /// The call's share of a cancel budget, or `nil` unless it only cancels orders.
  fileprivate var cancels: RateLimiter.Cancels? {
    switch operation.endpoint {
    case .cancelOrder, .cancelOrderList: .single(1)
    case .cancelOpenOrders: .mass
    case .batchOrders where parameters.filter("batchOrders")?.contains("{") != true:
      (try? parameters.flag("cancelAll")) == true
        ? .mass : .single(OrderBatches.failureWeight(parameters))
    default: nil
    }
  }
}

extension Action {
  /// Passes a write to `change` once its signature has been verified. Errors stay as they are.
  fileprivate func onceAuthenticated(_ change: @escaping @Sendable (Action) -> Action) -> Action {
    switch self {
    case .respond: self
    case .offload(let queue, let then, let failure):
      .offload(queue, then: { then().onceAuthenticated(change) }, failure: failure)
    default: change(self)
    }
  }
}
