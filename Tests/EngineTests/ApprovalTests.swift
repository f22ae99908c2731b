// ApprovalTests: permissions, proposals and audit text.
//
// Not here: random attacks (LoneOperatorTests), the admin API (GatewayTests.AdminApprovalTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

@Suite struct ApprovalTests {
  private typealias Venue = ApprovalVenue

  private static let deposit = Command.deposit(
    ManualMovement(account: World.account(0), asset: World.base, amount: 5, id: "proposed"))

  /// The commands that need two-person approval, and whether they need a code without it.
  private static let approved: [(Command, Bool)] = [
    (.users(.addUser(Venue.user(1, .none, .custody, .active))), true),
    (
      .createKey(
        CreateKey(account: World.account(0), permissions: .trade, apiKey: "k", sealedSecret: [])),
      true
    ),
    (
      .createAccount(
        CreateAccount(
          name: "below", permissions: .trade, limits: .standard, apiKey: "k", sealedSecret: [],
          parent: World.account(0))), true
    ),
    (Venue.set(Venue.customer, .state(.closed)), true),
    (Venue.set(Venue.support, .state(.closed)), true),
    (Venue.move("approved", .sent), false), (Venue.move("sent", .confirmed), false),
    (
      .setCommission(
        AccountCommission(
          account: World.account(0), symbol: World.first, commission: Commission(standard: .none))),
      false
    ),
  ]

  private func propose(
    _ command: Command, _ venue: Venue, as id: UserID = Venue.insider
  ) throws -> UInt64 {
    let reply = try venue.send(command, as: id)
    if case .proposed(let number) = reply { return number }
    Issue.record("not proposed: \(reply)")
    return 0
  }

  @discardableResult
  private func approve(_ number: UInt64, _ venue: Venue, as id: UserID) throws -> Reply {
    try venue.send(.users(.decide(Decide(proposal: number, agrees: true))), as: id)
  }

  @Test(arguments: approved)
  func `approval and its code are required only with two-person approval enabled`(
    command: Command, needsCode: Bool
  ) throws {
    let single = try Venue(others: 0)
    let reply = try single.send(command, as: Venue.insider, withCode: needsCode)
    #expect(reply.rejection == nil && single.records.last?.note.action != "proposal.make")
    let venue = try Venue()
    #expect(try venue.send(command, as: Venue.insider, withCode: false) == .rejected(.proofMissing))
    let number = try propose(command, venue)
    #expect(try approve(number, venue, as: Venue.admin).rejection == nil)
    // Closing a customer first cancels their withdrawals.
    let record = venue.records.first { $0.note.action != "withdrawal.cancelled" }
    #expect(record?.note.details.hasSuffix("proposal=\(number)") == true)
  }

  @Test(arguments: [
    Command.users(.addUser(ApprovalVenue.user(1, .newAccount, level: 3))),
    .users(.endSessions(EndSessions(user: ApprovalVenue.connector, which: .all))),
    .users(.endSessions(EndSessions(user: ApprovalVenue.admin, which: .all))),
    ApprovalVenue.set(ApprovalVenue.admin, .factorEnds(true)),
  ])
  func `support cannot set verification levels or manage operators and services`(command: Command)
    throws
  {
    let venue = try Venue(others: 0)
    #expect(try venue.send(command, as: Venue.support) == .rejected(.roleMissing))
    #expect(try venue.send(command, as: Venue.insider).rejection == nil)
  }

  @Test func `a connector settles its claimed withdrawals without approval`() throws {
    let venue = try Venue()
    for state in [WithdrawalState.sent, .confirmed] {
      let reply = try venue.send(Venue.move("sending", state), as: Venue.connector, withCode: false)
      #expect(reply == .done)
    }
  }

  @Test func `a proposed service's session id derives from the proposal number`() throws {
    let venue = try Venue()
    let session = KeyID(openedIn: try propose(Venue.service(1), venue))
    #expect(venue.records.last?.note.subject == .nobody)
    let report = Command.funds(.reportHolding(asset: World.base, amount: 1))
    #expect(venue.world.run(report, key: session) == .rejected(.sessionUnknown))
    #expect(try approve(session.openingRecord, venue, as: Venue.admin) == .key(session))
    #expect(venue.world.run(report, key: session) == .done)
    let hash = venue.world.collect()
    let twin = try Exchange(loading: venue.world.rows)
    #expect(twin.stateHash == hash)
  }

