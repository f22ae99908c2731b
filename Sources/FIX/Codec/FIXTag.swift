// FIXTag: the fields of Binance's FIX dialect and Castle's extensions, with the formats of those
// that clients send.
//
// Not here: the fields of each message (Layout).

/// A field's tag number.
public enum FIXTag: Int, Sendable, CaseIterable {
  case beginString = 8
  case bodyLength = 9
  case checkSum = 10
  case clOrdID = 11
  case cumQty = 14
  case currency = 15
  case execID = 17
  case execInst = 18
  case lastPx = 31
  case lastQty = 32
  case msgSeqNum = 34
  case msgType = 35
  case orderID = 37
  case orderQty = 38
  case ordStatus = 39
  case ordType = 40
  case origClOrdID = 41
  case price = 44
  case refSeqNum = 45
  case senderCompID = 49
  case senderSubID = 50
  case sendingTime = 52
  case side = 54
  case symbol = 55
  case targetCompID = 56
  case targetSubID = 57
  case text = 58
  case timeInForce = 59
  case transactTime = 60
  case listID = 66
  case noOrders = 73
  case rawDataLength = 95
  case rawData = 96
  case encryptMethod = 98
  case ordRejReason = 103
  case heartBtInt = 108
  case maxFloor = 111
  case testReqID = 112
  case noMiscFees = 136
  case miscFeeAmt = 137
  case miscFeeCurr = 138
  case miscFeeType = 139
  case resetSeqNumFlag = 141
  case noRelatedSym = 146
  case headline = 148
  case execType = 150
  case leavesQty = 151
  case cashOrderQty = 152
  case pegOffsetValue = 211
  case mdReqID = 262
  case subscriptionRequestType = 263
  case marketDepth = 264
  case aggregatedBook = 266
  case noMDEntryTypes = 267
  case noMDEntries = 268
  case mdEntryType = 269
  case mdEntryPx = 270
  case mdEntrySize = 271
  case mdUpdateAction = 279
  case mdReqRejReason = 281
  case instrumentReqID = 320
  case securityTradingStatus = 326
  case lastMsgSeqNumProcessed = 369
  case refTagID = 371
  case refMsgType = 372
  case sessionRejectReason = 373
  case listStatusType = 429
  case listOrderStatus = 431
  case cxlRejResponseTo = 434
  case massCancelRequestType = 530
  case massCancelResponse = 531
  case massCancelRejectReason = 532
  case totalAffectedOrders = 533
  case username = 553
  case instrumentListRequestType = 559
  case minTradeVol = 562
  case workingIndicator = 636
  case pegMoveType = 835
  case pegOffsetType = 836
  case peggedPrice = 839
  case targetStrategy = 847
  case minPriceIncrement = 969
  case tradeID = 1003
  case aggressorIndicator = 1057
  case pegPriceType = 1094
  case triggerType = 1100
  case triggerAction = 1101
  case triggerPrice = 1102
  case triggerPriceType = 1107
  case triggerPriceDirection = 1109
  case maxTradeVol = 1140
  case contingencyType = 1385
  case listRejectReason = 1386
  case aggressorSide = 2446
  case startPriceRange = 2551
  case endPriceRange = 2552
  case reqID = 6136
  case strategyID = 7940
  case dropCopyFlag = 9406
  case recvWindow = 25000
  case selfTradePreventionMode = 25001
  case cancelRestrictions = 25002
  case noLimitIndicators = 25003
  case limitType = 25004
  case limitCount = 25005
  case limitMax = 25006
  case limitResetInterval = 25007
  case limitResetIntervalResolution = 25008
  case triggerTrailingDeltaBips = 25009
  case noListTriggeringInstructions = 25010
  case listTriggerType = 25011
  case listTriggerTriggerIndex = 25012
  case listTriggerAction = 25013
  case clListID = 25014
  case origClListID = 25015
  case errorCode = 25016
  case cumQuoteQty = 25017
  case orderCreationTime = 25018
  case trailingTime = 25022
  case workingTime = 25023
  case preventedMatchID = 25024
  case preventedExecutionPrice = 25025
  case preventedExecutionQty = 25026
  case tradeGroupID = 25027
  case counterSymbol = 25028
  case counterOrderID = 25029
  case preventedQty = 25030
  case lastPreventedQty = 25031
  case sor = 25032
  case orderCancelRequestAndNewOrderSingleMode = 25033
  case cancelClOrdID = 25034
  case messageHandling = 25035
  case responseMode = 25036
  case uuid = 25037
  case orderRateLimitExceededMode = 25038
  case minQtyIncrement = 25039
  case marketMinTradeVol = 25040
  case marketMaxTradeVol = 25041
  case marketMinQtyIncrement = 25042
  case firstBookUpdateID = 25043
  case lastBookUpdateID = 25044
  case executionReportType = 25045
  case opo = 25046
  case expiryReason = 25056

