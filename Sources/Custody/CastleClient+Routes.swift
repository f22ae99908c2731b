// CastleClient+Routes: the admin API's custody routes, for the assets of one network.

import Support

/// A withdrawal as Castle reports it.
struct Withdrawal: Equatable {
  enum State: String {
    case requested, approved, sending, sent, confirmed, cancelled, rejected, failed
  }

  var order: PaymentOrder
  var state: State
  /// The reported transactions. The last is the current one.
  var transactions: [String] = []
  var asset = ""
  /// The current transaction's output, or on Ethereum its nonce.
  var output: Int64?

  var id: String { order.id }
  /// Whether it can still be paid.
  var isOpen: Bool { [.requested, .approved, .sending, .sent].contains(state) }
}

extension Withdrawal {
  /// Reads an entry of the work list, which has no account and fee, or of the full list.
  init(_ json: JSONValue) throws {
    let name = try json.string(at: "state")
    guard let state = State(rawValue: name) else {
      throw CustodyError("unknown withdrawal state '\(name)'; upgrade excustody")
    }
    // An Ethereum address can be requested again in another case.
    let address = try json.string(at: "address")
    let transfer = try Transfer(
      address: EthereumAddress(address)?.description ?? address,
      amount: json.amount(at: json["send"] == nil ? "amount" : "send"))
    let order = PaymentOrder(
      id: try json.string(at: "id"), transfer: transfer,
      account: json["accountId"]?.integer.map { String($0) } ?? "", fee: json["fee"]?.units ?? 0)
    let transactions = try json.strings(at: "replaced") + [json.string(at: "txId")]
    self.init(
      order: order, state: state, transactions: transactions.filter { !$0.isEmpty },
      asset: try json.string(at: "asset"),
      output: json["output"]?.integer == nil ? nil : try json.smallCount(at: "output"))
  }
}

/// A finding as Castle stores it.
struct StoredFinding {
  private static let textMax = 700

  var id: String
  var text: String
  var isDismissed: Bool

  /// Returns the finding's text as Castle accepts it: short, and in printable ASCII.
  static func text(of finding: Finding) -> String {
    let bytes = finding.text.utf8.prefix(textMax).map {
      (0x20...0x7E).contains($0) ? $0 : UInt8(ascii: "?")
    }
    return PlainText.trimmed(String(decoding: bytes, as: UTF8.self))
  }
}

extension CastleClient {
  private var network: JSONValue { .string(settings.network) }

  /// Returns the name of a token, or by default of the chain's own coin.
  private func asset(_ name: String? = nil) -> JSONValue { .string(name ?? settings.asset) }

  private func isOurs(_ json: JSONValue) -> Bool {
    settings.assetNames.contains(json["asset"]?.text ?? "") && json["network"] == network
  }

  /// Reads all pages of the network's list `name`.
  private func pages<Item>(
    _ path: String, _ name: String, where filter: [(String, String)] = [],
    _ read: (JSONValue) throws -> Item?
  ) throws -> [Item] {
    var (found, after, cursors): ([Item], String?, Set<String?>) = ([], nil, [])
    repeat {
      let cursor = after.map { [("after", $0)] } ?? []
      let page = try get(path, [("network", settings.network)] + filter + cursor)
      found += try page.list(at: name).filter { $0["asset"] == nil || isOurs($0) }.compactMap(read)
      after = page["next"]?.text
      guard cursors.insert(after).inserted else {
        throw CustodyError(
          "Castle repeats a page of \(path); check any proxy in admin-urls", .paused(.castle))
      }
    } while after != nil
    return found
  }

  /// Returns whether withdrawals are switched on, for both the network and the exchange.
  func areWithdrawalsOpen(of name: String? = nil) throws -> Bool {
    try isSwitchedOn("withdrawals", of: name)
  }

  private func isSwitchedOn(_ feature: String, of name: String? = nil) throws -> Bool {
    try terms(of: name).isTrue(feature) && !get("settings").strings(at: "refused").contains(feature)
  }

