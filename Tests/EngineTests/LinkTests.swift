// LinkTests: an operator's link works only while it is the newest and its issuer could still issue it.
//
// Not here: tokens and error messages (GatewayTests.LinkTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

struct LinkTests {
  private typealias Venue = ApprovalVenue

  /// A link, and the roles that can issue it.
  private struct Link {
    var user: UserID
    var version: UInt32
    var roles: Roles
  }

  private static let desk: Roles = [.support, .risk, .admin]

  /// Sends a command, and has it approved if it becomes a proposal.
  @discardableResult
  private func run(_ command: Command, as id: UserID, _ venue: Venue) throws -> Reply {
    let reply = try venue.send(command, as: id)
    guard case .proposed(let number) = reply else { return reply }
    return try venue.send(
      .users(.decide(Decide(proposal: number, agrees: true))), as: Venue.treasurer)
  }

  private func issue(to user: UserID, by issuer: UserID, _ roles: Roles = desk, _ venue: Venue)
    throws -> Link?
  {
    let issue = IssueLink(user: user, version: try venue.user(user).version, details: "")
    let reply = try venue.send(.users(.issueLink(issue)), as: issuer, withCode: false)
    return reply == .done ? Link(user: user, version: issue.version + 1, roles: roles) : nil
  }

  /// Returns every kind of link that the insider can issue.
  private func issueAll(_ venue: Venue, hasApprovals: Bool) throws -> [Link] {
    let invitations: [(AddUser, Roles)] = [
      (Venue.user(1, .newAccount), Self.desk), (Venue.user(2, .newAccount, level: 2), Self.desk),
      (Venue.user(3, .account(World.account(1))), .admin), (Venue.user(4, .none, .auditor), .admin),
    ]
    var links: [Link?] = []
    for (add, roles) in invitations {
      let reply = try run(.users(.addUser(add)), as: Venue.insider, venue)
      guard case .user(let id, _) = reply else { continue }
      // A proposer gets the link only after the approval.
      links.append(
        hasApprovals && roles == .admin
          ? try issue(to: id, by: Venue.insider, roles, venue)
          : Link(user: id, version: 1, roles: roles))
    }
    for (id, roles) in [(Venue.customer, Self.desk), (Venue.support, .admin)] {
      links.append(try issue(to: id, by: Venue.insider, roles, venue))
    }
    return links.compactMap { $0 }
  }

  private func use(_ link: Link, _ venue: Venue) -> Rejection? {
    let set = SetCredentials(
      user: link.user, version: link.version, change: .password(UserTests.secrets))
    return venue.world.run(.users(.setCredentials(set)), key: .edge).rejection
  }

  private func reload(_ venue: Venue) throws {
    let hash = venue.world.collect()
    venue.world.exchange = try Exchange(loading: venue.world.rows)
    let loaded = venue.world.exchange.stateHash
    #expect(loaded == hash)
  }

  private func revocations(_ venue: Venue) -> [UserID] {
    venue.records.filter { $0.note.action == "link.revoke" }.map(\.note.subject)
  }

  private static let changes: [SetUser.Change] =
    [.state(.locked), .state(.closed), .factorEnds(true)]
    + [.support, .risk, .admin, [.treasury, .auditor], [.support, .treasury], .custody].map {
      .roles($0)
    }

  @Test(arguments: [(Roles.support, 2), (.risk, 3), (.admin, 6)], changes)
  func `a link is revoked for good exactly if its issuer could no longer issue it`(
    issuer: (roles: Roles, links: Int), change: SetUser.Change
  ) throws {
    for (hasApprovals, isUndone) in [(false, false), (false, true), (true, false), (true, true)] {
      let venue = try Venue(others: hasApprovals ? 1 : 0, insider: issuer.roles)
      let links = try issueAll(venue, hasApprovals: hasApprovals)
      #expect(links.count == issuer.links)
      let colleagues = try #require(try issue(to: Venue.invited, by: Venue.admin, Self.desk, venue))
      try reload(venue)
      try #require(try run(Venue.set(Venue.insider, change), as: Venue.admin, venue) == .done)
      let remaining: Roles =
        switch change {
        case .roles(let roles): roles
        case .state: []
        default: issuer.roles
        }
      let lost = links.filter { $0.roles.isDisjoint(with: remaining) }.map(\.user)
      #expect(revocations(venue) == lost.sorted())
      for undo in isUndone ? [SetUser.Change.state(.active), .roles(issuer.roles)] : [] {
        try run(Venue.set(Venue.insider, undo), as: Venue.admin, venue)
      }
      try reload(venue)
      for link in links + [colleagues] {
        #expect(use(link, venue) == (lost.contains(link.user) ? .proofOutdated : nil), "\(link)")
      }
    }
  }

