// BinanceSpelling: converts the engine's enumerations to and from Binance's strings.
//
// Not here: their meaning (Schema/Values/Terms).

import Market
import Schema
import Wire

/// Finds the cases of an enumeration by their strings.
struct Spellings<Value: CaseIterable & Sendable>: Sendable {
  private let values = Array(Value.allCases)
  private let index: NameIndex

  init(_ text: (Value) -> String) { index = NameIndex(Value.allCases.map(text)) }

  subscript(bytes: UnsafeRawBufferPointer) -> Value? {
    index.position(of: bytes).map { values[$0] }
  }

  subscript(text: String) -> Value? { Array(text.utf8).withUnsafeBytes { self[$0] } }
}

extension Side {
  /// The string that represents this value in Binance's API.
  package var text: String { self == .buy ? "BUY" : "SELL" }

  static let spellings = Spellings<Self>(\.text)

  package init?(text: String) {
    guard let side = Self.spellings[text] else { return nil }
    self = side
  }
}

extension OrderType {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .limit: "LIMIT"
    case .market: "MARKET"
    case .limitMaker: "LIMIT_MAKER"
    case .stopLoss: "STOP_LOSS"
    case .stopLossLimit: "STOP_LOSS_LIMIT"
    case .takeProfit: "TAKE_PROFIT"
    case .takeProfitLimit: "TAKE_PROFIT_LIMIT"
    }
  }

  static let spellings = Spellings<Self>(\.text)

  /// Whether orders of this type have a limit price.
  package var hasLimitPrice: Bool {
    switch self {
    case .limit, .limitMaker, .stopLossLimit, .takeProfitLimit: true
    case .market, .stopLoss, .takeProfit: false
    }
  }

  /// True for STOP_LOSS forms.
  package var isStopLoss: Bool { self == .stopLoss || self == .stopLossLimit }

  /// True for TAKE_PROFIT forms.
  package var isTakeProfit: Bool { self == .takeProfit || self == .takeProfitLimit }

  /// The name of this order type in Binance's error messages.
  var plural: String {
    switch self {
    case .limit, .limitMaker: "Limit"
    case .market: "Market"
    case .stopLoss: "Stop loss"
    case .stopLossLimit: "Stop loss limit"
    case .takeProfit: "Take profit"
    case .takeProfitLimit: "Take profit limit"
    }
  }
}

extension TimeInForce {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .gtc: "GTC"
    case .ioc: "IOC"
    case .fok: "FOK"
    }
  }

  static let spellings = Spellings<Self>(\.text)
}

extension OrderStatus {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .new: "NEW"
    case .partiallyFilled: "PARTIALLY_FILLED"
    case .filled: "FILLED"
    case .canceled: "CANCELED"
    case .rejected: "REJECTED"
    case .expired: "EXPIRED"
    case .expiredInMatch: "EXPIRED_IN_MATCH"
    case .pendingNew: "PENDING_NEW"
    }
  }

  package init?(text: String) {
    guard let status = Self.allCases.first(where: { $0.text == text }) else { return nil }
    self = status
  }
}

extension ExpiryReason {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .none: "NONE"
    case .rejected: "REJECTED"
    case .exchangeCanceled: "EXCHANGE_CANCELED"
    case .ocoTrigger: "OCO_TRIGGER"
    case .otoPhaseOneExpired: "OTO_PHASE_ONE_EXPIRED"
    case .unfilledIOC: "UNFILLED_IOC_QUANTITY_EXPIRED"
    case .unfilledFOK: "UNFILLED_FOK_ORDER_EXPIRED"
    case .insufficientLiquidity: "INSUFFICIENT_LIQUIDITY"
    case .executionRulePriceRangeExceeded: "EXECUTION_RULE_PRICE_RANGE_EXCEEDED"
    case .matchLimitReached: "MATCH_LIMIT_REACHED"
    case .insufficientFunds: "INSUFFICIENT_FUNDS"
    case .wouldTakeLiquidity: "WOULD_TAKE_LIQUIDITY"
    case .operatorCanceled: "OPERATOR_CANCELED"
    case .countdownCanceled: "COUNTDOWN_CANCELED"
    }
  }
}

extension SelfTradePrevention {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .none: "NONE"
    case .expireTaker: "EXPIRE_TAKER"
    case .expireMaker: "EXPIRE_MAKER"
    case .expireBoth: "EXPIRE_BOTH"
    case .decrement: "DECREMENT"
    case .transfer: "TRANSFER"
    }
  }

  static let spellings = Spellings<Self>(\.text)

  package init?(text: String) {
    guard let mode = Self.spellings[text] else { return nil }
    self = mode
  }
}

extension SymbolInfo {
  /// The status that Binance's clients see. They cache it, so a volatility halt must not look like a closed market.
  package var publishedStatus: SymbolStatus {
    guard status == .auction else { return status }
    return volatilityHalt != nil ? .trading : .break
  }
}

extension SymbolStatus {
  /// The name of the status. Binance's API shows that of `SymbolInfo.publishedStatus`.
  package var text: String {
    switch self {
    case .trading: "TRADING"
    case .halt: "HALT"
    case .break: "BREAK"
    case .cancelOnly: "CANCEL_ONLY"
    case .endOfDay: "END_OF_DAY"
    case .auction: "AUCTION"
    }
  }

  /// The statuses that Binance has.
  package static let allPublished = allCases.filter { $0 != .auction }

  package init?(text: String) {
    guard let status = Self.allPublished.first(where: { $0.text == text }) else { return nil }
    self = status
  }
}

extension OrderListKind {
  /// Binance's `contingencyType`, which has only two values.
  package var contingency: String { self == .oco ? "OCO" : "OTO" }

  /// The name of this kind of list in error messages.
  package var text: String {
    switch self {
    case .oco: "OCO"
    case .oto: "OTO"
    case .otoco: "OTOCO"
    case .opo: "OPO"
    case .opoco: "OPOCO"
    }
  }
}

extension ListStatusType {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .response: "RESPONSE"
    case .execStarted: "EXEC_STARTED"
    case .updated: "UPDATED"
    case .allDone: "ALL_DONE"
    }
  }
}

extension ListOrderStatus {
  /// The string that represents this value in Binance's API.
  package var text: String {
    switch self {
    case .executing: "EXECUTING"
    case .allDone: "ALL_DONE"
    case .reject: "REJECT"
    }
  }
}

extension PegPrice {
  /// Binance's spelling; `nil` for an order that is not pegged.
  package var text: String? {
    switch self {
    case .none: nil
    case .primary: "PRIMARY_PEG"
    case .market: "MARKET_PEG"
    }
  }
}
