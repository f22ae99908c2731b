// Tests FIX framing, field syntax, timestamps and the writer.

import Support
import TestSupport
import Testing
import Wire

@testable import FIX

@Suite struct FIXCodecTests {
  private func read(_ bytes: [UInt8]) throws(FIXError) -> FIXMessage? {
    var reader = FIXReader()
    bytes.withUnsafeBytes { reader.append($0) }
    return try reader.next()
  }

  @Test func `frames a message with its length and checksum`() {
    var output = FIXOutput(sender: "SPOT", target: "ME")
    let line = FIXWriter.lines { $0.message("0") { $0.text(.testReqID, "a") } }
    line.withUnsafeBytes { output.append(lines: $0, at: 1_709_251_199_000_007) }
    var bytes: [UInt8] = []
    output.drain { bytes += $0 }
    let body = "35=0|49=SPOT|56=ME|34=1|52=20240229-23:59:59.000007|112=a|"
    #expect(bytes == FIXClient.frame(body.utf8))
  }

  @Test func `accepts a padded length and the largest message, and no larger one`() throws {
    let padded = Array("8=FIX.4.4\u{1}9=0000005\u{1}35=0\u{1}".utf8)
    let sum = String(1000 + Int(padded.reduce(0, &+))).dropFirst()
    #expect(try read(padded + "10=\(sum)\u{1}".utf8)?[35] == "0")
    func message(_ size: Int) -> [UInt8] {
      FIXClient.frame("58=\(String(repeating: "x", count: size - 28))|".utf8)
    }
    #expect(message(8192).count == 8192)
    #expect(try read(message(8192)) != nil)
    // The header alone is enough to reject it.
    let error = #expect(throws: FIXError.self) { try read(Array(message(8193).prefix(17))) }
    #expect(error?.tag == 9 && error?.text.contains("at most 8192 bytes") == true)
  }

  @Test(arguments: [
    ("8=FIX.4.2|9=5|35=0|10=161|", 8), ("35=0|8=FIX.4.4|", 8), ("8=FIX.4.4|35=0|9=5|", 9),
    ("8=FIX.4.4|9=|", 9), ("8=FIX.4.4|9=-5|", 9), ("8=FIX.4.4|9=0000000000000", 9),
    ("8=FIX.4.4|9=4|35=0|10=163|", 9), ("8=FIX.4.4|9=6|35=0|10=163|8", 9),
    ("8=FIX.4.4|9=5|35=0|10=164|", 10), ("8=FIX.4.4|9=5|35=0|10=1630", 10),
  ])
  func `names the tag of a framing error`(text: String, tag: Int) {
    let bytes = Array(text.replacing("|", with: "\u{1}").utf8)
    #expect(#expect(throws: FIXError.self) { try read(bytes) }?.tag == tag)
  }

  @Test func `text cannot add a field or a message`() {
    let line = FIXWriter.lines { $0.message("5") { $0.text(.text, "a\u{1}11=b\n35=8é") } }
    #expect(line[...].string == "35=5\u{1}58=a 11=b 35=8é\u{1}\n")
  }

  @Test(arguments: [1, 2] as [UInt64])
  func `writes times and amounts like the other APIs`(seed: UInt64) {
    var random = SeededRandom(seed)
    var writer = FIXWriter()
    func value(_ write: (inout FIXWriter) -> Void) -> ArraySlice<UInt8> {
      writer.removeAll()
      write(&writer)
      return writer.bytes.dropFirst(3).dropLast()
    }
    for _ in 0..<2000 {
      let time = Int64.random(in: 0..<250_000_000_000_000_000, using: &random)
      let text = value { $0.time(.transactTime, time) }
      #expect(FIXTime.parse(text) == time)
      let civil = CivilTime.text(time).replacing("-", with: "").replacing(" ", with: "-")
      #expect(text.prefix(17).string == civil)
      let units = Int64(truncatingIfNeeded: random.next()) >> Int.random(in: 0..<64, using: &random)
      let scale = Int.random(in: 0...12, using: &random)
      #expect(
        value { $0.decimal(.price, units, scale: scale) }.string
          == Decimal.text(units, scale: scale))
    }
  }

  @Test func `parses timestamps of any precision and only real dates`() {
    func parse(_ text: String) -> Int64? { FIXTime.parse(Array(text.utf8)[...]) }
    #expect(parse("19700101-00:00:01") == 1_000_000)
    #expect(parse("19700101-00:00:01.5") == 1_500_000)
    #expect(parse("19700101-00:00:01.123456789") == 1_123_456)
    for text in [
      "20230229-00:00:00", "20231301-00:00:00", "20230101 00:00:00", "20230101-00:00:00.", "",
    ] {
      #expect(parse(text) == nil, "\(text)")
    }
  }
}
