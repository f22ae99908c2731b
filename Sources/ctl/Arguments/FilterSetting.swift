// FilterSetting: parses a NAME=VALUE argument of `exctl symbol filters`.
//
// Not here: checking names and amounts (Admin's SymbolDefinition).

import ArgumentParser
import Support

/// One filter of a symbol. The parts of its value are separated by colons.
struct FilterSetting {
  private static let counts: Set<String> = [
    "maxOpenOrders", "icebergParts", "maxAlgoOrders", "maxIcebergOrders", "maxOrderLists",
    "maxOrderAmends",
  ]

  private let name: String
  private let value: [String]

  init(_ text: String) throws {
    let parts = text.split(separator: "=", maxSplits: 1).map(String.init)
    guard parts.count == 2 else { throw ValidationError("'\(text)' is not NAME=VALUE") }
    let value = parts[1].split(separator: ":", omittingEmptySubsequences: false).map(String.init)
    guard parts[0] != "trailingDelta" || value.count == 4 else {
      throw ValidationError("trailingDelta requires four numbers, such as 10:2000:10:2000")
    }
    let areCounts = Self.counts.contains(parts[0]) || parts[0] == "trailingDelta"
    guard !areCounts || value.allSatisfy({ UInt32($0) != nil }) else {
      throw ValidationError("'\(text)': expected a non-negative integer")
    }
    name = parts[0]
    self.value = name == "slippageLimit" ? [(try? Rate(parts[1]).fraction) ?? parts[1]] : value
  }

  func write(to w: inout JSONWriter) {
    w.key(dynamic: name)
    switch value.count {
    case 2:
      w.object {
        $0.field("up", value[0])
        $0.field("down", value[1])
      }
    case 4:
      w.object { w in
        for (bound, count) in zip(["minAbove", "maxAbove", "minBelow", "maxBelow"], value) {
          w.key(dynamic: bound)
          w.int(UInt32(count) ?? 0)
        }
      }
    default:
      let text = value.joined(separator: ":")
      if text == "true" || text == "false" {
        w.bool(text == "true")
      } else if Self.counts.contains(name) {
        w.int(UInt32(text) ?? 0)
      } else {
        w.string(text)
      }
    }
  }
}
