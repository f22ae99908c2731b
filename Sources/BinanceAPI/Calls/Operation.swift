// Operation: an API operation with its security level, weight and parameters, independent of the
// transport.
//
// Not here: paths (REST/RouteTable), responses (the handlers).

import Gateway
import Market

/// Identifies an operation, for the rules and documentation that depend on it.
public enum Endpoint: Sendable, Hashable, CaseIterable {
  // General
  case ping, time, exchangeInfo, openAPI
  // Market data
  case depth, trades, historicalTrades, aggTrades, klines, uiKlines, avgPrice
  case ticker24h, tickerPrice, bookTicker, tickerWindow, tradingDay
  case executionRules, referencePrice, referenceCalculation
  // Trading
  case newOrder, testOrder, cancelOrder, cancelOpenOrders, cancelReplace, amendOrder, batchOrders
  case newOCO, newOTO, newOTOCO, newOPO, newOPOCO, legacyOCO, cancelOrderList, countdownCancelAll
  // Account
  case queryOrder, openOrders, allOrders, myTrades, account, accountCommission, rateLimitOrder
  case queryOrderList, openOrderLists, allOrderLists, preventedMatches, amendments, myFilters
  case pastOrders, pastTrades, pastTransfers, taxExport
  // Sub-accounts
  case subAccounts, subAccountAssets, subAccountAssetsV3, subAccountTransfer, transferToMain
  case universalTransfers, subAccountTransfers, ownTransfers
  // Proof of liabilities
  case reserves, reservesProof
  // Fee tiers
  case feeTiers, accountFeeTier
  // SAPI
  case systemStatus, allCoins, tradeFee, marginPairs, apiRestrictions, accountStatus
  case discountSwitch, setDiscountSwitch
  case apiTradingStatus, delistSchedule, depositHistory, withdrawHistory, fiatOrders
  case withdraw, payees, withdrawalQuota, depositAddress
  // User data by listen key
  case startListening, extendListening, endListening
  case userAssets, fundingAssets, walletBalance, assetDetail
  /// The empty history of a product that Castle lacks, in an object or as a list.
  case absentHistory, absentList
  // Requested by clients that probe for futures markets.
  case noSymbols
  /// A method that manages the WebSocket session. The transport builds the response.
  case session
  /// A method that manages the connection's user data subscriptions. The transport builds the
  /// response.
  case userStream
  /// Offered by Binance but not by Castle.
  case unsupported
  /// Removed by Binance.
  case retired
}

/// An endpoint with its security level, weight and parameters.
public final class Operation: Sendable {
  /// The authentication that a request requires.
  public enum Security: Sendable {
    case none
    /// A valid key, and no signature.
    case key
    /// A valid key and a signature.
    case userData
    /// A valid key with trade permission, and a signature.
    case trade
  }

  /// A handler for public operations.
  typealias OpenHandler =
    @Sendable (Parameters, Catalog, GatewaySettings) throws(APIError) -> HandlerResult
  /// A handler for signed operations.
  typealias SignedHandler =
    @Sendable (Parameters, Catalog, Caller) throws(APIError) -> HandlerResult

  /// Who may call an operation, and the code that serves it.
  enum Access: Sendable {
    /// Needs no authentication.
    case open(OpenHandler)
    /// Public market data.
    case market(@Sendable (Parameters, Catalog) throws(APIError) -> Action)
    /// Needs a valid key, but no signature.
    case key(@Sendable (Parameters, Caller, SecretBox) throws(APIError) -> Action)
    /// Needs a valid key and a signature.
    case userData(SignedHandler)
    /// Needs a valid key with trade permission, and a signature.
    case trade(SignedHandler)
    /// Offered by Binance but not by Castle.
    case unsupported
    /// Removed by Binance.
    case retired

    /// A public operation with a fixed JSON response.
    static func constant(_ json: StaticString) -> Access { .open { _, _, _ in .constant(json) } }
  }

