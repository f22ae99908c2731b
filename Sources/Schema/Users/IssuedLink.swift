// IssuedLink: the replicated record of the invitations and password links that operators issue.
//
// A link is valid for one `User.version`. Issuing or revoking a link raises that version, so the engine rejects every
// earlier link in the same way as a used one, and nothing can make it valid again.
// Not here: the tokens (Gateway's Link), the rules for revoking (Engine's UserState+Links).

import Wire

/// Issues an invitation or a password link, which is valid for the next version, and revokes the user's earlier links.
public struct IssueLink: Hashable, Sendable {
  public var user: UserID
  /// The `User.version` for which the sender chose the kind of link. A mismatch is rejected.
  public var version: UInt32
  /// The details of the audit record, as in `AuditNote.details`.
  public var details: String

  public init(user: UserID, version: UInt32, details: String) {
    self.user = user
    self.version = version
    self.details = details
  }

  /// The audit record. Below `Behaviour.revokedLinks`, a node submits only this.
  package var note: AuditNote { AuditNote(subject: user, action: "person.link", details: details) }
}

extension IssueLink: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      user: c.field(v?.user), version: c.field(v?.version),
      details: c.text(v?.details, limit: AuditNote.detailsMax))
  }
}

/// The last link that was issued to a user.
package struct IssuedLink: Hashable, Sendable {
  package var user: UserID
  /// The id of the operator who issued the link. The value `UserID.nobody` means that the link has been revoked, or
  /// that it was issued with the admin token, which belongs to no operator.
  package var issuer: UserID
  package var issuedAt: Int64
  /// The latest run of values of `User.version` whose links were revoked rather than used. The link is valid for the
  /// upper bound.
  package var revoked: Range<UInt32>

  /// The time after `issuedAt` by which every kind of link has expired, in microseconds.
  package static let lifeMax: Int64 = 73 * 3_600_000_000

  package init(user: UserID, issuer: UserID, issuedAt: Int64, revoked: Range<UInt32>) {
    self.user = user
    self.issuer = issuer
    self.issuedAt = issuedAt
    self.revoked = revoked
  }
}

extension IssuedLink: RowRecord {
  var rowID: UserID { user }

  static func rowLayout(_ v: Self?, id: UserID, _ c: inout FieldCoder) throws(WireError) -> Self {
    let (issuer, issuedAt) = try (c.field(v?.issuer), c.field(v?.issuedAt))
    let (first, end) = try (c.field(v?.revoked.lowerBound), c.field(v?.revoked.upperBound))
    try c.check(first <= end, "revoked versions")
    return Self(user: id, issuer: issuer, issuedAt: issuedAt, revoked: first..<end)
  }
}

extension EngineRows {
  package static func issuedLinkKey(_ user: UserID) -> [UInt8] {
    RowKeys.of(RowKind.issuedLink, user.value)
  }

  package static func row(_ link: IssuedLink) -> [UInt8] { link.rowValue }

  package static func decodeIssuedLink(key: [UInt8], value: [UInt8]) throws(WireError) -> IssuedLink
  {
    try .decode(rowValue: value, id: UserID(RowKeys.id64(key, RowKind.issuedLink)))
  }
}

extension Privilege {
  /// Returns the privilege that is needed to issue a link to `user`, who owns `account`.
  ///
  /// Two kinds of link need an admin. Only the second factor stops the issuer of an operator's link from taking over
  /// the login, and an invitation to an existing account grants its funds.
  package static func forLink(to user: User, owning account: AccountInfo?) -> Privilege {
    let isOlder = account.map { $0.createdAt < user.createdAt } ?? false
    return user.isOperator || (user.state == .invited && isOlder) ? .sendAdminLink : .sendLink
  }
}
