// ServiceOperation: the parameters and responses of the admin routes that services call.
//
// Not here: permissions and handlers (AdminRoutes), the document (ServiceDescription).

import Gateway
import Schema

/// The description of one route. A name that ends in `?` is optional, as is every query parameter.
struct ServiceOperation: Sendable {
  let method: String
  let path: String
  let summary: String
  /// The query parameters of a GET, or the body of a POST.
  let input: KeyValuePairs<String, JSONSchema>
  let response: JSONSchema

  static let all = [definitions, identity, reports, deposits, payments, wallets].flatMap { $0 }

  private static func get(
    _ path: String, _ summary: String, _ query: KeyValuePairs<String, JSONSchema> = [:],
    returns response: JSONSchema
  ) -> Self {
    Self(method: "GET", path: path, summary: summary, input: query, response: response)
  }

  private static func post(
    _ path: String, _ summary: String, _ body: KeyValuePairs<String, JSONSchema>,
    returns response: JSONSchema
  ) -> Self {
    Self(method: "POST", path: path, summary: summary, input: body, response: response)
  }

  private static func page(_ name: String, _ element: JSONSchema) -> JSONSchema {
    .object([
      name: .list(element), "next": .described("The cursor of the next page", .nullable(.text)),
    ])
  }

  private static func list(_ name: String, _ element: JSONSchema) -> JSONSchema {
    .object([name: .list(element)])
  }

  private static let count = JSONSchema.integer(from: 1)
  private static let index = JSONSchema.integer(from: 0)
  private static let person = JSONSchema.object(["person": .integer()])
  private static let customer = JSONSchema.all([
    ServiceSchemas.customer, .object(["depositLevel": .integer(), "tradeLevel": .integer()]),
  ])

  private static let definitions: [Self] = [
    get(
      "settings", "Read the exchange's settings",
      returns: .all([EventSchemas.settings, .object(["newestLevel": .integer()])])),
    get(
      "assets", "List the assets",
      returns: list(
        "assets",
        .object([
          "assetId": .integer(), "name": .text, "scale": .integer(), "orderMax": .decimal,
          "capacity": .decimal,
        ]))),
    get(
      "networks", "List the networks and their terms",
      returns: list("networks", ServiceSchemas.network)),
  ]

  private static let identity: [Self] = [
    post(
      "verification", "Find the customer of a verification link", ["token": .text],
      returns: customer),
    get("people/{user}", "Read a customer's state", returns: customer),
    post(
      "people/{user}/level", "Set a verification level from 0 to 3, and its expiry",
      ["level": index, "days?": count, "until?": .either([.text, .time]), "note?": .text],
      returns: person),
    post("people/{user}/unlock", "Approve a pending sign-up", ["note?": .text], returns: person),
    post("people/{user}/lock", "Lock a customer", ["note?": .text], returns: person),
  ]

  private static let reports: [Self] = [
    get(
      "events", "Read events as JSON Lines: one Event per line, and an empty body at the end",
      ["from": .text, "after": .text, "limit": count, "rewind": .flag], returns: .shared("Event")),
    get(
      "reports/fees", "List fee income by day and asset", ["days": count],
      returns: list(
        "fees",
        .object(["day": .text, "asset": .text, "trades": .decimal, "withdrawals": .decimal]))),
    get(
      "reports/market-fees", "List commission by day and market",
      ["days": count, "before": .text, "limit": count],
      returns: page(
        "fees", .object(["day": .text, "symbol": .text, "asset": .text, "amount": .decimal]))),
    get(
      "reports/finance", "Report volume, income and coverage in one asset",
      ["days": count, "asset": .text],
      returns: ServiceSchemas.finance),
    get(
      "reports/journal", "List the journal's lines of a past period; from and to are required",
      ["from": .time, "to": .time, "after": .text],
      returns: page("lines", ServiceSchemas.journalLine)),
    get(
      "reports/balances",
      "List the balances of consecutive accounts, as they are at the page's time", ["after": index],
      returns: .object([
        "accounts": .list(
          .object([
            "account": .integer(), "name": .text, "parent": .nullable(.integer()),
            "balances": .list(.object(["asset": .text, "amount": .decimal])),
          ])), "time": .time, "next": .nullable(.integer()),
      ])),
    get(
      "bank/accounts", "Compare each bank account with the books",
      returns: list(
        "accounts",
        .object([
          "asset": .text, "network": .text, "iban": .text, "firstDay": .nullable(.text),
          "lastDay": .nullable(.text),
          "closing": .text, "inTransit": .text, "overdue": .integer(), "difference": .text,
          "reconciled": .flag,
          "latePayouts": .integer(), "layout": .text, "busy": .flag,
        ]))),
    get(
      "accounts/{account}/statement",
      "Export a statement; X-Castle-Next has the query of the next page",
      [
        "days": count, "from": .time, "to": .time, "after": .time,
        "format": .choice(StatementFormat.allCases.map(\.rawValue)),
      ],
      returns: .text),
    get(
      "custody/holdings", "Compare the wallets with the amounts owed",
      returns: list("holdings", ServiceSchemas.holding)),
  ]

  private static let stock = JSONSchema.object(["network": .text, "stock": .integer()])

