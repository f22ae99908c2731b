// DecisionTests: the connector's decisions about payments, fees, coins and deposits.

import Support
import TestSupport
import Testing
import Wire

@testable import excustody

@Suite struct DecisionTests {
  let first = transaction("aa", "c:0")
  let second = transaction("bb", "c:0")
  var payment: Payment { Payment(order: order, versions: [first.id, second.id]) }

  private func withdrawal(_ state: Withdrawal.State, _ transactions: String...) -> Withdrawal {
    Withdrawal(order: order, state: state, transactions: transactions)
  }

  @Test func `the deepest version decides the status`() {
    func status(_ depths: Int64?...) -> PaymentStatus {
      PaymentStatus([first, second], depths: depths)
    }
    #expect(status(nil, nil) == .unseen)
    #expect(status(-1, 0) == .waiting)
    #expect(status(3, -3) == .mined(first, confirmations: 3))
    #expect(status(-2, 2) == .mined(second, confirmations: 2))
    #expect(status(-4, nil) == .conflicted(confirmations: 4))
  }

  @Test func `a withdrawal is signed only if this journal claimed it and has signed nothing`() {
    var other = payment
    other.order.transfer.amount += 1
    func isHeld(_ withdrawal: Withdrawal, _ payment: Payment?) -> Bool {
      if case .hold = WithdrawalStep(withdrawal, payment) { true } else { false }
    }
    #expect(WithdrawalStep(withdrawal(.approved), nil) == .claimIfFunded)
    #expect(WithdrawalStep(withdrawal(.approved), payment) == .claim)
    #expect(WithdrawalStep(withdrawal(.sending), Payment(order: order)) == .sign)
    #expect(WithdrawalStep(withdrawal(.sending), payment) == .deliver)
    #expect(WithdrawalStep(withdrawal(.sent, "aa"), payment) == .deliver)
    #expect(isHeld(withdrawal(.sending), nil))
    #expect(isHeld(withdrawal(.sent, "aa"), Payment(order: order)))
    #expect(isHeld(withdrawal(.sent, "aa", "zz"), payment))
    #expect(isHeld(withdrawal(.sent), payment))
    #expect(isHeld(withdrawal(.approved), other))
    #expect(WithdrawalStep(withdrawal(.sent, "aa", "zz"), payment, isMined: true) == .deliver)
  }

  @Test func `a payment is never broadcast for a withdrawal that was refunded`() {
    func step(_ status: PaymentStatus, _ found: Withdrawal?, accepted: Bool = false) -> OrphanStep {
      OrphanStep(
        status, isDebited: found?.isSettled(by: payment) == true, needed: 2, isAccepted: accepted)
    }
    let (failed, confirmed) = (withdrawal(.failed, "aa"), withdrawal(.confirmed, "aa"))
    let mined = PaymentStatus.mined(first, confirmations: 2)
    #expect(step(.unseen, failed) == .close(paidBy: nil))
    #expect(step(.unseen, withdrawal(.confirmed, "zz")) == .close(paidBy: nil))
    #expect(step(.waiting, failed) == .alert)
    #expect(step(mined, failed) == .alert)
    #expect(step(mined, nil, accepted: true) == .close(paidBy: "aa"))
    #expect(step(.conflicted(confirmations: 1), failed) == .wait)
    #expect(step(.conflicted(confirmations: 2), failed) == .close(paidBy: nil))
    #expect(step(.waiting, confirmed) == .publish)
    #expect(step(mined, confirmed) == .close(paidBy: "aa"))
    #expect(step(.conflicted(confirmations: 9), confirmed) == .publish)
    #expect(step(.waiting, confirmed, accepted: true) == .wait)
    #expect(step(.conflicted(confirmations: 9), confirmed, accepted: true) == .close(paidBy: nil))
  }

  @Test func `fee rates stay within their bounds`() {
    let policy = FeePolicy(rateMin: 2, rateMax: 100, targetBlocks: 3, bumpBlocks: 3, feeMax: 25_000)
    #expect([0, 50, 900].map(policy.rate) == [2, 50, 100])
    var capped = policy
    capped.feeMax = 10_000
    #expect(capped.rate(estimate: 900) == 40)
    #expect(policy.bumpedRate(from: 2, estimate: 0, after: 2) == nil)
    #expect(policy.bumpedRate(from: 2, estimate: 0, after: 3) == 4)
    #expect(policy.bumpedRate(from: 40, estimate: 10, after: 3) == 50)
    #expect(policy.bumpedRate(from: 40, estimate: 900, after: 3) == 100)
    #expect(policy.bumpedRate(from: 99, estimate: 900, after: 3) == nil)
  }

