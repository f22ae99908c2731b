// NaiveExchange+Batch: the reference for batches, which runs the items as single commands.

import Engine
import Schema

extension NaiveExchange {
  mutating func apply(_ batch: BatchOrders, _ stamp: Int64) -> Reply {
    var (replies, all) = ([Reply](), [Event]())
    for item in batch.items {
      replies.append(apply(item, stamp))
      all += events
    }
    events = all
    return batch.reply(replies)
  }
}

extension BatchOrders {
  /// The single commands that the batch stands for, in order.
  var items: [Command] {
    let all = cancelAll.map {
      [
        Command.cancelAllOrders(
          CancelAllOrders(account: account, symbol: symbol, cancelClientOrderID: $0))
      ]
    }
    return (all ?? []) + cancels.map { .cancelOrder($0) } + orders.map { .placeOrder($0) }
  }

  /// Returns the batch's reply, given the replies to `items`.
  func reply(_ replies: [Reply]) -> Reply {
    .batch(cancels: replies.dropLast(orders.count), orders: replies.suffix(orders.count))
  }
}
