// TierArgumentTests: fee tiers as operators type them.

import Testing

@testable import exctl

@Suite struct TierArgumentTests {
  @Test(arguments: [
    "1500000:-0.0001:0.0008", "1,500,000:-0.01%:0.08%", "1.500.000:-0,01%:0,08%",
    " 1 500 000 : \u{2212}0.01 % : 0.08 % ", "1_500_000:-0.01%:0.08%", "1.5M:-0.01%:0.0008",
    "1,5 m:-0.01%:0.0008", "1500k:-0.01%:0.08%", "1.5e6:-0.01%:0.08%", "1'500'000.00:-0.01%:0.08%",
  ])
  func `every spelling gives the same tier`(text: String) throws {
    let tier = try TierArgument(text)
    #expect(tier.volume == "1500000" && tier.isRebate)
    #expect(tier.maker.units == 10_000 && tier.taker.units == 80_000)
  }

  @Test func `a volume may have decimals`() throws {
    #expect(try TierArgument("0.50:0:0").volume == "0.5")
  }

  @Test(arguments: [
    ("1:0.1%", "VOLUME:MAKER:TAKER"), (":0:0", "VOLUME:MAKER:TAKER"), ("k:0:0", "not a volume"),
    ("-1:0:0", "not a volume"), ("1,500:0:0", "it can mean 1500 or 1.50"),
    ("25.000:0:0", "it can mean 25000 or 25.00"),
    ("0:0:-0.1%", "not a commission rate"), ("0:x:0", "not a commission rate"),
  ])
  func `an error names its cause`(text: String, message: String) {
    let failure = #expect(throws: CtlFailure.self) { try TierArgument(text) }
    #expect(failure.map { "\($0)" }?.contains(message) == true)
  }
}
