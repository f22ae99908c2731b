// Decimal: exact conversion between integers and decimal text.
//
// Invariants: no floating point; text matches Binance's `[0-9]{1,20}(\.[0-9]{1,20})?`.
// Not here: each parameter's precision (Parameters).

import Wire

/// Parses and formats decimal amounts, which are stored as integers in units of 10^-scale.
public enum Decimal {
  /// The reason an amount could not be parsed.
  public enum Failure: Error, Equatable, Sendable {
    /// The text does not match `[0-9]{1,20}(\.[0-9]{1,20})?`.
    case malformed
    /// The text has non-zero digits beyond the scale.
    case tooPrecise
    /// The value exceeds 63 bits.
    case overflow
  }

  /// Parses `text` into units of 10^-scale. Trailing zeros beyond the scale are accepted.
  @inlinable
  public static func parse(_ text: some Sequence<UInt8>, scale: Int) throws(Failure) -> Int64 {
    var units: Int64 = 0
    var whole = 0
    var fraction = 0
    var point = false
    var tooPrecise = false
    var overflow = false
    for byte in text {
      if byte == UInt8(ascii: ".") {
        if point || whole == 0 { throw .malformed }
        point = true
        continue
      }
      guard byte >= UInt8(ascii: "0"), byte <= UInt8(ascii: "9") else { throw .malformed }
      if point { fraction += 1 } else { whole += 1 }
      if point, fraction > scale {
        if byte != UInt8(ascii: "0") { tooPrecise = true }
        continue
      }
      let (product, high) = units.multipliedReportingOverflow(by: 10)
      let (sum, carry) = product.addingReportingOverflow(Int64(byte - UInt8(ascii: "0")))
      if high || carry { overflow = true } else { units = sum }
    }
    guard whole >= 1, whole <= 20, fraction <= 20, !point || fraction >= 1 else { throw .malformed }
    if tooPrecise { throw .tooPrecise }
    while fraction < scale, !overflow {
      let (product, high) = units.multipliedReportingOverflow(by: 10)
      if high { overflow = true } else { units = product }
      fraction += 1
    }
    if overflow { throw .overflow }
    return units
  }

  /// Formats `units` of 10^-scale with exactly `decimals` digits after the point (and no point if
  /// `decimals` is 0), truncating or padding with zeros as needed.
  public static func text(_ units: Int64, scale: Int, decimals: Int = 8) -> String {
    let bytes = Packer.bytes(bytesMax(decimals: decimals)) {
      write(units, scale: scale, decimals: decimals, to: &$0)
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Formats a sum, which can exceed 64 bits, like `text(_:scale:decimals:)`.
  public static func text(sum units: Int128, scale: Int, decimals: Int = 8) -> String {
    if let narrow = Int64(exactly: units) { return text(narrow, scale: scale, decimals: decimals) }
    let digits = String(units)
    let fraction = (digits.suffix(scale) + String(repeating: "0", count: decimals)).prefix(decimals)
    return digits.dropLast(scale) + (decimals > 0 ? "." + fraction : "")
  }

  /// Appends `units` of 10^-scale with `scale` digits after the point.
  public static func append(_ units: Int64, scale: Int, to bytes: inout [UInt8]) {
    let capacity = bytesMax(decimals: scale)
    withUnsafeTemporaryAllocation(byteCount: capacity, alignment: 1) { buffer in
      guard let memory = buffer.baseAddress else { return }
      var packer = Packer(memory: memory, capacity: capacity)
      write(units, scale: scale, decimals: scale, to: &packer)
      bytes.append(contentsOf: UnsafeRawBufferPointer(start: memory, count: packer.count))
    }
  }

  /// Returns the length of the longest text: a sign, 19 digits, the point and the decimals.
  static func bytesMax(decimals: Int) -> Int { 21 + decimals }

  /// Like `text`, but writes to a buffer that has space for `bytesMax(decimals:)` bytes.
  static func write(_ units: Int64, scale: Int, decimals: Int, to packer: inout Packer) {
    if units < 0 { packer.u8(UInt8(ascii: "-")) }
    var rest = units.magnitude
    var digits = 0
    var power: UInt64 = 1
    while digits < 19, power <= rest { (digits, power) = (digits + 1, power &* 10) }
    let whole = max(1, digits - scale)
    let count = decimals > 0 ? whole + 1 + decimals : whole
    for _ in 0..<max(0, scale - decimals) { rest /= 10 }
    packer.block(atMost: count) { memory in
      let text = memory.initializeMemory(as: UInt8.self, repeating: UInt8(ascii: "0"), count: count)
      if decimals > 0 { text[whole] = UInt8(ascii: ".") }
      // Fill in the digits from right to left, skipping the point.
      var position = whole + min(scale, decimals)
      while rest > 0 {
        if position == whole { position -= 1 }
        text[position] |= UInt8(truncatingIfNeeded: rest % 10)
        rest /= 10
        position -= 1
      }
      return count
    }
  }
}
