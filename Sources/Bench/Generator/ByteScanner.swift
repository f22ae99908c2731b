// ByteScanner: finds a few known fields in a response without parsing all of it.
//
// The load generator shares its CPUs with the nodes, and a JSON tree per response would cost about
// as much as the node's own work.

import Glibc
import Support

/// Reads forward through bytes that it does not own.
struct ByteScanner {
  let bytes: UnsafeRawBufferPointer
  private(set) var position = 0

  init(_ bytes: UnsafeRawBufferPointer) { self.bytes = bytes }

  /// Moves past the next occurrence of `text`. Returns `false`, without moving, if there is none.
  mutating func skip(past text: StaticString) -> Bool {
    guard let base = bytes.baseAddress else { return false }
    let (wanted, count) = (text.utf8Start, text.utf8CodeUnitCount)
    var at = position
    while at + count <= bytes.count,
      let found = memchr(base + at, Int32(wanted[0]), bytes.count - count - at + 1)
    {
      at = UnsafeRawPointer(found) - base
      if memcmp(found, wanted, count) == 0 {
        position = at + count
        return true
      }
      at += 1
    }
    return false
  }

  /// Returns whether the bytes at the current position start with `text`.
  func isAt(_ text: StaticString) -> Bool {
    guard let base = bytes.baseAddress, position + text.utf8CodeUnitCount <= bytes.count else {
      return false
    }
    return memcmp(base + position, text.utf8Start, text.utf8CodeUnitCount) == 0
  }

  /// Reads the number at the current position. A decimal point is ignored, so an amount is returned
  /// in units of its last digit.
  mutating func number() -> Int? {
    let isNegative = isAt("-")
    if isNegative { position += 1 }
    let start = position
    var value = 0
    while position < bytes.count {
      let byte = bytes[position]
      if byte >= 0x30, byte <= 0x39 {
        value = value &* 10 &+ Int(byte - 0x30)
      } else if byte != 0x2E {
        break
      }
      position += 1
    }
    return position == start ? nil : isNegative ? 0 &- value : value
  }

  /// Reads the number that follows the next occurrence of `text`.
  mutating func number(after text: StaticString) -> Int? { skip(past: text) ? number() : nil }

  /// Moves past the next JSON object and returns a scanner over it. Its strings must contain no braces.
  mutating func nextObject() -> ByteScanner? {
    guard skip(past: "{") else { return nil }
    let start = position - 1
    var depth = 1
    while depth > 0, position < bytes.count {
      if bytes[position] == UInt8(ascii: "{") { depth += 1 }
      if bytes[position] == UInt8(ascii: "}") { depth -= 1 }
      position += 1
    }
    return depth == 0 ? ByteScanner(UnsafeRawBufferPointer(rebasing: bytes[start..<position])) : nil
  }
}

extension [UInt8] {
  mutating func append(text: StaticString) {
    append(contentsOf: UnsafeBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
  }

  /// Appends a number, divided by 10 to the power of `decimals`.
  mutating func append(number: Int, decimals: Int = 0) {
    Decimal.append(Int64(number), scale: decimals, to: &self)
  }
}