  func terms(of name: String? = nil) throws -> JSONValue {
    let all = try get("networks").list(at: "networks")
    guard let terms = all.first(where: { isOurs($0) && $0["asset"] == asset(name) }) else {
      throw CustodyError(
        "Castle has no network \(settings.network) for \(name ?? settings.asset); create it with "
          + "'exctl network set'", .paused(.castle))
    }
    return terms
  }

  /// Learns the assets' scales. Throws unless the chain's own coin, which pays the fees, has all decimals.
  func readScales() throws {
    let all = try get("assets").list(at: "assets")
    for name in settings.assetNames {
      let scale = try all.first { $0["name"] == asset(name) }?.int(
        at: "scale", in: 0..<Int64(Amount.scale) + 1)
      guard let scale, name != settings.asset || scale == Amount.scale else {
        throw CustodyError(
          "the asset \(name) must have \(Amount.scale) decimals in Castle", .paused(.castle))
      }
      smallestAmounts[name] = (0..<scale).reduce(Amount.one) { units, _ in units / 10 }
    }
  }

  /// Rounds an amount down to one that Castle can store.
  func rounded(_ amount: Units, of name: String) -> Units {
    let smallest = smallestAmounts[name] ?? 1
    return min(amount / smallest, Units(Int64.max)) * smallest
  }

  // MARK: Withdrawals

  /// Returns the withdrawals that can be claimed and those claimed with this token, oldest first.
  func workList() throws -> [Withdrawal] {
    try pages("custody/withdrawals", "withdrawals", Withdrawal.init)
  }

  func allWithdrawals() throws -> [Withdrawal] {
    try pages("withdrawals", "withdrawals", Withdrawal.init)
  }

  func withdrawal(_ id: String) throws -> Withdrawal? {
    try get("withdrawals", [("id", id)]).list(at: "withdrawals").first(where: isOurs)
      .map(Withdrawal.init)
  }

  /// Returns `nil` if the withdrawal is no longer available, or withdrawals are switched off.
  func claim(_ id: String) throws -> Withdrawal? {
    do {
      return try Withdrawal(post("withdrawals/claim", ["id": .string(id)]))
    } catch let error as CustodyError where error.kind == .rejected(status: 409) {
      return nil
    }
  }

  func reportSent(_ id: String, _ transaction: String, output: Int64, replacing old: String?) throws
  {
    let (id, new, output) = (
      JSONValue.string(id), JSONValue.string(transaction), JSONValue.int(output)
    )
    if let old {
      try post(
        "withdrawals/sent", ["id": id, "txId": new, "output": output, "replaces": .string(old)])
    } else {
      try post("withdrawals/sent", ["id": id, "txId": new, "output": output])
    }
  }

  func confirm(_ id: String, _ mined: String, output: Int64) throws {
    try post(
      "withdrawals/confirm",
      ["id": .string(id), "txId": .string(mined), "output": .int(output)])
  }

  func fail(_ id: String, note: String) throws {
    try post("withdrawals/fail", ["id": .string(id), "note": .string(String(note.prefix(128)))])
  }

  /// Claims a paid withdrawal whose request or approval a restore has lost. Returns `nil` if Castle lacks the account.
  func repeatWithdrawal(_ order: PaymentOrder, of name: String) throws -> Withdrawal? {
    guard let account = Int64(order.account) else { return nil }
    do {
      try post(
        "withdrawals/repeat",
        [
          "id": .string(order.id), "accountId": .int(account), "asset": asset(name),
          "network": network,
          "amount": .amount(order.transfer.amount), "fee": .amount(order.fee),
          "address": .string(order.transfer.address),
        ])
    } catch let error as CustodyError
      where [.rejected(status: 404), .rejected(status: 409)].contains(error.kind)
    {
      return nil
    }
    return try withdrawal(order.id)
  }

