// ApprovalVenue: an exchange with operators, customers, a connector and open withdrawals, for tests of approvals.
//
// Not here: the tests (ApprovalTests, LoneOperatorTests).

import Engine
import Schema
import Testing
import Wire

final class ApprovalVenue {
  static let admin = PersonID(1)
  static let treasurer = PersonID(2)
  static let support = PersonID(3)
  /// Owns the first account. The second has no owner.
  static let customer = PersonID(4)
  /// Was invited to the third account.
  static let invited = PersonID(5)
  static let connector = PersonID(6)
  /// An operator whose roles the test chooses.
  static let insider = PersonID(7)
  /// The ids of the open withdrawals. `large` needs two approvals.
  static let withdrawals = ["requested", "approved", "sending", "sent", "large"]

  var world = World()

  /// If `others` is above 0, the policy also requires personal operator logins.
  init(version: UInt32 = Behaviour.newest, others: UInt8 = 1, insider: Roles = .staff) throws {
    world.begin(
      World.setUp().map { command in
        guard case .createAccount(var create) = command else { return command }
        create.permissions = [.trade, .withdraw, .transfer]
        return .createAccount(create)
      })
    accept(.setBehaviour(SetBehaviour(version: version)))
    var policy = PeoplePolicy.standard
    policy.newAddressHours = 0
    accept(.people(.setPolicy(policy)))
    let users: [(AddPerson.Owner, Roles, PersonState)] = [
      (.none, .admin, .active), (.none, [.risk, .treasury], .active), (.none, .support, .active),
      (.account(World.account(0)), [], .active), (.account(World.account(2)), [], .invited),
      (.none, .custody, .active), (.none, insider, .active),
    ]
    for (index, user) in users.enumerated() {
      accept(.people(.addPerson(Self.user(UInt128(1_000 + index), user.0, user.1, user.2))))
    }
    for id in [Self.admin, Self.treasurer, Self.support, Self.insider] { _ = try login(id) }
    try addFunding()
    (policy.approvalsRequired, policy.requiresPeople) = (others, others > 0)
    accept(.people(.setPolicy(policy)))
    world.collect()
  }

  private func addFunding() throws {
    let network = FundingTests.network.name
    accept(.money(.setNetwork(FundingTests.network)))
    accept(.money(.setAllowances([Allowance(asset: World.base, level: 0, amount: 5_000)])))
    accept(.money(.addAddresses(AddAddresses(network: network, addresses: ["stock1", "stock2"]))))
    accept(.money(.takeAddress(World.account(0), network: network)))
    for id in Self.withdrawals.dropLast() {
      let request = RequestWithdrawal(
        account: World.account(1), asset: World.base, amount: 50, fee: 1, network: network,
        address: "home", id: id)
      accept(.requestWithdrawal(request))
      if id != "requested" { accept(Self.move(id, .approved)) }
    }
    accept(Self.move("sent", .sent))
    let large = FundingTests.pay(World.account(0), 2_000, "large")
    for (command, sender) in [
      (MoneyCommand.claim(id: "sending"), Self.connector),
      (.addPayee(FundingTests.payee(World.account(0), "home")), Self.customer),
      (.withdraw(large), Self.customer),
    ] {
      let reply = try send(.money(command), as: sender)
      #expect(reply.rejection == nil, "\(command)")
    }
  }

  private func accept(_ command: Command) {
    let reply = world.run(command)
    #expect(reply.rejection == nil, "\(command)")
  }

  // MARK: Commands

  static func user(
    _ name: UInt128, _ owner: AddPerson.Owner, _ roles: Roles = [], _ state: PersonState = .invited,
    level: UInt8 = 0
  ) -> AddPerson {
    let hasLogin = state != .invited && roles.isDisjoint(with: .services)
    return AddPerson(
      owner: owner, state: state, roles: roles, level: level, name: ShortHash(bits: name),
      secrets: hasLogin ? UserTests.secrets : PersonSecrets(key: [4]), profile: [5])
  }

  static func service(_ name: UInt128) -> Command {
    let add = AddService(
      person: user(name, .none, .custody, .active), token: ShortHash(bits: 7),
      addresses: [AddressRange("192.0.2.0/24")].compactMap { $0 }, device: [1])
    return .people(.addService(add))
  }

  static func set(_ person: PersonID, _ change: SetPerson.Change) -> Command {
    .people(.setPerson(SetPerson(person: person, change: change)))
  }

  static func move(_ id: String, _ state: WithdrawalState) -> Command {
    .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state))
  }

  // MARK: Acting

  func person(_ id: PersonID) throws -> Person {
    world.collect()
    let key = EngineRows.personKey(id)
    return try EngineRows.decodePerson(key: key, value: world.rows.row(key) ?? [])
  }

  private func proof(of person: Person) -> Proof {
    world.stamp += 30_000_000
    return person.hasFactor
      ? UserTests.code(world.stamp, version: person.version)
      : Proof(version: person.version, factor: .password)
  }

  func login(_ id: PersonID) throws -> Reply {
    let person = try person(id)
    let isService = !person.roles.isDisjoint(with: .services)
    let open = OpenSession(
      person: id, proof: proof(of: person),
      scope: isService ? .service : person.isOperator ? .operator : .customer,
      token: ShortHash(bits: 7), device: [], subject: .none)
    return world.run(.people(.openSession(open)), key: .edge)
  }

  /// Logs in and sends the command. Returns the rejection of the login if that fails.
  @discardableResult
  func send(_ command: Command, as id: PersonID, withCode: Bool = true) throws -> Reply {
    let login = try login(id)
    guard case .key(let session) = login else { return login }
    guard withCode else { return world.run(command, key: session) }
    let proven = ProvenCommand(proof: proof(of: try person(id)), command: command)
    return world.run(.proven(proven), key: session)
  }

  /// Chooses a password and a second factor, as the holder of a link does.
  func useLink(of id: PersonID) throws -> Reply {
    let set = SetCredentials(
      person: id, version: try person(id).version, change: .password(UserTests.secrets))
    return world.run(.people(.setCredentials(set)), key: .edge)
  }

  /// The audit records of the last command.
  var records: [AuditRecord] {
    world.lastEvents.compactMap {
      if case .people(.recorded(let record)) = $0 { record } else { nil }
    }
  }
}
