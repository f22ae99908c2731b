// ResponseType: the level of detail in the response to a new order.

/// The level of detail in the response to a new order.
package enum ResponseType: Sendable {
  case ack, result, full
}