  @Test(arguments: [false, true])
  func `an admin invited with the admin token waits 24 hours`(isAnyAdminActive: Bool) throws {
    let venue = try Venue()
    func lock(_ id: UserID, withCode: Bool = false) throws -> Reply {
      try venue.send(Venue.set(id, .state(.locked)), as: Venue.insider, withCode: withCode)
    }
    #expect(try lock(Venue.admin) == .done)
    #expect(try lock(Venue.treasurer) == .rejected(.proofMissing))
    #expect(try lock(Venue.treasurer, withCode: true) == .done)
    if !isAnyAdminActive { #expect(try lock(Venue.insider) == .done) }
    let active = Venue.user(1, .none, .admin, .active)
    #expect(venue.world.run(.users(.addUser(active))) == .rejected(.roleMissing))
    let id = UserID(8)
    let invitation = Command.users(.addUser(Venue.user(1, .none, .admin)))
    #expect(venue.world.run(invitation) == .user(id, .operator))
    venue.world.stamp += User.day - 1
    #expect(try venue.useLink(of: id) == .rejected(.invitationDelayed))
    venue.world.stamp += 1
    guard isAnyAdminActive else {
      #expect(try venue.useLink(of: id) == .done)
      return
    }
    #expect(try venue.send(Venue.set(id, .state(.closed)), as: Venue.insider) == .done)
    #expect(try venue.useLink(of: id) == .rejected(.userStateRefused))
  }

  @Test func `locking an operator permanently drops their proposals`() throws {
    let venue = try Venue()
    let number = try propose(Self.deposit, venue)
    try venue.send(Venue.set(Venue.insider, .state(.locked)), as: Venue.admin)
    #expect(venue.records.map(\.note.action) == ["person.state", "proposal.drop"])
    let unlock = try propose(Venue.set(Venue.insider, .state(.active)), venue, as: Venue.admin)
    #expect(try approve(unlock, venue, as: Venue.treasurer) == .done)
    #expect(try approve(number, venue, as: Venue.admin) == .rejected(.proposalUnknown))
  }

  @Test func `the approvals of a locked operator do not count`() throws {
    let venue = try Venue(others: 2)
    let number = try propose(Self.deposit, venue, as: Venue.treasurer)
    try approve(number, venue, as: Venue.insider)
    try venue.send(Venue.move("large", .approved), as: Venue.insider)
    try venue.send(Venue.set(Venue.insider, .state(.locked)), as: Venue.admin)
    #expect(try approve(number, venue, as: Venue.admin) == .done, "the deposit is not booked")
    try venue.send(Venue.move("large", .approved), as: Venue.treasurer)
    #expect(venue.records.last?.note.details.hasPrefix("id=large agreed=1 needed=2") == true)
    let hash = venue.world.collect()
    #expect(venue.world.rows.hash == hash)
  }

  @Test func `a proposal does not lift a hold imposed after it`() throws {
    let venue = try Venue()
    let number = try propose(Venue.set(Venue.customer, .heldUntil(0)), venue)
    #expect(try venue.useLink(of: Venue.customer) == .done)
    #expect(try approve(number, venue, as: Venue.admin) == .rejected(.proposalOutdated))
  }

  @Test func `the audit log has the complete command`() throws {
    let addresses = (1...7).map { String(repeating: "\($0)", count: CommandCodec.Limit.address) }
    let command = Command.funds(
      .addAddresses(AddAddresses(network: FundsTests.network.name, addresses: addresses)))
    let venue = try Venue()
    let number = try propose(command, venue)
    let proposed = try #require(venue.records.last)
    try approve(number, venue, as: Venue.admin)
    for record in [proposed, try #require(venue.records.first)] {
      let values = record.note.details.split(separator: " ").map { $0.split(separator: "=")[1] }
      #expect(addresses.allSatisfy { values.contains($0[...]) })
      #expect(try AuditCodec.decode(AuditCodec.encode(record)) == record)
    }
    _ = try propose(Venue.move("sent", .confirmed), venue)
    #expect(
      venue.records.last?.note.details.hasSuffix(
        "account=1002 asset=BASE amount=0.005 id=sent network=BASE-1 address=home state=confirmed")
        == true)
  }

  /// Flips each byte of each command that can be proposed: only secrets and personal data may leave the text unchanged.
  @Test func `every field of a proposal is rendered`() throws {
    let commands =
      Self.approved.map(\.0) + [
        Self.deposit, Venue.service(1), .funds(.setNetwork(FundsTests.network)),
        .funds(.setAllowances([Allowance(asset: World.base, level: 1, amount: 7)])),
        .funds(.addAddresses(AddAddresses(network: "N", addresses: ["a", "b"]))),
        .funds(.release(id: "w", note: "n")), .users(.setPolicy(.standard)),
        .users(.eraseUser(Venue.customer)), Venue.set(Venue.support, .roles(.admin)),
        .users(.addUser(Venue.user(1, .account(World.account(1))))),
        .transfer(
          InternalTransfer(
            from: World.account(0), to: World.account(1), asset: World.base, amount: 1, id: "t")),
        .requestWithdrawal(
          RequestWithdrawal(
            account: World.account(0), asset: World.base, amount: 5, fee: 1, network: "N",
            address: "a", id: "w")),
      ]
    func text(_ command: Command) -> String {
      CommandFields(command, assets: [], symbols: []).appended(to: "")
    }
    for command in commands {
      var writer = ByteWriter()
      CommandCodec.encode(inner: command, into: &writer)
      // The first four bytes are the kind and layout, which the action names.
      for at in 4..<writer.count {
        var bytes = writer.bytes
        bytes[at] ^= 1
        var reader = ByteReader(bytes)
        guard let other = try? CommandCodec.inner(&reader), reader.left == 0,
          Self.redacted(other) != Self.redacted(command)
        else { continue }
        #expect(text(other) != text(command), "\(other)")
      }
    }
  }

  private static func redacted(_ command: Command) -> Command {
    func redacted(_ add: AddUser) -> AddUser {
      // Operators have no verification level, and unknown roles are rejected.
      Venue.user(
        1, add.owner, add.roles.intersection(.all), add.state,
        level: add.roles.isEmpty ? add.level : 0)
    }
    switch command {
    case .users(.addUser(let add)): return .users(.addUser(redacted(add)))
    case .users(.addService(let add)):
      let plain = AddService(
        user: redacted(add.user), token: .none, addresses: add.addresses, device: [])
      return .users(.addService(plain))
    case .createKey(var create):
      create.permissions.formIntersection([.trade, .withdraw, .transfer])
      return .createKey(create)
    case .createAccount(var create):
      create.permissions.formIntersection([.trade, .withdraw, .transfer])
      return .createAccount(create)
    case .users(.setUser(var set)):
      if case .roles(let roles) = set.change { set.change = .roles(roles.intersection(.all)) }
      return .users(.setUser(set))
    default: return command
    }
  }
}