  func bookFee(_ fee: Units, of transaction: String) throws {
    try post(
      "custody/fees",
      [
        "network": network, "asset": asset(), "txId": .string(transaction),
        "amount": .amount(fee),
      ])
  }

  func isFeeBooked(_ transaction: String) throws -> Bool {
    try !get("custody/fees", [("network", settings.network), ("txId", transaction)])
      .list(at: "fees").isEmpty
  }

  func allFees() throws -> [(transaction: String, amount: Units)] {
    try pages("custody/fees", "fees") { try ($0.string(at: "txId"), $0.amount(at: "amount")) }
  }

  // MARK: Deposits

  /// Reports a receipt, and returns the deposit's id and state.
  func report(_ receipt: Receipt, of name: String? = nil) throws -> (id: String, state: String) {
    let deposit = try post("custody/deposits", .object(fields(of: receipt, name)))
    return try (deposit.string(at: "id"), deposit.string(at: "state"))
  }

  private func fields(of receipt: Receipt, _ name: String?) -> [JSONValue.Field] {
    let status =
      receipt.confirmations.map { ("confirmations", JSONValue.int($0)) } ?? ("gone", .bool(true))
    let all: [(String, JSONValue)] = [
      ("network", network), ("asset", asset(name)), ("txId", .string(receipt.transaction)),
      ("output", .int(receipt.output)),
      ("address", .string(receipt.transfer.address)), ("amount", .amount(receipt.transfer.amount)),
      status,
    ]
    return all.map { .init(name: $0, value: $1) }
  }

  /// Lists a transfer without an owner, or removes one that is gone. Returns whether it is listed now.
  @discardableResult
  func list(
    _ transfer: Receipt, of name: String? = nil, isOutgoing: Bool = false, account: String = ""
  ) throws -> Bool {
    var body = fields(of: transfer, name) + [.init(name: "outgoing", value: .bool(isOutgoing))]
    if let id = Int64(account) { body.append(.init(name: "accountId", value: .int(id))) }
    return try post("custody/unassigned", .object(body)).isTrue("listed")
  }

  /// Returns each asset's sum of the confirmed deposits that are listed. Castle adds them to the holdings itself.
  func listedDeposits() throws -> [String: Units] {
    guard hasUnassignedItems else { return [:] }
    let totals = try get("custody/unassigned").list(at: "totals").filter(isOurs)
    return Dictionary(
      try totals.map { try ($0.string(at: "asset"), $0.amount(at: "amount")) }, uniquingKeysWith: +)
  }

  func allDeposits(withPending: Bool = true) throws -> [Receipt] {
    try pages("custody/deposits", "deposits") {
      withPending || $0["state"]?.text != "pending" ? try Receipt($0) : nil
    }
  }

  func standing(ofDeposit id: String) throws -> DepositStanding {
    let found = try pages("custody/deposits", "deposits") { $0["id"]?.text == id ? $0 : nil }
    guard let deposit = found.first else { return .undecided }
    switch try (deposit.string(at: "state"), deposit.string(at: "review")) {
    case ("credited", _): return .credited
    case ("returned", _): return .returned
    case (_, "held"): return .held
    case (_, "returning"): return .returning(try deposit.string(at: "reason"))
    default: return .undecided
    }
  }

  /// Returns the pending deposits that an operator could return.
  func returnableDeposits() throws -> [(id: String, asset: String, amount: Units)] {
    try pages("custody/deposits", "deposits", where: [("state", "pending")]) {
      $0["review"]?.text == "returning"
        ? nil : try ($0.string(at: "id"), $0.string(at: "asset"), $0.amount(at: "amount"))
    }
  }