  public let endpoint: Endpoint
  let access: Access
  /// The base request weight. `Weight` adjusts it for endpoints whose weight depends on the parameters.
  public let weight: Int
  /// Every parameter that Binance lists, without timestamp, recvWindow and signature.
  public let parameters: [ParameterName]
  /// Whether unknown parameters are rejected. As at Binance, only the trading API does so.
  let isStrict: Bool

  /// The transport's names for the operation, from which request ids are derived: for HTTP, the method and the path.
  let method: String
  let name: String
  public let security: Security
  let deduplication: Deduplication
  private let mandatory: ParameterSet
  private let known: ParameterSet

  init(
    _ endpoint: Endpoint, _ access: Access, method: String = "", name: String, weight: Int,
    parameters: [ParameterName] = [], isStrict: Bool = true
  ) {
    (self.endpoint, self.access, self.method, self.name) = (endpoint, access, method, name)
    (self.weight, self.parameters, self.isStrict) = (weight, parameters, isStrict)
    security =
      switch access {
      case .open, .market, .unsupported, .retired: .none
      case .key: .key
      case .userData: .userData
      case .trade: .trade
      }
    (deduplication, mandatory) = (endpoint.deduplication, ParameterSet(endpoint.mandatory))
    known = ParameterSet(
      parameters + (security == .none ? [] : [.timestamp, .receiveWindow, .signature]))
  }

  /// Returns the same operation for a transport without HTTP methods.
  func named(_ name: String) -> Operation {
    Operation(
      endpoint, access, name: name, weight: weight, parameters: parameters, isStrict: isStrict)
  }

  /// Rejects missing mandatory parameters (-1102), then unknown ones.
  func checkNames(of parameters: Parameters) throws(APIError) {
    try parameters.checkNames(mandatory: mandatory, known: known)
  }
}

extension Endpoint {
  /// The parameters that are always required, in the order in which Binance checks them. The
  /// parsers check those that depend on the order type.
  var mandatory: [ParameterName] {
    switch self {
    case .depth, .trades, .historicalTrades, .aggTrades, .avgPrice, .cancelOrder, .cancelOpenOrders,
      .cancelOrderList, .queryOrder, .allOrders, .myTrades, .accountCommission, .preventedMatches,
      .myFilters, .batchOrders, .referencePrice, .referenceCalculation:
      ["symbol"]
    case .klines, .uiKlines: ["symbol", "interval"]
    case .newOrder, .testOrder: ["symbol", "side", "type"]
    case .cancelReplace: ["symbol", "side", "type", "cancelReplaceMode"]
    case .amendOrder: ["symbol", "newQty"]
    case .amendments: ["symbol", "orderId"]
    case .countdownCancelAll: ["countdownTime"]
    case .withdraw: ["coin", "address", "amount"]
    case .depositAddress: ["coin"]
    case .fiatOrders: ["transactionType"]
    case .subAccountAssets, .subAccountAssetsV3: ["email"]
    case .subAccountTransfer: ["fromAccountType", "toAccountType", "asset", "amount"]
    case .transferToMain: ["asset", "amount"]
    case .newOCO: ["symbol", "side", "quantity", "aboveType", "belowType"]
    case .legacyOCO: ["symbol", "side", "quantity", "price", "stopPrice"]
    case .newOTO: Self.working + ["pendingType", "pendingSide", "pendingQuantity"]
    case .newOTOCO: Self.working + ["pendingSide", "pendingQuantity", "pendingAboveType"]
    case .newOPO: Self.working + ["pendingType", "pendingSide"]
    case .newOPOCO: Self.working + ["pendingSide", "pendingAboveType"]
    default: []
    }
  }

  private static let working: [ParameterName] = [
    "symbol", "workingType", "workingSide", "workingQuantity",
  ]

  /// Whether the endpoint returns only public data, such as market data.
  var isOpenData: Bool {
    switch self {
    case .ping, .time, .exchangeInfo, .openAPI, .depth, .trades, .historicalTrades, .aggTrades,
      .klines, .uiKlines, .avgPrice, .ticker24h, .tickerPrice, .bookTicker, .tickerWindow,
      .tradingDay, .executionRules, .referencePrice, .referenceCalculation, .feeTiers:
      true
    default: false
    }
  }
}
