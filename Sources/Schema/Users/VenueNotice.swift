// VenueNotice: a public announcement, such as planned maintenance or a market closure.
//
// Not here: who may set it (Privilege), displaying it (the API layer, the web page).

import Wire

/// An announcement to all customers.
public struct VenueNotice: Hashable, Sendable {
  /// Plain text, 1 to `textMax` bytes, without line breaks.
  public var text: String
  /// The period that the notice covers, in microseconds since 1970. It is also shown in advance.
  public var begins: Int64
  public var ends: Int64
  /// Whether the notice announces downtime for that period.
  public var stops: Bool

  public static let textMax = 400

  public init(text: String, begins: Int64, ends: Int64, stops: Bool) {
    self.text = text
    self.begins = begins
    self.ends = ends
    self.stops = stops
  }

  public var isValid: Bool {
    (1...Self.textMax).contains(text.utf8.count) && 0 <= begins && begins < ends
      && text.unicodeScalars.allSatisfy { $0.value >= 0x20 && !(0x7F..<0xA0).contains($0.value) }
  }
}

extension VenueNotice: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      text: c.text(v?.text, limit: textMax), begins: c.field(v?.begins), ends: c.field(v?.ends),
      stops: c.field(v?.stops))
  }
}

extension EngineRows {
  package static func row(_ notice: VenueNotice) -> [UInt8] { value(of: notice) }

  public static func decodeNotice(value: [UInt8]) throws(WireError) -> VenueNotice {
    try read(value)
  }
}
