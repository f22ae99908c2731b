// EventType: the name, meaning and fields of each event, for the OpenAPI description and the manual.
//
// Invariant: names are permanent. A test generates docs/reference/events.md from this file.
// Not here: writing an event (EventHandlers).

import Gateway
import Schema

/// The `type` of an event in the event stream.
package enum EventType: String, CaseIterable, Sendable {
  case customerInvited, customerSignedUp, customerApproved, customerLevelChanged, customerLocked
  case customerUnlocked, customerClosed, customerErased
  case accountChanged, keyChanged, fundsMoved, withdrawalChanged, balanceChanged
  case orderAccepted, orderTriggered, orderClosed, orderAmended, orderRejected, listChanged, trade,
    matchPrevented
  case assetAdded, symbolChanged, commissionChanged, discountChanged, feeTiersChanged,
    settingsChanged
  case exchangeRestored

  /// Returns `nil` for an event that is not stored.
  init?(_ event: Event) {
    switch event {
    case .levelChanged, .users, .funds: return nil
    case .customerChanged(let change): self.init(change.kind)
    case .feeScheduleChanged: self = .feeTiersChanged
    case .accountChanged: self = .accountChanged
    case .keyChanged: self = .keyChanged
    case .fundsMoved: self = .fundsMoved
    case .withdrawalChanged: self = .withdrawalChanged
    case .balanceChanged: self = .balanceChanged
    case .orderAccepted: self = .orderAccepted
    case .orderTriggered: self = .orderTriggered
    case .orderClosed: self = .orderClosed
    case .orderAmended: self = .orderAmended
    case .orderRejected: self = .orderRejected
    case .listChanged: self = .listChanged
    case .trade: self = .trade
    case .matchPrevented: self = .matchPrevented
    case .assetAdded: self = .assetAdded
    case .symbolChanged: self = .symbolChanged
    case .commissionChanged: self = .commissionChanged
    case .discountChanged: self = .discountChanged
    case .settingsChanged: self = .settingsChanged
    case .restored: self = .exchangeRestored
    }
  }

  private init(_ kind: CustomerChange.Kind) {
    switch kind {
    case .invited: self = .customerInvited
    case .signedUp: self = .customerSignedUp
    case .approved: self = .customerApproved
    case .levelChanged: self = .customerLevelChanged
    case .locked: self = .customerLocked
    case .unlocked: self = .customerUnlocked
    case .closed: self = .customerClosed
    case .erased: self = .customerErased
    }
  }

  var summary: String {
    switch self {
    case .customerInvited: "An operator invited a customer."
    case .customerSignedUp:
      "A customer signed up or accepted an invitation. The state is `pending` or `active`."
    case .customerApproved: "A pending sign-up was approved."
    case .customerLevelChanged:
      "A verification level or its expiry was set. The expiry itself has no event."
    case .customerLocked: "A customer was locked."
    case .customerUnlocked: "A customer was unlocked."
    case .customerClosed: "A customer's login was closed, or an invitation was cancelled."
    case .customerErased: "A customer's personal data was erased. Delete your copies too."
    case .accountChanged: "An account was created, or its settings changed."
    case .keyChanged: "An API key was created, revoked or changed."
    case .fundsMoved:
      "A deposit was credited, a withdrawal or network fee debited, or one side of a transfer or correction booked."
    case .withdrawalChanged:
      "A withdrawal was requested, or its state, approvals or transaction changed."
    case .balanceChanged: "A command changed a balance. The event has the new balance."
    case .orderAccepted: "An order was accepted. Its trades follow."
    case .orderTriggered:
      "A conditional order was triggered, a list's pending order placed, or a trailing order activated."
    case .orderClosed:
      "An order was cancelled or expired. A filled order ends with its last trade instead."
    case .orderAmended: "An order's quantity was reduced."
    case .orderRejected: "A cancel-replace cancelled its old order, but its new order was rejected."
    case .listChanged: "An order list was placed, updated or completed."
    case .trade: "Two orders traded."
    case .matchPrevented: "Self-trade prevention stopped a match."
    case .assetAdded: "An asset was added, or its order limit changed."
    case .symbolChanged:
      "A market was added, or its status, schedule or rules changed. This includes the start and the end of an auction."
    case .commissionChanged: "A market's commission changed, for one account or for all."
    case .discountChanged: "The discount for paying commission in another asset changed."
    case .feeTiersChanged: "The fee tiers changed."
    case .settingsChanged: "The exchange's settings changed."
    case .exchangeRestored:
      "The exchange was restored from a backup, or recovered by force. Earlier events after the last valid one are "
        + "lost. No filter omits this event."
    }
  }

  /// The fields that follow `sequence`, `time` and `type`.
  var fields: JSONSchema {
    switch self {
    case .customerInvited, .customerSignedUp, .customerApproved, .customerLevelChanged,
      .customerLocked,
      .customerUnlocked, .customerClosed, .customerErased:
      ServiceSchemas.customer
    case .accountChanged: EventSchemas.account
    case .keyChanged: .object(["accountId": .integer(), "key": EventSchemas.key])
    case .fundsMoved:
      .object([
        "accountId": .integer(), "asset": .text,
        "amount": .described("Positive for a credit", .decimal),
        "id": .described("The id of the deposit, withdrawal, transfer or correction", .text),
        "corrects?": .described("The record that a correction refers to", .text),
      ])
    case .withdrawalChanged: ServiceSchemas.withdrawal
    case .balanceChanged:
      .object([
        "accountId": .integer(),
        "balance": .object(["asset": .text, "free": .decimal, "locked": .decimal]),
      ])
    case .orderAccepted, .orderTriggered: EventSchemas.order
    case .orderClosed:
      .all([
        EventSchemas.order,
        .object(["cancelClientOrderId?": .described("Absent for an expiry", .text)]),
      ])
    case .orderAmended: .all([EventSchemas.order, .object(["origClientOrderId": .text])])
    case .orderRejected: .all([EventSchemas.order, .object(["reason": .text])])
    case .listChanged:
      .object([
        "accountId": .integer(), "list": .described("As in `GET /api/v3/orderList`", .object([:])),
      ])
    case .trade: EventSchemas.trade
    case .matchPrevented:
      .object([
        "preventedMatchId": .integer(), "taker": EventSchemas.order, "maker": EventSchemas.order,
      ])
    case .assetAdded:
      .object(["asset": .text, "scale": .described("The number of decimals", .integer())])
    case .symbolChanged: EventSchemas.symbol
    case .commissionChanged: EventSchemas.commission
    case .discountChanged: EventSchemas.discount
    case .feeTiersChanged: EventSchemas.feeTiers
    case .settingsChanged: EventSchemas.settings
    case .exchangeRestored: EventSchemas.restore
    }
  }

  var schema: JSONSchema {
    let head = JSONSchema.object(["sequence": .text, "time": .time, "type": .choice([rawValue])])
    return .described(summary, .all([head, fields]))
  }
}
