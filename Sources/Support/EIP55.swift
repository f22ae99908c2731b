// EIP55: the checksum that the letter case of an Ethereum address carries.

import Wire

/// Writes and parses Ethereum addresses.
package enum EIP55 {
  /// Returns the checksummed text of a 20-byte address.
  package static func text(of bytes: [UInt8]) -> String {
    var digits = Array(Hex.encode(bytes).utf8)
    let hash = Keccak256.of(digits)
    for index in digits.indices where digits[index] >= UInt8(ascii: "a") {
      if hash[index / 2] & (index.isMultiple(of: 2) ? 0x80 : 0x08) != 0 { digits[index] -= 0x20 }
    }
    return "0x" + String(decoding: digits, as: UTF8.self)
  }

  /// Returns the 20 bytes, or `nil` if the text or its checksum is invalid. An address whose letters all have the
  /// same case carries no checksum.
  package static func bytes(of address: String) -> [UInt8]? {
    let digits = String(address.dropFirst(2))
    guard address.hasPrefix("0x"), let bytes = Hex.decode(digits.utf8), bytes.count == 20 else {
      return nil
    }
    let isPlain = digits == digits.lowercased() || digits == digits.uppercased()
    return isPlain || address == text(of: bytes) ? bytes : nil
  }
}
