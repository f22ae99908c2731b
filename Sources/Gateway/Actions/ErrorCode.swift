// ErrorCode: the errors for rejected commands and unknown outcomes.
//
// Invariant: 4xx means that the command will never take effect; an unknown outcome is always 503
// with code -1007.
// Not here: malformed requests (APIError, Parameters).

import Schema

/// Maps engine rejections and failed submissions to Binance's errors.
public enum ErrorCode {
  /// Returns the error for a rejected new order.
  ///
  /// - Parameters:
  ///   - type: the order type, which some messages include.
  ///   - limits: the account's order limits.
  ///   - stamp: the entry timestamp.
  public static func error(
    _ rejection: Rejection, type: OrderType = .limit, limits: OrderLimits = .standard,
    stamp: Int64 = 0
  ) -> APIError {
    error(rejection, kind: .order(type, .none), limits: limits, stamp: stamp)
  }

  /// Returns the error for a rejected command, worded for the kind of request.
  package static func error(
    _ rejection: Rejection, kind: RequestKind, limits: OrderLimits = .standard, stamp: Int64 = 0
  ) -> APIError {
    switch rejection {
    case .tooManyOrders10Seconds:
      return tooManyOrders(limits.per10Seconds, "10 SECOND", window: 10_000_000, stamp)
    case .tooManyOrdersDay:
      return tooManyOrders(limits.perDay, "1 DAY", window: 86_400_000_000, stamp)
    case .orderTypeNotSupported: return unsupported(kind)
    case .featureRefused:
      var error = unsupported(kind)
      if error.code == -1013 { error.code = -2010 }
      return error
    case .timestampAhead: return .timestampAhead
    case .deadlinePassed: return .outsideWindow
    case .keyUnknown, .keyRevoked, .permissionMissing, .accountUnknown, .proofMissing:
      return .keyRejected
    case .addressesOut: return FundsRejection.noDepositAddress.error
    case .symbolUnknown: return .invalidSymbol
    case .amountInvalid, .invalidDefinition, .assetUnknown, .permissionsExceedAccount:
      return APIError(400, -1130, "Invalid data sent for a parameter.")
    case .accountExists, .apiKeyExists, .assetExists, .symbolExists, .fundsIDReused,
      .genesisRepeated, .levelRefused:
      return .notSupported
    default:
      if rejection == .limitReached, case .setting = kind {
        return rejected("Too many countdowns are running.")
      }
      var error = order(rejection)
      if case .amendment = kind, error.code == -2010 || error.code == -2011 { error.code = -2038 }
      return error
    }
  }

  /// Returns the error for a feature that is unsupported or disabled.
  private static func unsupported(_ kind: RequestKind) -> APIError {
    switch kind {
    case .order(let type, let terms):
      if terms.trailingDelta != 0 { return unsupported("Trailing stop orders", ".") }
      if terms.icebergQuantity != 0 { return unsupported("Iceberg orders", ".") }
      if terms.peg != .none { return unsupported("Pegged orders", ".") }
      return unsupported("\(type.plural) orders", ".")
    case .cancel, .setting, .withdrawal, .address: return .notSupported
    case .cancelReplace: return unsupported("Order cancel-replace is", ".", verb: "")
    case .amendment: return APIError(400, -2038, "Order amend is not supported for this symbol.")
    case .list(let kind): return unsupported("\(kind.text) orders", kind == .oco ? "" : ".")
    }
  }

  private static func unsupported(
    _ what: String, _ end: String, verb: String = " are"
  ) -> APIError {
    APIError(400, -1013, "\(what)\(verb) not supported for this symbol\(end)")
  }

  // MARK: Outcomes without a reply

  /// The command was not executed because its deadline passed.
  public static let expired = APIError.outsideWindow

  /// The command may or may not have been executed. The last sentence makes hummingbot keep
  /// tracking the order; ccxt recognises a timeout from the code.
  public static let unknown = APIError(
    503, -1007,
    "Timeout waiting for response from backend server. Send status unknown; execution status "
      + "unknown. Unknown error, please check your request or try again later.")

