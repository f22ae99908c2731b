// The WebSocket API's `userDataStream.*` and `session.subscriptions` methods.
//
// Not here: signatures and response formats (BinanceAPI), event delivery (UserDataStreams).

import BinanceAPI
import Gateway
import Schema

extension ClientService {
  /// The limit on subscriptions over a connection's lifetime.
  private static var numbersMax: Int { 65_535 }
  private static var activeMax: Int { 1_000 }

  /// Executes a subscription request and returns its response.
  func execute(
    _ request: UserDataRequest, _ users: UserDataStreams, unit: TimeUnit,
    on connection: WebSocketConnection
  ) -> Response {
    do throws(APIError) {
      switch request {
      case .begin(let origin, let listener, let after):
        let number = try begin(origin, listener, after, users, unit, connection)
        return .json(capacity: 32) { $0.object { $0.field("subscriptionId", number) } }
      case .end(let number): try end(number, users, connection)
      case .endLogon: users.revoke(on: connection) { $0.origin == .logon }
      case .list:
        return .json(capacity: 64) { json in
          json.array { json in
            for number in users.numbers { json.object { $0.field("subscriptionId", number) } }
          }
        }
      }
      return Response(body: Array("{}".utf8))
    } catch {
      return .error(error)
    }
  }

  private func begin(
    _ origin: UserDataPermit.Origin, _ listener: UserDataListener?, _ after: String?,
    _ users: UserDataStreams, _ unit: TimeUnit, _ connection: WebSocketConnection
  ) throws(APIError) -> Int {
    let place = after.flatMap { EventMark($0) }
    if after != nil, place == nil { throw .eventNumber }
    guard let key = listener.flatMap({ self.key(of: $0) }) else { throw .notLoggedOn }
    guard users.count < Self.activeMax, users.next < Self.numbersMax else {
      throw .subscriptionIDsExhausted
    }
    let number = users.next
    let user = UserDataSubscription(
      account: key.account, permit: UserDataPermit(origin, key: key.id), unit: unit, after: place)
    try users.begin(number, user, on: connection) { _ in .subscription(number) }
    return number
  }

  private func end(
    _ number: String?, _ users: UserDataStreams, _ connection: WebSocketConnection
  ) throws(APIError) {
    guard let number else {
      for number in users.numbers { users.end(number, on: connection) }
      return
    }
    guard let number = Int(number), users.end(number, on: connection) else { throw .notSubscribed }
  }
}
