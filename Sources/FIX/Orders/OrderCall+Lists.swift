// Translates a NewOrderList into the REST endpoint for its kind of list.
//
// FIX repeats the symbol, side and quantity in each order, and describes the dependencies with
// triggering instructions. Castle accepts only the instructions that describe one of its list kinds.
// Not here: the order types that a list may contain (Gateway's OrderListParser).

import BinanceAPI
import Gateway
import Schema

extension OrderCall {
  mutating func addList(_ list: Fields) throws(FIXError) {
    let legs = list.entries(.noOrders)
    let kind = try Self.kind(list, legs.count)
    for leg in legs.dropFirst() {
      for tag in [FIXTag.symbol, .selfTradePreventionMode] where leg[tag] != legs[0][tag] {
        throw .combination(tag, "must be the same in all orders of a list")
      }
    }
    parameters.add("symbol", legs[0], .symbol)
    parameters.add("listClientOrderId", list, .clListID)
    addSelfTradePrevention(legs[0])
    if kind.hasPendingLegs {
      try addLeg("working", legs[0])
      addSideAndQuantity(legs[0])
      parameters.prefix = "pending"
    }
    addSideAndQuantity(legs[1])
    if kind.hasPair {
      let (below, above) = (legs[legs.count - 2], legs[legs.count - 1])
      try Self.checkPair(below, above)
      try addLeg(kind == .oco ? "below" : "pendingBelow", below)
      try addLeg(kind == .oco ? "above" : "pendingAbove", above)
    } else {
      try addLeg("pending", legs[1])
    }
    for position in legs.indices { try Self.checkTriggers(legs, position, kind) }
    endpoint =
      switch kind {
      case .oco: .newOCO
      case .oto: .newOTO
      case .otoco: .newOTOCO
      case .opo: .newOPO
      case .opoco: .newOPOCO
      }
  }

  private mutating func addLeg(_ prefix: StaticString, _ leg: Fields) throws(FIXError) {
    parameters.prefix = prefix
    parameters.add("clientOrderId", leg, .clOrdID)
    try addTerms(leg)
  }

  private static func kind(_ list: Fields, _ count: Int) throws(FIXError) -> OrderListKind {
    let passesProceeds = list.choice(.opo) == "Y"
    switch (list.choice(.contingencyType) == "1", count) {
    case (true, 2):
      if passesProceeds { throw .combination(.opo, "requires ContingencyType (1385) 2") }
      return .oco
    case (false, 2): return passesProceeds ? .opo : .oto
    case (false, 3): return passesProceeds ? .opoco : .otoco
    default: throw .value(.noOrders, "must be 2, or 3 with ContingencyType (1385) 2, not \(count)")
    }
  }

  private static func checkPair(_ below: Fields, _ above: Fields) throws(FIXError) {
    let problem = "must be the same in both orders that cancel each other"
    guard below[.side] == above[.side] else { throw .combination(.side, problem) }
    let (low, high) = (below[.orderQty]?.decimalParts, above[.orderQty]?.decimalParts)
    guard low?.whole == high?.whole, low?.fraction == high?.fraction else {
      throw .combination(.orderQty, problem)
    }
  }

  /// Checks that an order's triggering instructions describe its role in a list of this kind.
  private static func checkTriggers(
    _ legs: [Fields], _ position: Int, _ kind: OrderListKind
  ) throws(FIXError) {
    // The spellings of each expected instruction, as type, index and action. Binance documents
    // lists of three orders differently from lists of two; both spellings are accepted there.
    var expected: [[[Int64]]] = []
    let isPending = kind.hasPendingLegs && position > 0
    if isPending { expected.append([[3, 0, 1]] + (kind.hasPair ? [[3, 0, 2]] : [])) }
    if kind == .oco || kind.hasPair && isPending {
      let other = 2 * legs.count - 3 - position
      let onFill = [2, Int64(other), 2]
      let onActivation = [1, Int64(other), 2]
      if try orderType(legs[other]) == .limitMaker {
        expected.append([onFill])
      } else {
        let isStopLoss = try orderType(legs[position]).isStopLoss
        expected.append([onActivation] + (isPending && isStopLoss ? [onFill] : []))
      }
    }
    let sent = legs[position].entries(.noListTriggeringInstructions).map { entry in
      [FIXTag.listTriggerType, .listTriggerTriggerIndex, .listTriggerAction].compactMap {
        entry[$0]?.number
      }
    }
    if sent.count == expected.count, expected.allSatisfy({ $0.contains(where: sent.contains) }) {
      return
    }
    let list = expected.map { "25011=\($0[0][0]) 25012=\($0[0][1]) 25013=\($0[0][2])" }
    throw .combination(
      .noListTriggeringInstructions,
      "of order \(position) in this \(kind.text) list must be "
        + (list.isEmpty ? "absent" : list.joined(separator: " and ")))
  }
}
