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

  /// Returns the space that `write` needs: a sign, 19 digits, the point, the decimals, and the rest of a word.
  package static func bytesMax(decimals: Int) -> Int { 28 + decimals }

  /// Like `text`, but writes to a buffer that has space for `bytesMax(decimals:)` bytes.
  static func write(_ units: Int64, scale: Int, decimals: Int, to packer: inout Packer) {
    if units < 0 { packer.u8(UInt8(ascii: "-")) }
    let (whole, fraction) = units.magnitude.quotientAndRemainder(dividingBy: power(scale))
    packer.digits(whole)
    guard decimals > 0 else { return }
    packer.u8(UInt8(ascii: "."))
    let shown = min(scale, decimals)
    if shown > 0 {
      packer.digits(shown == scale ? fraction : fraction / power(scale - shown), atLeast: shown)
    }
    if shown < decimals { packer.digits(0, atLeast: decimals - shown) }
  }

  /// Returns 10^exponent, or a number above every amount if that is larger.
  @inline(__always) private static func power(_ exponent: Int) -> UInt64 {
    guard exponent != 8 else { return 100_000_000 }
    return (0..<min(exponent, 19)).reduce(1) { power, _ in power * 10 }
  }
}

extension Packer {
  /// Appends a number in decimal. Needs space for `Decimal.bytesMax(decimals: 0)` bytes.
  @usableFromInline
  package mutating func number(_ value: Int64) {
    if value < 0 { u8(UInt8(ascii: "-")) }
    digits(value.magnitude)
  }

  /// Appends at least `width` digits, padded with zeros. Needs space for seven more bytes than it appends.
  @inline(__always)
  package mutating func digits(_ value: UInt64, atLeast width: Int = 1) {
    guard value >= 100_000_000 || width > 8 else { return group(value, atLeast: width) }
    longDigits(value, atLeast: width)
  }

  private mutating func longDigits(_ value: UInt64, atLeast width: Int) {
    digits(value / 100_000_000, atLeast: max(1, width - 8))
    group(value % 100_000_000, atLeast: 8)
  }

  /// Appends a number of at most eight digits.
  @inline(__always) private mutating func group(_ value: UInt64, atLeast width: Int) {
    // Splits the number into two halves, four pairs and eight digits, with the first digit in the lowest byte.
    let high = (value &* 109_951_163) >> 40
    let halves = high | (value &- high &* 10_000) << 32
    let hundreds = (halves &* 10_486) >> 20 & 0x7F_0000_007F
    let pairs = hundreds | (halves &- hundreds &* 100) << 16
    let tens = (pairs &* 103) >> 10 & 0x000F_000F_000F_000F
    let word = tens | (pairs &- tens &* 10) << 8
    let omitted = min(word.trailingZeroBitCount &>> 3, 8 &- width)
    block(atMost: 8) { memory in
      let text = (word | 0x3030_3030_3030_3030) &>> UInt64(truncatingIfNeeded: 8 &* omitted)
      memory.storeBytes(of: text.littleEndian, as: UInt64.self)
      return 8 &- omitted
    }
  }
}