  @Test
  func `links are also revoked by an operator's own lock, a freeze link and a restored erasure`()
    throws
  {
    for way in 0..<3 {
      let venue = try Venue(others: 0)
      let link = try #require(try issue(to: Venue.customer, by: Venue.insider, Self.desk, venue))
      let lock = Venue.set(Venue.insider, .state(.locked))
      var events = EventBatch()
      switch way {
      case 0: try venue.send(lock, as: Venue.insider)
      case 1: venue.world.run(lock, key: .edge)
      default:
        _ = venue.world.exchange.erase(again: Venue.insider, stamp: venue.world.stamp, &events)
      }
      #expect(use(link, venue) == .proofOutdated, "\(way)")
    }
  }

  @Test func `a new link revokes the earlier one, and belongs to its own issuer`() throws {
    for user in [Venue.invited, Venue.customer, Venue.support] {
      let venue = try Venue(others: 0)
      let tokens = Link(user: user, version: 1, roles: [])
      let links = try [Venue.insider, Venue.admin].map {
        try #require(try issue(to: user, by: $0, Self.desk, venue))
      }
      venue.world.run(Venue.set(Venue.insider, .state(.closed)))
      #expect(([tokens] + links).map { use($0, venue) } == [.proofOutdated, .proofOutdated, nil])
    }
  }

  @Test func `a link that was used or has expired is left alone`() throws {
    let venue = try Venue(others: 0)
    _ = try #require(try issue(to: Venue.customer, by: Venue.insider, Self.desk, venue))
    venue.world.stamp += IssuedLink.lifeMax
    let used = try #require(try issue(to: Venue.invited, by: Venue.insider, Self.desk, venue))
    #expect(use(used, venue) == nil)
    #expect(try run(Venue.set(Venue.insider, .state(.closed)), as: Venue.admin, venue) == .done)
    #expect(revocations(venue) == [])
  }

  @Test func `issuing needs the privilege, a user who can log in, and the current version`() throws
  {
    let venue = try Venue(insider: [.treasury, .auditor])
    func send(to user: UserID, version: UInt32 = 1, as sender: UserID) throws -> Rejection? {
      let issue = IssueLink(user: user, version: version, details: "")
      return try venue.send(.users(.issueLink(issue)), as: sender, withCode: false).rejection
    }
    for sender in [Venue.insider, Venue.connector, Venue.customer] {
      #expect(try send(to: Venue.customer, as: sender) == .roleMissing)
    }
    #expect(try send(to: Venue.admin, as: Venue.support) == .roleMissing)
    #expect(try send(to: UserID(99), as: Venue.admin) == .userUnknown)
    #expect(try send(to: Venue.customer, version: 2, as: Venue.admin) == .proofOutdated)
    try venue.send(Venue.set(Venue.customer, .state(.locked)), as: Venue.admin)
    #expect(try send(to: Venue.customer, as: Venue.admin) == .userStateRefused)
  }

  @Test(arguments: [false, true])
  func
    `re-encryption skips a login whose link was used meanwhile, but not one that only got a link`(
      isUsed: Bool
    ) throws
  {
    let venue = try Venue(others: 0)
    let name = ShortHash(bits: 77)
    let login = Reseal.Login(
      user: Venue.customer, version: 1, name: name, secrets: UserTests.secrets)
    let link = try #require(try issue(to: Venue.customer, by: Venue.insider, Self.desk, venue))
    if isUsed { #expect(use(link, venue) == nil) }
    venue.world.run(.users(.reseal(Reseal(keys: [], logins: [login]))))
    let isMoved = try venue.user(Venue.customer).name == name
    #expect(isMoved == !isUsed)
  }

  @Test func `a link from before behaviour version 15 is revoked only by the next one`() throws {
    let venue = try Venue(version: Behaviour.revokedLinks - 1, others: 0)
    let links = try issueAll(venue, hasApprovals: false)
    #expect(links.count == 4)
    for command in [World.upgrade, Venue.set(Venue.insider, .state(.closed))] {
      let reply = venue.world.run(command)
      #expect(reply == .done)
    }
    _ = try #require(try issue(to: links[0].user, by: Venue.admin, Self.desk, venue))
    #expect(links.map { use($0, venue) } == [.proofOutdated, nil, nil, nil])
  }
}
