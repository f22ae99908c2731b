// UserDataRequest: the WebSocket API requests that manage user data subscriptions.
//
// Not here: authentication (RequestPipeline), the streams (Node).

import Gateway
import Market
import Schema

/// The identity of a subscriber.
public enum UserDataListener: Sendable {
  /// An API key whose signature has been verified.
  case key(String)
  /// The session cookie that opened the connection. Its secret has not been checked yet.
  case user(SessionToken)
}

/// A user data request that has passed any required signature check.
public enum UserDataRequest: Sendable {
  /// Subscribes. The listener is `nil` without a logon; `after` is the client's last event.
  case begin(UserDataPermit.Origin, UserDataListener?, after: String?)
  /// Ends one subscription, or all if `number` is `nil`.
  case end(number: String?)
  case list
  /// Ends the subscriptions that depend on the logon.
  case endLogon

  /// Fails if the request does not concern user data.
  init?(_ request: WebSocketRequest, loggedOn: UserDataListener?) {
    switch request.method {
    case "userDataStream.subscribe.signature":
      let own = request.apiKey
      self = .begin(
        own == nil ? .logon : .signature, own.map { .key($0) } ?? loggedOn,
        after: request.text("after"))
    case "userDataStream.subscribe":
      self = .begin(.logon, loggedOn, after: request.text("after"))
    case "userDataStream.unsubscribe": self = .end(number: request.text("subscriptionId"))
    case "session.subscriptions": self = .list
    default: return nil
    }
  }
}

/// Binance's subscription errors.
extension APIError {
  public static let notLoggedOn = APIError(
    401, -2015, "Invalid API-key, IP, or permissions for action.")
  public static let alreadySubscribed = APIError(
    400, -2035, "User Data Stream subscription already active.")
  public static let notSubscribed = APIError(
    400, -2036, "User Data Stream subscription not active.")
  public static let subscriptionIDsExhausted = APIError(
    400, -2042, "Maximum subscription ID reached for this connection.")
  public static let eventNumber = APIError(
    400, -1130, "Data sent for parameter 'after' is not valid.")
}

extension Directory {
  /// Returns a listener's credential. For a session, the token's secret must match too.
  public func credential(of listener: UserDataListener) -> KeyInfo? {
    switch listener {
    case .key(let name): key(named: name)
    case .user(let token):
      session(token.session).flatMap { token.matches($0) ? credential($0.id) : nil }
    }
  }
}
