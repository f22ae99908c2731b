// FIXMessage: the fields of one message, as positions in its bytes.
//
// Invariant: a malformed field is skipped and recorded, so that the sequence number of a malformed
// message can still be read.
// Not here: framing (FIXReader), the fields that each message type allows (Layout).

import Support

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
  /// The value of a FIX integer; `nil` for other text, below zero or beyond 63 bits.
  var number: Int64? {
    let digits = withoutMinusOfZero
    var value: Int64 = 0
    for byte in digits {
      let digit = Int64(byte &- Byte.zero)
      guard digit < 10, value <= (.max - digit) / 10 else { return nil }
      value = value * 10 + digit
    }
    return digits.isEmpty ? nil : value
  }

  /// The significant digits before and after the point of a FIX decimal; `nil` for other text or below zero.
  var decimalParts: (whole: Self, fraction: Self)? {
    let text = withoutMinusOfZero
    let point = text.firstIndex(of: Byte.point) ?? text.endIndex
    var (whole, fraction) = (text[..<point], text[point...].dropFirst())
    guard whole.count + fraction.count > 0, whole.allSatisfy(Byte.isDigit),
      fraction.allSatisfy(Byte.isDigit)
    else { return nil }
    while whole.first == Byte.zero { whole.removeFirst() }
    while fraction.last == Byte.zero { fraction.removeLast() }
    return (whole, fraction)
  }

  private var withoutMinusOfZero: Self {
    let isZero =
      first == UInt8(ascii: "-") && dropFirst().allSatisfy { $0 == Byte.zero || $0 == Byte.point }
    return isZero ? dropFirst() : self
  }

  var string: String { String(decoding: self, as: UTF8.self).boundingMarks() }
}
