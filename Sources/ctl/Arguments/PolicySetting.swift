// PolicySetting: parses a KEY=VALUE argument of `exctl people policy`.
//
// Not here: the ranges of the numbers (Admin's PolicyHandlers).

import ArgumentParser
import Support

/// One setting of the user policy.
enum PolicySetting {
  case signUp(String)
  case requiresFactor(Bool)
  case verificationURL(String)
  case number(name: String, Int)

  private static let numbers = [
    "newAddressHours", "keepDays", "auditDays", "movementsMax", "depositLevel", "tradeLevel",
  ]

  /// Parses a setting, ignoring case.
  init(_ text: String) throws {
    let halves = text.lowercased().split(separator: "=", maxSplits: 1).map(String.init)
    let (key, value) = halves.count == 2 ? (halves[0], halves[1]) : ("", "")
    if text.lowercased().hasPrefix("verificationurl=") {
      self = .verificationURL(String(text.drop { $0 != "=" }.dropFirst()))
    } else if key == "signup", ["off", "approval", "open"].contains(value) {
      self = .signUp(value)
    } else if key == "factor", ["optional", "required"].contains(value) {
      self = .requiresFactor(value == "required")
    } else if let name = Self.numbers.first(where: { $0.lowercased() == key }),
      let number = Int(value)
    {
      self = .number(name: name, number)
    } else {
      throw ValidationError(
        """
        '\(text)' is not a policy setting; expected signup=off|approval|open, \
        factor=optional|required, newAddressHours=N, keepDays=N, auditDays=N, \
        movementsMax=N, depositLevel=N, tradeLevel=N or verificationUrl=URL
        """)
    }
  }

  func write(to w: inout JSONWriter) {
    switch self {
    case .signUp(let mode): w.field("signUp", mode)
    case .requiresFactor(let isRequired): w.field("requiresFactor", isRequired)
    case .verificationURL(let url): w.field("verificationUrl", url)
    case .number(let name, let number):
      w.key(dynamic: name)
      w.int(number)
    }
  }
}
