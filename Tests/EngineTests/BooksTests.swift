// BooksTests: whatever statements and operators do, the books equal the bank's, and no balance is negative.
//
// Not here: matching a statement's lines (BankingTests), the routes (Cluster/test_statements.py).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// Sends random bank work to an exchange. Its steps often name records that do not fit.
private final class BankRun {
  static let bank = BankName(World.base, "SEPA")
  let accounts = [.fees] + (0..<3).map(World.account)
  var world = World()
  var random: SeededRandom
  var (day, closing, number): (UInt32, Int64, Int) = (20_000, 0, 0)

  init(seed: UInt64) {
    random = SeededRandom(test: seed)
    var network = FundsTests.network
    (network.name, network.addressFormat, network.sharedAddress, network.addressPattern) = (
      "SEPA", "iban", "own", ""
    )
    network.creditMax = 20_000
    world.begin(World.setUp(funds: 0) + [.funds(.setNetwork(network))])
  }

  func rows<Value>(_ prefix: [UInt8], _ decode: ([UInt8], [UInt8]) throws -> Value) throws
    -> [Value]
  {
    world.collect()
    var found: [([UInt8], [UInt8])] = []
    world.rows.scan(from: prefix, upTo: RowKey.after(prefix), reverse: false) {
      found.append(($0, $1))
      return true
    }
    return try found.map(decode)
  }

  func books() throws -> [BookRow] { try rows(RowKeys.of(RowKind.books), BookRow.init) }

  func items() throws -> [UnassignedItem] {
    try books().compactMap { if case .item(let item) = $0 { item } else { nil } }
  }

  func debts() throws -> [Debt] {
    try books().compactMap { if case .debt(let debt) = $0 { debt } else { nil } }
  }

  func transit() throws -> [TransitBooking] {
    try books().compactMap { if case .transit(let booking) = $0 { booking } else { nil } }
  }

  func any<Value>(_ values: [Value]) -> Value? { values.randomElement(using: &random) }
  func amount() -> Int64 { 5 * random.pick(2...60) }

  func name() -> String {
    number += 1
    return "n\(number)"
  }

  func destination(_ items: [UnassignedItem], _ bookings: [TransitBooking]) -> Destination? {
    switch random.pick(0...7) {
    case 0...2: any(accounts).map { .account($0) }
    case 3: any(items).map { .item($0.id) }
    case 4: any(bookings).map { .booking($0.id) }
    case 5: .charge
    case 6: .sender(address: "back", tag: "", holder: [])
    default: nil
    }
  }

