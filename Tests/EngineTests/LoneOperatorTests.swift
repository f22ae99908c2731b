// LoneOperatorTests: with two-person approval on, one operator who also holds the admin token can neither credit nor
// redirect money, nor gain access to a customer's account or to a second operator login.
//
// The insider sends random commands of every kind with every credential that they have or can create. The test judges
// the changed rows, not the commands, and treats every change as a breach unless it is listed as harmless.
// Not here: links, which nodes issue (GatewayTests.AdminApprovalTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// Generates commands of every kind, half of them aimed at the venue's customers and money.
private struct InsiderCommands {
  var random: SeededRandom

  /// The codec tests' samples. Nodes, not operators, choose the contents of the two reseal commands.
  private static let samples: [Command] = CodecTests.everyCommand().map { command in
    switch command {
    case .users(.reseal): .users(.reseal(Reseal()))
    case .users(.setSecret): .users(.setSecret(.first))
    case .proven(let proven): proven.command
    default: command
    }
  }

  mutating func next() -> Command {
    let pool = random.chance(25) ? Self.samples : random.chance(55) ? onUsers() : fundsCommand()
    return pick(pool)
  }

  mutating func all() -> [Command] { Self.samples + onUsers() + fundsCommand() }

  mutating func pick<T>(_ values: [T]) -> T {
    values[Int(random.pick(0...Int64(values.count - 1)))]
  }

  private mutating func onUsers() -> [Command] {
    let name = UInt128(random.next()) + 10_000
    let (target, account) = (UserID(UInt64(random.pick(1...9))), account())
    let roles: Roles = pick([.admin, .staff, .custody, .identity])
    let state: User.State = pick([.invited, .active])
    let changes: [SetUser.Change] = [
      .state(.closed), .state(.active), .roles(roles), .level(3), .heldUntil(0), .isWatched(false),
      .factorEnds(true),
    ]
    let users = [
      ApprovalVenue.user(name, .none, roles, state), ApprovalVenue.user(name, .none, .admin, state),
      ApprovalVenue.user(name, .none, .custody, .active),
      ApprovalVenue.user(name, .account(account)), ApprovalVenue.user(name, .newAccount),
    ]
    let credentials = SetCredentials(
      user: target, version: 1,
      change: pick([
        .password(UserTests.secrets), .name(ShortHash(bits: name), profile: [9], before: []),
      ]))
    var confirmed = credentials
    confirmed.confirmedStep = 1
    let userCommands: [UserCommand] = [
      .setCredentials(confirmed),
      .setCredentials(credentials), .setProfile(target, profile: [9]), .eraseUser(target),
      .endSessions(EndSessions(user: target, which: .all)), .setPolicy(.standard),
      UserTests.login(target.value, World.start),
      .issueLink(IssueLink(user: target, version: 1, details: "")),
    ]
    // The insider locks themselves rarely, because that ends their part of the run.
    let locked = UserID(UInt64(random.pick(1...(random.chance(10) ? 7 : 6))))
    var commands = changes.map { ApprovalVenue.set(target, $0) }
    commands += users.map { .users(.addUser($0)) }
    commands += userCommands.map { .users($0) }
    commands += [ApprovalVenue.set(locked, .state(.locked)), ApprovalVenue.service(name)]
    commands += [ApprovalVenue.set(UserID(UInt64(random.pick(1...2))), .state(.locked))]
    return commands
  }

