// ServiceSchemas: the objects in the responses to services.
//
// Not here: the routes that return them (ServiceOperation), events (EventType).

import Gateway
import Schema

extension JSONSchema {
  static let time = JSONSchema.described("Microseconds since 1970", .integer())
}

enum ServiceSchemas {
  static let withdrawalState = JSONSchema.choice(WithdrawalState.allCases.map(\.text))
  static let depositState = JSONSchema.choice(DepositState.allCases.map(\.text))
  static let addressState = JSONSchema.choice(DepositAddress.states)

  static let customer = JSONSchema.object([
    "person": .described("The customer's user id", .integer()), "accountId": .integer(),
    "state": .choice(User.State.allCases.map(\.text)),
    "level": .described("The verification level", .integer()),
    "levelEnds": .described("The time at which the level drops by one, or 0", .integer()),
  ])

  private static let destination = JSONSchema.object([
    "id": .text, "asset": .text, "network": .text, "address": .text, "tag": .text, "txId": .text,
  ])

  private static let booking = JSONSchema.object([
    "accountId": .integer(), "account": .described("The account's name", .text),
    "amount": .described("Without any fee", .decimal), "review": .choice(Review.names),
    "reason": .described("The cause of a hold", .text), "updatedAt": .time,
  ])

  private static let progress = JSONSchema.object([
    "state": withdrawalState, "output": .nullable(.integer()),
    "replaced": .described("Other transactions after a fee bump", .list(.text)),
  ])

  static let holder = JSONSchema.object([
    "holder?": .described("The holder of a bank account", .text)
  ])

  static let payment = JSONSchema.all([
    destination, progress, holder, .object(["send": .described("The amount to pay", .decimal)]),
  ])

  static let withdrawal = JSONSchema.all([
    destination, progress, booking,
    .object([
      "requestedAt": .time, "fee": .decimal, "note": .text,
      "agreed": .described("The approvals so far", .integer()),
      "needed": .described("The required approvals", .integer()),
      "approvers": .described("User ids", .list(.integer())),
      "connector": .described(
        "The user id of the connector that claimed it", .nullable(.integer())),
    ]),
  ])

  static let deposit = JSONSchema.all([
    destination, booking,
    .object([
      "state": depositState, "output": .integer(), "confirmations": .integer(),
      "needed": .integer(), "seenAt": .time,
      "restoreHold": .described("Whether it waits for a step of a restore", .flag),
      "similarTo?": .object([
        "id": .text, "txId": .text, "account": .text, "asset": .text, "amount": .decimal,
      ]),
      "levelNeeded": .described(
        "The verification level that the deposit waits for", .nullable(.integer())),
    ]),
  ])

  static let network = JSONSchema.object([
    "asset": .text, "network": .text, "deposits": .flag, "withdrawals": .flag, "default": .flag,
    "fee": .decimal,
    "min": .decimal, "max": .decimal, "step": .decimal, "exactStep": .flag, "aloneMax": .decimal,
    "oneMax": .decimal,
    "confirmations": .integer(), "depositMin": .decimal, "sharedAddress": .text, "holder": .text,
    "addressPattern": .text,
    "tagPattern": .text, "needsTag": .flag, "addressFormat": .text, "creditMax": .decimal,
    "networkFeeMax": .decimal,
    "screening": .flag,
  ])

  static let holding = JSONSchema.object([
    "asset": .text, "held": .decimal, "owed": .decimal, "fees": .decimal, "inFlight": .decimal,
    "uncredited": .decimal, "unassigned": .decimal, "unassignedPayments": .decimal,
    "debts": .decimal,
    "debtsUncovered": .decimal, "reconciled": .flag,
    "arrears": .decimal, "missing": .decimal, "short": .flag, "reported": .flag, "toldAt": .time,
    "wallets": .list(
      .object([
        "network": .text, "wallet": .text, "amount": .decimal, "inFlight": .nullable(.decimal),
        "height": .integer(),
        "toldAt": .time, "address": .text, "counted": .flag,
      ])),
  ])

  static let journalLine = JSONSchema.object([
    "order": .described("The key by which to sort the lines", .text), "time": .text, "entry": .text,
    "kind": .text,
    "account": .text, "asset": .text, "debit": .text, "credit": .text, "network": .text,
    "tx": .text,
    "reference": .text, "corrects": .text,
  ])

  static let finance = JSONSchema.object([
    "asset": .text, "owed": .decimal, "held": .decimal, "missing": .decimal, "fees": .decimal,
    "unpriced": .list(.text),
    "days": .list(
      .object([
        "day": .text, "volume": .decimal, "fees": .decimal, "coverage": .nullable(.decimal),
        "weakest": .nullable(.text),
      ])),
  ])
}
