// FIXMessage: the fields of one message, as positions in its bytes.
//
// Invariant: a malformed field is skipped and recorded, so that the sequence number of a malformed
// message can still be read.
// Not here: framing (FIXReader), the fields that each message type allows (Layout).

/// A tag and the position of its value.
public struct FIXField: Sendable {
  public let tag: FIXTag
  public let range: Range<Int>
}

/// The fields between BodyLength and CheckSum.
public struct FIXMessage: Sendable {
  public let bytes: [UInt8]
  public private(set) var fields: [FIXField] = []
  /// The first malformed or unknown field.
  public private(set) var error: FIXError?

  /// Splits a body, whose last byte must be a separator.
  init(body: [UInt8]) {
    bytes = body
    fields.reserveCapacity(16)
    var start = 0
    while let end = body[start...].firstIndex(of: Byte.soh) {
      do throws(FIXError) {
        fields.append(try Self.field(body, start, end))
      } catch {
        self.error = self.error ?? error
      }
      start = end + 1
    }
  }

  private static func field(
    _ bytes: [UInt8], _ start: Int, _ end: Int
  ) throws(FIXError) -> FIXField {
    var (position, number) = (start, 0)
    while position - start < 9, bytes[position] &- Byte.zero < 10 {
      number = number * 10 + Int(bytes[position] - Byte.zero)
      position += 1
    }
    guard number > 0, bytes[position] == Byte.equals else {
      throw FIXError(
        -1169, "The field at byte \(start) of the body must start with a tag number and '='.",
        reason: .invalidTag)
    }
    guard let tag = FIXTag(rawValue: number) else {
      var error = FIXError(-1169, "Tag \(number) is not supported.", reason: .undefinedTag)
      error.tag = number
      throw error
    }
    let range = position + 1..<end
    guard !range.isEmpty else { throw .value(tag, "is empty", code: -1105) }
    guard range.allSatisfy({ bytes[$0] >= 0x20 && bytes[$0] != 0x7F }) else {
      throw FIXError(
        -1100, "\(tag.label) contains a control character.", tag: tag, reason: .wrongFormat)
    }
    return FIXField(tag: tag, range: range)
  }

  /// The first value of a tag.
  public subscript(tag: FIXTag) -> ArraySlice<UInt8>? {
    fields.first { $0.tag == tag }.map { bytes[$0.range] }
  }
}

extension ArraySlice<UInt8> {
  /// The value of a run of digits; `nil` for other text or beyond 63 bits.
  var number: Int64? {
    var value: Int64 = 0
    for byte in self {
      let digit = Int64(byte &- Byte.zero)
      guard digit < 10, value <= (.max - digit) / 10 else { return nil }
      value = value * 10 + digit
    }
    return isEmpty ? nil : value
  }

  var string: String { String(decoding: self, as: UTF8.self) }
}
