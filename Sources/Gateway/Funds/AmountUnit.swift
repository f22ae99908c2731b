// AmountUnit: the properties of an asset that determine how its amounts are parsed.
//
// Not here: parsing (PastedText).

import Market
import Schema

/// The precision of an asset's amounts.
package struct AmountUnit: Sendable {
  package let scale: Int
  /// Whether payments have at most two decimals, so that `25.000` may well mean 25000.
  package let isPaidInCents: Bool

  package init(scale: Int, isPaidInCents: Bool = false) {
    (self.scale, self.isPaidInCents) = (scale, isPaidInCents)
  }

  /// Returns the unit of an asset that also has this network.
  package func with(_ network: Network) -> AmountUnit {
    guard !isPaidInCents, scale >= 3 else { return Self(scale: scale, isPaidInCents: true) }
    let cent = Amounts.unit(scale: UInt8(scale - 2))
    return Self(scale: scale, isPaidInCents: network.isBank || network.step.isMultiple(of: cent))
  }
}

extension Catalog {
  package func unit(of asset: AssetInfo) -> AmountUnit {
    let own = AmountUnit(scale: Int(asset.scale), isPaidInCents: asset.scale < 3)
    return networks.filter { $0.asset == asset.id }.reduce(own) { $0.with($1) }
  }
}