  /// Stages a day and starts its import.
  func startImport(lines: Int) throws {
    let (items, bookings, old) = try (
      items(), transit(), books().lazy.compactMap(Self.account).first
    )
    var (steps, result) = ([BankStep](), BankAccount(Self.bank, day: day, opening: closing))
    for position in 0..<UInt32(lines) {
      let change = amount() * (random.chance(45) ? -1 : 1)
      closing += change
      let line = StatementLine(
        day: day, position: position, amount: change, balance: closing, named: .operator)
      let transfer = OutsideTransfer(
        asset: World.base, network: "SEPA", transaction: "same", output: line.output, amount: change
      )
      steps += [
        .line(line), .book(UnassignedItem(transfer, .noReference), destination(items, bookings)),
      ]
    }
    (result.closing, day) = (closing, day + 1)
    var job = BankJob(.statement, Self.bank, subject: .none)
    job.revision = old?.revision ?? world.balance(of: .custody, World.base).free
    for part in JobPart.split(steps, of: job) {
      #expect(world.run(.books(.stage(part))).rejection == nil)
    }
    #expect(
      world.run(
        .books(.importStatement(ImportStatement(result, subject: .none, lines: UInt32(lines)))))
        == .done)
  }

  func operate() throws {
    let account = World.account(Int(random.pick(0...2)))
    switch random.pick(0...5) {
    case 0:
      world.run(
        .funds(
          .bookTransfer(
            BankTransfer(
              account: account, asset: World.base, amount: amount(), network: "SEPA",
              transaction: name()))))
    case 1:
      guard let booking = any(try transit()) else { return }
      world.run(.books(.undoBooking(World.base, id: booking.id, amount: booking.amount, note: "")))
    case 2:
      guard let debt = any(try debts()) else { return }
      world.run(
        .books(
          .settleDebt(SettleDebt(account: debt.account, asset: debt.asset, amount: debt.amount))))
    default:
      let items = try items()
      guard let item = any(items), let destination = destination(items, try transit()) else {
        return
      }
      var settlement = Settlement(item, to: destination)
      if random.chance(30) { settlement.amount = amount() * item.transfer.amount.signum() }
      world.run(.books(.settle(settlement)))
    }
  }

  static func account(_ row: BookRow) -> BankAccount? {
    if case .account(let account) = row { account } else { nil }
  }

  var isBusy: Bool {
    get throws { try books().contains { if case .job = $0 { true } else { false } } }
  }

  /// Checks the lines that are imported so far.
  func check() throws {
    var inBooks = -world.balance(of: .custody, World.base).free
    for row in try books() {
      switch row {
      case .account(let account): inBooks -= account.closing
      case .item(let item): inBooks += item.transfer.amount
      case .transit(let booking): inBooks -= booking.amount
      case .unborne(_, let amount): inBooks -= amount
      case .debt(let debt): #expect(world.balance(of: debt.account, World.base).free == 0)
      default: break
      }
    }
    let waiting = try rows(EngineRows.depositPrefix, EngineRows.decodeDeposit).filter {
      $0.state == .pending
    }
    let arrears = try rows(EngineRows.arrearsKey(World.base)) {
      try EngineRows.decodeArrears(key: $0, value: $1).amount
    }
    #expect(inBooks + waiting.map(\.amount).reduce(0, +) == arrears.reduce(0, +))
    for account in accounts { #expect(world.balance(of: account, World.base).free >= 0) }
  }
}

struct BooksTests {
  @Test(arguments: 0..<10 as Range<UInt64>)
  func `the books equal the bank's after every entry, and restarts change nothing`(seed: UInt64)
    throws
  {
    let hashes = try [false, true].map { restarts in
      let run = BankRun(seed: seed)
      var (debts, entries) = (0, 0)
      for day in 0..<6 {
        try run.startImport(lines: day == 3 ? 150 : 12)
        for _ in 0..<12 {
          run.world.stamp += 1_000_000
          if try run.isBusy { entries += 1 }
          run.world.passTime()
          try run.operate()
          try run.check()
          debts += try run.debts().count
          if restarts { run.world.exchange = try Exchange(loading: run.world.rows) }
        }
        #expect(try run.books().compactMap(BankRun.account).map(\.closing) == [run.closing])
      }
      #expect(debts > 0 && entries >= 5, "the long day needs several entries")
      return run.world.collect()
    }
    #expect(hashes[0] == hashes[1])
  }

  @Test func `a staged job moves nothing, and cannot start after the books have changed`() throws {
    let run = BankRun(seed: 0)
    let transfer = OutsideTransfer(
      asset: World.base, network: "SEPA", transaction: "t", output: 0, amount: 50)
    let steps = [BankStep.book(UnassignedItem(transfer, .noReference), .account(World.account(0)))]
    run.world.run(
      .books(.stage(JobPart.split(steps, of: BankJob(.statement, BankRun.bank, subject: .none))[0]))
    )
    run.world.passTime()
    run.world.run(BankTransferTests.book("t", 50))
    let start = ImportStatement(
      BankAccount(BankRun.bank, day: run.day, opening: 0), subject: .none, lines: 1)
    #expect(run.world.run(.books(.importStatement(start))).rejection == .booksChanged)
    run.world.passTime()
    #expect(run.world.balance(0, World.base).free == 50)
  }
}
