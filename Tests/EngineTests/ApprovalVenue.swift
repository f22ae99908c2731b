// ApprovalVenue: an exchange with operators, customers, a connector and open withdrawals, for tests of approvals.
//
// Not here: the tests (ApprovalTests, LoneOperatorTests).

import Engine
import Schema
import Testing
import Wire

@testable import EngineSupport

final class ApprovalVenue {
  static let admin = UserID(1)
  static let treasurer = UserID(2)
  static let support = UserID(3)
  /// Owns the first account. The second has no owner.
  static let customer = UserID(4)
  /// Was invited to the third account.
  static let invited = UserID(5)
  static let connector = UserID(6)
  /// An operator whose roles the test chooses.
  static let insider = UserID(7)
  /// The ids of the open withdrawals. `large` needs two approvals.
  static let withdrawals = ["requested", "approved", "sending", "sent", "large"]

  var world: World

  /// If `others` is above 0, the policy also requires personal operator logins.
  init(version: UInt32 = Behaviour.newest, others: UInt8 = 1, insider: Roles = .staff) throws {
    world = World(version: version)
    world.begin(
      World.setUp().map { command in
        guard case .createAccount(var create) = command else { return command }
        create.permissions = [.trade, .withdraw, .transfer]
        return .createAccount(create)
      })
    var policy = UserPolicy.standard
    policy.newAddressHours = 0
    accept(.users(.setPolicy(policy)))
    let users: [(AddUser.Owner, Roles, User.State)] = [
      (.none, .admin, .active), (.none, [.risk, .treasury], .active), (.none, .support, .active),
      (.account(World.account(0)), [], .active), (.account(World.account(2)), [], .invited),
      (.none, .custody, .active), (.none, insider, .active),
    ]
    for (index, user) in users.enumerated() {
      accept(.users(.addUser(Self.user(UInt128(1_000 + index), user.0, user.1, user.2))))
    }
    for id in [Self.admin, Self.treasurer, Self.support, Self.insider] { _ = try login(id) }
    try addFunds()
    (policy.approvalsRequired, policy.requiresUsers) = (others, others > 0)
    accept(.users(.setPolicy(policy)))
    world.collect()
  }

  private func addFunds() throws {
    let network = FundsTests.network.name
    accept(.funds(.setNetwork(FundsTests.network)))
    accept(.funds(.setAllowances([Allowance(asset: World.base, level: 0, amount: 5_000)])))
    accept(.funds(.addAddresses(AddAddresses(network: network, addresses: ["stock1", "stock2"]))))
    accept(.funds(.takeAddress(World.account(0), network: network)))
    for id in Self.withdrawals.dropLast() {
      let request = RequestWithdrawal(
        account: World.account(1), asset: World.base, amount: 50, fee: 1, network: network,
        address: "home", id: id)
      accept(.requestWithdrawal(request))
      if id != "requested" { accept(Self.move(id, .approved)) }
    }
    accept(Self.move("sent", .sent))
    let large = FundsTests.pay(World.account(0), 2_000, "large")
    for (command, sender) in [
      (FundsCommand.claim(id: "sending"), Self.connector),
      (.addPayee(FundsTests.payee(World.account(0), "home")), Self.customer),
      (.payOut(large), Self.customer),
    ] {
      let reply = try send(.funds(command), as: sender)
      #expect(reply.rejection == nil, "\(command)")
    }
  }

  private func accept(_ command: Command) {
    let reply = world.run(command)
    #expect(reply.rejection == nil, "\(command)")
  }

  // MARK: Commands

  static func user(
    _ name: UInt128, _ owner: AddUser.Owner, _ roles: Roles = [], _ state: User.State = .invited,
    level: UInt8 = 0
  ) -> AddUser {
    let hasLogin = state != .invited && roles.isDisjoint(with: .services)
    return AddUser(
      owner: owner, state: state, roles: roles, level: level, name: ShortHash(bits: name),
      secrets: hasLogin ? UserTests.secrets : UserSecrets(key: [4]), profile: [5])
  }

  static func service(_ name: UInt128) -> Command {
    let add = AddService(
      user: user(name, .none, .custody, .active), token: ShortHash(bits: 7),
      addresses: [AddressRange("192.0.2.0/24")].compactMap { $0 }, device: [1])
    return .users(.addService(add))
  }

  static func set(_ user: UserID, _ change: SetUser.Change) -> Command {
    .users(.setUser(SetUser(user: user, change: change)))
  }

  static func move(_ id: String, _ state: WithdrawalState) -> Command {
    .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state))
  }

  // MARK: Acting

  func user(_ id: UserID) throws -> User {
    world.collect()
    let key = EngineRows.userKey(id)
    return try EngineRows.decodeUser(key: key, value: world.rows.row(key) ?? [])
  }

  private func proof(of user: User) -> Proof {
    world.stamp += 30_000_000
    return user.hasFactor
      ? UserTests.code(world.stamp, version: user.version)
      : Proof(version: user.version, factor: .password)
  }

  func login(_ id: UserID) throws -> Reply {
    let user = try user(id)
    let isService = !user.roles.isDisjoint(with: .services)
    let open = OpenSession(
      user: id, proof: proof(of: user),
      scope: isService ? .service : user.isOperator ? .operator : .customer,
      token: ShortHash(bits: 7), device: [], subject: .none)
    return world.run(.users(.openSession(open)), key: .edge)
  }

  /// Logs in and sends the command. Returns the rejection of the login if that fails.
  @discardableResult
  func send(_ command: Command, as id: UserID, withCode: Bool = true) throws -> Reply {
    let login = try login(id)
    guard case .key(let session) = login else { return login }
    guard withCode else { return world.run(command, key: session) }
    let proven = ProvenCommand(proof: proof(of: try user(id)), command: command)
    return world.run(.proven(proven), key: session)
  }

  /// Chooses a password and a second factor, as the holder of a link does.
  func useLink(of id: UserID) throws -> Reply {
    let set = SetCredentials(
      user: id, version: try user(id).version, change: .password(UserTests.secrets))
    return world.run(.users(.setCredentials(set)), key: .edge)
  }

  /// The audit records of the last command.
  var records: [AuditRecord] {
    world.lastEvents.compactMap {
      if case .users(.recorded(let record)) = $0 { record } else { nil }
    }
  }
}
