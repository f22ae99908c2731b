// UserState+Links: records who issued each user's invitation or password link, and revokes it.
//
// Invariant: from `Behaviour.revokedLinks` on, an operator's link is valid only while it is the user's newest and the
// operator could have issued it at every moment since. Links of the admin token have no operator.
// Not here: how a link is revoked (Schema's IssuedLink), using a link (UserState+Credentials).

import Schema
import Wire

/// The last link of each user who was issued one, in user order.
struct LinkTable {
  private(set) var all: [IssuedLink] = []

  subscript(user: UserID) -> IssuedLink? {
    all.dropFirst(position(of: user)).first.flatMap { $0.user == user ? $0 : nil }
  }

  mutating func put(_ link: IssuedLink, _ writer: inout RowWriter) {
    let (old, at) = (self[link.user], position(of: link.user))
    if old == nil { all.insert(link, at: at) } else { all[at] = link }
    writer.write(
      EngineRows.issuedLinkKey(link.user), EngineRows.row(link),
      insteadOf: old.map { EngineRows.row($0) })
  }

  mutating func load(
    _ rows: any RowReader, _ users: borrowing UserTable, _ shared: inout SharedState
  ) throws {
    try shared.each(rows, RowKind.issuedLink) { _, key, value, _ throws(WireError) in
      let link = try EngineRows.decodeIssuedLink(key: key, value: value)
      guard users.index(of: link.user) != nil,
        link.issuer == .nobody || users.index(of: link.issuer) != nil
      else {
        throw .invalid("row of an unknown user")
      }
      all.append(link)
    }
  }

  private func position(of user: UserID) -> Int { all.partitionPoint { $0.user < user } }
}

extension UserState {
  func privilege(forLinkTo id: UserID, _ shared: borrowing SharedState) -> Privilege {
    guard let index = table.index(of: id) else { return .sendLink }
    let account = shared.customer(table[index].account).map { shared.accounts.info($0) }
    return .forLink(to: table[index], owning: account)
  }

  /// Records the link that an operator receives with a new user. The proposer of an invitation receives none, and
  /// issues one after the approval.
  mutating func recordInvitation(of user: User, _ actor: Actor, _ shared: inout SharedState) {
    guard shared.isAt(Behaviour.revokedLinks), user.state == .invited, actor.user >= 0,
      actor.proposal == nil
    else { return }
    let link = IssuedLink(
      user: user.id, issuer: actor.userID, issuedAt: user.createdAt,
      revoked: user.version..<user.version)
    links.put(link, &shared.writer)
  }

  mutating func issueLink(
    _ issue: IssueLink, _ actor: Actor, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    guard shared.isAt(Behaviour.revokedLinks) else { throw .behaviourRefused }
    guard issue.note.isValid else { throw .invalidDefinition }
    guard let index = table.index(of: issue.user) else { throw .userUnknown }
    let user = table[index]
    guard user.state.mayLogIn || user.state == .invited else { throw .userStateRefused }
    guard issue.version == user.version else { throw .proofOutdated }
    replaceLinks(of: index, issuer: actor.userID, stamp, &shared, &events)
    return .done
  }

  /// Revokes the unused links that the operator at `index` issued and could no longer issue. Takes O(links) time.
  mutating func revokeOrphanedLinks(
    issuedBy index: Int32, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) {
    let issuer = table[index]
    guard issuer.isOperator else { return }
    let roles = issuer.state == .active ? issuer.roles : []
    for link in links.all where link.issuer == issuer.id {
      guard let holder = table.index(of: link.user),
        table[holder].version == link.revoked.upperBound,
        link.issuedAt > stamp - IssuedLink.lifeMax,
        privilege(forLinkTo: link.user, shared).permit.roles.isDisjoint(with: roles)
      else { continue }
      replaceLinks(of: holder, issuer: .nobody, stamp, &shared, &events)
      let note = AuditNote(
        subject: link.user, action: "link.revoke", details: "issuer=\(issuer.id.value)")
      shared.audit.record(note, .node, stamp, &shared.writer, &events)
    }
  }

  /// Returns whether the user at `index` is at `version`, or has left it only because links were issued or revoked.
  func hasSameCredentials(_ index: Int32, as version: UInt32) -> Bool {
    let user = table[index]
    guard let revoked = links[user.id]?.revoked, revoked.contains(version) else {
      return user.version == version
    }
    return user.version == revoked.upperBound
  }

  /// Revokes all links of the user at `index`, and attributes the next one to `issuer`.
  private mutating func replaceLinks(
    of index: Int32, issuer: UserID, _ stamp: Int64, _ shared: inout SharedState,
    _ events: inout EventBatch
  ) {
    var user = table[index]
    var first = user.version
    if let earlier = links[user.id]?.revoked, earlier.upperBound == first {
      first = earlier.lowerBound
    }
    user.version = shared.restore.userVersion(after: user.version)
    change(index, user, &shared, &events)
    let link = IssuedLink(
      user: user.id, issuer: issuer, issuedAt: stamp, revoked: first..<user.version)
    links.put(link, &shared.writer)
  }
}
