// OrderFormat: the response to a single new order or cancel.
//
// The order is not rendered until a transport writes it into its connection's buffer.
// Not here: the fields (OrderJSON), errors (WriteRenderer).

import Schema
import Wire

/// Describes the response that a client expects.
package struct OrderFormat: Sendable {
  fileprivate let json: OrderJSON
  /// The level of detail for a new order; `nil` for a cancel.
  fileprivate let responseType: ResponseType?
  fileprivate let group: TradeGroupID

  package init(placing responseType: ResponseType, group: TradeGroupID, _ json: OrderJSON) {
    (self.json, self.responseType, self.group) = (json, responseType, group)
  }

  package init(cancelling json: OrderJSON) { (self.json, responseType, group) = (json, nil, .none) }

  /// Reads the order in a reply. Returns `nil` unless the reply is a single order that matches the command.
  func body(of reply: EncodedReply) -> OrderBody? {
    guard responseType != nil else {
      return ReplyCodec.cancelled(in: reply.bytes, at: reply.stamp).map { OrderBody(self, $0) }
    }
    return ReplyCodec.placed(in: reply.bytes, at: reply.stamp).map { OrderBody(self, $0) }
  }

  /// Returns the response, or `nil` if the reply does not match the command.
  func response(to reply: Reply) -> Response? {
    switch reply {
    case .placed(let placed) where responseType != nil:
      return Response(order: OrderBody(self, placed))
    case .cancelled(let cancelled) where responseType == nil:
      return Response(order: OrderBody(self, cancelled))
    case .cancelledList(let cancelled) where responseType == nil:
      return .json(capacity: 2048) {
        OrderListJSON(json).cancelled(cancelled.list, cancelled.orders, into: &$0)
      }
    default: return nil
    }
  }
}

/// A new or cancelled order in a response.
public final class OrderBody: Sendable {
  private let format: OrderFormat
  /// The order and its trades. A cancel reports no trades.
  private let placed: Placed
  /// The client order id of a cancel.
  private let cancelID: ShortText

  fileprivate init(_ format: OrderFormat, _ placed: Placed, cancelID: ShortText = .empty) {
    self.format = format
    self.placed = placed
    self.cancelID = cancelID
  }

  fileprivate convenience init(_ format: OrderFormat, _ cancelled: Cancelled) {
    let placed = Placed(
      order: cancelled.order, fills: [], counts: OrderCounts(in10Seconds: 0, inDay: 0))
    self.init(format, placed, cancelID: cancelled.cancelClientOrderID)
  }

  /// The account's order counts after a new order.
  var counts: OrderCounts? { format.responseType == nil ? nil : placed.counts }

  var bytesMax: Int { format.json.bytesMax(of: placed) }

  func write(to packer: inout Packer) {
    guard let responseType = format.responseType else {
      return format.json.cancelled(placed.order, by: cancelID, to: &packer)
    }
    format.json.placed(placed, responseType, group: format.group, to: &packer)
  }
}
