// WireError: the only error type that decoding throws.
//
// Not here: the meaning of the bytes (defined by the module that owns the message).

/// A decoding error.
public enum WireError: Error, Equatable, Sendable {
  /// The value needs `needed` bytes, but only `left` remain.
  case truncated(needed: Int, left: Int)
  /// A length prefix exceeds the field's limit.
  case tooLong(length: Int, limit: Int)
  /// `count` unexpected bytes follow the value.
  case trailingBytes(count: Int)
  /// A field has an invalid value. The string names the field.
  case invalid(_ what: StaticString)
  /// The computed checksum does not match the stored one.
  case checksum

  public static func == (a: WireError, b: WireError) -> Bool { "\(a)" == "\(b)" }
}
