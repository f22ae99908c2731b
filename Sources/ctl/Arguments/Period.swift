// Period: parses a duration, such as a backup interval or a retention period.

import ArgumentParser
import Support

/// A duration such as `24h`.
struct Period: ExpressibleByArgument, CustomStringConvertible {
  private static let units = [("s", 1), ("m", 60), ("h", 3600), ("d", 86_400)]

  var seconds: Int

  init(seconds: Int) { self.seconds = seconds }

  init?(argument: String) {
    let text = PlainText.trimmed(argument).lowercased().filter { $0 != " " }
    guard let unit = Self.units.first(where: { text.hasSuffix($0.0) }),
      let count = Int(text.dropLast()), (1...1_000_000).contains(count)
    else { return nil }
    seconds = count * unit.1
  }

  var description: String {
    let unit = Self.units.last { seconds % $0.1 == 0 } ?? ("s", 1)
    return "\(seconds / unit.1)\(unit.0)"
  }

  var defaultValueDescription: String { description }
}
