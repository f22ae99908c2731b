// Base64: encodes and decodes Base64 (RFC 4648), the text form of keys and signatures.
//
// Not here: the formats that contain Base64.

internal import FoundationEssentials

/// Base64 with the standard alphabet.
public enum Base64 {
  /// Decodes `text`, or returns `nil` if it is invalid. Padding is optional. Whitespace is ignored
  /// because many tools wrap long lines.
  public static func decode(_ text: some Sequence<UInt8>) -> [UInt8]? { decode(code: Array(text)) }

  /// Encodes `bytes` as a single padded line.
  public static func encode(_ bytes: [UInt8]) -> String { Data(bytes).base64EncodedString() }

  private static func decode(code: consuming [UInt8]) -> [UInt8]? {
    let padding = UInt8(ascii: "=")
    code.removeAll { $0 == 0x20 || $0 == 0x09 || $0 == 0x0A || $0 == 0x0D }
    if code.last != padding { code += repeatElement(padding, count: -code.count & 3) }
    let padded = Data(code)
    // The library accepts surplus padding and unused bits, but each value must have a single encoding.
    guard let data = Data(base64Encoded: padded), data.base64EncodedData() == padded else {
      return nil
    }
    return data.withUnsafeBytes { Array($0) }
  }
}
