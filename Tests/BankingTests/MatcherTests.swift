// Finds the references in a line, and decides what each line means.

import Schema
import Testing

@testable import Banking

@Suite struct MatcherTests {
  static let (ada, bob) = (AccountID(1_042), AccountID(1_043))
  static let (tag, iban) = (DepositTag.of(ada), "GB29NWBK60161331926819")

  var network = Network(asset: AssetID(1), name: "SEPA")
  var known = KnownRecords()

  func line(_ amount: Int64, _ text: String, _ change: (inout BankLine) -> Void = { _ in })
    -> BankLine
  {
    var line = BankLine(day: day("2030-03-04"), amount: amount)
    line.text = text
    change(&line)
    return line
  }

  func exists(_ account: AccountID) -> Bool { [Self.ada, Self.bob].contains(account) }

  func match(_ lines: BankLine...) throws -> [PlannedLine] {
    let statement = try BankStatement(
      days: lines[0].day...lines[0].day, opening: 0, lines, completeUntil: 0)
    var planned = try PlannedLine.all(of: statement, continuing: 0, at: 0, exists: exists)
    var matcher = StatementMatcher(network, known, isCustomer: exists)
    _ = matcher.match(&planned, lastDay: statement.lastDay)
    for one in planned where !one.bookings.isEmpty {
      #expect(one.bookings.reduce(0) { $0 + $1.amount } == one.line.amount)
    }
    return planned
  }

  func payout(_ id: String, _ state: WithdrawalState = .sent) -> Withdrawal {
    Withdrawal(
      id: id, account: Self.ada, asset: network.asset, amount: 100, fee: 0, network: "SEPA",
      address: Self.iban,
      state: state, note: "", requestedAt: 0, updatedAt: 0)
  }

  @Test func aMangledReferenceCountsOnlyIfItIsCertain() {
    let digits = String(Self.tag.dropFirst())
    func found(_ text: String) -> LineReferences { LineReferences(line(1, text), exists: exists) }
    for text in [
      "c\(digits)", "Ref: C-\(digits).", "\u{421}\(digits)",
      "C \(digits.prefix(2)) \(digits.dropFirst(2))",
      "SVWZ+C\(digits) 2030", "SVWZ+C\(digits)ABWA+Ada", "C\(digits) C\(digits)",
    ] {
      #expect(found(text).named == Self.ada, "\(text)")
    }
    for text in [digits, "ABC\(digits)", "C\(digits)O"] {
      #expect(found(text).named == .operator && found(text).hint == Self.ada, "\(text)")
    }
    for text in [
      "C\(digits)7", "C\(digits) \(DepositTag.of(Self.bob))", DepositTag.of(AccountID(5_000)),
    ] {
      #expect(found(text).named == .operator, "\(text)")
    }
  }

  @Test mutating func aPayoutIsConfirmedOnceAndWithItsOwnAmount() throws {
    let (first, second) = (payout("first"), payout("second"))
    known.withdrawals = [first, second]
    let planned = try match(
      line(-100, "") { $0.iban = Self.iban }, line(-101, first.payoutID),
      line(-103, first.payoutID) { $0.charges = 3 },
      line(-100, first.payoutID))
    #expect(planned.map(\.effect) == [.payout, .unassigned, .payout, .unassigned])
    #expect(planned[0].bookings.map(\.destination) == [.withdrawals(["second"])])
    #expect(planned[2].bookings.map(\.destination) == [.withdrawals(["first"]), .charge])
  }

  @Test mutating func aLargeBatchIsConfirmedByItsTotal() throws {
    known.withdrawals = (0..<600).map { payout("w\($0)") }
    known.batches[9] = known.withdrawals.map(\.id)
    let planned = try match(line(-59_900, "CASTLE-20300304-9"), line(-60_000, "CASTLE-20300304-9"))
    #expect(planned.map(\.bookings.count) == [0, 3])
  }

  @Test mutating func aTotalDebitsItsRefundedPayoutsAgain() throws {
    known.withdrawals = [payout("paid"), payout("refunded", .failed)]
    known.batches[9] = ["paid", "refunded"]
    let planned = try match(line(-200, "CASTLE-20300304-9"))
    #expect(planned[0].bookings.map(\.destination) == [.withdrawals(["paid"]), .account(Self.ada)])
  }

  @Test mutating func aRecallThatNamesAPayoutConfirmsNothing() throws {
    known.withdrawals = [payout("open")]
    let id = known.withdrawals[0].payoutID
    let planned = try match(line(100, id), line(-100, id) { $0.isReversal = true }, line(-100, id))
    #expect(planned.map(\.effect) == [.returned, .recall, .payout])
  }

  @Test mutating func aSendersTextCausesNoDebit() throws {
    let (lost, refunded) = (payout("lost"), payout("refunded", .failed))
    known.withdrawals = [refunded]
    let lines = (
      line(-100, lost.payoutID), line(-100, refunded.payoutID) { $0.iban = own.iban },
      line(-100, Self.tag)
    )
    #expect(try match(lines.0, lines.1, lines.2).allSatisfy { $0.effect == .unassigned })
    known.lostDays = lines.0.day..<lines.0.day + 1
    #expect(try match(lines.0, lines.0).map(\.effect) == [.debit, .unassigned])
  }

  @Test func aRecallTakesBackACreditOfTheSameStatementOnce() throws {
    let recall = line(-700, Self.tag) { $0.isReversal = true }
    #expect(
      try match(line(700, Self.tag), recall, recall).map(\.effect) == [
        .credit, .recall, .unassigned,
      ])
  }

  @Test mutating func aBookingByHandTakesItsOwnLineFirst() throws {
    var booking = TransitBooking(
      id: "deposit-1", bank: network.bankName, account: Self.ada, amount: 700, bookedAt: 0)
    booking.transaction = "00A-1"
    known.transit = [booking]
    #expect(
      try match(line(700, ""), line(700, "") { $0.id = "a1" }).map(\.effect) == [
        .unassigned, .booked,
      ])
    #expect(
      try match(line(700, Self.tag), line(700, Self.tag)).map(\.effect) == [.booked, .credit])
    for doubtful in [
      line(700, ""), line(70, Self.tag) { $0.id = "a1" },
      line(700, DepositTag.of(Self.bob)) { $0.id = "a1" },
    ] {
      #expect(try match(doubtful)[0].reason == .resemblesBooking)
    }
  }
}
