// UserError: the errors shown to users. They do not reveal whether a login name exists.
//
// Not here: the checks that raise them (the flows), Binance's errors (APIError).

import Schema

/// The reason a user's request was rejected.
public enum UserError: Error, Hashable, Sendable {
  /// Invalid input, with a complete sentence that names the field.
  case input(String)
  case wrong, code, password, login, locked, csrf, forbidden, factor
  /// The object does not exist or belongs to another user.
  case unknown(String)
  case used, outdated, taken, full, state, shown, link
  /// A withdrawal or address error.
  case funds(FundsRejection)
  case openID(OpenIDError)
  /// Like `code`, for a user who can also sign this challenge with a passkey.
  case challenge(PasskeyOptions)
  case passkey(PasskeyError)
  /// The policy requires a second factor, and the user has no other one.
  case lastFactor
  /// Like `login`, for a session that ended because the account was locked.
  case lockedOut
  /// Like `csrf`, for a page that was not opened at this public URL.
  case otherAddress(String)
  /// Rate limited for this many seconds.
  case wait(Int64)
  case busy, unclear
  /// The feature is unavailable, for the given reason.
  case unavailable(String)
}

extension UserError {
  /// Converts an engine rejection.
  public init(_ rejection: Rejection) {
    self =
      switch rejection {
      case .personUnknown: .unknown("user")
      case .personExists: .taken
      case .proofOutdated: .outdated
      case .proofUsed: .used
      case .proofMissing: .code
      case .roleMissing, .permissionMissing, .permissionsExceedAccount: .forbidden
      case .sessionUnknown: .login
      case .keyUnknown: .unknown("key")
      case .limitReached, .payeesFull: .full
      case .payeeUnknown: .unknown("address")
      case .payeeExists: .funds(.known)
      case .addressesOut: .funds(.noDepositAddress)
      case .fundsIDReused: .funds(.idReused)
      case .withdrawalUnknown: .unknown("withdrawal")
      case .deadlinePassed, .secretOutdated: .busy
      case .featureRefused:
        .unavailable("This feature is unavailable until an operator raises the behaviour version.")
      case .invalidDefinition: .input("A field is out of range.")
      default: .state
      }
  }

  /// The response, with the body `{"code": ..., "error": message}`. A challenge adds `passkey`, and
  /// `lockedOut` adds `locked`.
  public var response: Response {
    let (status, code, message) = details
    var result = Response.json(status: status, capacity: 160) {
      $0.object {
        $0.field("code", code)
        $0.field("error", message)
        if self == .lockedOut { $0.field("locked", true) }
        guard case .challenge(let options) = self else { return }
        $0.key("passkey")
        options.write(to: &$0)
      }
    }
    if case .wait(let seconds) = self { result.retryAfter = seconds }
    if self == .busy { result.retryAfter = 1 }
    return result
  }

  private var details: (status: Int, code: String, message: String) {
    switch self {
    case .input(let message): (400, "input", message)
    case .wrong: (401, "wrong", "The name, password or code is incorrect.")
    case .code: (401, "code", "Enter your authenticator code.")
    case .challenge: (401, "code", "Use your passkey, or enter your authenticator code.")
    case .passkey(let error): (400, "passkey", error.message)
    case .lastFactor:
      (403, "forbidden", "This exchange requires a second factor. Add another one first.")
    case .password: (401, "password", "Enter your password.")
    case .login: (401, "login", "Log in first.")
    case .lockedOut: (401, "login", "This account is locked. Contact the exchange.")
    case .locked: (403, "locked", "This account is locked. Contact the exchange.")
    case .csrf: (403, "csrf", "Reload the page and try again.")
    case .otherAddress(let url): (403, "csrf", "Open the exchange at \(url) to continue.")
    case .forbidden: (403, "forbidden", "You do not have permission to do this.")
    case .factor: (403, "factor", "Enable two-factor authentication first.")
    case .unknown(let noun): (404, "unknown", "There is no such \(noun).")
    case .used: (409, "used", "This code has already been used. Wait for the next one.")
    case .outdated: (409, "outdated", "Your login details have changed. Log in again.")
    case .taken: (409, "taken", "This name is taken.")
    case .full: (409, "full", "You have reached the limit. Remove an entry first.")
    case .state: (409, "state", "This action is no longer possible.")
    case .shown:
      (
        409, "shown",
        "This was already created, and its secret cannot be shown again. Replace it."
      )
    case .funds(let funds): (funds.status, funds.name, funds.message)
    case .openID(let error): error.details
    case .link: (410, "link", "This link was used or has expired. Request a new one.")
    case .wait(let seconds):
      (429, "wait", "Too many attempts. Try again in \(Self.duration(seconds)).")
    case .busy: (503, "busy", "The exchange is busy. Try again in a moment.")
    case .unclear:
      (504, "unclear", "The request may or may not have succeeded. Check before you try again.")
    case .unavailable(let message): (503, "unavailable", message)
    }
  }

  /// Formats a duration in seconds, minutes or hours, rounded up.
  private static func duration(_ seconds: Int64) -> String {
    let (length, unit): (Int64, String) =
      seconds <= 90 ? (1, "second") : seconds <= 5400 ? (60, "minute") : (3600, "hour")
    let count = (seconds + length - 1) / length
    return "\(count) \(unit)\(count == 1 ? "" : "s")"
  }
}