  /// Returns the ids of the deposits that wait for an operator, a verification level or the end of a restore's hold.
  func heldDeposits() throws -> Set<String> {
    // While deposits are off, the end of the hold would leave each of them to an operator.
    let isOpen = try isSwitchedOn("deposits")
    return Set(
      try pages("custody/deposits", "deposits", where: [("state", "pending")]) {
        ["held", "returning"].contains($0["review"]?.text) || $0["levelNeeded"]?.integer != nil
          || isOpen && $0["restoreHold"] == .bool(true) ? $0["id"]?.text : nil
      })
  }

  func unusedAddresses() throws -> Int64 {
    try get("custody/addresses").list(at: "stock").first { $0["network"] == network }?
      .smallCount(at: "unused") ?? 0
  }

  /// Returns the network's deposit addresses. The unused ones, which are the newest, come last.
  func allAddresses() throws -> [String] {
    let all = try addressStates()
    return (all.filter { $0.state != "unused" } + all.filter { $0.state == "unused" }).map(
      \.address)
  }

  func addressStates() throws -> [(address: String, state: String)] {
    try pages("custody/addresses/list", "addresses") {
      try ($0.string(at: "address"), $0.string(at: "state"))
    }
  }

  func add(addresses: [String]) throws {
    try post("custody/addresses", ["network": network, "addresses": .strings(addresses)])
  }

  func retireUnusedAddresses() throws {
    try post("custody/addresses/retire", ["network": network, "all": .bool(true)])
  }

  /// Retires an address if it is in stock.
  func retire(_ address: String) throws {
    do {
      try post("custody/addresses/retire", ["network": network, "addresses": .strings([address])])
    } catch let error as CustodyError where error.kind == .rejected(status: 409) {
      return
    }
  }

  // MARK: Restores

  /// Returns whether a restored cluster holds the network's withdrawals.
  func isHeldByRestore() throws -> Bool {
    try get("restore").list(at: "steps").contains { $0["network"] == network }
  }

  /// Returns the network's assets that this connector does not serve.
  func foreignAssets() throws -> [String] {
    try get("networks").list(at: "networks").filter { $0["network"] == network }
      .compactMap { $0["asset"]?.text }.filter { !settings.assetNames.contains($0) }
  }

  /// Ends the hold on the network's deposits, and unless `onlyDeposits` on its withdrawals.
  func confirmRestore(onlyDeposits: Bool) throws {
    try post(
      "restore/confirm",
      ["step": .string(onlyDeposits ? "deposits" : "network"), "network": network])
  }

  // MARK: Findings

  func findings() throws -> [StoredFinding] {
    try get("custody/findings", [("network", settings.network), ("dismissed", "true")]).list(
      at: "findings"
    ).map {
      try StoredFinding(
        id: $0.string(at: "id"), text: $0.string(at: "text"), isDismissed: $0.isTrue("dismissed"))
    }
  }

  func report(_ finding: Finding) throws {
    try post(
      "custody/findings",
      [
        "network": network, "id": .string(finding.id),
        "text": .string(StoredFinding.text(of: finding)),
        "dismissible": .bool(finding.isDismissible),
      ])
  }

  func removeFinding(_ id: String) throws {
    try post("custody/findings/remove", ["network": network, "id": .string(id)])
  }

  // MARK: Holdings

  func report(_ holding: Holding, of name: String? = nil, height: Int64) throws {
    let fields: [(String, JSONValue?)] = [
      ("network", network), ("asset", asset(name)), ("wallet", .string(holding.wallet.rawValue)),
      ("amount", .amount(rounded(holding.amount, of: name ?? settings.asset))),
      ("inFlight", .amount(holding.inFlight)), ("height", .int(height)),
      ("address", holding.address.map { .string($0) }),
    ]
    try post(
      "custody/holdings",
      .object(fields.compactMap { name, value in value.map { .init(name: name, value: $0) } }))
  }

  /// Returns Castle's comparison of each asset's holdings with its liabilities.
  func reserves() throws -> [JSONValue] {
    try get("custody/holdings").list(at: "holdings").filter {
      settings.assetNames.contains($0["asset"]?.text ?? "")
    }
  }
}
