// CoinSelection: chooses the coins that a transaction spends.
//
// The node's own selection is not used, because it spends unconfirmed change and uncredited
// deposits. A fee bump or a double spend of such a parent would invalidate the payment.

/// The spendable coins at one fee rate.
struct CoinSelection {
  /// Keeps a transaction well below the standard size limit of 100,000 vbytes.
  static let inputsMax = 200
  /// Upper bounds in vbytes: a single-key input of any type, an output, and the rest including the change.
  private static let inputSize: Int64 = 150
  private static let outputSize: Int64 = 43
  private static let baseSize: Int64 = 57
  /// The upper bound for a transaction with one input and one payment.
  static let smallestSize = baseSize + inputSize + outputSize

  let feeRate: Int64
  private let feeMax: Units
  /// The coins that are worth more than the fee for spending them, largest first.
  let coins: [Coin]

  init(_ coins: [Coin], feeRate: Int64, feeMax: Units) {
    (self.feeRate, self.feeMax) = (feeRate, feeMax)
    self.coins = coins.filter { $0.amount > Units(Self.inputSize * feeRate) }
      .sorted { ($0.amount, $0.name) > ($1.amount, $1.name) }
  }

  /// Returns the number of inputs with which a transaction for this many payments stays within the fee cap.
  func inputsMax(outputs: Int) -> Int {
    let affordable = (feeMax - baseFee(outputs)) / Units(Self.inputSize * feeRate)
    return max(0, min(Self.inputsMax, Int(clamping: affordable)))
  }

  /// Returns the largest total that one transaction can pay in this many payments.
  func capacity(outputs: Int) -> Units {
    max(0, Amount.sum(coins.prefix(inputsMax(outputs: outputs)).map(value)) - baseFee(outputs))
  }

  /// Returns the coins to add to `kept` in order to pay `amount`, or `nil` if there are too few.
  func select(_ amount: Units, outputs: Int, keeping kept: [Coin] = []) -> [Coin]? {
    var missing = Amount.sum([amount, baseFee(outputs)] + kept.map { -value($0) })
    var (chosen, rest): ([Coin], _) = ([], coins.filter { !kept.contains($0) }[...])
    while missing > 0 {
      guard let largest = rest.first, kept.count + chosen.count < inputsMax(outputs: outputs) else {
        return nil
      }
      // The smallest sufficient coin leaves the larger ones for other payments.
      let coin = rest.last { value($0) >= missing } ?? largest
      rest.removeFirst()
      chosen.append(coin)
      missing -= value(coin)
    }
    return chosen
  }

  private func baseFee(_ outputs: Int) -> Units {
    Units((Self.baseSize + Int64(outputs) * Self.outputSize) * feeRate)
  }

  private func value(_ coin: Coin) -> Units { coin.amount - Units(Self.inputSize * feeRate) }
}
