// CivilTime: formats and parses calendar dates, times and periods.
//
// Not here: candle intervals (Market's Interval).

/// Calendar time in UTC.
public enum CivilTime {
  /// Returns the Gregorian date that is `days` days after 1970-01-01. `days` must not be negative.
  public static func date(afterDays days: Int64) -> (year: Int64, month: Int64, day: Int64) {
    // Count in 400-year eras that start on 0000-03-01, so that the leap day ends a year.
    let count = days + 719_468
    let inEra = count % 146_097
    let year = (inEra - inEra / 1_460 + inEra / 36_524 - inEra / 146_096) / 365
    let inYear = inEra - (365 * year + year / 4 - year / 100)
    let shifted = (5 * inYear + 2) / 153
    let month = shifted < 10 ? shifted + 3 : shifted - 9
    let day = inYear - (153 * shifted + 2) / 5 + 1
    return (count / 146_097 * 400 + year + (month <= 2 ? 1 : 0), month, day)
  }

  /// Returns the number of days from 1970-01-01 to the first day of a month.
  public static func days(toYear year: Int64, month: Int64) -> Int64 {
    // Count years from March, so that the leap day ends a year.
    let (year, month) = month > 2 ? (year, month - 3) : (year - 1, month + 9)
    return 365 * year + year / 4 - year / 100 + year / 400 + (153 * month + 2) / 5 - 719_468
  }

  /// Formats a time in microseconds as `YYYY-MM-DD hh:mm:ss`, for the years 1970 to 9999.
  public static func text(_ microseconds: Int64) -> String {
    let seconds = max(0, microseconds / 1_000_000)
    let (year, month, day) = date(afterDays: seconds / 86_400)
    let clock = seconds % 86_400
    return "\(year)-\(two(month))-\(two(day)) "
      + "\(two(clock / 3600)):\(two(clock / 60 % 60)):\(two(clock % 60))"
  }

  /// Formats a timestamp in ISO 8601, such as `2026-11-20T09:12:44.120331Z`.
  package static func iso(_ microseconds: Int64) -> String {
    let part = String(1_000_000 + microseconds % 1_000_000).dropFirst()
    return text(microseconds).replacing(" ", with: "T") + "." + part + "Z"
  }

  /// Formats an HTTP date (RFC 9110, 5.6.7), such as `Sun, 06 Nov 1994 08:49:37 GMT`.
  public static func header(_ microseconds: Int64) -> String {
    let text = text(microseconds)
    // 1970-01-01 was a Thursday.
    let day = weekdays[Int(max(0, microseconds) / 86_400_000_000 % 7)]
    let month = months[(Int(text.dropFirst(5).prefix(2)) ?? 1) - 1]
    return "\(day), \(text.dropFirst(8).prefix(2)) \(month) \(text.prefix(4)) \(text.suffix(8)) GMT"
  }