  /// The command was not submitted because the node is overloaded.
  public static let overloaded = APIError(
    503, -1008,
    "Server is currently overloaded with other requests. Please try again in a few minutes.",
    retryAfter: 1)

  /// The command was not submitted because there is no leader.
  public static let noLeader = APIError(
    503, -1001, "Internal error; unable to process your request. Please try again.")

  // MARK: Tables

  private static func order(_ rejection: Rejection) -> APIError {
    switch rejection {
    case .marketClosed, .engineFault: filterError("Market is closed.")
    case .filterPrice: filterError("Filter failure: PRICE_FILTER")
    case .filterLotSize, .quantityTooLarge: filterError("Filter failure: LOT_SIZE")
    case .filterMarketLotSize: filterError("Filter failure: MARKET_LOT_SIZE")
    case .filterNotional: filterError("Filter failure: NOTIONAL")
    case .priceTimesQuantityZero: filterError("Price * QTY is zero or less.")
    case .selfTradePreventionNotAllowed:
      filterError("This symbol does not allow the specified self-trade prevention mode.")
    case .filterPercentPrice: filterError("Filter failure: PERCENT_PRICE")
    case .filterPercentPriceBySide: filterError("Filter failure: PERCENT_PRICE_BY_SIDE")
    case .filterIcebergParts: filterError("Filter failure: ICEBERG_PARTS")
    case .filterTrailingDelta: filterError("Filter failure: TRAILING_DELTA")
    case .filterMaxOpenOrders: rejected("Filter failure: MAX_NUM_ORDERS")
    case .filterMaxAlgoOrders: rejected("Filter failure: MAX_NUM_ALGO_ORDERS")
    case .filterMaxIcebergOrders: rejected("Filter failure: MAX_NUM_ICEBERG_ORDERS")
    case .filterMaxOrderLists: rejected("Filter failure: MAX_NUM_ORDER_LISTS")
    case .filterMaxPosition: rejected("Filter failure: MAX_POSITION")
    case .filterMaxAsset: rejected("Filter failure: MAX_ASSET")
    case .limitReached, .filterExchangeMaxOrders:
      rejected("Filter failure: EXCHANGE_MAX_NUM_ORDERS")
    case .filterExchangeMaxAlgoOrders: rejected("Filter failure: EXCHANGE_MAX_NUM_ALGO_ORDERS")
    case .filterExchangeMaxIcebergOrders:
      rejected("Filter failure: EXCHANGE_MAX_NUM_ICEBERG_ORDERS")
    case .filterExchangeMaxOrderLists: rejected("Filter failure: EXCHANGE_MAX_NUM_ORDER_LISTS")
    default: matching(rejection)
    }
  }

  /// Returns the error for a rejection during matching.
  private static func matching(_ rejection: Rejection) -> APIError {
    switch rejection {
    case .insufficientBalance:
      rejected("Account has insufficient balance for requested action.")
    case .duplicateClientOrderID: rejected("Duplicate order sent.")
    case .wouldTakeImmediately: rejected("Order would immediately match and take.")
    case .wouldTriggerImmediately: rejected("Order would trigger immediately.")
    case .icebergExceedsQuantity: rejected("IcebergQty exceeds QTY.")
    case .combinationNotSupported: rejected("Unsupported order combination")
    case .pegNotAllowed: rejected("This order type may not use pegged price.")
    case .pegPriceNotAllowed:
      rejected("This price peg cannot be used with this order type.")
    case .liquidityTooLowForPeg:
      rejected("Order book liquidity is too low for this pegged order.")
    case .pricesNotRelated:
      rejected("The relationship of the prices for the orders is not correct.")
    case .duplicateListID: rejected("Duplicate order sent.")
    case .listUnknown: APIError(400, -2011, "Unknown order list sent.")
    case .amendIncreases: APIError(400, -2038, "Order amend (quantity increase) is not supported.")
    case .amendChangesNothing:
      APIError(400, -2038, "The requested action would change no state; rejecting")
    case .amendPendingProceeds:
      APIError(400, -2038, "Order amend (pending OPO order) is not supported.")
    case .filterMaxAmendments: APIError(400, -2038, "Filter failure: MAX_NUM_ORDER_AMENDS")
    case .liquidityBelowLotSize:
      rejected("Order book liquidity is less than LOT_SIZE filter minimum quantity.")
    case .liquidityBelowMarketLotSize:
      rejected("Order book liquidity is less than MARKET_LOT_SIZE filter minimum quantity.")
    case .orderUnknown, .noOpenOrders: .unknownOrder
    case .cancelIDsDisagree:
      APIError(400, -2011, "Cancel order is invalid. Check origClOrdId and orderId.")
    case .cancelRestricted:
      APIError(400, -2011, "Order was not canceled due to cancel restrictions.")
    default: rejected("This action is disabled on this account.")
    }
  }

