// TimeUnit: the unit of times in responses (HTTP header X-MBX-TIME-UNIT).
//
// Not here: times in requests, which may use either unit (Parameters.time).

import Support

/// The unit of times in responses. Internally, all times are microseconds.
public enum TimeUnit: Sendable {
  case millisecond
  case microsecond

  /// Parses the requested unit, defaulting to milliseconds.
  package init(named name: String?) throws(APIError) {
    switch name?.uppercased() {
    case nil, "MILLISECOND": self = .millisecond
    case "MICROSECOND": self = .microsecond
    default: throw APIError.timeUnit
    }
  }

  /// Converts `microseconds` to this unit. Negative values mean "none" (-1) and stay as they are.
  @inlinable
  public func print(_ microseconds: Int64) -> Int64 {
    self == .microsecond || microseconds < 0 ? microseconds : microseconds / 1000
  }
}

extension JSONWriter {
  /// Writes a time field in the unit that the client requested.
  @inlinable
  public mutating func time(_ name: StaticString, _ microseconds: Int64, _ unit: TimeUnit) {
    field(name, unit.print(microseconds))
  }
}