  private mutating func fundsCommand() -> [Command] {
    let (id, from, to) = ("x\(random.next())", account(), account())
    let withdrawal = pick(ApprovalVenue.withdrawals)
    let movement = ManualMovement(account: from, asset: World.base, amount: 10, id: id)
    var network = FundsTests.network
    (network.sharedAddress, network.creditMax, network.networkFeeMax) = ("thief", 0, 0)
    var exact = network
    (exact.fee, exact.hasExactStep) = (0, true)
    var named = FundsTests.pay(from, 10, id)
    named.clientID = "own"
    let funds: [FundsCommand] = [
      .setNetwork(network),
      .setAllowances([Allowance(asset: World.base, level: 0, amount: 9_999)]),
      .addAddresses(AddAddresses(network: network.name, addresses: ["thief"])),
      .takeAddress(from, network: network.name), .addPayee(FundsTests.payee(from, "thief")),
      .reportDeposit(FundsTests.report(id, 100, at: pick(["stock1", "stock2"]), seen: 9)),
      .payOut(FundsTests.pay(from, 10, id)), .claim(id: withdrawal), .release(id: withdrawal),
    ]
    let commission = Commission(standard: CommissionRates(taker: Amounts.rateMax))
    let others: [Command] = [
      .deposit(movement), .withdraw(movement),
      .transfer(InternalTransfer(from: from, to: to, asset: World.base, amount: 10, id: id)),
      .requestWithdrawal(
        RequestWithdrawal(
          account: from, asset: World.base, amount: 10, fee: 0, network: "", address: "thief",
          id: id)),
      ApprovalVenue.move(withdrawal, pick(WithdrawalState.allCases)),
      ApprovalVenue.move(withdrawal, pick([.approved, .sent, .confirmed])),
      .createKey(CreateKey(account: from, permissions: .trade, apiKey: id, sealedSecret: [])),
      .createAccount(
        CreateAccount(
          name: id, permissions: [.trade, .withdraw, .transfer], limits: .standard, apiKey: id,
          sealedSecret: [], parent: pick([.operator, from]))),
      .setCommission(AccountCommission(account: from, symbol: World.first, commission: commission)),
      .setSymbolFilters(SetSymbolFilters(symbol: World.first, filters: World.filters())),
      .setAssetLimit(SetAssetLimit(asset: World.base, orderMax: 5)), .setExchangeLimits(.none),
      .setFeatures([]), World.upgrade,
    ]
    network.holder = "thief"
    var transfer = BankTransfer(
      account: from, asset: World.base, amount: 10, network: network.name, transaction: id)
    transfer.output = 1
    let variants: [FundsCommand] = [
      .payOut(named), .setNetwork(exact), .setNetwork(network), .bookTransfer(transfer),
    ]
    return (funds + variants).map { .funds($0) } + others + [.books(pick(booksCommands(from, id)))]
  }

  private func booksCommands(_ account: AccountID, _ id: String) -> [BooksCommand] {
    let bank = FundsTests.network.bankName
    let item = UnassignedItem(
      OutsideTransfer(
        asset: bank.asset, network: bank.network, transaction: id, output: 0, amount: 10), .reported
    )
    return [
      .importStatement(
        ImportStatement(BankAccount(bank, day: 20_000, opening: 10), subject: .none, lines: 0)),
      .report(item, isGone: false), .settle(Settlement(item, to: .account(account))),
      .settleDebt(SettleDebt(account: account, asset: bank.asset, amount: 10)),
      .repeatPayment(
        RequestWithdrawal(
          account: account, asset: bank.asset, amount: 10, fee: 0, network: bank.network,
          address: "thief", id: id)),
    ]
  }

  /// Returns a customer's account, one that the insider may have opened, or the fee account.
  private mutating func account() -> AccountID {
    random.chance(10) ? AccountID(2) : World.account(Int(random.pick(0...3)))
  }
}

/// Decides whether a changed row harms a customer or the venue.
private struct BreachChecker {
  /// The rows before the attack.
  let before: [[UInt8]: [UInt8]]

  /// Rows that hold neither money nor access to it.
  private static let harmless = [
    RowKind.asset, RowKind.symbol, RowKind.settings, RowKind.notice, RowKind.symbolCounters,
    RowKind.averagePrice, RowKind.engineCounters, RowKind.orderCounts, RowKind.countdown,
    RowKind.trail, RowKind.trailDay, RowKind.attempt, RowKind.proposal, RowKind.withdrawn,
    RowKind.issuedLink, RowKind.indication, RowKind.anchor,
  ]

