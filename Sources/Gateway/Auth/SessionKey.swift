// SessionKey: treats a customer's session as an API key, so that the web page can trade through the
// same routes as API clients.
//
// Not here: other session permissions (Engine's UserState+Authorisation), cookies (BrowserAuthentication).

import Market
import Schema
import Support

extension Directory {
  /// Returns the API key or customer session with this id. A session has its account's permissions,
  /// but is read-only until the user sets up a required second factor.
  public func credential(_ id: KeyID) -> KeyInfo? {
    guard id.isSession else { return key(id) }
    guard let session = session(id), session.scope == .customer,
      let user = user(session.user), let account = account(user.account)
    else { return nil }
    let mayAct = user.hasFactor || !policy.requiresFactor
    return KeyInfo(
      id: id, account: account.id, apiKey: "session \(id.openingRecord)", sealedSecret: [],
      permissions: mayAct ? account.permissions : [], revoked: false, createdAt: session.openedAt,
      terms: KeyTerms(end: session.end))
  }
}

extension Session {
  /// Returns whether the session's last-used time is due for an update.
  public func isStale(at time: Int64) -> Bool {
    scope.life.map { time - usedAt >= $0.idle / 10 } ?? false
  }
}

extension KeyID {
  /// Returns a request that marks the session as used. Callers ignore its outcome.
  public func use(at time: Int64) -> Request {
    Request(
      header: CommandHeader(
        requestID: RequestID(bytes: Random.bytes(32)), key: self, timestamp: 0,
        deadline: time + 2_000_000), command: .users(.useSession))
  }
}
