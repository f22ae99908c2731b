// Base64Tests: the text form of keys and signatures.

import Support
import Testing

@Suite struct Base64Tests {
  @Test func `Base64 round-trips and rejects non-canonical text`() {
    for (text, code) in [
      ("", ""), ("f", "Zg=="), ("fo", "Zm8="), ("foo", "Zm9v"), ("foobar", "Zm9vYmFy"),
    ] {
      #expect(Base64.encode(Array(text.utf8)) == code)
      #expect(Base64.decode(code.utf8) == Array(text.utf8))
    }
    for length in 0..<70 {
      let bytes = (0..<length).map { UInt8(truncatingIfNeeded: $0 &* 89 &+ length) }
      #expect(Base64.decode(Base64.encode(bytes).utf8) == bytes)
    }
    #expect(Base64.decode("Zm\r\n9v YmE".utf8) == Array("fooba".utf8))
    #expect(Base64.decode("Zg".utf8) == Array("f".utf8))
    for wrong in [
      "Z", "Zh==", "Zg=", "Zg===", "Zg==Zg==", "Zm9=v", "Zm9-", "Zm9v=", "Zh", "====", "Zm9v====",
    ] {
      #expect(Base64.decode(wrong.utf8) == nil, "\(wrong)")
    }
  }
}
