// HoldingsTests: which coins the connector reports as held.

import Testing

@testable import excustody

@Suite struct HoldingsTests {
  private func snapshot(_ hot: Activity, refills: [Spend] = []) -> Snapshot {
    Snapshot(
      tip: ChainTip(hash: "", height: 1, work: ""), hot: hot, cold: Activity(),
      balances: [.hot: 1_000_000, .cold: 2_000_000], refills: refills)
  }

  @Test func `own fees count until they are final, and so do coins between the wallets`() throws {
    let sweep = PaymentOrder(id: "sweep ss", transfer: Transfer(address: "cold", amount: 7_000))
    let connector = try connector([
      .opened(order), .signed(transaction("aa", "c:0")), .opened(sweep),
      .signed(transaction("ss", "d:0").paying(sweep.id)),
    ])
    connector.needed = 2
    let spends = [
      Spend(transaction: "aa", confirmations: 2, fee: 1, transfers: [1: transfer]),
      Spend(transaction: "ss", confirmations: 0, fee: 20, transfers: [1: sweep.transfer]),
      Spend(transaction: "theft", confirmations: 1, fee: 400, transfers: [1: transfer]),
    ]
    let refills = [(0, 300), (2, 5)].map {
      Spend(transaction: "r\($0)", confirmations: $0, fee: $1, transfers: [1: transfer])
    }
    #expect(
      connector.holdings(snapshot(Activity(spends: spends), refills: refills)) == [
        Holding(wallet: .hot, amount: 1_007_020, inFlight: 50_000),
        Holding(wallet: .cold, amount: 2_050_300),
      ])
  }

  @Test func `a deposit counts only while Castle owes it`() throws {
    let connector = try connector([])
    connector.needed = 2
    func counts(_ outcome: ReportedDeposit.Status, _ depth: Int64, isOwn: Bool = false) -> Bool {
      let receipt = Receipt(transaction: "dd", output: 0, transfer: transfer, confirmations: depth)
      let spend = Spend(transaction: "dd", confirmations: depth, fee: 0, transfers: [0: transfer])
      connector.reported[receipt.key] = ReportedDeposit(confirmations: depth, outcome: outcome)
      let activity = Activity(receipts: [receipt], spends: isOwn ? [spend] : [])
      return connector.holdings(snapshot(activity))[0].amount == 1_000_000
    }
    let pending = ReportedDeposit.Status.pending(id: "d")
    #expect(counts(.settled, 1) && counts(pending, 2))
    #expect(!counts(pending, 1) && !counts(.rejected, 5))
    // The balance has an unmined output only if the wallet has sent it.
    #expect(counts(pending, 0) && !counts(pending, 0, isOwn: true))
    #expect(!counts(.unassigned, 0, isOwn: true))
  }

  @Test func `a deposit without an owner counts in neither wallet until its finding is dismissed`()
    throws
  {
    let finding = Finding(kind: .noOwner, subject: "dd", text: "", unowed: 1_500_000)
    let connector = try connector([.found(finding)])
    #expect(connector.holdings(snapshot(Activity())).map(\.amount) == [0, 1_500_000])
    try connector.journal.append(.accepted(finding.id))
    #expect(connector.holdings(snapshot(Activity())).map(\.amount) == [1_000_000, 2_000_000])
  }
}
