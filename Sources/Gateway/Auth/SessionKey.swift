// SessionKey: treats a customer's session as an API key, so that the web page can trade through the
// same routes as API clients.
//
// Not here: other session permissions (Engine's Permits), cookies (People/Browser).

import Market
import Schema

extension Directory {
  /// Returns the API key or customer session with this id. A session has its account's permissions,
  /// but is read-only until the user sets up a required second factor.
  public func credential(_ id: KeyID) -> KeyInfo? {
    guard id.isSession else { return key(id) }
    guard let session = session(id), session.scope == .customer,
      let person = person(session.person), let account = account(person.account)
    else { return nil }
    let mayAct = person.hasFactor || !policy.requiresFactor
    return KeyInfo(
      id: id, account: account.id, apiKey: "session \(id.openingRecord)", sealedSecret: [],
      permissions: mayAct ? account.permissions : [], revoked: false, createdAt: session.openedAt,
      terms: KeyTerms(end: session.end))
  }

  /// Returns a listener's credential. For a session, the token's secret must match too.
  public func credential(of listener: UserDataListener) -> KeyInfo? {
    switch listener {
    case .key(let name): key(named: name)
    case .person(let token):
      session(token.session).flatMap { token.opens($0) ? credential($0.id) : nil }
    }
  }
}