  @Test func `coins are selected exactly when the amount is within the capacity`() {
    for seed in 0..<UInt64(50) {
      var random = SeededRandom(seed)
      let coins = (0..<Int.random(in: 1...300, using: &random)).map {
        Coin(name: "c:\($0)", amount: .random(in: 1...100_000, using: &random))
      }
      let (outputs, feeMax) = (
        Int.random(in: 1...100, using: &random), Units.random(in: 1...500_000, using: &random)
      )
      let selection = CoinSelection(coins, feeRate: 10, feeMax: feeMax)
      let capacity = selection.capacity(outputs: outputs)
      #expect(selection.select(capacity + 1, outputs: outputs) == nil, "seed \(seed)")
      guard capacity > 0 else { continue }
      for amount in [capacity, .random(in: 1...capacity, using: &random)] {
        let chosen = selection.select(amount, outputs: outputs) ?? []
        let fee = 10 * Units(57 + 43 * outputs + 150 * chosen.count)
        #expect(
          chosen.reduce(0) { $0 + $1.amount } >= amount + fee && fee <= feeMax, "seed \(seed)")
        #expect(Set(chosen.map(\.name)).count == chosen.count, "seed \(seed)")
        #expect(chosen.count <= CoinSelection.inputsMax, "seed \(seed)")
      }
    }
  }

  @Test func `a credited deposit is reported again only if it loses its depth`() {
    let credited = ReportedDeposit(confirmations: 2, outcome: .settled)
    let later: [Int64?] = [2, 50, 1, nil]
    #expect(later.map { credited.isOutdated(by: $0, needed: 2) } == [false, false, true, true])
    let pending = ReportedDeposit(confirmations: 2, outcome: .pending(id: "d"))
    #expect(later.map { pending.isOutdated(by: $0, needed: 2) } == [false, true, true, true])
    #expect(ReportedDeposit(confirmations: 1, outcome: .settled).isOutdated(by: 2, needed: 2))
  }

  @Test func `a deposit counts as returned once a transaction may pay it back`() {
    let deposit = Receipt(transaction: "aa", output: 1, transfer: transfer).depositID(
      network: "LTC")
    #expect(deposit == "e4aa179609ab2e6bfbf61c1584ea2519")
    let id = "return-\(deposit)-1"
    var state = JournalState()
    func isReturned(after record: JournalRecord) -> Bool {
      state.apply(record)
      return state.signedReturn(of: deposit) != nil
    }
    #expect(!isReturned(after: .opened(PaymentOrder(id: id, transfer: transfer))))
    #expect(isReturned(after: .signed(first.paying(id))))
    #expect(!isReturned(after: .closed(id: id, transaction: nil)))
    #expect(isReturned(after: .opened(PaymentOrder(id: id, transfer: transfer))))
    #expect(isReturned(after: .closed(id: id, transaction: first.id)))
    #expect(PaymentOrder(id: "return-goods-1", transfer: transfer).returnedDeposit == nil)
  }

  @Test func `a second return of a deposit is never signed`() throws {
    let orders = (1...2).map {
      PaymentOrder(id: "return-\(String(repeating: "a", count: 32))-\($0)", transfer: transfer)
    }
    let connector = try connector([.opened(orders[1]), .signed(first.paying(orders[1].id))])
    #expect(failure { try connector.checkOnlyReturn(orders[0]) }.contains("paid this deposit back"))
    try connector.checkOnlyReturn(orders[1])
    try connector.journal.append(.closed(id: orders[1].id, transaction: nil))
    try connector.checkOnlyReturn(orders[0])
  }

  @Test func `payments that share a transaction, even through a third, are published together`() {
    let payments = [["a"], ["b"], ["c"], ["a", "c"]].enumerated().map {
      Payment(order: PaymentOrder(id: "w\($0)", transfer: transfer), versions: $1)
    }
    #expect(payments.groups.map { Set($0.map(\.id)) } == [["w1"], ["w0", "w2", "w3"]])
  }

  @Test func `an unreadable wallet entry hides no other`() throws {
    let entries = """
      [{"category": "receive", "txid": "announced", "mweb_out": "0000", "amount": 3, "confirmations": 6},
       {"category": "send", "txid": "pegIn", "mweb_out": "12ab", "amount": -1, "fee": -0.1, "confirmations": 1},
       {"category": "novel", "txid": "new", "vout": 0, "amount": 1, "confirmations": 1},
       {"category": "hogex", "txid": "mature", "vout": 1, "amount": 3, "confirmations": 6},
       {"category": "immature", "txid": "young", "vout": 1, "amount": 3, "confirmations": 5},
       {"category": "orphan", "txid": "gone", "vout": 1, "amount": 3, "confirmations": 0}]
      """
    var reader = ActivityReader { _ in false }
    for entry in try JSONValue.parse(Array(entries.utf8), bytesMax: 1_000).elements ?? [] {
      try reader.add(entry)
    }
    let activity = reader.finish(cursor: "")
    #expect(activity.unreadable.map(\.transaction) == ["pegIn", "new"])
    #expect(activity.receipts.map(\.key) == ["mature:1", "young:1", "gone:1"])
    #expect(activity.receipts.map(\.confirmations) == [6, 0, nil])
  }
}
