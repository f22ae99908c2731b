// PlainStringTests: the word-at-a-time search for the end of a JSON string.

import Testing

@testable import Support

@Suite struct PlainStringTests {
  @Test(arguments: [0x20, 0x21, 0x23, 0x5D, 0x7F, 0x80, 0xA2, 0xDC, 0xFF] as [UInt8])
  func `every byte is classified at every position`(filler: UInt8) {
    var wrong: [[Int]] = []
    for byte in UInt8.min...UInt8.max {
      for position in 0..<19 {
        var text = [UInt8](repeating: filler, count: 19)
        text[position] = byte
        let expected = byte < 0x20 || byte == 0x22 || byte == 0x5C ? position : 19
        let found = text.withUnsafeBytes { $0.position(from: 0, where: JSONParser.isSpecial) }
        if found != expected { wrong.append([Int(byte), position]) }
      }
    }
    #expect(wrong.isEmpty)
  }
}