  private static let deposits: [Self] = [
    get(
      "deposits", "List the pending deposits, newest first",
      ["review": .choice(Review.names), "or": .choice(["level"]), "limit": count],
      returns: list("deposits", ServiceSchemas.deposit)),
    get(
      "custody/unassigned", "Sum the confirmed deposits that are listed as unassigned",
      returns: list("totals", .object(["asset": .text, "network": .text, "amount": .decimal]))),
    post(
      "custody/unassigned", "List a transfer that belongs to no account",
      [
        "network": .text, "asset": .text, "txId": .text, "output?": index, "address": .text,
        "tag?": .text,
        "amount": .decimal, "confirmations?": index, "gone?": .flag, "outgoing?": .flag,
        "accountId?": count,
      ], returns: .object(["id": .text, "listed": .flag])),
    post(
      "withdrawals/repeat", "Claim a paid withdrawal whose request or approval a restore has lost",
      [
        "id": .text, "accountId": count, "asset": .text, "amount": .decimal, "fee": .decimal,
        "network": .text,
        "address": .text,
      ],
      returns: .object([
        "id": .text, "state": .text, "agreed": .integer(), "needed": .integer(), "repeated": .flag,
      ])),
    get(
      "custody/addresses", "Count the unused deposit addresses",
      returns: list("stock", .object(["network": .text, "unused": .integer()]))),
    post(
      "custody/addresses", "Add up to 1,000 deposit addresses",
      ["network": .text, "addresses": .list(.text)], returns: stock),
    post(
      "custody/addresses/retire", "Retire up to 7 unused addresses, or all",
      ["network": .text, "addresses?": .list(.text), "all?": .flag], returns: stock),
    get(
      "custody/addresses/list", "List deposit addresses",
      ["network": .text, "state": ServiceSchemas.addressState, "after": .text, "limit": count],
      returns: page(
        "addresses",
        .object([
          "network": .text, "address": .text, "state": ServiceSchemas.addressState,
          "accountId": .nullable(.integer()),
        ]))),
    post(
      "custody/deposits", "Report a deposit, with its confirmations or as gone",
      [
        "network": .text, "txId": .text, "output?": index, "address": .text, "tag?": .text,
        "asset": .text,
        "amount": .decimal, "confirmations?": index, "gone?": .flag,
      ],
      returns: .object([
        "id": .text, "state": ServiceSchemas.depositState, "accountId": .integer(),
        "confirmations": .integer(),
        "needed": .integer(),
      ])),
    get(
      "custody/deposits", "List deposits",
      ["network": .text, "state": ServiceSchemas.depositState, "after": .text, "limit": count],
      returns: page("deposits", ServiceSchemas.deposit)),
  ]

  private static let moved = JSONSchema.object([
    "id": .text, "state": ServiceSchemas.withdrawalState, "agreed?": .integer(),
    "needed?": .integer(), "repeated?": .flag, "warning?": .text,
  ])

  private static let payments: [Self] = [
    get(
      "custody/withdrawals", "List the approved withdrawals and the caller's claims",
      ["network": .text, "after": .text, "limit": count],
      returns: page("withdrawals", ServiceSchemas.payment)),
    post(
      "withdrawals/claim", "Claim an approved withdrawal", ["id": .text],
      returns: .all([ServiceSchemas.payment, .object(["repeated": .flag])])),
    post(
      "withdrawals/sent", "Report a signed transaction, before broadcasting it",
      ["id": .text, "txId": .text, "output?": index, "replaces?": .text], returns: moved),
    post(
      "withdrawals/confirm", "Report that a payment is confirmed",
      ["id": .text, "txId?": .text, "output?": index], returns: moved),
    post(
      "withdrawals/fail", "Refund a claimed withdrawal that cannot be paid",
      ["id": .text, "note?": .text], returns: moved),
    get(
      "withdrawals", "List withdrawals",
      [
        "network": .text, "state": ServiceSchemas.withdrawalState, "id": .text, "after": .text,
        "limit": count,
      ],
      returns: page(
        "withdrawals",
        .all([
          ServiceSchemas.withdrawal, ServiceSchemas.holder,
          .object(["depositReversed": .flag, "restoreHold": .flag]),
        ]))),
  ]

  private static let finding = JSONSchema.object(["network": .text, "id": .text])

  private static let wallets: [Self] = [
    post(
      "custody/holdings", "Report a wallet's balance",
      [
        "asset": .text, "amount": .decimal, "network?": .text, "wallet?": .text,
        "inFlight?": .decimal, "height?": index, "address?": .text,
      ],
      returns: .object(["asset": .text, "amount": .decimal])),
    post(
      "custody/fees", "Book a network fee",
      ["network": .text, "asset": .text, "txId": .text, "amount": .decimal],
      returns: .object(["id": .text, "asset": .text, "amount": .decimal, "repeated": .flag])),
    get(
      "custody/fees", "List the booked network fees",
      ["network": .text, "txId": .text, "after": .text, "limit": count],
      returns: page(
        "fees",
        .object([
          "id": .text, "network": .text, "asset": .text, "amount": .decimal, "txId": .text,
          "bookedAt": .time,
        ]))),
    post(
      "custody/findings", "Show a problem to the operators",
      ["network": .text, "id": .text, "text": .text, "dismissible?": .flag], returns: finding),
    post(
      "custody/findings/remove", "Remove a finding", ["network": .text, "id": .text],
      returns: finding),
    post(
      "custody/lease", "Take or renew the lease of excustody",
      [
        "network": .text, "holder": .text, "process": .integer(), "seconds": .integer(),
        "starting?": .flag, "reconciling?": .flag, "caughtUp?": .flag,
      ], returns: .object(["behind": .flag])),
    get(
      "custody/findings", "List the findings", ["network": .text, "dismissed": .flag],
      returns: list(
        "findings",
        .all([
          finding,
          .object(["text": .text, "dismissible": .flag, "dismissed": .flag, "foundAt": .time]),
        ]))),
  ]
}
