// SearchTests: the word-at-a-time searches agree with plain loops.

import Testing
import Wire

@Suite struct SearchTests {
  @Test func `a name is found only by exactly its bytes`() {
    let alphabet = "abcdefghijklmnopqrstuvwxyz0123456789"
    let names = (0...alphabet.count).map { String(alphabet.prefix($0)) }
    let index = NameIndex(names)
    for (number, name) in names.enumerated() {
      let bytes = Array(name.utf8)
      #expect(bytes.withUnsafeBytes(index.position) == number)
      #expect((bytes + [0]).withUnsafeBytes(index.position) == nil)
      for at in bytes.indices {
        var other = bytes
        other[at] ^= 0x20
        #expect(other.withUnsafeBytes(index.position) == nil, "\(name) at \(at)")
      }
    }
    #expect([UInt8]().withUnsafeBytes(NameIndex().position) == nil)
  }

  @Test func `each test finds its first byte from any start`() {
    let tests: [((ByteWord) -> UInt64, (UInt8) -> Bool)] = [
      ({ $0.equal(0x26) }, { $0 == 0x26 }), ({ $0.equal(0) }, { $0 == 0 }),
      ({ $0.below(0x20) }, { $0 < 0x20 }),
      ({ $0.below(0x80) }, { $0 < 0x80 }),
      (
        \.alphanumeric,
        { $0 < 0x80 && (Character(Unicode.Scalar($0)).isLetter || (0x30...0x39).contains($0)) }
      ),
    ]
    var random = SeededRandom(1)
    for round in 0..<5000 {
      let bytes = (0..<random.next() % 30).map { _ in UInt8(truncatingIfNeeded: random.next()) }
      let start = Int(random.next() % UInt64(bytes.count + 1))
      for (test, reference) in tests {
        let found = bytes.withUnsafeBytes { $0.position(from: start, where: test) }
        #expect(
          found == bytes[start...].firstIndex(where: reference) ?? bytes.count, "round \(round)")
      }
    }
  }

  @Test(arguments: [0, 9, 10, 99, 100], [0, 9, 10, 99, 100])
  func `a prefix describes its body, whatever size was expected`(expected: Int, count: Int) {
    let body = (0..<count).map { UInt8($0) }
    let bytes = Packer.bytes(128) { packer in
      packer.literal("<")
      packer.prefixed(
        expectedBytes: expected, prefix: { for byte in "\($0):".utf8 { $1.u8(byte) } },
        body: { for byte in body { $0.u8(byte) } })
    }
    #expect(bytes == "<\(count):".utf8 + body)
  }
}
