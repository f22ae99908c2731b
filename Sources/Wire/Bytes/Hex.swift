// Hex: encodes and decodes hexadecimal text. Output is always lower case.
//
// Not here: comparing signatures (HMACKey).

/// Hexadecimal encoding and decoding.
public enum Hex {
  /// Returns the value of an upper- or lower-case hex digit, or `nil` for any other byte.
  @inlinable public static func value(_ byte: UInt8) -> UInt8? {
    // Computed without branching on the kind of digit, which is unpredictable in a signature.
    let isDigit = byte &- UInt8(ascii: "0") < 10
    let isLetter = (byte | 0x20) &- UInt8(ascii: "a") < 6
    return isDigit != isLetter ? (byte & 15) &+ (byte >> 6) &* 9 : nil
  }

  /// Decodes pairs of hex digits, or returns `nil` if the text is invalid.
  @inlinable public static func decode(_ text: some Collection<UInt8>) -> [UInt8]? {
    guard text.count.isMultiple(of: 2) else { return nil }
    var bytes = [UInt8](repeating: 0, count: text.count / 2)
    var digits = text.makeIterator()
    for index in bytes.indices {
      guard let high = digits.next().flatMap(value), let low = digits.next().flatMap(value) else {
        return nil
      }
      bytes[index] = high << 4 | low
    }
    return bytes
  }

  /// Decodes two digits for each byte of `bytes`, and returns whether all are valid. The loop has no
  /// branch, so that the compiler can vectorise it.
  static func decode(
    _ text: UnsafeBufferPointer<UInt8>, into bytes: UnsafeMutableBufferPointer<UInt8>
  ) -> Bool {
    precondition(text.count == 2 * bytes.count, "each byte has two digits")
    var invalid: UInt8 = 0
    for index in bytes.indices {
      let (high, low) = (value(text[2 &* index]) ?? 0xFF, value(text[2 &* index &+ 1]) ?? 0xFF)
      invalid |= high | low
      bytes[index] = high &<< 4 | low
    }
    return invalid < 16
  }

  /// Encodes each byte as two hex digits.
  @inlinable public static func encode(_ bytes: some Sequence<UInt8>) -> String {
    let digits = Array("0123456789abcdef".utf8)
    var text: [UInt8] = []
    for byte in bytes {
      text.append(digits[Int(byte >> 4)])
      text.append(digits[Int(byte & 15)])
    }
    return String(decoding: text, as: UTF8.self)
  }

  /// Encodes a number with leading zeros, for example as 16 digits for a 64-bit value.
  public static func encode<Number: FixedWidthInteger & UnsignedInteger>(_ number: Number) -> String
  {
    let digits = String(number, radix: 16)
    return String(repeating: "0", count: Number.bitWidth / 4 - digits.count) + digits
  }

  /// Parses a number in exactly the form that `encode` produces, or returns `nil`.
  public static func number(_ text: some StringProtocol) -> UInt64? {
    guard let number = UInt64(text, radix: 16), encode(number) == text else { return nil }
    return number
  }
}
