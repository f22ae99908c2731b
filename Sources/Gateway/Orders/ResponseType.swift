// ResponseType: the level of detail in the response to a new order.

/// The level of detail in the response to a new order.
package enum ResponseType: String, Sendable, CaseIterable {
  case ack = "ACK"
  case result = "RESULT"
  case full = "FULL"

  static let spellings = Spellings<Self>(\.rawValue)
}