  private static let weekdays = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
  private static let months = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
  ]

  private static func two(_ number: Int64) -> String { number < 10 ? "0\(number)" : "\(number)" }

  /// A time as somebody wrote it, in microseconds since 1970. The caller chooses which end of a day it means.
  public struct Span: Hashable, Sendable {
    /// The instant, or the start of the day.
    public let start: Int64
    public let isDay: Bool

    /// The instant, or the end of the day.
    public var end: Int64 { isDay ? start + 86_400_000_000 : start }
  }

  /// Parses a date or a time, or returns `nil`.
  ///
  /// Accepts `YYYY-MM-DD`, optionally followed by a space or `T` and `hh:mm`, `hh:mm:ss` or `hh:mm:ss.fff`. A time zone
  /// may follow: `Z`, `UTC` (the default), `GMT` or an offset such as `+01:00`, `+0100` or, after a time of day, `-5`.
  /// Also accepts seconds, milliseconds or microseconds since 1970.
  public static func parse(_ typed: some StringProtocol) -> Span? {
    let text = PlainText.trimmed(String(typed)).uppercased()
    if let number = Int64(text), number > 0,
      let unit = [10: 1_000_000, 13: 1_000, 16: 1][text.count]
    {
      return Span(start: number * Int64(unit), isDay: false)
    }
    // Split off the date, so that its hyphens are not read as an offset.
    let day = text.prefix(10)
    var clock = text.dropFirst(10)
    var ahead: Int64 = 0
    if let name = ["UTC", "GMT", "Z"].first(where: { clock.hasSuffix($0) }) {
      clock = clock.dropLast(name.count)
    }
    if let sign = clock.lastIndex(where: { $0 == "+" || $0 == "-" }) {
      // `2030-07-01-18:00` more likely has a time of day than an offset.
      guard clock[sign] == "+" || clock[..<sign].contains(":"),
        let offset = offset(clock[clock.index(after: sign)...])
      else { return nil }
      ahead = clock[sign] == "-" ? -offset : offset
      clock = clock[..<sign]
    }
    clock =
      clock[..<(clock.lastIndex { $0 != " " }.map { clock.index(after: $0) } ?? clock.startIndex)]
    var fraction: Int64 = 0
    if let point = clock.firstIndex(where: { $0 == "." || $0 == "," }) {
      let digits = clock[clock.index(after: point)...]
      guard (1...9).contains(digits.count), digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }),
        clock[..<point].count(where: { $0 == ":" }) == 2
      else { return nil }
      fraction = Int64((digits + "00000").prefix(6)) ?? 0
      clock = clock[..<point]
    }
    return span(String(day + clock)).map {
      Span(start: $0.start + fraction - ahead, isDay: $0.isDay)
    }
  }

  /// Parses a date with an optional time of day, in UTC.
  private static func span(_ text: String) -> Span? {
    let words = text.split { $0 == " " || $0 == "T" || $0 == "t" }
    guard words.count == 1 || words.count == 2 else { return nil }
    let date = numbers(words[0], "-", lengths: [4, 2, 2])
    let clock = words.count == 1 ? [0, 0, 0] : numbers(words[1], ":", lengths: [2, 2, 2])
    guard let date, let clock, date[0] >= 1970 else { return nil }
    let midnight = (days(toYear: date[0], month: date[1]) + date[2] - 1) * 86_400_000_000
    // A date that does not exist fails the round trip.
    guard self.text(midnight).hasPrefix("\(date[0])-\(two(date[1]))-\(two(date[2])) "),
      clock[0] < 24, clock[1] < 60, clock[2] < 60
    else { return nil }
    let seconds = clock[0] * 3600 + clock[1] * 60 + clock[2]
    return Span(start: midnight + seconds * 1_000_000, isDay: words.count == 1)
  }

  /// Parses a period such as `90s`, `10min`, `1h30m` or `2 weeks` into seconds, or returns `nil`.
  ///
  /// Months and years have no fixed length, and a capital `M` usually means months, so these are rejected.
  public static func seconds(inPeriod typed: some StringProtocol) -> Int? {
    let units: [(names: [String], seconds: Int)] = [
      (["w", "week"], 604_800), (["d", "day"], 86_400), (["h", "hr", "hour"], 3_600),
      (["m", "min", "minute"], 60), (["s", "sec", "second"], 1),
    ]
    var (rest, left, total) = (PlainText.trimmed(String(typed))[...], units[...], 0)
    while !rest.isEmpty {
      let digits = rest.prefix { $0.isASCII && $0.isNumber }
      rest = rest.dropFirst(digits.count).drop(while: \.isWhitespace)
      let word = rest.prefix(while: \.isLetter)
      rest = rest.dropFirst(word.count).drop(while: \.isWhitespace)
      // `ms` is no plural.
      let name = word.dropLast(word.count > 2 && word.last?.lowercased() == "s" ? 1 : 0)
        .lowercased()
      guard word != "M", let count = Int(digits), count <= 1_000_000,
        let unit = left.firstIndex(where: { $0.names.contains(name) })
      else { return nil }
      total += count * units[unit].seconds
      left = units[(unit + 1)...]
    }
    return total > 0 ? total : nil
  }

  /// Parses a time zone offset of up to 14 hours (`h`, `hh`, `hhmm` or `hh:mm`) into microseconds.
  private static func offset(_ text: some StringProtocol) -> Int64? {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    let digits = parts.count == 2 && parts[1].count == 2 ? parts.joined() : String(text)
    guard digits.utf8.allSatisfy({ (0x30...0x39).contains($0) }), let number = Int64(digits),
      (1...4).contains(digits.count), digits.count != 3 || parts.count == 2
    else { return nil }
    let (hours, minutes) = digits.count > 2 ? (number / 100, number % 100) : (number, 0)
    guard hours <= 14, minutes < 60 else { return nil }
    return (hours * 60 + minutes) * 60_000_000
  }

  /// Parses three fixed-width numbers. In a time of day, the seconds are optional.
  private static func numbers(
    _ text: some StringProtocol, _ separator: Character, lengths: [Int]
  ) -> [Int64]? {
    let parts = text.split(separator: separator, omittingEmptySubsequences: false)
    guard parts.count == 3 || (parts.count == 2 && lengths[0] == 2) else { return nil }
    var numbers: [Int64] = []
    for (part, length) in zip(parts, lengths) {
      guard part.utf8.count == length, part.utf8.allSatisfy({ (0x30...0x39).contains($0) }),
        let number = Int64(part)
      else { return nil }
      numbers.append(number)
    }
    return numbers + [Int64](repeating: 0, count: 3 - numbers.count)
  }
}
