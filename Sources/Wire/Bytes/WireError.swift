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

extension WireError: CustomStringConvertible {
  public var description: String {
    switch self {
    case .truncated(let needed, let left):
      "truncated data: a value needs \(needed) bytes, but only \(left) remain"
    case .tooLong(let length, let limit): "a length of \(length) exceeds the limit of \(limit)"
    case .trailingBytes(let count): "\(count) unexpected bytes follow the value"
    case .invalid(let field): "invalid data: \(field)"
    case .checksum: "checksum mismatch"
    }
  }
}
