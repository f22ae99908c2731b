// Deduplication: decides whether writes with identical signed bytes are deduplicated.
//
// Identical bytes may be a retry after a lost response, or two equal requests in the same
// millisecond. Only a client-supplied id distinguishes these cases. Without one, each request is
// executed, as at Binance, unless the operation is idempotent or moves funds.
// A mass cancel is idempotent only until the next order, so each copy is executed as an attempt (`RequestID.attempt`).
// Invariant: endpoints not listed here are executed every time.
// Not here: request ids (Auth/SignedBytes, RequestPipeline+Outcome), returning the stored outcome
// (Replica).

import Gateway
import Schema

/// The condition under which requests with identical signed bytes are deduplicated.
enum Deduplication: Sendable {
  /// Identical requests are never deduplicated: each one is executed.
  case never
  /// Identical requests are always treated as retries.
  case always
  /// Identical requests are treated as retries if they include one of these parameters.
  case ifAnySent([ParameterName])

  /// Returns whether a second request with these parameters is a retry.
  func isDeduplicated(_ parameters: Parameters) -> Bool {
    switch self {
    case .never: false
    case .always: true
    case .ifAnySent(let names): names.contains(where: parameters.has)
    }
  }
}

extension Endpoint {
  /// The deduplication rule for this endpoint's signed writes.
  var deduplication: Deduplication {
    switch self {
    // Only the new order's id counts. cancelNewClientOrderId does not identify an order.
    case .newOrder, .cancelReplace: .ifAnySent(["newClientOrderId"])
    // One leg's id is enough: a second list with it would be rejected as a duplicate.
    case .newOCO: .list(.above, .below)
    case .newOTO, .newOPO: .list(.working, .pending)
    case .newOTOCO, .newOPOCO: .list(.working, .pendingAbove, .pendingBelow)
    case .legacyOCO: .list(.legacyLimit, .legacyStop)
    // A closed order never reopens, and its client id passes only to its replacement.
    case .cancelOrder, .cancelOpenOrders, .cancelOrderList: .always
    // Every order in a batch has a client id.
    case .batchOrders: .always
    // The new quantity is absolute and can never increase.
    case .amendOrder: .always
    // A retry must not extend or stop a later countdown.
    case .countdownCancelAll: .always
    // A retry must not undo a later change.
    case .setDiscountSwitch: .always
    default: movesFunds ? .always : .never
    }
  }

  /// Whether the endpoint makes a withdrawal or a transfer. Identical signed bytes then always count as a retry.
  var movesFunds: Bool {
    self == .withdraw || self == .subAccountTransfer || self == .transferToMain
  }
}

extension Command {
  /// Whether the command only cancels all open orders on a symbol.
  var isMassCancel: Bool {
    switch self {
    case .cancelAllOrders: true
    case .batchOrders(let batch): batch.cancelAll != nil && batch.orders.isEmpty
    default: false
    }
  }
}

extension Deduplication {
  fileprivate static func list(_ legs: LegNames...) -> Deduplication {
    .ifAnySent(["listClientOrderId"] + legs.map(\.clientOrderID))
  }
}
