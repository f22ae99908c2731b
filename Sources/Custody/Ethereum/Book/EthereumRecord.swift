// EthereumRecord: one atomic change of the Ethereum connector's state, and its JSON form in the journal.
//
// Invariant: field names are permanent. Amounts are decimal strings in the chain's smallest unit, except that a
// payment has Castle's amounts.

import Support

/// The values that one line of the journal sets.
struct EthereumRecord: Equatable {
  var position: BlockID?
  var addressCount = 0
  var tokens: [String] = []
  var accounts: [EthereumAddress: ChainAccount] = [:]
  var entries: [ChainEntry] = []
  var payments: [NoncePayment] = []
  /// The ids of the entries, and of the payments, that need no more work.
  var settled: [String] = []
  var closed: [String] = []
}

extension EthereumRecord {
  var json: JSONValue {
    .present([
      "type": .string("ethereum"),
      "position": position.map {
        .fields(["number": .quantity($0.height), "hash": .string($0.hash)])
      },
      "addressCount": addressCount > 0 ? .int(Int64(addressCount)) : nil,
      "tokens": .strings(tokens),
      "accounts": .array(accounts.map { $0.value.json($0.key) }),
      "entries": .array(entries.map(\.json)),
      "payments": .array(payments.map(\.json)), "settled": .strings(settled),
      "closed": .strings(closed),
    ])
  }

  init(_ json: JSONValue) throws {
    try self.init(
      position: json["position"].map(BlockID.init),
      addressCount: json["addressCount"] == nil
        ? 0 : Int(json.int(at: "addressCount", in: 0..<Int64(ExtendedKey.hardened))),
      tokens: json.items("tokens").compactMap(\.text),
      entries: json.items("entries").map(ChainEntry.init),
      payments: json.items("payments").map(NoncePayment.init),
      settled: json.items("settled").compactMap(\.text),
      closed: json.items("closed").compactMap(\.text))
    for account in json.items("accounts") {
      try accounts[account.address(at: "address")] = ChainAccount(account)
    }
  }
}

extension ChainAccount {
  fileprivate func json(_ address: EthereumAddress) -> JSONValue {
    let list = balances.map { asset, balance in
      JSONValue.present([
        "asset": .string(asset), "amount": .wei(balance.amount), "missing": .wei(balance.missing),
        "frozen": .bool(balance.isFrozen),
      ])
    }
    return .present([
      "address": address.json, "nonce": .int(nonce), "balances": .array(list),
      "contractDeposits": .int(contractDeposits), "needsAudit": .bool(needsAudit),
    ])
  }

  fileprivate init(_ json: JSONValue) throws {
    try self.init(
      nonce: json.smallCount(at: "nonce"), contractDeposits: json.int(at: "contractDeposits"),
      needsAudit: json.isTrue("needsAudit"))
    for one in json.items("balances") {
      try balances[one.string(at: "asset")] = Balance(
        amount: one.wei(at: "amount", in: -Wei.sumMax...Wei.sumMax),
        missing: one.wei(at: "missing"),
        isFrozen: one.isTrue("frozen"))
    }
  }
}

extension ChainEntry {
  fileprivate var json: JSONValue {
    let list = movements.map {
      JSONValue.fields([
        "asset": .string($0.asset), "output": .int($0.output), "from": $0.from.json,
        "to": $0.to.json,
        "amount": .wei($0.amount),
      ])
    }
    return .present([
      "id": .string(id), "height": .int(height), "origin": origin?.json, "movements": .array(list),
    ])
  }

  fileprivate init(_ json: JSONValue) throws {
    try self.init(
      id: json.string(at: "id"), height: json.int(at: "height"),
      origin: json["origin"].map(Origin.init))
    movements = try json.items("movements").map {
      try Movement(
        asset: $0.string(at: "asset"), output: $0.int(at: "output"), from: $0.address(at: "from"),
        to: $0.address(at: "to"), amount: $0.wei(at: "amount"))
    }
  }
}

extension Origin {
  fileprivate var json: JSONValue {
    .present([
      "sender": sender.json, "nonce": .int(nonce), "fee": .wei(fee),
      "succeeded": .bool(hasSucceeded),
      "intent": intent.map {
        .fields(["asset": .string($0.asset), "to": $0.to.json, "amount": .wei($0.amount)])
      },
      "memo": memo.map { .data($0) }, "internal": .bool(isInternal),
    ])
  }

  fileprivate init(_ json: JSONValue) throws {
    try self.init(
      sender: json.address(at: "sender"), nonce: json.int(at: "nonce"), fee: json.wei(at: "fee"),
      hasSucceeded: json.isTrue("succeeded"), memo: json["memo"]?.data,
      isInternal: json.isTrue("internal"))
    intent = try json["intent"].map {
      try Intent(
        asset: $0.string(at: "asset"), to: $0.address(at: "to"), amount: $0.wei(at: "amount"))
    }
  }
}

extension NoncePayment {
  fileprivate var json: JSONValue {
    let fees = offer.map {
      JSONValue.fields([
        "gas": .int($0.gas), "price": .wei($0.price), "tip": .wei($0.tip),
        "height": .int($0.height),
      ])
    }
    return .present([
      "id": .string(id), "address": .string(order.transfer.address),
      "amount": .amount(order.transfer.amount),
      "account": .string(order.account), "fee": .amount(order.fee), "asset": .string(asset),
      "nonce": .int(nonce),
      "since": .int(since), "offer": fees,
    ])
  }

  fileprivate init(_ json: JSONValue) throws {
    try self.init(
      order: PaymentOrder(json), asset: json.string(at: "asset"), nonce: json.int(at: "nonce"),
      since: json.int(at: "since"))
    offer = try json["offer"].map {
      try GasOffer(
        gas: $0.int(at: "gas", in: 1..<1 << 26), price: $0.wei(at: "price", in: 0...1 << 100),
        tip: $0.wei(at: "tip", in: 0...1 << 100),
        height: $0.int(at: "height"))
    }
  }
}

extension JSONValue {
  /// Returns an object without the fields that are `nil`, false or an empty list.
  fileprivate static func present(_ fields: KeyValuePairs<String, JSONValue?>) -> JSONValue {
    .object(
      fields.compactMap { name, value in
        value.flatMap {
          $0 == .array([]) || $0 == .bool(false) ? nil : Field(name: name, value: $0)
        }
      })
  }

  fileprivate static func wei(_ amount: Wei) -> JSONValue { .string(String(amount)) }
  fileprivate func wei(at name: String, in range: ClosedRange<Wei> = 0...Wei.sumMax) throws
    -> Wei
  {
    try require(Wei(string(at: name)).flatMap { range.contains($0) ? $0 : nil }, name)
  }
  fileprivate func items(_ name: String) -> [JSONValue] { self[name]?.elements ?? [] }
}