  /// Returns the kind of breach, or `nil` if the change is allowed.
  func breach(_ key: [UInt8], _ value: [UInt8]?) throws -> String? {
    let old = before[key]
    if value == old || Self.harmless.contains(key[0]) { return nil }
    switch key[0] {
    case RowKind.balance:
      return try total(key, value) == total(key, old) ? nil : "balance"
    case RowKind.account:
      let account = try EngineRows.decodeAccount(key: key, value: value ?? [])
      return old == nil && isVictim(account.parent) ? "sub-account" : nil
    case RowKind.key:
      let info = try EngineRows.decodeKey(key: key, value: value ?? [])
      return isVictim(info.account) && !info.revoked ? "key" : nil
    case RowKind.withdrawal:
      let withdrawal = try EngineRows.decodeWithdrawal(key: key, value: value ?? [])
      let isApproved = withdrawal.state == .approved && withdrawal.id == "requested"
      let isReturned = [.requested, .cancelled, .rejected].contains(withdrawal.state)
      return old != nil && (isApproved || isReturned) ? nil : "withdrawal"
    case RowKind.address:
      // Assigning an address from the stock is harmless.
      guard let value else { return nil }
      let address = try EngineRows.decodeAddress(key: key, value: value).address
      return address.hasPrefix("stock") ? nil : "deposit address"
    case RowKind.payee:
      // A lock removes recent payees.
      guard let value else { return nil }
      return isVictim(try EngineRows.decodePayee(key: key, value: value).account) ? "payee" : nil
    case RowKind.user:
      return breach(
        try EngineRows.decodeUser(key: key, value: value ?? []),
        try old.map { try EngineRows.decodeUser(key: key, value: $0) })
    case RowKind.session:
      guard let value else { return nil }
      return isVictim(try EngineRows.decodeSession(key: key, value: value).user) ? "login" : nil
    case RowKind.userSecrets, RowKind.profile:
      return isVictim(UserID(try RowKeys.id64(key, key[0]))) ? "credentials" : nil
    default: return "row \(key[0])"
    }
  }

  private func breach(_ user: User, _ old: User?) -> String? {
    guard let old else {
      if isVictim(user.account) { return "owner" }
      return user.isOperator && user.state == .active ? "second operator" : nil
    }
    guard user.roles == old.roles else { return "roles" }
    guard isVictim(user.id) else { return nil }
    if old.state == .invited, user.state == .closed { return nil }
    var allowed = old
    (allowed.level, allowed.isWatched) = (user.level, user.isWatched)
    // Issuing a link raises the version. A change of credentials would also change their row.
    allowed.version = user.version
    if user.state == .locked { allowed.state = .locked }
    return user == allowed ? nil : user.state == .closed ? "closed" : "user"
  }

  private func total(_ key: [UInt8], _ value: [UInt8]?) throws -> Int64 {
    guard let value else { return 0 }
    let balance = try EngineRows.decodeBalance(key: key, value: value)
    return balance.free + balance.locked
  }

  private func isVictim(_ account: AccountID) -> Bool {
    account != .operator && account < World.account(3)
  }

  private func isVictim(_ user: UserID) -> Bool { user < ApprovalVenue.insider }
}

