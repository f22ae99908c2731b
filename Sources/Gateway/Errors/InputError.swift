// InputError: the faults in a user's request, each with its English text and its identity.
//
// Not here: reading the request (CustomerFields, PastedText), the response (UserError).

import Support

/// A field or parameter that is missing or invalid.
public enum InputError: Hashable, Sendable {
  // The shape of the request. A `String` is the name of a field or parameter.
  case body, tooLong, outOfRange
  case unknown(String)
  case missing(String)
  case notText(String)
  case notTexts(String)
  case notNumber(String, ClosedRange<Int64>)
  case notLine(String, bytesMax: Int)
  case missingParameter(String)
  case notWhole(String)
  /// A query that the Binance API's parser rejected, with its text.
  case query(String, parameter: String?)
  case emptyPeriod, outsidePeriod

  // Logins and settings
  case code, email, passwordUnwanted, profile
  case password(PasswordRules.Violation, field: String = "password")
  /// The link becomes valid at this time, in microseconds.
  case earlyLink(Int64)
  case language(offered: [String])
  case keyPermissions, keyAddresses, keyUnrestricted
  case keyAddressCount(Int)
  case publicKey(reason: String)
  case passkeyName(bytesMax: Int)

  // Withdrawals
  case recoveryCode
  case amount(PastedText.Failure, typed: String, scale: UInt8)

  package init(_ error: APIError) { self = .query(error.message, parameter: error.parameter?.name) }

  var details: (text: String, identity: ErrorIdentity) {
    switch self {
    case .body: ("The body must be a JSON object.", .init(.body))
    case .tooLong: ("A field is too long.", .init(.tooLong))
    case .outOfRange: ("A field is out of range.", .init(.outOfRange))
    case .unknown(let name): ("Unknown field: \(name).", .init(.fieldUnknown, naming: name))
    case .missing(let name): ("The field '\(name)' is missing.", .init(.fieldMissing, naming: name))
    case .notText(let name):
      ("The field '\(name)' must be a string.", .init(.fieldText, naming: name))
    case .notTexts(let name):
      ("The field '\(name)' must be a list of strings.", .init(.fieldTexts, naming: name))
    case .notNumber(let name, let range):
      (
        "The field '\(name)' must be a number from \(range.lowerBound) to \(range.upperBound).",
        .init(
          .fieldNumber, naming: name,
          ["minimum": "\(range.lowerBound)", "maximum": "\(range.upperBound)"])
      )
    case .notLine(let name, let most):
      (
        "The field '\(name)' must have at most \(most) bytes, and no line breaks.",
        .init(.text, naming: name, ["count": "\(most)"])
      )
    case .missingParameter(let name):
      ("The parameter '\(name)' is missing.", .init(.fieldMissing, naming: name))
    case .notWhole(let name):
      ("The parameter '\(name)' must be a whole number.", .init(.fieldInvalid, naming: name))
    case .query(let text, let name):
      (text, name.map { .init(.fieldInvalid, naming: $0) } ?? .init(.body))
    case .emptyPeriod: ("The parameter 'from' must be before 'to'.", .init(.period, field: "from"))
    case .outsidePeriod:
      (
        "The parameter 'after' must be between 'from' and 'to'.",
        .init(.fieldInvalid, naming: "after")
      )
    case .code:
      (
        "The field 'code' must be a 6-digit authenticator code or a recovery code.",
        .init(.codeFormat, field: "code")
      )
    case .email: ("The field 'name' must be an email address.", .init(.email, field: "name"))
    case .passwordUnwanted:
      (
        "Omit the field 'password'. You will choose a password after opening the emailed link.",
        .init(.passwordUnwanted, field: "password")
      )
    case .profile: ("The profile is too long.", .init(.profile))
    case .password(let violation, let field): Self.details(of: violation, in: field)
    case .earlyLink(let time):
      (
        "This link can be used from \(CivilTime.text(time)) UTC.",
        .init(.earlyLink, ["time": "\(CivilTime.text(time)) UTC"])
      )
    case .language(let offered):
      (
        "The field 'language' must be one of \(offered.joined(separator: ", ")).",
        .init(.language, ["languages": offered.joined(separator: ", ")], field: "language")
      )
    case .keyPermissions:
      (
        "The field 'permissions' may contain only trade, withdraw and transfer.",
        .init(.keyPermissions, field: "permissions")
      )
    case .keyAddresses:
      (
        "The field 'addresses' must contain IP addresses or ranges such as 203.0.113.0/24.",
        .init(.keyAddresses, field: "addresses")
      )
    case .keyUnrestricted:
      (
        "A key with withdrawal permission must be restricted to IP addresses.",
        .init(.keyUnrestricted, field: "addresses")
      )
    case .keyAddressCount(let most):
      (
        "The field 'addresses' may have at most \(most) entries.",
        .init(.keyAddressCount, ["count": "\(most)"], field: "addresses")
      )
    case .publicKey(let reason): ("publicKey \(reason).", .init(.keyPublic, field: "publicKey"))
    case .passkeyName(let most):
      (
        "A passkey's name must have 1 to \(most) bytes, and no line breaks.",
        .init(.passkeyName, ["count": "\(most)"], field: "name")
      )
    case .recoveryCode:
      (
        "Withdrawals require a passkey or a 6-digit authenticator code, not a recovery code.",
        .init(.withdrawalCode, field: "code")
      )
    case .amount(let failure, let typed, let scale): Self.details(of: failure, typed, scale)
    }
  }

  private static func details(of violation: PasswordRules.Violation, in field: String) -> (
    String, ErrorIdentity
  ) {
    func fault(_ text: String, _ key: AccountMessage, count: Int? = nil) -> (String, ErrorIdentity)
    {
      (text, ErrorIdentity(key, count.map { ["count": "\($0)"] } ?? [:], field: field))
    }
    return switch violation {
    case .short(let least):
      fault("The password must have at least \(least) characters.", .passwordShort, count: least)
    case .long(let most):
      fault("The password must be at most \(most) bytes long.", .passwordLong, count: most)
    case .uniform(let least):
      fault(
        "The password must have at least \(least) different characters.", .passwordUniform,
        count: least)
    case .name: fault("The password must not contain your name.", .passwordName)
    case .common: fault("This password is too common. Choose a different one.", .passwordCommon)
    case .pattern:
      fault(
        "This password is a common word or pattern with few additions. Use several unrelated words.",
        .passwordPattern)
    }
  }

  private static func details(of failure: PastedText.Failure, _ typed: String, _ scale: UInt8) -> (
    String, ErrorIdentity
  ) {
    switch failure {
    case .malformed: ("amount must be a number such as 0.5.", .init(.amountFormat, field: "amount"))
    case .ambiguous(let one, let other):
      (
        "amount \(typed) can mean two things: write \(one) or \(other).",
        .init(.amountAmbiguous, ["one": one, "other": other], field: "amount")
      )
    case .tooPrecise:
      (
        "amount may have at most \(scale) decimals.",
        .init(.amountDecimals, ["count": "\(scale)"], field: "amount")
      )
    case .overflow: ("amount is too large.", .init(.amountLarge, field: "amount"))
    }
  }
}

extension ErrorIdentity {
  /// Creates the identity of a message that names the field at fault.
  fileprivate init(_ key: AccountMessage, naming field: String, _ values: [String: String] = [:]) {
    self.init(key, values.merging(["field": field]) { $1 }, field: field)
  }
}
