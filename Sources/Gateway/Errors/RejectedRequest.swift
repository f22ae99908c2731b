// RejectedRequest: Binance's error for each engine rejection, with the key of its message on the page.
//
// Invariant: the switch has no default, so a new rejection does not compile without a message.
// Not here: unknown outcomes (ErrorCode), the details of a rejected withdrawal (FundsRejection).

import Schema

/// A rejection, with the facts about the request that its error may mention.
struct RejectedRequest {
  let rejection: Rejection
  let kind: RequestKind
  let limits: OrderLimits
  let stamp: Int64

  /// The error. Its field has the name that it has in a single new order.
  var error: APIError {
    switch rejection {
    case .fundsIDReused where isTransfer:
      rejected("This clientTranId was used for a different transfer.", .duplicate)
    case .limitReached where isTransfer:
      rejected("The exchange has reached its limit of funds movements.", .capacity)

    case .accountsFull, .apiKeysFull, .usersFull, .sessionsFull, .assetsFull, .symbolsFull,
      .openOrdersFull, .waitingRequestsFull, .countdownsFull, .commissionsFull, .proposalsFull,
      .networksFull, .movementsFull, .openWithdrawalsFull, .reversalsFull, .connectorsFull,
      .walletsFull, .pendingDepositsFull, .unusedAddressesFull, .findingsFull, .unassignedItemsFull:
      rejected("The exchange has reached \(rejection.limitText).", .capacity)
    case .tooManyWaitingRequests:
      rejected("The account has reached its limit of waiting requests.", .busy)
    case .stopsUnfinished:
      rejected("Stop orders that this batch triggered trade first. Send the order again.", .busy)
    case .overtakenByCancel:
      rejected("A mass cancel or a countdown took effect while the request was waiting.", .expired)
    case .exchangeClosed:
      APIError(400, -2010, APIError.maintenance.message).because(ErrorIdentity(.maintenance))
    case .timestampAhead: .timestampAhead
    case .deadlinePassed: .outsideWindow
    case .keyUnknown, .keyRevoked, .permissionMissing, .accountUnknown, .proofMissing: .keyRejected
    case .sessionUnknown: rejected(Self.disabled, .permission)
    case .userStateRefused: rejected(Self.disabled, .account)
    case .verificationMissing:
      rejected(
        "Trading needs a higher verification level. Verify your identity on the exchange's website.",
        .level)
    case .symbolUnknown: .invalidSymbol
    case .amountInvalid, .invalidDefinition, .assetUnknown, .permissionsExceedAccount:
      APIError(400, -1130, "Invalid data sent for a parameter.")
    case .behaviourRefused: .notSupported.because(.version)
    case .accountExists, .apiKeyExists, .assetExists, .symbolExists, .fundsIDReused,
      .genesisRepeated:
      .notSupported.because(.unsupported)
    case .tooManyOrders10Seconds:
      tooManyOrders(limits.per10Seconds, "10 SECOND", window: 10_000_000)
    case .tooManyOrdersDay: tooManyOrders(limits.perDay, "1 DAY", window: 86_400_000_000)
    case .orderTypeNotSupported: unsupported(code: -1013)
    case .featureRefused: unsupported(code: -2010)

    // The rules of a market
    case .marketClosed, .engineFault, .auctionRequired, .marketStateRefused, .delistingUnfinished,
      .auctionUnfinished:
      invalid("Market is closed.", .halted)
    case .auctionOrderRefused:
      rejected(
        "The market is in an auction, which accepts only orders that can wait, such as LIMIT GTC.",
        .auction)
    case .auctionFull:
      rejected(
        "Too many orders wait for the auction. Cancel one, or wait until it ends.", .auctionFull)
    case .auctionSelfTrade:
      rejected("Order would trade with your own order in the auction.", .auctionSelfTrade, "price")
    case .filterPrice: invalid("Filter failure: PRICE_FILTER", .priceStep, "price")
    case .filterLotSize, .quantityTooLarge: invalid("Filter failure: LOT_SIZE", .amount, "quantity")
    case .filterMarketLotSize: invalid("Filter failure: MARKET_LOT_SIZE", .marketAmount, "quantity")
    case .filterNotional: invalid("Filter failure: NOTIONAL", .total, "quantity")
    case .icebergSliceTooSmall:
      invalid(
        "Rounding would take more than 0.2% of a slice's value. Increase icebergQty.", .visible,
        "icebergQty")
    case .priceTimesQuantityZero: invalid("Price * QTY is zero or less.", .zero, "quantity")
    case .selfTradePreventionNotAllowed:
      invalid(
        "This symbol does not allow the specified self-trade prevention mode.", .selfTrade,
        "selfTradePreventionMode")
    case .filterPercentPrice: invalid("Filter failure: PERCENT_PRICE", .price, "price")
    case .filterPercentPriceBySide:
      invalid("Filter failure: PERCENT_PRICE_BY_SIDE", .price, "price")
    case .filterIcebergParts: invalid("Filter failure: ICEBERG_PARTS", .visible, "icebergQty")
    case .filterTrailingDelta: invalid("Filter failure: TRAILING_DELTA", .trail, "trailingDelta")
    case .icebergExceedsQuantity: rejected("IcebergQty exceeds QTY.", .visibleLarge, "icebergQty")
    case .combinationNotSupported: rejected("Unsupported order combination", .combination)
    case .pegNotAllowed: rejected("This order type may not use pegged price.", .peg)
    case .pegPriceNotAllowed: rejected("This price peg cannot be used with this order type.", .peg)
    case .pricesNotRelated:
      rejected("The relationship of the prices for the orders is not correct.", .pair)

    // The limits of an account
    case .filterMaxOpenOrders: rejected("Filter failure: MAX_NUM_ORDERS", .orders)
    case .filterMaxAlgoOrders: rejected("Filter failure: MAX_NUM_ALGO_ORDERS", .stops)
    case .filterMaxIcebergOrders: rejected("Filter failure: MAX_NUM_ICEBERG_ORDERS", .icebergs)
    case .filterMaxOrderLists: rejected("Filter failure: MAX_NUM_ORDER_LISTS", .lists)
    case .filterMaxPosition: rejected("Filter failure: MAX_POSITION", .position, "quantity")
    case .filterMaxAsset: rejected("Filter failure: MAX_ASSET", .assetLimit, "quantity")
    case .limitReached:
      if case .setting = kind {
        rejected("Too many countdowns are running.", .capacity)
      } else {
        rejected("Filter failure: EXCHANGE_MAX_NUM_ORDERS", .capacity)
      }
    case .filterExchangeMaxOrders: rejected("Filter failure: EXCHANGE_MAX_NUM_ORDERS", .orders)
    case .filterExchangeMaxAlgoOrders:
      rejected("Filter failure: EXCHANGE_MAX_NUM_ALGO_ORDERS", .stops)
    case .filterExchangeMaxIcebergOrders:
      rejected("Filter failure: EXCHANGE_MAX_NUM_ICEBERG_ORDERS", .icebergs)
    case .filterExchangeMaxOrderLists:
      rejected("Filter failure: EXCHANGE_MAX_NUM_ORDER_LISTS", .lists)
    case .insufficientBalance:
      rejected("Account has insufficient balance for requested action.", .balance, "quantity")

    // Matching
    case .duplicateClientOrderID, .duplicateListID: rejected("Duplicate order sent.", .duplicate)
    case .wouldTakeImmediately:
      rejected("Order would immediately match and take.", .postOnly, "price")
    case .wouldTriggerImmediately:
      rejected("Order would trigger immediately.", .trigger, "stopPrice")
    case .liquidityTooLowForPeg:
      rejected("Order book liquidity is too low for this pegged order.", .liquidity)
    case .liquidityBelowLotSize:
      rejected("Order book liquidity is less than LOT_SIZE filter minimum quantity.", .liquidity)
    case .liquidityBelowMarketLotSize:
      rejected(
        "Order book liquidity is less than MARKET_LOT_SIZE filter minimum quantity.", .liquidity)

    // Amendments and cancels
    case .amendIncreases:
      failure(-2038, "Order amend (quantity increase) is not supported.", .increase, "quantity")
    case .amendChangesNothing:
      failure(-2038, "The requested action would change no state; rejecting", .unchanged)
    case .amendPendingProceeds:
      failure(-2038, "Order amend (pending OPO order) is not supported.", .pendingLeg)
    case .filterMaxAmendments: failure(-2038, "Filter failure: MAX_NUM_ORDER_AMENDS", .amendments)
    case .orderUnknown: .unknownOrder
    case .noOpenOrders: .unknownOrder.because(.noOrders)
    case .listUnknown: failure(-2011, "Unknown order list sent.", .closed)
    case .cancelIDsDisagree:
      failure(-2011, "Cancel order is invalid. Check origClOrdId and orderId.", .ids)
    case .cancelRestricted:
      failure(-2011, "Order was not canceled due to cancel restrictions.", .restricted)

    // Funds and users. Binance has no error for these, so only the identity names the cause.
    case .addressesOut: FundsRejection.noDepositAddress.error
    case .withdrawalUnknown, .withdrawalStateRefused, .secretOutdated, .userUnknown,
      .userExists,
      .proofOutdated, .proofUsed, .roleMissing, .proposalUnknown, .proposalOutdated, .userKept,
      .invitationDelayed, .networkClosed, .notMainAccount, .factorMissing, .withdrawalsHeld,
      .payeeUnknown, .payeeTooNew, .withdrawalSize, .withdrawalStep, .allowanceExceeded,
      .withdrawalsOpen, .payeesFull, .payeeExists, .addressUnknown, .depositDiffers,
      .depositCredited, .reversalUnknown, .claimedByOther, .networkForbidden, .transactionUnknown,
      .depositUnknown, .reviewRefused, .depositReported, .walletUnknown, .addressNotUnused,
      .restoreUnconfirmed, .leaseHeld, .correctionExceeds, .correctionProposed,
      .contradictsConnector, .notInBooks, .booksChanged, .bankBusy, .listedAsUnassigned,
      .paidInBatch, .debitedByStatement, .destinationRefused:
      APIError(400, -2010, Self.disabled).because(UserError(rejection).details.identity)
    }
  }

