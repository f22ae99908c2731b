// CoinSelection: chooses the coins that a transaction spends.
//
// The node's own selection is not used, because it spends unconfirmed change and uncredited
// deposits. A fee bump or a double spend of such a parent would invalidate the payment.

/// An unspent output.
struct Coin: Equatable {
  /// The transaction id and the output index, as `txid:vout`.
  var name: String
  var amount: Int64
}

/// The spendable coins at one fee rate.
struct CoinSelection {
  /// Keeps a transaction well below the standard size limit of 100,000 vbytes.
  static let inputsMax = 200
  /// Upper bounds in vbytes: a single-key input of any type, and the rest with two outputs.
  private static let inputSize: Int64 = 150
  private static let baseSize: Int64 = 100

  let feeRate: Int64
  /// The coins that are worth more than the fee for spending them, largest first.
  private let coins: [Coin]

  init(_ coins: [Coin], feeRate: Int64) {
    self.feeRate = feeRate
    self.coins = coins.filter { $0.amount > Self.inputSize * feeRate }
      .sorted { ($0.amount, $0.name) > ($1.amount, $1.name) }
  }

  /// The largest amount that one transaction can pay.
  var capacity: Int64 {
    max(0, coins.prefix(Self.inputsMax).reduce(-Self.baseSize * feeRate) { $0 + value($1) })
  }

  /// Returns the coins to add to `kept` in order to pay `amount`, or `nil` if there are too few.
  func select(_ amount: Int64, keeping kept: [Coin] = []) -> [Coin]? {
    var missing = kept.reduce(amount + Self.baseSize * feeRate) { $0 - value($1) }
    var chosen: [Coin] = []
    while missing > 0 {
      let rest = coins.dropFirst(chosen.count)
      guard let largest = rest.first, chosen.count < Self.inputsMax else { return nil }
      // The smallest sufficient coin leaves the larger ones for other payments.
      let coin = rest.last { value($0) >= missing } ?? largest
      chosen.append(coin)
      missing -= value(coin)
    }
    return chosen
  }

  private func value(_ coin: Coin) -> Int64 { coin.amount - Self.inputSize * feeRate }
}
