// ReplySamples: every reply to an admin, user or funds command, and the frame of a batch's reply.
//
// Not here: replies to order commands (EngineTests' CodecTests).

import Schema

private typealias V = Values

extension Sample {
  static let replies: [Sample] = [
    reply("rejected", .rejected(.permissionMissing)), reply("account", .account(V.account, V.key)),
    reply("key", .key(V.key)), reply("asset", .asset(V.asset)), reply("symbol", .symbol(V.symbol)),
    reply("funds", .funds(free: 3, repeated: true)), reply("done", .done),
    reply("person", .user(V.user, V.account)), reply("wait", .wait(until: 9)),
    reply("proposed", .proposed(9)), reply("payee", .payee(number: 8, usableFrom: 9)),
    reply("delisted", .delisted(orders: 9)), reply("stock", .stock(9)),
    reply("deposit", .deposit(V.deposit)),
    reply(
      "batch",
      .batch(
        cancels: [.cancelledAll([])],
        orders: [.rejected(.filterPrice), .rejected(.insufficientBalance)])),
    reply(
      "withdrawal",
      .withdrawal(
        WithdrawalResult(state: .sending, amount: 3, fee: 4, agreed: 5, needed: 6, isRepeated: true)
      )),
    reply(
      "address",
      .address(DepositAddress(account: V.account, network: "ETH", address: "address", tag: "tag"))),
  ]

  private static func reply(_ name: String, _ reply: Reply) -> Sample {
    Sample("reply.\(name)", reply) {
      ReplyCodec.encode($0, at: V.stamp)
    } decode: {
      try ReplyCodec.decode($0, at: V.stamp)
    }
  }
}