  private var isTransfer: Bool { if case .transfer = kind { true } else { false } }

  private static let disabled = "This action is disabled on this account."

  /// Returns the error for a feature that is unsupported or disabled.
  private func unsupported(code: Int) -> APIError {
    func orders(_ name: String, end: String = ".") -> APIError {
      failure(code, "\(name) orders are not supported for this symbol\(end)", .unsupported)
    }
    switch kind {
    case .order(let type, let terms):
      if terms.trailingDelta != 0 { return orders("Trailing stop") }
      if terms.icebergQuantity != 0 { return orders("Iceberg") }
      return orders(terms.peg != .none ? "Pegged" : type.plural)
    case .list(let kind): return orders(kind.text, end: kind == .oco ? "" : ".")
    case .cancelReplace:
      return failure(code, "Order cancel-replace is not supported for this symbol.", .unsupported)
    case .amendment:
      return failure(-2038, "Order amend is not supported for this symbol.", .unsupported)
    case .transfer: return rejected("Transfers are disabled.", .unsupported)
    case .cancel, .setting, .withdrawal, .address:
      return .notSupported.because(ErrorIdentity(.disabled))
    }
  }

  private func tooManyOrders(_ limit: UInt32, _ interval: String, window: Int64) -> APIError {
    let left = window - stamp % window
    return APIError(
      429, -1015, "Too many new orders; current limit is \(limit) orders per \(interval).",
      retryAfter: (left + 999_999) / 1_000_000)
  }

  private func invalid(_ text: String, _ key: TradingMessage, _ field: String? = nil) -> APIError {
    failure(-1013, text, key, field)
  }

  private func rejected(_ text: String, _ key: TradingMessage, _ field: String? = nil) -> APIError {
    failure(-2010, text, key, field)
  }

  private func failure(
    _ code: Int, _ text: String, _ key: TradingMessage, _ field: String? = nil
  ) -> APIError {
    APIError(400, code, text).because(ErrorIdentity(trading: key, field: field))
  }
}