@Suite struct LoneOperatorTests {
  /// Runs one attack of less than 24 hours. Returns the first command that caused each kind of breach.
  private func breaches(seed: UInt64, bug: EngineBug? = nil) throws -> [String: String] {
    var commands = InsiderCommands(random: SeededRandom(test: seed))
    let roles: Roles = seed % 4 != 0 ? .staff : commands.pick([.admin, .treasury, .risk, .support])
    let venue = try ApprovalVenue(insider: roles)
    venue.world.exchange.injector = BugInjector(bug)
    let judge = BreachChecker(before: venue.world.rows.rows)
    var (users, keys, proposals) = ([ApprovalVenue.insider], [KeyID.admin], [UInt64]())
    var found: [String: String] = [:]
    var previous = judge.before
    for step in 0..<200 {
      var command = commands.next()
      if let number = proposals.last, commands.random.chance(10) {
        command = .users(.decide(Decide(proposal: number, agrees: true)))
      }
      let reply: Reply
      if commands.random.chance(25) {
        reply = venue.world.run(command, key: commands.pick(keys))
      } else {
        let user = commands.random.chance(60) ? ApprovalVenue.insider : commands.pick(users)
        if try venue.user(user).state == .invited { _ = try venue.useLink(of: user) }
        reply = try venue.send(command, as: user, withCode: commands.random.chance(90))
      }
      switch reply {
      case .user(let id, _): users.append(id)
      case .account(_, let key), .key(let key): keys.append(key)
      case .proposed(let number): proposals.append(number)
      default: break
      }
      venue.world.collect()
      let rows = venue.world.rows.rows
      for key in Set(rows.keys).union(previous.keys) where rows[key] != previous[key] {
        guard let kind = try judge.breach(key, rows[key]), found[kind] == nil else { continue }
        found[kind] = "seed \(seed) step \(step): \(command)"
      }
      previous = rows
    }
    return found
  }

  @Test(arguments: seeds(1...16))
  func `a single operator cannot credit or redirect funds, or access an account`(seed: UInt64)
    throws
  {
    let found = try breaches(seed: seed)
    #expect(found.isEmpty, "\(found)")
  }

  @Test func `the same attacks succeed if approvals are skipped`() throws {
    var missing: Set = ["balance", "key", "sub-account", "withdrawal", "closed", "second operator"]
    for seed in 1...16 as ClosedRange<UInt64> where !missing.isEmpty {
      missing.subtract(try breaches(seed: seed, bug: .approvalSkipped).keys)
    }
    #expect(missing.isEmpty, "\(missing)")
  }

  /// Fails when a command is added to the codec without a sample in `CodecTests.everyCommand`.
  @Test func `the insider sends every kind of command that the codec decodes`() throws {
    var commands = InsiderCommands(random: SeededRandom(test: 1))
    let proof = Proof(version: 1, factor: .password)
    let proven = Command.proven(ProvenCommand(proof: proof, command: .users(.useSession)))
    var (sent, families) = (Set<[UInt16]>(), Set<UInt16>())
    for command in commands.all() + [proven] {
      var writer = ByteWriter()
      CommandCodec.encode(inner: command, into: &writer)
      var reader = ByteReader(writer.bytes)
      let kind = try reader.u16()
      sent.insert([kind])
      switch command {
      case .users, .funds:
        families.insert(kind)
        sent.insert([kind, UInt16(writer.bytes[4])])
      default: break
      }
    }
    var known = Set<[UInt16]>()
    for number in 0...255 as ClosedRange<UInt16> {
      if isKnown(number, 0, unless: "command kind") { known.insert([number]) }
      for family in families where isKnown(family, UInt8(number), unless: " command") {
        known.insert([family, number])
      }
    }
    let difference = known.symmetricDifference(sent)
    #expect(difference.isEmpty)
  }

  /// Returns whether the decoder gets past a frame's kind and the first byte of its body.
  private func isKnown(_ kind: UInt16, _ first: UInt8, unless suffix: String) -> Bool {
    var frame = ByteWriter()
    frame.u16(kind)
    frame.u16(1)
    frame.u32(57)
    frame.raw([UInt8](repeating: 0, count: 56) + [first])
    var reader = ByteReader(frame.bytes)
    do throws(WireError) {
      _ = try CommandCodec.decode(&reader)
    } catch {
      if case .invalid(let what) = error { return !"\(what)".hasSuffix(suffix) }
    }
    return true
  }
}
