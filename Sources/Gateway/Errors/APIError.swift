// APIError: errors with Binance's codes and messages.
//
// Clients match on both, so Binance's messages are reproduced exactly.
// Not here: engine rejections (ErrorCode).

/// An error returned to an API client.
public struct APIError: Error, Equatable, Sendable {
  /// The HTTP status code. Other transports report it too.
  public var status: Int
  /// Binance's negative code.
  public var code: Int
  public var message: String
  /// Seconds for the `Retry-After` header, if any.
  public var retryAfter: Int64?

  /// The parameter at fault, so that FIX can name its own field instead.
  package var parameter: Parameter?

  /// The identity of an error whose code does not determine it.
  var cause: ErrorIdentity?

  /// A parameter that caused an error.
  package struct Parameter: Equatable, Sendable {
    package let name: String
    package var isMissing = false
    /// Why the value is invalid, if the error gives a reason.
    package var reason: String?
  }

  public init(_ status: Int, _ code: Int, _ message: String, retryAfter: Int64? = nil) {
    self.status = status
    self.code = code
    self.message = message
    self.retryAfter = retryAfter
  }

  /// Creates an HTTP 400 error about a parameter.
  init(_ code: Int, about name: ParameterName, isMissing: Bool = false, _ message: String) {
    self.init(400, code, message)
    parameter = Parameter(name: name.description, isMissing: isMissing)
  }
}

// MARK: Identity

extension APIError {
  /// Identifies the error for the page. It is `nil` if only a program can cause the error.
  package var identity: ErrorIdentity? {
    cause ?? key(for: code).map { ErrorIdentity(trading: $0, field: parameter?.name) }
  }

  /// Returns this error with an identity of its own.
  func because(_ identity: ErrorIdentity?) -> APIError {
    var error = self
    error.cause = identity
    return error
  }

  func because(_ key: TradingMessage) -> APIError { because(ErrorIdentity(trading: key)) }

  /// Returns the message for a code. `ErrorIdentityTests` lists the codes that have none.
  private func key(for code: Int) -> TradingMessage? {
    switch code {
    case -1000: status >= 500 ? .failure : nil
    case -1001, -1008: .busy
    case -1003: .requestRate
    case -1014, -1106, -1128, -1158, -1160, -1168: .combination
    case -1015: .orderRate
    case -1021: .expired
    case -1022: .secret
    case -1100, -1102, -1105, -1108, -1115, -1116, -1117, -1120, -1130: .value
    case -1111: .precision
    case -1121: .market
    case -1127: .period
    case -1165, -1166, -1196, -1197, -1198, -1199: .pair
    case -2013: .noOrder
    case -2014: .key
    case -2015: .permission
    case -2039: .ids
    default: nil
    }
  }
}

// MARK: Parameters

extension APIError {
  package static let duplicateParameter = APIError(
    400, -1101, "Duplicate values for a parameter detected.")

  package static let tooLarge = APIError(400, -1101, "Too many parameters sent for this endpoint.")

  package static func tooMany(expected: Int, received: Int) -> APIError {
    APIError(
      400, -1101, "Too many parameters; expected '\(expected)' and received '\(received)'.")
  }

  package static func unreadParameters(read: Int, sent: Int) -> APIError {
    APIError(
      400, -1104,
      "Not all sent parameters were read; read '\(read)' parameter(s) but was sent '\(sent)'.")
  }

  package static let illegalCharacters = APIError(
    400, -1100, "Illegal characters found in a parameter.")

  package static func illegal(_ name: ParameterName, range: String) -> APIError {
    APIError(
      -1100, about: name,
      "Illegal characters found in parameter '\(name)'; legal range is '\(range)'.")
  }

  package static func missing(_ name: ParameterName) -> APIError {
    APIError(
      -1102, about: name, isMissing: true,
      "Mandatory parameter '\(name)' was not sent, was empty/null, or malformed.")
  }

