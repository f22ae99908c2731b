// WriteClass: groups writes by their priority under overload.
//
// Not here: the admission rules for each class (WriteThrottle).

import Schema

/// The class of a write. Each account's classes are paced separately, so that orders cannot crowd
/// out cancels, and single cancels cannot crowd out a mass cancel.
public enum WriteClass: String, CaseIterable, Sendable {
  /// A new order, order list or cancel-replace, or a batch that contains an order.
  case order
  /// A cancel of one order or order list, or an amendment, which can only reduce an order.
  case cancel
  /// A mass cancel, or a change to the dead man's switch.
  case massCancel = "mass_cancel"
  /// Any other write from a customer.
  case other
  /// A write from an operator or from the node itself.
  case `operator`

  /// Classifies a command that `account` sent.
  public init(_ command: Command, from account: AccountID) {
    self = Self(command).sent(by: account)
  }

  /// Returns the class of the same write from `account`.
  func sent(by account: AccountID) -> WriteClass { account == .operator ? .operator : self }

  /// Classifies a command that a customer sent.
  public init(_ command: Command) {
    switch command {
    case .placeOrder, .placeOrderList, .cancelReplace: self = .order
    case .cancelOrder, .cancelOrderList, .amendOrder: self = .cancel
    case .cancelAllOrders, .setCountdown: self = .massCancel
    case .batchOrders(let batch):
      self = !batch.orders.isEmpty ? .order : batch.cancelAll == nil ? .cancel : .massCancel
    default: self = .other
    }
  }

  /// Whether the class may use the capacity that is reserved for cancels.
  public var isCancel: Bool { self == .cancel || self == .massCancel }
}

extension Command {
  /// The number of writes that the command counts as under overload.
  var weight: Int { if case .batchOrders(let batch) = self { max(1, batch.count) } else { 1 } }
}