  private static func filterError(_ message: String) -> APIError { APIError(400, -1013, message) }
  private static func rejected(_ message: String) -> APIError { APIError(400, -2010, message) }

  private static func tooManyOrders(
    _ limit: UInt32, _ interval: String, window: Int64, _ stamp: Int64
  ) -> APIError {
    let left = window - stamp % window
    return APIError(
      429, -1015, "Too many new orders; current limit is \(limit) orders per \(interval).",
      retryAfter: (left + 999_999) / 1_000_000)
  }
}

/// The kind of request behind a command, used to word its errors.
package enum RequestKind: Sendable {
  case order(OrderType, ConditionalTerms)
  case cancel
  case cancelReplace
  case amendment
  case list(OrderListKind)
  /// A change to an account setting.
  case setting
  /// A withdrawal.
  case withdrawal(PayOut)
  /// A request for a deposit address.
  case address
}

extension APIError {
  package static let unsupportedCombination = APIError(400, -1014, "Unsupported order combination.")
  package static let noSuchList = APIError(400, -2013, "Order list does not exist.")
  package static let invalidPegPrice = APIError(400, -1210, "Invalid pegPriceType.")
  package static let invalidPegOffset = APIError(400, -1211, "Invalid pegOffsetType.")
  package static let listTypeNotSupported = APIError(400, -1158, "Order type not supported in OCO.")
  package static let workingMustBeBuy = APIError(
    400, -1222, "Working order in an OPO list must be a bid.")
  package static let pendingMustBeSell = APIError(
    400, -1223, "Pending orders in an OPO list must be asks.")

  package static func icebergNeedsGTC(_ name: StaticString) -> APIError {
    APIError(
      -1160, about: name,
      "Parameter '\(name)' is not supported if aboveTimeInForce/belowTimeInForce is not GTC.")
  }

  package static func pendingNotRequired(_ name: StaticString) -> APIError {
    APIError(400, -1225, "Pending orders should not include the '\(name)' tag.")
  }

  package static let keyFormat = APIError(401, -2014, "API-key format invalid.")
  package static let keyRejected = APIError(
    401, -2015, "Invalid API-key, IP, or permissions for action.")
  package static let signature = APIError(400, -1022, "Signature for this request is not valid.")
  static let unknownOrder = APIError(400, -2011, "Unknown order sent.")
  package static let noSuchOrder = APIError(400, -2013, "Order does not exist.")
  package static let orderIDsDisagree = APIError(
    400, -2039, "Client order ID is not correct for this order ID.")
  package static let invalidSide = APIError(400, -1117, "Invalid side.")
  package static let invalidOrderType = APIError(400, -1116, "Invalid orderType.")
  package static let invalidTimeInForce = APIError(400, -1115, "Invalid timeInForce.")
  package static let strategyType = APIError(400, -1134, "strategyType was less than 1000000.")
  package static let cancelRestrictions = APIError(400, -1145, "Invalid cancelRestrictions")
}
