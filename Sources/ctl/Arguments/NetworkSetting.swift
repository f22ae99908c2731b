// NetworkSetting: parses a KEY=VALUE argument of `exctl network set`.

import ArgumentParser
import Support

/// One KEY=VALUE setting of a network.
struct NetworkSetting {
  private enum Value {
    case flag(Bool)
    case count(UInt16)
    case text(String)
  }

  private static let flags = [
    "deposits", "withdrawals", "default", "needsTag", "screening", "exactStep",
  ]
  private static let texts = [
    "fee", "min", "max", "step", "aloneMax", "oneMax", "depositMin", "creditMax", "networkFeeMax",
    "sharedAddress", "holder", "addressPattern", "tagPattern", "addressFormat",
  ]

  let name: String
  private let value: Value

  /// Parses a setting. Keys are case-insensitive.
  init(_ text: String) throws {
    let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
    let key = halves[0].lowercased()
    guard halves.count == 2,
      let name = (Self.flags + Self.texts + ["confirmations"]).first(where: {
        $0.lowercased() == key
      })
    else {
      throw ValidationError(
        "'\(text)' is not a network setting (KEY=VALUE); see 'exctl network set --help'")
    }
    self.name = name
    let value = String(halves[1])
    if Self.texts.contains(name) {
      self.value = .text(value)
    } else if name == "confirmations" {
      guard let count = UInt16(value) else {
        throw ValidationError("'\(text)': expected an integer from 0 to 65535")
      }
      self.value = .count(count)
    } else {
      let isOn = ["on": true, "yes": true, "true": true, "off": false, "no": false, "false": false]
      guard let flag = isOn[value.lowercased()] else {
        throw ValidationError("'\(text)': expected on or off")
      }
      self.value = .flag(flag)
    }
  }

  func write(to w: inout JSONWriter) {
    w.key(dynamic: name)
    switch value {
    case .flag(let flag): w.bool(flag)
    case .count(let count): w.int(count)
    case .text(let text): w.string(text)
    }
  }
}
