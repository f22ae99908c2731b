// BookSamples: a value of each command and row of the books.

import Schema

private typealias V = Values

extension Sample {
  static var books: [Sample] {
    let bank = BankName(V.asset, "SEPA")
    let account = V.with(BankAccount(bank, day: 20_000, opening: -3)) {
      ($0.lastDay, $0.closing, $0.nextLine, $0.layout) = (20_001, 4, 5, "layout")
      ($0.completeUntil, $0.importedAt, $0.revision) = (6, 7, 8)
    }
    let transfer = V.with(
      OutsideTransfer(asset: V.asset, network: "SEPA", transaction: "tx", output: 2, amount: -3)
    ) {
      ($0.address, $0.tag) = ("address", "tag")
    }
    let item = V.with(UnassignedItem(transfer, .unknownPayment)) {
      ($0.hint, $0.details, $0.listedAt) = (V.account, V.bytes("details"), 9)
    }
    let booking = V.with(
      TransitBooking(id: "id", bank: bank, account: V.account, amount: 3, bookedAt: 4)
    ) {
      ($0.transaction, $0.address, $0.isDoubted) = ("tx", "address", true)
    }
    let line = StatementLine(day: 20_000, position: 2, amount: 3, balance: 4, named: V.account)
    let steps: [BankStep] = [
      .line(line), .book(item, nil), .book(item, .charge), .transit(booking), .approve("id"),
      .export("id"),
    ]
    let part = JobPart.split(steps, of: BankJob(.statement, bank, subject: V.hash))[0]
    let batch = V.with(PayoutBatch(number: 2, bank: bank, createdAt: 3, subject: V.hash)) {
      ($0.count, $0.total) = (4, 5)
    }
    let destinations: [Destination] = [
      .account(V.account), .withdrawals(["a", "b"]), .recall(deposit: "id", V.account, amount: 3),
      .booking("id"),
      .item("id"), .charge, .sender(address: "address", tag: "tag", holder: V.bytes("holder")),
      .dismissed,
    ]
    let request = RequestWithdrawal(
      account: V.account, asset: V.asset, amount: 3, fee: 1, network: "ETH", address: "address",
      id: "id")
    let commands: [BooksCommand] = [
      .stage(part), .importStatement(ImportStatement(account, subject: V.hash, lines: 2)),
      .approvePayouts(bank, subject: V.hash), .exportPayouts(bank, subject: V.hash),
      .report(item, isGone: true),
      .undoBooking(V.asset, id: "id", amount: 3, note: "note"), .repeatPayment(request),
      .reseal([item]),
      .settleDebt(
        V.with(SettleDebt(account: V.account, asset: V.asset, amount: 3)) {
          ($0.paid, $0.note) = (4, "note")
        }),
    ]
    let rows: [BookRow] = [
      .account(account), .line(bank, line), .transit(booking), .item(item), .closedItem(item),
      .debt(
        V.with(Debt(account: V.account, asset: V.asset, since: 2)) {
          ($0.amount, $0.cause) = (3, "cause")
        }),
      .unborne(V.asset, 3),
      .job(
        V.with(JobProgress(part.job)) { ($0.staged, $0.isRunning, $0.batch) = (1, true, batch) }),
      .part(part), .batch(batch), .payout(batch: 2, position: 3, withdrawal: "id"),
    ]
    func name(_ value: Any) -> Substring { "\(value)".prefix { $0 != "(" } }
    return commands.map { funds("books.\(name($0))", .books($0)) }
      + destinations.map {
        funds("books.settle.\(name($0))", .books(.settle(Settlement(item, to: $0))))
      }
      + rows.map { row in
        Sample(
          "row.books.\(name(row))", row, encode: { $0.value },
          decode: { try BookRow(key: row.key, value: $0) })
      }
  }
}