  package static func missing(_ one: ParameterName, or other: ParameterName) -> APIError {
    APIError(
      -1102, about: one, isMissing: true,
      "Param '\(one)' or '\(other)' must be sent, but both were empty/null!")
  }

  package static func empty(_ name: ParameterName) -> APIError {
    APIError(-1105, about: name, "Parameter '\(name)' was empty.")
  }

  package static func notRequired(_ name: ParameterName) -> APIError {
    APIError(-1106, about: name, "Parameter '\(name)' sent when not required.")
  }

  static func overflowed(_ name: ParameterName) -> APIError {
    APIError(-1108, about: name, "Parameter '\(name)' overflowed.")
  }

  static func tooPrecise(_ name: ParameterName) -> APIError {
    APIError(-1111, about: name, "Parameter '\(name)' has too much precision.")
  }

  package static func invalid(_ name: ParameterName) -> APIError {
    APIError(-1130, about: name, "Data sent for parameter '\(name)' is not valid.")
  }

  package static func invalid(_ name: ParameterName, reason: String, status: Int = 400) -> APIError
  {
    var error = APIError(
      status, -1130, "Data sent for parameter '\(name)' is not valid: \(reason).")
    error.parameter = Parameter(name: name.description, reason: reason)
    return error
  }

  package static func tooLargeValue(_ name: ParameterName, most: Int64) -> APIError {
    APIError(
      -1102, about: name, "'\(name)' contains unexpected value. Cannot be greater than \(most).")
  }

  package static func together(_ one: ParameterName, _ other: ParameterName) -> APIError {
    APIError(
      -1128, about: one, "Fields [\(one), \(other)] must be sent together or omitted entirely.")
  }

  package static let combination = APIError(
    400, -1128, "Combination of optional parameters invalid.")
  package static let invalidInterval = APIError(400, -1120, "Invalid interval.")
  package static let invalidSymbol = APIError(400, -1121, "Invalid symbol.")
  package static func noSBE(status: Int) -> APIError {
    APIError(status, -1155, "SBE is not enabled.")
  }
  static let invalidSymbolStatus = APIError(400, -1122, "Invalid symbolStatus.")
  package static let invalidTickerType = APIError(400, -1139, "Invalid ticker type.")
  static let repeatedSymbol = APIError(
    400, -1151, "Symbol is present multiple times in the list.")
  package static let symbolStatusMismatch = APIError(
    400, -1220, "The symbol's status does not match the requested symbolStatus.")
  package static let timeUnit = APIError(
    400, -1194, "Invalid value for time unit; expected either MICROSECOND or MILLISECOND.")

  package static let tooManyOpenOrders = APIError(
    400, -1101, "Too many open orders for one response; send 'symbol' to list one symbol at a time."
  ).because(.orders)

  package static func lookupTooWide(hours: Int) -> APIError {
    APIError(400, -1127, "More than \(hours) hours between startTime and endTime.")
  }
}

// MARK: Service

extension APIError {
  package static let unexpected = APIError(
    500, -1000, "An unknown error occurred while processing the request.")
  // Avoids -1000, which ccxt treats as transient and retries.
  package static let notFound = APIError(404, -1020, "Path not found.")
  package static let wrongMethod = APIError(
    405, -1020, "Request method is not supported for this path.")
  package static let notSupported = APIError(400, -1020, "This operation is not supported.")
  /// Client libraries recognise this message.
  package static let maintenance = APIError(
    503, -1001, "System is under maintenance."
  ).because(ErrorIdentity(.maintenance))
  package static let retired = APIError(410, -1016, "This service is no longer available.")
  // Avoids a status of 500 or more, after which clients retry.
  package static let archiveLost = APIError(
    410, -1000,
    "Some archived orders and trades of this period are lost or damaged. Please query a more recent period or contact support."
  ).because(TradingMessage.archive)
}
