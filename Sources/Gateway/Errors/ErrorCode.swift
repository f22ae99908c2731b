// ErrorCode: the errors for rejected commands and unknown outcomes.
//
// Invariant: 4xx means that the command will never take effect; an unknown outcome is always 503
// with code -1007.
// Not here: the table of rejections (RejectedRequest), malformed requests (APIError, Parameters).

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
    var error = RejectedRequest(rejection: rejection, kind: kind, limits: limits, stamp: stamp)
      .error
    if case .amendment = kind, error.code == -2010 || error.code == -2011 { error.code = -2038 }
    if let field = error.cause?.field { error.cause?.field = kind.parameter(for: field) }
    return error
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
  indirect case withdrawal(PayOut)
  /// A request for a deposit address.
  case address
  /// A transfer among a main account and its sub-accounts.
  case transfer

  /// Returns this request's name for a parameter of a single new order, or `nil` if it has none or several.
  fileprivate func parameter(for name: String) -> String? {
    switch self {
    case .order(let type, _): name == "price" && !type.hasLimitPrice ? "stopPrice" : name
    case .cancelReplace: name
    case .amendment: name == "quantity" ? "newQty" : nil
    case .cancel, .list, .setting, .withdrawal, .address, .transfer: nil
    }
  }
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

  package static func icebergNeedsGTC(_ name: ParameterName) -> APIError {
    APIError(
      -1160, about: name,
      "Parameter '\(name)' is not supported if aboveTimeInForce/belowTimeInForce is not GTC.")
  }

  package static func pendingNotRequired(_ name: ParameterName) -> APIError {
    APIError(400, -1225, "Pending orders should not include the '\(name)' tag.")
  }

  package static let keyFormat = APIError(401, -2014, "API-key format invalid.")
  package static let keyRejected = APIError(
    401, -2015, "Invalid API-key, IP, or permissions for action.")
  package static let signature = APIError(400, -1022, "Signature for this request is not valid.")
  static let unknownOrder = APIError(400, -2011, "Unknown order sent.").because(.closed)
  package static let noSuchOrder = APIError(400, -2013, "Order does not exist.")
  package static let orderIDsDisagree = APIError(
    400, -2039, "Client order ID is not correct for this order ID.")
  package static let invalidSide = APIError(400, -1117, "Invalid side.")
  package static let invalidOrderType = APIError(400, -1116, "Invalid orderType.")
  package static let invalidTimeInForce = APIError(400, -1115, "Invalid timeInForce.")
  package static let strategyType = APIError(400, -1134, "strategyType was less than 1000000.")
  package static let cancelRestrictions = APIError(400, -1145, "Invalid cancelRestrictions")
}