  // Castle's extensions.
  case cancelOnDisconnect = 8013
  case resumeAfter = 26001
  case eventNumber = 26002

  /// The name and number for error messages, such as `ClOrdID (11)`.
  var label: String {
    let name = String(describing: self)
    let capitals = name.count == 3 ? 3 : name.hasPrefix("md") ? 2 : 1
    return "\(name.prefix(capitals).uppercased())\(name.dropFirst(capitals)) (\(rawValue))"
  }

  /// The syntax of a value.
  enum Format {
    case text, integer, decimal, time
    /// Letters, digits, `-` and `_`, up to the given length.
    case name(lengthMax: Int)
    /// One of the given characters.
    case choice(StaticString)
    /// An integer whose value is one of the given digits.
    case digit(StaticString)
  }

  /// The syntax that an incoming value must have.
  var format: Format {
    switch self {
    case .clOrdID, .origClOrdID, .mdReqID, .clListID, .origClListID, .cancelClOrdID:
      .name(lengthMax: 36)
    case .senderCompID: .name(lengthMax: 8)
    case .msgSeqNum, .orderID, .listID, .noOrders, .rawDataLength, .heartBtInt, .noRelatedSym,
      .pegOffsetValue, .marketDepth, .noMDEntryTypes, .targetStrategy, .strategyID,
      .triggerTrailingDeltaBips, .noListTriggeringInstructions, .listTriggerTriggerIndex:
      .integer
    case .orderQty, .price, .maxFloor, .cashOrderQty, .triggerPrice, .recvWindow: .decimal
    case .sendingTime: .time
    case .contingencyType, .cancelRestrictions, .orderCancelRequestAndNewOrderSingleMode,
      .messageHandling, .responseMode, .orderRateLimitExceededMode, .executionReportType:
      .digit("12")
    case .encryptMethod: .digit("0")
    case .instrumentListRequestType: .digit("04")
    case .pegMoveType: .digit("1")
    case .pegOffsetType: .digit("3")
    case .pegPriceType: .digit("45")
    case .side, .subscriptionRequestType, .listTriggerAction: .choice("12")
    case .dropCopyFlag, .sor, .opo, .cancelOnDisconnect, .resetSeqNumFlag: .choice("YN")
    case .aggregatedBook: .choice("Y")
    case .massCancelRequestType, .triggerAction: .choice("1")
    case .execInst: .choice("6")
    case .ordType: .choice("1234P")
    case .timeInForce: .choice("134")
    case .mdEntryType: .choice("012")
    case .triggerType: .choice("4")
    case .triggerPriceType: .choice("2")
    case .triggerPriceDirection: .choice("UD")
    case .selfTradePreventionMode: .choice("123456")
    case .listTriggerType: .choice("123")
    default: .text
    }
  }
}

/// The bytes with a meaning in FIX.
enum Byte {
  /// Ends each field.
  static var soh: UInt8 { 1 }
  static var equals: UInt8 { UInt8(ascii: "=") }
  static var zero: UInt8 { UInt8(ascii: "0") }
  static var point: UInt8 { UInt8(ascii: ".") }
  /// Ends each unframed message that `FIXWriter` writes. It never occurs in a value.
  static var newline: UInt8 { UInt8(ascii: "\n") }

  static func isDigit(_ byte: UInt8) -> Bool { byte &- zero < 10 }
}
