// ShortTextTests: a short text holds only printable ASCII.

import Schema
import Testing

@Suite struct ShortTextTests {
  @Test(arguments: [1, 7, 8, 9, ShortText.countMax])
  func `every byte at every position is accepted only if it is printable`(count: Int) {
    for position in 0..<count {
      let accepted = (UInt8.min...UInt8.max).filter { byte in
        var bytes = [UInt8](repeating: UInt8(ascii: "a"), count: count)
        bytes[position] = byte
        return ShortText(bytes)?.bytes == bytes
      }
      #expect(accepted == Array(0x21...0x7E), "position \(position)")
    }
  }
}
