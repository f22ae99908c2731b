// FIXError: the reasons for a Reject or a Logout, with Binance's error codes.
//
// Invariant: an error about a field names its tag.
// Not here: refusals of well-formed orders (OrderResponses).

import Gateway

/// A message that cannot be processed.
public struct FIXError: Error, Equatable, Sendable {
  /// The values of SessionRejectReason (373).
  enum Reason: Int64 {
    case invalidTag = 0
    case missingTag = 1
    case tagNotInMessage = 2
    case undefinedTag = 3
    case wrongValue = 5
    case wrongFormat = 6
    case signature = 8
    case sendingTime = 10
    case repeatedTag = 13
    case tagOutOfOrder = 14
    case groupOutOfOrder = 15
    case wrongGroupCount = 16
    case other = 99
  }

  /// Binance's negative code.
  public var code: Int
  public var text: String
  /// The number of the offending tag, if there is one.
  public var tag: Int?
  var reason: Reason

  init(_ code: Int, _ text: String, tag: FIXTag? = nil, reason: Reason = .other) {
    self.code = code
    self.text = text
    self.tag = tag?.rawValue
    self.reason = reason
  }

  init(_ error: APIError) {
    self.init(error.code, error.message)
    switch code {
    case -1021: (tag, reason) = (FIXTag.sendingTime.rawValue, .sendingTime)
    case -1022: (tag, reason) = (FIXTag.rawData.rawValue, .signature)
    case -1121: (tag, reason) = (FIXTag.symbol.rawValue, .wrongValue)
    case -1131: (tag, reason) = (FIXTag.recvWindow.rawValue, .wrongValue)
    case -1134: (tag, reason) = (FIXTag.targetStrategy.rawValue, .wrongValue)
    default:
      guard let parameter = error.parameter, let field = FIXTag(parameter: parameter.name) else {
        break
      }
      (tag, reason) = (field.rawValue, parameter.isMissing ? .missingTag : .wrongValue)
    }
  }

  /// Returns the error of a failed response.
  init(_ response: Response) { self.init(response.error ?? .unexpected) }

  /// The text followed by the code, for a Logout, which has no field for the code.
  var summary: String { "\(text) (\(code))" }

  static func garbled(_ tag: FIXTag, _ problem: String) -> FIXError {
    FIXError(-1177, "\(tag.label) \(problem).", tag: tag)
  }

  static func missing(_ tag: FIXTag) -> FIXError {
    FIXError(-1102, "\(tag.label) is required.", tag: tag, reason: .missingTag)
  }

  /// Returns the error for a well-formed value that is not allowed.
  static func value(_ tag: FIXTag, _ problem: String, code: Int = -1130) -> FIXError {
    FIXError(code, "\(tag.label) \(problem).", tag: tag, reason: .wrongValue)
  }

  /// Returns the error for a field that conflicts with another.
  static func combination(_ tag: FIXTag, _ problem: String) -> FIXError {
    .value(tag, problem, code: -1182)
  }
}
