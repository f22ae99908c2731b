// PublicList: renders a JSON array of market data, in steps if it is long.
//
// Invariants: the items are chosen once; each is rendered from the state at its own step; the response names the index
// of the first step, which all of them reflect.
// Not here: the items and their formats (MarketRoutes, MarketTickers, GeneralEndpoints).

import Gateway
import Market
import Support

/// A response whose cost grows with the number of markets or periods. It needs no leader.
struct PublicList<Item: Sendable>: Sendable {
  let itemsPerStep: Int
  /// The usual size of an item's JSON.
  let itemBytes: Int
  let items: @Sendable (ReadModel) throws -> [Item]
  /// Appends the elements for some of the items.
  let write: @Sendable (ArraySlice<Item>, ReadModel, inout JSONWriter) throws -> Void
  /// Builds the response around the array.
  var respond: @Sendable ([UInt8], ReadModel) throws -> Response = { array, _ in
    Response(body: array)
  }

  /// Returns the read of a list with at most about `count` items.
  func action(expecting count: Int) -> Action {
    guard count <= itemsPerStep else { return step(nil, after: [], since: nil) }
    return MarketRoutes.read { try respond(try array(of: try items($0)[...], $0), $0) }
  }

  /// - Parameters:
  ///   - rest: the items that are left, or `nil` for the first step.
  ///   - arrays: the results of the earlier steps.
  ///   - first: the log index of the first step.
  private func step(_ rest: ArraySlice<Item>?, after arrays: [[UInt8]], since first: UInt64?)
    -> Action
  {
    .readState(
      linearizable: false, payer: first == nil ? .client : .sameQuery,
      then: { model in
        do {
          let index = first ?? model.appliedIndex
          let rest = try rest ?? items(model)[...]
          let arrays = arrays + [try array(of: rest.prefix(itemsPerStep), model)]
          guard rest.count <= itemsPerStep else {
            return step(rest.dropFirst(itemsPerStep), after: arrays, since: index)
          }
          var response = try respond(Self.joined(arrays), model)
          response.index = index
          return .respond(response)
        } catch { return .respond(.error(.unexpected)) }
      }, failure: .error(ErrorCode.noLeader))
  }

  private func array(of items: ArraySlice<Item>, _ model: ReadModel) throws -> [UInt8] {
    var json = JSONWriter(capacity: 16 + itemBytes * items.count)
    try json.array { try write(items, model, &$0) }
    return json.bytes
  }

  private static func joined(_ arrays: [[UInt8]]) -> [UInt8] {
    var json = JSONWriter(capacity: arrays.reduce(16) { $0 + $1.count })
    json.array {
      for array in arrays where array.count > 2 { $0.raw(Array(array.dropFirst().dropLast())) }
    }
    return json.bytes
  }
}
