// Period: the arguments that are a duration, such as a backup interval, or a date or time.
//
// Not here: their syntax (Support's CivilTime).

import ArgumentParser
import Support

/// A duration such as `24h`.
struct Period: CustomStringConvertible {
  private static let units = [("s", 1), ("m", 60), ("h", 3600), ("d", 86_400)]

  var seconds: Int

  init(seconds: Int) { self.seconds = seconds }

  @Sendable static func parse(_ text: String) throws -> Period {
    guard let seconds = CivilTime.seconds(inPeriod: text) else {
      let hint = text.contains("M") ? "; M could mean months or minutes" : ""
      throw ValidationError(
        "expected a period with the units s, min, h, d or w, such as 10min, 1h30min or 180d\(hint)")
    }
    return Period(seconds: seconds)
  }

  var description: String {
    let unit = Self.units.last { seconds % $0.1 == 0 } ?? ("s", 1)
    return "\(seconds / unit.1)\(unit.0)"
  }
}

extension CivilTime.Span {
  /// Parses the value of an option. The caller takes `start` or `end`, which differ for a date alone.
  init(_ option: String, _ text: String) throws {
    guard let span = CivilTime.parse(text) else {
      throw ValidationError(
        """
        \(option) expects a time such as 2030-12-31, 2030-12-31T18:00 (UTC) or \
        2030-12-31T19:00+01:00, not '\(text)'
        """)
    }
    self = span
  }
}
