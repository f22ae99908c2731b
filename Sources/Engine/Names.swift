// Names: the characters and lengths allowed in names, ids and notes.

enum Names {
  /// Returns whether the text is printable ASCII without spaces, with a length in `count`.
  static func isPrintable(_ text: String, _ count: ClosedRange<Int>) -> Bool {
    count.contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
  }

  static func isValid(_ name: String, _ allowed: (UInt8) -> Bool, _ limit: Int) -> Bool {
    name.utf8.count >= 1 && name.utf8.count <= limit && name.utf8.allSatisfy(allowed)
  }

  static func isMarketByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "A")...UInt8(ascii: "Z"), UInt8(ascii: "0")...UInt8(ascii: "9"): true
    default: false
    }
  }

  static func isAccountByte(_ byte: UInt8) -> Bool {
    switch byte {
    case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "."), UInt8(ascii: "_"),
      UInt8(ascii: "-"):
      true
    default: isMarketByte(byte)
    }
  }
}
