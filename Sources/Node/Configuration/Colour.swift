// An sRGB colour, and its contrast as WCAG 2 defines it.
//
// Not here: where colours are used (Branding).

import Glibc
import Wire

/// An opaque colour.
struct Colour: Equatable, CustomStringConvertible {
  static let white = Colour(0xFFFFFF)
  static let black = Colour(0)
  /// The contrast that normal text needs at WCAG level AA.
  static let contrastMin = 4.5

  private var channels: [UInt8]

  init(_ rgb: UInt32) { channels = [16, 8, 0].map { UInt8(truncatingIfNeeded: rgb >> $0) } }

  /// Parses `#RRGGBB` or `#RGB`, in either case and with or without `#`.
  init?(_ text: String) {
    let digits = Array(text.lowercased().utf8.dropFirst(text.hasPrefix("#") ? 1 : 0))
    guard let bytes = Hex.decode(digits.count == 3 ? digits.flatMap { [$0, $0] } : digits),
      bytes.count == 3
    else { return nil }
    channels = bytes
  }

  var description: String { "#" + Hex.encode(channels) }

  private var luminance: Double {
    zip(channels, [0.2126, 0.7152, 0.0722]).reduce(0) { sum, pair in
      let value = Double(pair.0) / 255
      return sum + pair.1 * (value <= 0.04045 ? value / 12.92 : pow((value + 0.055) / 1.055, 2.4))
    }
  }

  /// Returns the contrast ratio, from 1 to 21.
  func contrast(with other: Colour) -> Double {
    (max(luminance, other.luminance) + 0.05) / (min(luminance, other.luminance) + 0.05)
  }

  /// The colour for text on this colour. It always has enough contrast.
  var label: Colour { contrast(with: .white) >= Self.contrastMin ? .white : .black }

  /// Returns this colour mixed with just enough white or black to be readable on `background`.
  func readable(on background: Colour) -> Colour {
    let target = background.label
    for percent in 0..<100 {
      var mixed = self
      mixed.channels = zip(channels, target.channels).map {
        UInt8((Int($0) * (100 - percent) + Int($1) * percent) / 100)
      }
      if mixed.contrast(with: background) >= Self.contrastMin { return mixed }
    }
    return target
  }
}
