// DecimalTests: exact conversion between integers and decimal text, and JSON string escaping.

import Support
import Testing
import Wire

@Suite struct DecimalTests {
  @Test func `formats sums beyond 64 bits`() {
    let sum: Int128 = 123_456_789_012_345_678_901_234
    #expect(Decimal.text(sum: sum, scale: 8) == "1234567890123456.78901234")
    #expect(Decimal.text(sum: -sum, scale: 2) == "-1234567890123456789012.34000000")
    #expect(Decimal.text(sum: sum, scale: 0, decimals: 0) == "123456789012345678901234")
    #expect(Decimal.text(sum: 5, scale: 8) == "0.00000005")
  }

  @Test func `prints amounts with the requested decimals`() {
    for (units, scale, decimals, text) in [
      (0, 8, 8, "0.00000000"), (1, 8, 8, "0.00000001"), (-1, 8, 8, "-0.00000001"),
      (123_456_789, 8, 8, "1.23456789"), (Int64.max, 8, 8, "92233720368.54775807"),
      (Int64.min, 8, 8, "-92233720368.54775808"), (5, 0, 8, "5.00000000"), (5, 0, 0, "5"),
      (1_234_567, 6, 8, "1.23456700"), (1_234_567, 6, 3, "1.234"), (1_234_567, 6, 0, "1"),
      (Int64.max, 0, 8, "9223372036854775807.00000000"), (7, 25, 8, "0.00000000"),
    ] as [(Int64, Int, Int, String)] {
      #expect(Decimal.text(units, scale: scale, decimals: decimals) == text)
    }
  }

  @Test func `prints the same digits as the standard library at every scale`() {
    var random = SeededRandom(5)
    let powers = (0...18).map { exponent in
      (0..<exponent).reduce(Int64(1)) { power, _ in power * 10 }
    }
    let edges = powers.flatMap { [$0 - 1, $0, $0 + 1, -$0] } + [.max, .min]
    let samples = (0..<300).map { _ in
      Int64(truncatingIfNeeded: random.next()) >> (random.next() % 64)
    }
    for units in edges + samples {
      for scale in 0...20 {
        let digits = String(repeating: "0", count: scale + 1) + String(units.magnitude)
        let whole = digits.dropLast(scale).drop { $0 == "0" }
        for decimals in [0, 2, 8, 18] {
          let fraction = (digits.suffix(scale) + String(repeating: "0", count: decimals)).prefix(
            decimals)
          let expected =
            (units < 0 ? "-" : "") + (whole.isEmpty ? "0" : whole)
            + (decimals > 0 ? "." + fraction : "")
          #expect(Decimal.text(units, scale: scale, decimals: decimals) == expected)
        }
      }
    }
    for half in 0..<10_000 as Range<Int64> {
      #expect(Decimal.text(half * 10_001, scale: 0, decimals: 0) == String(half * 10_001))
    }
  }

  @Test func `printed amounts parse to the same integer`() throws {
    var generator = SeededRandom(11)
    for round in 0..<5000 {
      let units = Int64.random(in: 0...Int64.max, using: &generator) >> Int64(round % 63)
      let scale = Int.random(in: 0...8, using: &generator)
      let text = Decimal.text(units, scale: scale, decimals: scale)
      #expect(
        try Decimal.parse(text.utf8, scale: scale) == units, "seed 11, round \(round): \(text)")
    }
  }

  @Test func `escapes strings as JSON requires`() throws {
    for text in [
      "plain", "", "say \"hi\"", "back\\slash", "line\nfeed", "\u{0}\u{1F}", "\u{1F600}\u{E9}",
    ] {
      var writer = JSONWriter()
      writer.string(text)
      #expect(try JSONValue.parse(writer.bytes).text == text)
    }
  }

  @Test func `writes integers of every width in full`() {
    var json = JSONWriter()
    json.array {
      for value in [0, 7, -10, Int64.min, Int64.max] { $0.int(value) }
      $0.int(UInt64.max)
      $0.int(UInt8.max)
    }
    #expect(
      String(decoding: json.bytes, as: UTF8.self)
        == "[0,7,-10,\(Int64.min),\(Int64.max),\(UInt64.max),255]")
  }
}
