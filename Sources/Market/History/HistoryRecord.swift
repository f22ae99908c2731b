// HistoryRecord: a history row that can change an account's balances.
//
// Not here: its effect (Postings, Statement).

import Wire

/// A funds movement, one side of a trade, or a prevented match.
enum HistoryRecord: Sendable {
  case movement(Transfer)
  case trade(AccountTrade)
  case prevented(AccountPreventedMatch)

  init(key: [UInt8], value: [UInt8]) throws(WireError) {
    switch key[0] {
    case MarketRows.transferPrefix: self = .movement(try Transfer(key: key, value: value))
    case MarketRows.accountTradePrefix:
      self = .trade(try AccountTrade(symbol: MarketRows.symbol(key), key: key, value: value))
    default:
      self = .prevented(
        try AccountPreventedMatch(symbol: MarketRows.symbol(key), key: key, value: value))
    }
  }

  var time: Int64 {
    switch self {
    case .movement(let movement): movement.time
    case .trade(let trade): trade.time
    case .prevented(let match): match.time
    }
  }

  /// Returns the key prefix of the row's series, whose rows are in time order.
  static func series(of key: [UInt8]) -> [UInt8] {
    Array(
      key.prefix(
        key[0] == MarketRows.transferPrefix
          ? MarketRows.afterAccount : MarketRows.afterAccountAndSymbol))
  }
}
