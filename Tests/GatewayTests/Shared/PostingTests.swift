// PostingTests: the postings derived from history explain every balance that the engine ever had.

import Market
import Schema
import TestSupport
import Testing
import Wire

@testable import Gateway

@Suite struct PostingTests {
  private typealias Balances = [String: Int64]
  private static let (alice, bob) = (AccountID(1001), AccountID(1002))

  private static func postings(since start: Int64, _ model: ReadModel) throws -> [Posting] {
    var (reader, all) = (PostingReader(since: start), [Posting]())
    while let chunk = try reader.read(model) { all += chunk }
    return all
  }

  /// Returns the balances that the engine has now.
  private static func actual(_ model: ReadModel) throws -> Balances {
    var found = Balances()
    for balance in try [.custody, .fees, alice, bob].flatMap({ try model.balances($0) }) {
      found["\(balance.account.value) \(balance.asset.value)"] = balance.free + balance.locked
    }
    return found.filter { $0.value != 0 }
  }

  private static func past(undoing postings: [Posting], _ model: ReadModel) throws -> Balances {
    var (past, found) = (PastBalances(), Balances())
    for posting in postings { past.undo(posting) }
    var last = (AccountID.operator, AssetID(0))
    try past.each(model) { account, asset, amount in
      #expect(last < (account, asset))
      last = (account, asset)
      found["\(account.value) \(asset.value)"] = amount
    }
    return found
  }

  @Test(arguments: 0..<4 as Range<UInt64>)
  func `entries sum to zero, and undoing them gives the balances of any earlier time`(seed: UInt64)
    throws
  {
    var random = SeededRandom(seed)
    let venue = try Venue()
    for account in [Self.alice, Self.bob] {
      try venue.administer(.setTradeGroup(SetTradeGroup(account: account, group: TradeGroupID(7))))
    }
    var history: [(time: Int64, balances: Balances)] = [(0, [:])]
    for step in 0..<240 {
      if !random.oneIn(3) {
        venue.time += Int64.random(in: 1...5_000_000, using: &random)
        if random.oneIn(8) { history.append((venue.time, try Self.actual(venue.model))) }
      }
      if step % 5 == 0 { try move(venue, step / 5, &random) } else { order(venue, &random) }
    }
    for (time, balances) in history {
      let since = try Self.postings(since: time, venue.model)
      #expect(since.allSatisfy { $0.time >= time && $0.amount != 0 }, "seed \(seed)")
      #expect(try Self.past(undoing: since, venue.model) == balances, "seed \(seed), at \(time)")
    }
    let all = try Self.postings(since: 0, venue.model)
    for (entry, postings) in Dictionary(grouping: all, by: \.entry) {
      let sums = Dictionary(postings.map { ($0.asset, $0.amount) }, uniquingKeysWith: +)
      #expect(sums.values.allSatisfy { $0 == 0 }, "seed \(seed), \(entry)")
    }
    // Cluster/test_statements.py covers the postings of debts and unassigned items.
    #expect(
      Set(all.map(\.kind))
        == Set(Posting.Kind.allCases).subtracting([.reversal, .debt, .unassigned]))
    #expect(all.contains { $0.entry.source == .prevented }, "seed \(seed)")
  }

  private func order(_ venue: Venue, _ random: inout SeededRandom) {
    let side = random.oneIn(2) ? "BUY" : "SELL"
    let mode = ["NONE", "NONE", "TRANSFER", "TRANSFER", "DECREMENT"].randomElement(using: &random)
    let (price, quantity) = (
      Int.random(in: 19_995...20_005, using: &random), Int.random(in: 101...999, using: &random)
    )
    let response = venue.send(
      "POST", "/api/v3/order",
      "symbol=BTCUSDT&side=\(side)&type=LIMIT&timeInForce=GTC&quantity=0.00\(quantity)"
        + "&price=\(price).37&selfTradePreventionMode=\(mode ?? "")",
      key: random.oneIn(2) ? RESTFixture.apiKey : Venue.bobKey)
    #expect(response.status == 200, "\(response.text)")
  }

  /// Books a funds movement. Different kinds share ids, which the engine allows.
  private func move(_ venue: Venue, _ number: Int, _ random: inout SeededRandom) throws {
    let (own, other) = random.oneIn(2) ? (Self.alice, Self.bob) : (Self.bob, Self.alice)
    let asset = AssetID(random.oneIn(2) ? 1 : 2)
    let (amount, id) = (Int64.random(in: 1...1_000, using: &random), "id-\(number / 6)")
    switch number % 6 {
    case 0:
      try venue.administer(
        .deposit(ManualMovement(account: own, asset: asset, amount: amount, id: id)))
    case 1:
      try venue.administer(
        .withdraw(ManualMovement(account: own, asset: asset, amount: amount, id: id)))
    case 2:
      try venue.administer(
        .transfer(InternalTransfer(from: own, to: other, asset: asset, amount: amount, id: id)))
    case 3:
      // Emptying the fee account removes its balance row.
      guard let fees = try venue.model.balances(.fees).first(where: { $0.free > 0 }) else { return }
      try venue.administer(
        .withdraw(
          ManualMovement(
            account: .fees, asset: fees.asset, amount: fees.free, id: "network-fee-\(number)")))
    default:
      let request = RequestWithdrawal(
        account: own, asset: asset, amount: amount, fee: Int64(number % 4), network: "net",
        address: "to", id: "w-\(number)")
      try venue.administer(.requestWithdrawal(request))
      let states: [WithdrawalState] = number % 6 == 4 ? [.approved, .sent, .confirmed] : []
      for state in states + (number % 12 == 5 ? [.rejected] : []) {
        try venue.administer(
          .moveWithdrawal(MoveWithdrawal(account: .operator, id: request.id, state: state)))
      }
    }
  }

  @Test func `a series longer than one chunk is read once`() throws {
    let venue = try Venue()
    venue.time += 1
    for number in 0..<1_001 {
      try venue.administer(
        .deposit(
          ManualMovement(account: Self.bob, asset: AssetID(1), amount: 1, id: "many-\(number)")))
    }
    let credits = try Self.postings(since: venue.time, venue.model).filter { $0.amount > 0 }
    #expect(credits.count == 1_001 && Set(credits.map(\.reference)).count == 1_001)
  }

  @Test func `a statement lists a withdrawal's fee on its own line`() throws {
    let venue = try Venue()
    venue.time += 1
    for (id, fee) in [("paid", 7), ("free", 0)] as [(String, Int64)] {
      try venue.administer(
        .requestWithdrawal(
          RequestWithdrawal(
            account: Self.alice, asset: AssetID(1), amount: 100, fee: fee, network: "net",
            address: "to", id: id)))
      for state in [WithdrawalState.approved, .sent, .confirmed] {
        try venue.administer(
          .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state)))
      }
    }
    var reader = try StatementReader(
      of: Self.alice, from: venue.time, to: venue.time + 1, start: venue.time, venue.model)
    let lines = try reader.read(venue.model).filter { !$0.reference.isEmpty }
    #expect(
      lines.map { "\($0.kind) \($0.amount) \($0.reference)" } == [
        "withdrawal -100 paid", "fee -7 paid", "withdrawal -100 free",
      ])
  }
}
