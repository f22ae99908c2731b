// FIXTime: reads and writes FIX timestamps, `YYYYMMDD-hh:mm:ss` with an optional fraction, in UTC.

import Support

/// Converts between timestamps and microseconds since 1970.
struct FIXTime: Sendable {
  /// The size of a timestamp with microseconds.
  static var bytes: Int { 24 }

  /// The last day written, and its `YYYYMMDD`. The date rarely changes.
  private var day: Int64 = -1
  private var date: UInt64 = 0
  /// The last time written, and its text. The times in one log entry's reports are mostly equal.
  private var last: Int64 = -1
  private var text: (UInt64, UInt64, UInt64) = (0, 0, 0)

  /// Writes `Self.bytes` bytes to `memory`.
  mutating func write(_ time: Int64, to memory: UnsafeMutablePointer<UInt8>) {
    let time = max(0, time)
    if time != last {
      format(time, to: memory)
      text = UnsafeRawPointer(memory).loadUnaligned(as: (UInt64, UInt64, UInt64).self)
      last = time
    }
    UnsafeMutableRawPointer(memory).storeBytes(of: text, as: (UInt64, UInt64, UInt64).self)
  }

  private mutating func format(_ time: Int64, to memory: UnsafeMutablePointer<UInt8>) {
    if time / 86_400_000_000 != day {
      day = time / 86_400_000_000
      let civil = CivilTime.date(afterDays: day)
      date = UInt64(civil.year * 10_000 + civil.month * 100 + civil.day)
    }
    let seconds = UInt64(time / 1_000_000 % 86_400)
    Digits.write(date, width: 8, to: memory)
    memory[8] = UInt8(ascii: "-")
    Digits.write(seconds / 3600, width: 2, to: memory + 9)
    memory[11] = UInt8(ascii: ":")
    Digits.write(seconds / 60 % 60, width: 2, to: memory + 12)
    memory[14] = UInt8(ascii: ":")
    Digits.write(seconds % 60, width: 2, to: memory + 15)
    memory[17] = UInt8(ascii: ".")
    Digits.write(UInt64(time % 1_000_000), width: 6, to: memory + 18)
  }

  /// Parses a timestamp from 1970 on with up to nine decimals, or returns `nil`.
  static func parse(_ text: ArraySlice<UInt8>) -> Int64? {
    let at = text.startIndex
    func number(_ offset: Int, _ count: Int, _ range: ClosedRange<Int64>) -> Int64? {
      text[at + offset..<at + offset + count].number.flatMap { range.contains($0) ? $0 : nil }
    }
    guard text.count == 17 || (19...27).contains(text.count) && text[at + 17] == UInt8(ascii: "."),
      text[at + 8] == UInt8(ascii: "-"), text[at + 11] == UInt8(ascii: ":"),
      !text.dropFirst(9).contains(UInt8(ascii: "-")),
      text[at + 14] == UInt8(ascii: ":"), let year = number(0, 4, 1970...9999),
      let month = number(4, 2, 1...12), let day = number(6, 2, 1...31),
      let hour = number(9, 2, 0...23), let minute = number(12, 2, 0...59),
      let second = number(15, 2, 0...60),
      var fraction = text.count == 17 ? 0 : text[(at + 18)...].number
    else { return nil }
    for _ in max(18, text.count)..<27 { fraction *= 10 }
    let date = CivilTime.days(toYear: year, month: month) + day - 1
    guard date < CivilTime.days(toYear: year + month / 12, month: month % 12 + 1) else {
      return nil
    }
    return (((date * 24 + hour) * 60 + minute) * 60 + second) * 1_000_000 + fraction / 1000
  }
}

/// Writes decimal digits into reserved memory.
enum Digits {
  static func count(_ value: UInt64) -> Int {
    var (count, power) = (1, UInt64(10))
    while count < 20, value >= power { (count, power) = (count &+ 1, power &* 10) }
    return count
  }

  /// Writes the last `width` digits of `value`, padded with zeros.
  @inline(__always)
  static func write(_ value: UInt64, width: Int, to memory: UnsafeMutablePointer<UInt8>) {
    var (rest, position) = (value, width)
    while position > 1 {
      let pair = UInt8(truncatingIfNeeded: rest % 100)
      rest /= 100
      position &-= 2
      memory[position] = Byte.zero &+ pair / 10
      memory[position &+ 1] = Byte.zero &+ pair % 10
    }
    if position == 1 { memory[0] = Byte.zero &+ UInt8(truncatingIfNeeded: rest % 10) }
  }

  /// Writes `value` without padding and returns the number of digits, at most 20.
  @inline(__always)
  static func write(_ value: UInt64, to memory: UnsafeMutablePointer<UInt8>) -> Int {
    let width = count(value)
    write(value, width: width, to: memory)
    return width
  }
}
