// Commission+Codec: encodes commission rates for commands and rows.

import Wire

extension ByteWriter {
  package mutating func discount(_ discount: DiscountSettings) {
    u32(discount.asset.value)
    i64(discount.factor)
  }

  package mutating func commission(_ commission: Commission) {
    for layer in [commission.standard, commission.tax, commission.special] {
      i64(layer.maker)
      i64(layer.taker)
      i64(layer.buyer)
      i64(layer.seller)
    }
  }
}

extension ByteReader {
  package mutating func discount() throws(WireError) -> DiscountSettings {
    DiscountSettings(asset: AssetID(try u32()), factor: try i64())
  }

  package mutating func commission() throws(WireError) -> Commission {
    Commission(standard: try layer(), tax: try layer(), special: try layer())
  }

  private mutating func layer() throws(WireError) -> CommissionRates {
    CommissionRates(
      maker: try i64(), taker: try i64(), buyer: try i64(), seller: try i64())
  }
}
