// DoubtfulAmounts: questions an amount such as `25.000`, whose point may be meant to separate thousands.
//
// The APIs always read a point as the decimal mark, because programs rely on that.

import Gateway
import Support

extension ClusterOptions {
  /// Asks on a terminal, and otherwise warns, if an amount has this form and its asset is paid in fewer than three
  /// decimals.
  /// - Parameter isCoarse: whether the command itself gives the asset such a network.
  func confirm(amounts: [String?], of asset: String, isCoarse: Bool = false) throws {
    let doubtful = amounts.compactMap { $0.map(PastedText.word) }.filter(Self.isDoubtful)
    let name = PastedText.name(asset)
    guard !doubtful.isEmpty, try isCoarse || hasFewDecimals(name) else { return }
    for text in doubtful {
      let value = text.replacing(#/\.?0*$/#, with: "")
      let doubt = "\(text) means \(value) \(name), not \(text.replacing(".", with: "")) \(name)"
      if Terminal.isInteractive {
        try confirmOrFail(doubt)
      } else {
        printError("exctl: warning: \(doubt)\n")
      }
    }
  }

  /// Like `confirm(amounts:of:)`, for the two assets of a market.
  func confirm(base: [String?] = [], quote: [String?], on symbol: String) throws {
    guard (base + quote).contains(where: { $0.map(PastedText.word).map(Self.isDoubtful) ?? false })
    else { return }
    let market = try client().send(.get("symbols/\(try pathPart(symbol))"))
    try confirm(amounts: base, of: market.cell("base"))
    try confirm(amounts: quote, of: market.cell("quote"))
  }

  /// Returns whether a network with this step or address format pays in fewer than three decimals.
  static func isCoarse(step: String?, addressFormat: String?) -> Bool {
    addressFormat?.lowercased() == "iban"
      || step.flatMap { try? PastedText.units($0, scale: 8) }.map { $0 > 0 && $0 % 1_000_000 == 0 }
        ?? false
  }

  private static func isDoubtful(_ text: String) -> Bool {
    text.wholeMatch(of: #/[1-9][0-9]{0,2}\.[0-9]{3}/#) != nil
  }

  private func hasFewDecimals(_ asset: String) throws -> Bool {
    let client = try client()
    let assets = try client.send(.get("assets"))["assets"]?.elements ?? []
    if assets.first(where: { $0.cell("name") == asset })?["scale"]?.integer ?? 8 < 3 { return true }
    return (try client.send(.get("networks"))["networks"]?.elements ?? []).contains { network in
      network.cell("asset") == asset
        && Self.isCoarse(step: network["step"]?.text, addressFormat: network["addressFormat"]?.text)
    }
  }
}
