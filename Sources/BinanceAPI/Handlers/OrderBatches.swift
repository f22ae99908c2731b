// OrderBatches: the endpoint that cancels and places several orders in one request.
//
// Invariant: each item's result is the response or the error of the single request, and has the
// same request weight.
// Not here: building the command (CommandBuilder+Batch), the format of an order (OrderJSON).

import Gateway
import Market
import Schema
import Support

/// The handler for `POST /castle/v1/batchOrders`.
enum OrderBatches {
  static func place(
    _ parameters: Parameters, _ catalog: Catalog, _ caller: Caller
  ) throws(APIError) -> HandlerResult {
    let new = try CommandBuilder(parameters, catalog, account: caller.account.id).batchOrders()
    let response = BatchResponse(
      batch: new.batch, responseTypes: new.responseTypes,
      json: OrderJSON(new.symbol, catalog, parameters.timeUnit), group: caller.account.tradeGroup,
      limits: caller.account.limits)
    return .write(.batchOrders(new.batch), kind: .cancel) { reply in
      guard case .batch(let cancels, let orders) = reply else { return nil }
      return response.render(cancels, orders)
    }
  }

  /// Returns the weight of a request that fails as a whole: 1 for each item. The parameters need
  /// not be valid.
  static func failureWeight(_ parameters: Parameters) -> Int {
    func count(_ name: ParameterName) -> Int {
      guard let array = try? parameters.bytes(name) else { return 0 }
      // Counting without a branch or an overflow check lets the compiler vectorise the loop.
      let objects = array.withUnsafeBufferPointer {
        $0.reduce(into: 0 as UInt16) { $0 &+= $1 == UInt8(ascii: "{") ? 1 : 0 }
      }
      return min(Int(objects), BatchOrders.itemsMax)
    }
    let massCancels = (try? parameters.flag("cancelAll")) == true ? 1 : 0
    return max(1, massCancels + count("cancels") + count("batchOrders"))
  }
}

/// Renders the response to a batch.
private struct BatchResponse: Sendable {
  let batch: BatchOrders
  let responseTypes: [ResponseType]
  let json: OrderJSON
  let group: TradeGroupID
  let limits: OrderLimits

  /// Returns the response, or `nil` if the replies do not match the batch.
  func render(_ cancels: [Reply], _ orders: [Reply]) -> Response? {
    guard orders.count == batch.orders.count else { return nil }
    var failures = 0
    var counts: OrderCounts?
    func fail(_ reason: Rejection, _ kind: RequestKind, _ writer: inout JSONWriter) {
      failures += 1
      let error = ErrorCode.error(reason, kind: kind, limits: limits)
      writer.object {
        $0.field("code", error.code)
        $0.field("msg", error.message)
      }
    }
    var response = Response.json(capacity: 64 + 640 * batch.count) { writer in
      writer.object { writer in
        writer.key("cancels")
        writer.array { writer in
          for reply in cancels {
            switch reply {
            // A mass quote that finds nothing to cancel has not failed.
            case .rejected(.noOpenOrders): break
            case .rejected(let reason): fail(reason, .cancel, &writer)
            default: write(cancel: reply, into: &writer)
            }
          }
        }
        writer.key("orders")
        writer.array { writer in
          for (at, reply) in orders.enumerated() {
            switch reply {
            case .placed(let placed):
              counts = placed.counts
              json.placed(placed, responseTypes[at], group: group, into: &writer)
            case .rejected(let reason):
              fail(reason, .order(batch.orders[at].type, batch.orders[at].conditional), &writer)
            default: writer.null()
            }
          }
        }
      }
    }
    response.counts = counts
    response.weight = failures
    return response
  }

  private func write(cancel reply: Reply, into writer: inout JSONWriter) {
    switch reply {
    case .cancelled(let cancelled): json.cancelled(cancelled, into: &writer)
    case .cancelledList(let cancelled):
      OrderListJSON(json).cancelled(cancelled.list, cancelled.orders, into: &writer)
    case .cancelledAll(let all, let lists): Orders.write(all, lists, json, into: &writer)
    default: writer.null()
    }
  }
}
