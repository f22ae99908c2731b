// LegNames: the parameter names of a single order or of one leg of an order list.
//
// A name that no route lists is a placeholder: requests containing it are rejected before parsing.
// Not here: parsing (OrderParser), each route's parameters (RouteTable).

/// The parameter names of one order.
package struct LegNames: Sendable {
  let type: ParameterName
  package let clientOrderID: ParameterName
  let iceberg: ParameterName
  let price: ParameterName
  let stopPrice: ParameterName
  let trailingDelta: ParameterName
  let timeInForce: ParameterName
  let strategyID: ParameterName
  let strategyType: ParameterName
  let pegPrice: ParameterName
  let pegOffsetType: ParameterName
  let pegOffsetValue: ParameterName

  /// The parameters of an order without a stop, for the route table.
  package var plain: [ParameterName] {
    [
      type, clientOrderID, iceberg, price, timeInForce, strategyID, strategyType, pegPrice,
      pegOffsetType, pegOffsetValue,
    ]
  }

  /// All parameters, for the route table.
  package var all: [ParameterName] {
    plain + [stopPrice, trailingDelta]
  }

  /// A single order.
  package static let order = LegNames(
    type: "type", clientOrderID: "newClientOrderId", iceberg: "icebergQty", price: "price",
    stopPrice: "stopPrice", trailingDelta: "trailingDelta", timeInForce: "timeInForce",
    strategyID: "strategyId", strategyType: "strategyType", pegPrice: "pegPriceType",
    pegOffsetType: "pegOffsetType", pegOffsetValue: "pegOffsetValue")

  /// The upper order of an OCO.
  package static let above = LegNames(
    type: "aboveType", clientOrderID: "aboveClientOrderId", iceberg: "aboveIcebergQty",
    price: "abovePrice", stopPrice: "aboveStopPrice", trailingDelta: "aboveTrailingDelta",
    timeInForce: "aboveTimeInForce", strategyID: "aboveStrategyId",
    strategyType: "aboveStrategyType", pegPrice: "abovePegPriceType",
    pegOffsetType: "abovePegOffsetType", pegOffsetValue: "abovePegOffsetValue")

  /// The lower order of an OCO.
  package static let below = LegNames(
    type: "belowType", clientOrderID: "belowClientOrderId", iceberg: "belowIcebergQty",
    price: "belowPrice", stopPrice: "belowStopPrice", trailingDelta: "belowTrailingDelta",
    timeInForce: "belowTimeInForce", strategyID: "belowStrategyId",
    strategyType: "belowStrategyType", pegPrice: "belowPegPriceType",
    pegOffsetType: "belowPegOffsetType", pegOffsetValue: "belowPegOffsetValue")

  /// The working order of an OTO, OTOCO, OPO or OPOCO. It has no stop price.
  package static let working = LegNames(
    type: "workingType", clientOrderID: "workingClientOrderId", iceberg: "workingIcebergQty",
    price: "workingPrice", stopPrice: "workingStopPrice", trailingDelta: "workingTrailingDelta",
    timeInForce: "workingTimeInForce", strategyID: "workingStrategyId",
    strategyType: "workingStrategyType", pegPrice: "workingPegPriceType",
    pegOffsetType: "workingPegOffsetType", pegOffsetValue: "workingPegOffsetValue")

  /// The second order of an OTO or OPO.
  package static let pending = LegNames(
    type: "pendingType", clientOrderID: "pendingClientOrderId", iceberg: "pendingIcebergQty",
    price: "pendingPrice", stopPrice: "pendingStopPrice", trailingDelta: "pendingTrailingDelta",
    timeInForce: "pendingTimeInForce", strategyID: "pendingStrategyId",
    strategyType: "pendingStrategyType", pegPrice: "pendingPegPriceType",
    pegOffsetType: "pendingPegOffsetType", pegOffsetValue: "pendingPegOffsetValue")

  /// The upper of the pending orders of an OTOCO or OPOCO.
  package static let pendingAbove = LegNames(
    type: "pendingAboveType", clientOrderID: "pendingAboveClientOrderId",
    iceberg: "pendingAboveIcebergQty", price: "pendingAbovePrice",
    stopPrice: "pendingAboveStopPrice", trailingDelta: "pendingAboveTrailingDelta",
    timeInForce: "pendingAboveTimeInForce", strategyID: "pendingAboveStrategyId",
    strategyType: "pendingAboveStrategyType", pegPrice: "pendingAbovePegPriceType",
    pegOffsetType: "pendingAbovePegOffsetType", pegOffsetValue: "pendingAbovePegOffsetValue")

  /// The lower of the pending orders of an OTOCO or OPOCO.
  package static let pendingBelow = LegNames(
    type: "pendingBelowType", clientOrderID: "pendingBelowClientOrderId",
    iceberg: "pendingBelowIcebergQty", price: "pendingBelowPrice",
    stopPrice: "pendingBelowStopPrice", trailingDelta: "pendingBelowTrailingDelta",
    timeInForce: "pendingBelowTimeInForce", strategyID: "pendingBelowStrategyId",
    strategyType: "pendingBelowStrategyType", pegPrice: "pendingBelowPegPriceType",
    pegOffsetType: "pendingBelowPegOffsetType", pegOffsetValue: "pendingBelowPegOffsetValue")

  /// The limit order of the old OCO form (`POST /api/v3/order/oco`).
  package static let legacyLimit = LegNames(
    type: "limitType", clientOrderID: "limitClientOrderId", iceberg: "limitIcebergQty",
    price: "price", stopPrice: "limitStopPrice", trailingDelta: "limitTrailingDelta",
    timeInForce: "limitTimeInForce", strategyID: "limitStrategyId",
    strategyType: "limitStrategyType", pegPrice: "limitPegPriceType",
    pegOffsetType: "limitPegOffsetType", pegOffsetValue: "limitPegOffsetValue")

  /// The stop order of the old OCO form.
  package static let legacyStop = LegNames(
    type: "stopType", clientOrderID: "stopClientOrderId", iceberg: "stopIcebergQty",
    price: "stopLimitPrice", stopPrice: "stopPrice", trailingDelta: "trailingDelta",
    timeInForce: "stopLimitTimeInForce", strategyID: "stopStrategyId",
    strategyType: "stopStrategyType", pegPrice: "stopPegPriceType",
    pegOffsetType: "stopPegOffsetType", pegOffsetValue: "stopPegOffsetValue")
}
