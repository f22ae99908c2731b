// CustodyOracleTests: compares random deposit reviews, returns and network fees with a simple model.
//
// Not here: customers' withdrawals and reversals (FundsOracleTests), the HTTP routes (AdminCustodyTests).

import Engine
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

/// The rules of docs/operating/funds.md for one account's deposits on one network.
private struct NaiveCustody {
  struct Entry {
    var confirmations: UInt32
    var state = DepositState.pending
    var review = Review.State.unreviewed
    /// The state of the open return.
    var payment: WithdrawalState?
  }

  static let needed: UInt32 = 3
  static let creditMax: Int64 = 400
  static let networkFeeMax: Int64 = 17

  var discarded: Set<Int> = []
  var isScreened = false
  var entries: [Int: Entry] = [:]
  var bookedByHand: Set<Int> = []
  var automatic: [(hour: Int64, amount: Int64)] = []
  var balance: Int64 = 0
  var fees: [Int: Int64] = [:]
  var limitedFees: [(hour: Int64, amount: Int64)] = []
  var funds: Int64 = 0
  /// The status of each deposit's reversal.
  var reversals: [Int: DepositReversal.Status] = [:]

  static func amount(_ number: Int) -> Int64 { 10 + Int64(number) * 37 % 300 }

  /// The fee account's balance if it is positive, and the arrears otherwise.
  var feeBalance: Int64 { funds - fees.values.reduce(0, +) }

  private mutating func advance(_ number: Int, _ stamp: Int64) {
    guard var entry = entries[number], ![.held, .returning].contains(entry.review) else { return }
    defer { entries[number] = entry }
    let (amount, hour) = (Self.amount(number), stamp / NaiveFunds.hour)
    if entry.review != .released, bookedByHand.contains(number) || discarded.contains(number) {
      entry.review = .held
      return
    }
    guard entry.confirmations >= Self.needed, entry.review != .screening else { return }
    if entry.review == .unreviewed, isScreened {
      entry.review = .screening
      return
    }
    if entry.review != .released {
      let recent = automatic.filter { $0.hour > hour - 24 }.map(\.amount).reduce(0, +)
      let mayReplace = entries.values.contains {
        $0.state == .pending && $0.confirmations < Self.needed
          && [.held, .returning].contains($0.review)
      }
      guard recent + amount <= Self.creditMax, !mayReplace else {
        entry.review = .held
        return
      }
      automatic.append((hour, amount))
    }
    entry.state = .credited
    balance += amount
  }

  mutating func report(_ number: Int, _ confirmations: UInt32, isGone: Bool, _ stamp: Int64) {
    var entry = entries[number] ?? Entry(confirmations: 0)
    let isTracked = entries[number] != nil && reversals[number] != nil
    let isPaid = entry.state == .returned || entry.payment == .sent
    if isTracked || (isPaid && isGone) || (entry.state == .returned && confirmations < Self.needed)
    {
      reversals[number] = isGone ? .gone : confirmations < Self.needed ? .unconfirmed : .confirmed
    }
    guard entry.state == .pending else { return }
    entry.confirmations = isGone ? 0 : confirmations
    if entry.payment == .approved, entry.confirmations < Self.needed {
      (entry.payment, entry.review) = (nil, .held)
    }
    entries[number] = isGone && ![.held, .returning].contains(entry.review) ? nil : entry
    advance(number, stamp)
  }

  /// Returns whether the decision is accepted.
  mutating func decide(_ action: ReviewDeposit.Action, _ number: Int, _ stamp: Int64) -> Bool {
    guard var entry = entries[number], entry.state == .pending else { return false }
    switch (action, entry.review) {
    case (.hold, let review) where review != .returning: entry.review = .held
    case (.release, .held), (.release, .released): entry.review = .released
    case (.merge, .held): (entry.state, entry.review) = (.credited, .released)
    case (.discard, .held):
      let mayBeReplaced = entries.values.contains {
        $0.state == .pending && [.unreviewed, .screening, .passed].contains($0.review)
      }
      if entry.confirmations < Self.needed, mayBeReplaced { return false }
      discarded.insert(number)
      return entries.removeValue(forKey: number) != nil
    case (.return, .held) where entry.confirmations >= Self.needed:
      (entry.review, entry.payment) = (.returning, .approved)
    case (.return, .returning): return true
    default: return false
    }
    entries[number] = entry
    if action == .release { advance(number, stamp) }
    return true
  }

  mutating func screen(_ number: Int, passes: Bool, _ stamp: Int64) -> Bool {
    guard entries[number]?.review == .screening else { return false }
    entries[number]?.review = passes ? .passed : .held
    advance(number, stamp)
    return true
  }

  mutating func book(_ number: Int) -> Bool {
    guard !bookedByHand.contains(number) else { return true }
    guard entries[number] == nil else { return false }
    bookedByHand.insert(number)
    balance += Self.amount(number)
    return true
  }

  mutating func bookFee(_ number: Int, _ amount: Int64, isConnector: Bool, _ stamp: Int64) -> Bool {
    if let known = fees[number] { return known == amount }
    if isConnector {
      let hour = stamp / NaiveFunds.hour
      let recent = limitedFees.filter { $0.hour > hour - 24 }.map(\.amount).reduce(0, +)
      guard recent + amount <= Self.networkFeeMax else { return false }
      limitedFees.append((hour, amount))
    }
    fees[number] = amount
    return true
  }

  mutating func pay(_ number: Int, _ state: WithdrawalState) {
    entries[number]?.payment = state.isOpen ? state : nil
    if state == .confirmed { entries[number]?.state = .returned }
    if state == .failed { entries[number]?.review = .held }
  }
}

@Suite struct CustodyOracleTests {
  private static let account = World.account(0)
  private static let name = FundsTests.network.name

  /// One of each command, with maximum-size fields where size matters.
  static let everyCommand: [FundsCommand] = {
    let long = String(repeating: "a", count: CommandCodec.Limit.address)
    let chain = String(repeating: "N", count: CommandCodec.Limit.network)
    let pattern = String(repeating: "x", count: Network.patternMax)
    var network = FundsTests.network
    (network.addressPattern, network.tagPattern, network.addressFormat) = (
      pattern, pattern, pattern
    )
    network.sharedAddress = long
    let stock = [String](repeating: long, count: AddAddresses.countMax)
    let chains = [String](repeating: chain, count: ConnectorBinding.networksMax)
    let commands: [CustodyCommand] = [
      .reportPayment(
        ReportPayment(id: "approved", isConfirmed: false, transaction: long, replaces: long)),
      .bookFee(NetworkFee(network: name, transaction: long, asset: World.base, amount: 1)),
      .takeFeeAddress(network: name),
      .reportWallet(WalletHolding(asset: World.base, network: name, wallet: "hot", amount: 1)),
      .removeWallet(asset: World.base, network: name, wallet: "hot"),
      .retireAddresses(AddAddresses(network: chain, addresses: stock)),
      .bind(ConnectorBinding(user: UserID(1), networks: chains)),
      .reviewDeposit(ReviewDeposit(id: "d", action: .return, note: long, address: long, tag: long)),
      .screen(ScreeningItem(.withdrawal, id: "requested"), passes: true, reason: long),
      .reportFinding(
        ConnectorFinding(
          network: chain, id: long, text: String(repeating: "a", count: ConnectorFinding.textMax),
          isDismissible: true)),
      .removeFinding(network: chain, id: long),
      .dismissFinding(network: chain, id: long, note: long),
      .confirmRestore(ConfirmRestore(epoch: 0, step: .network, network: chain, note: long)),
      .holdLease(HoldLease(network: chain, holder: long, process: .max, seconds: .max)),
    ]
    return [.setNetwork(network)] + commands.map { .custody($0) }
  }()

  private static func network(isScreened: Bool) -> Command {
    var network = FundsTests.network
    (network.creditMax, network.isScreened) = (NaiveCustody.creditMax, isScreened)
    network.networkFeeMax = NaiveCustody.networkFeeMax
    return .funds(.setNetwork(network))
  }

  private static func report(_ number: Int, _ confirmations: UInt32 = 0) -> ReportDeposit {
    FundsTests.report("ab\(number)", NaiveCustody.amount(number), at: "a1", seen: confirmations)
  }

  private func begin(_ world: inout World) {
    world.begin(World.setUp(accounts: 1))
    for command in [
      Self.network(isScreened: false),
      .funds(.addAddresses(AddAddresses(network: Self.name, addresses: ["a1", "a2"]))),
      .funds(.takeAddress(Self.account, network: Self.name)),
    ] as [Command] {
      #expect(world.run(command, key: .admin).rejection == nil, "\(command)")
    }
  }

  /// Applies a random step to the model. Returns its command, and whether the engine must accept it.
  private func step(
    _ naive: inout NaiveCustody, _ number: Int, _ random: inout SeededRandom, _ world: inout World
  ) throws -> (Command, Bool) {
    let (id, stamp) = (Self.report(number).id, world.stamp)
    let entry = naive.entries[number]
    switch random.pick(0...99) {
    case 0...29:
      // Reports that contradict a credit are left to FundsOracleTests.
      let isCredited = entry?.state == .credited
      var report = Self.report(number, isCredited ? 9 : UInt32(random.pick(1...5)))
      report.isGone = !isCredited && random.chance(15)
      naive.report(number, report.confirmations, isGone: report.isGone, stamp)
      return (.funds(.reportDeposit(report)), true)
    case 30...39:
      // Otherwise one dropped deposit would make the rest of the run hold everything.
      let open = naive.entries.filter { $0.value.state == .pending && $0.value.payment == nil }
      let other = open.filter { $0.value.review != .held }.keys.min()
      let (chosen, action): (Int, ReviewDeposit.Action) =
        other.map { ($0, .hold) } ?? (open.keys.min() ?? number, .discard)
      let review = ReviewDeposit(id: Self.report(chosen).id, action: action)
      return (.funds(.custody(.reviewDeposit(review))), naive.decide(action, chosen, stamp))
    case 40...59:
      let actions: [ReviewDeposit.Action] =
        [.hold, .hold, .return, .return] + ReviewDeposit.Action.allCases
      let action = actions[Int(random.pick(0...8))]
      let review = ReviewDeposit(id: id, action: action, address: action == .return ? "back" : "")
      return (.funds(.custody(.reviewDeposit(review))), naive.decide(action, number, stamp))
    case 60...84 where entry?.payment != nil:
      let next: WithdrawalState =
        random.chance(25) ? .failed : entry?.payment == .approved ? .sent : .confirmed
      naive.pay(number, next)
      let payment = try deposit(id, &world)?.review.reason ?? ""
      return (.moveWithdrawal(MoveWithdrawal(account: .operator, id: payment, state: next)), true)
    case 60...84:
      let passes = random.chance(70)
      let verdict = CustodyCommand.screen(
        ScreeningItem(.deposit, id: id), passes: passes, reason: "")
      return (.funds(.custody(verdict)), naive.screen(number, passes: passes, stamp))
    case 85...87:
      let amount = NaiveCustody.amount(number)
      let movement = ManualMovement(
        account: Self.account, asset: World.base, amount: amount, id: "AB\(number)")
      return (.deposit(movement), naive.book(number))
    case 88...89:
      naive.isScreened.toggle()
      return (Self.network(isScreened: naive.isScreened), true)
    case 90...96:
      let amount = random.pick(8...9)
      let fee = NetworkFee(
        network: Self.name, transaction: random.chance(50) ? "fe\(number)" : "0xFE\(number)",
        asset: World.base, amount: amount)
      let isAccepted = naive.bookFee(number, amount, isConnector: number % 4 != 0, stamp)
      return (.funds(.custody(.bookFee(fee))), isAccepted)
    default:
      naive.funds += 13
      return (
        .deposit(ManualMovement(account: .fees, asset: World.base, amount: 13, id: "\(stamp)")),
        true
      )
    }
  }

  private func deposit(_ id: String, _ world: inout World) throws -> Deposit? {
    world.collect()
    let key = EngineRows.depositKey(id)
    return try world.rows.row(key).map { try EngineRows.decodeDeposit(key: key, value: $0) }
  }

  private func reversal(_ number: Int, _ world: inout World) throws -> DepositReversal.Status? {
    world.collect()
    let key = EngineRows.reversalKey(Self.report(number).id)
    return try world.rows.row(key).map { try EngineRows.decodeReversal(key: key, value: $0).status }
  }

  private func free(_ account: AccountID, _ world: inout World) throws -> Int64 {
    world.collect()
    let key = EngineRows.balanceKey(account: account, asset: World.base)
    return try world.rows.row(key).map { try EngineRows.decodeBalance(key: key, value: $0).free }
      ?? 0
  }

  @Test(arguments: seeds(1...10))
  func `a deposit is credited or returned at most once, and fees are charged once`(seed: UInt64)
    throws
  {
    var (naive, random) = (NaiveCustody(), SeededRandom(test: seed))
    var world = World()
    begin(&world)
    world.run(.users(UserTests.add(ShortHash(bits: 1), .none, .custody)))
    let start = try free(Self.account, &world)
    for count in 0..<600 {
      world.stamp += random.pick(1...3_600) * 1_000_000
      let number = count / 15 + Int(random.pick(0...2))
      let feeSender = number % 4 == 0 ? .admin : FundsTests.login(&world, 1, .service)
      let (command, isAccepted) = try step(&naive, number, &random, &world)
      var key = KeyID.admin
      if case .funds(.custody(.bookFee)) = command { key = feeSender }
      let hash = world.collect()
      let reply = world.run(command, key: key)
      let place: Comment = "seed \(seed) step \(count): \(command) gave \(reply)"
      try #require((reply.rejection == nil) == isAccepted, place)
      if !isAccepted { #expect(world.collect() == hash, place) }
      let (found, wanted) = (try deposit(Self.report(number).id, &world), naive.entries[number])
      try #require(found?.state == wanted?.state && found?.review.state == wanted?.review, place)
      try #require(try reversal(number, &world) == naive.reversals[number], place)
      let balances = [try free(Self.account, &world) - start, try free(.fees, &world)]
      try #require(balances == [naive.balance, max(0, naive.feeBalance)], place)
      let arrears = world.rows.row(EngineRows.arrearsKey(World.base))
      #expect(arrears == (naive.feeBalance < 0 ? EngineRows.row(amount: -naive.feeBalance) : nil))
      let queued = world.rows.rows.keys.count { $0.starts(with: EngineRows.screeningPrefix) }
      #expect(queued == naive.entries.values.count { $0.review == .screening }, place)
      let broken = world.exchange.checkInvariants()
      #expect(broken == [], place)
      guard count % 20 == 19 else { continue }
      let before = world.collect()
      world.exchange = try Exchange(loading: world.rows)
      let after = world.exchange.stateHash
      #expect(after == before, place)
    }
    #expect(naive.entries.values.contains { $0.state == .credited })
  }

  @Test func `the replacement of a held deposit is held, also at a sub-account`() throws {
    var world = World()
    begin(&world)
    let sub = World.account(1)
    func decide(_ action: ReviewDeposit.Action) -> Command {
      .funds(.custody(.reviewDeposit(ReviewDeposit(id: Self.report(1).id, action: action))))
    }
    func replacement(seen: UInt32) -> ReportDeposit {
      FundsTests.report("cd", 50, at: "a2", seen: seen)
    }
    for command in [
      .createAccount(
        CreateAccount(
          name: "sub", permissions: .trade, limits: .standard, apiKey: "k", sealedSecret: [],
          parent: Self.account)),
      .funds(.takeAddress(sub, network: Self.name)), .funds(.reportDeposit(Self.report(1, 1))),
      decide(.hold), .funds(.reportDeposit(replacement(seen: 1))), Self.dropped,
    ] as [Command] {
      try #require(world.run(command, key: .admin).rejection == nil, "\(command)")
    }
    #expect(world.run(decide(.discard), key: .admin) == .rejected(.reviewRefused))
    world.run(.funds(.reportDeposit(replacement(seen: 9))), key: .admin)
    let found = try #require(try deposit(replacement(seen: 9).id, &world))
    #expect(found.account == sub && found.review == Review(.held, reason: "mayReplaceHeld"))
    #expect(world.run(decide(.discard), key: .admin).rejection == nil)
  }

  private static func move(_ id: String, _ state: WithdrawalState, _ note: String = "") -> Command {
    .moveWithdrawal(MoveWithdrawal(account: .operator, id: id, state: state, note: note))
  }

  private static var dropped: Command {
    var report = report(1)
    report.isGone = true
    return .funds(.reportDeposit(report))
  }

  /// Orders the return of deposit 1, and lets a connector claim it.
  private func claimReturn(_ world: inout World) throws -> (id: String, connector: KeyID) {
    begin(&world)
    world.run(.users(UserTests.add(ShortHash(bits: 1), .none, .custody)))
    let id = Self.report(1).id
    for command in [
      FundsCommand.reportDeposit(Self.report(1, 1)),
      .custody(.reviewDeposit(ReviewDeposit(id: id, action: .hold))),
      .reportDeposit(Self.report(1, 3)),
      .custody(.reviewDeposit(ReviewDeposit(id: id, action: .return, address: "back"))),
    ] {
      #expect(world.run(.funds(command), key: .admin).rejection == nil, "\(command)")
    }
    let payment = try deposit(id, &world)?.review.reason ?? ""
    let connector = FundsTests.login(&world, 1, .service)
    #expect(world.run(.funds(.claim(id: payment)), key: connector).rejection == nil)
    return (payment, connector)
  }

  @Test(arguments: [false, true], [WithdrawalState.failed, .cancelled, .confirmed])
  func `a return is not sent while its deposit is dropped`(isRepeat: Bool, end: WithdrawalState)
    throws
  {
    var world = World()
    let (id, connector) = try claimReturn(&world)
    if isRepeat { #expect(world.run(Self.move(id, .sent, "t1"), key: connector) == .done) }
    world.run(Self.dropped, key: connector)
    let payments = [
      ReportPayment(id: id, isConfirmed: false, transaction: "t1", output: 0),
      ReportPayment(id: id, isConfirmed: false, transaction: "t2", replaces: "t1"),
    ]
    let reports = payments.map { Command.funds(.custody(.reportPayment($0))) }
    for command in [Self.move(id, .sent, "t1")] + reports {
      #expect(world.run(command, key: connector) == .rejected(.reviewRefused), "\(command)")
    }
    let ending: [Command] =
      switch end {
      case .confirmed:
        [.funds(.reportDeposit(Self.report(1, 3))), reports[0], Self.move(id, .confirmed)]
      case .cancelled where !isRepeat: [.funds(.release(id: id, note: ""))]
      default: [Self.move(id, .failed)]
      }
    for command in ending { #expect(world.run(command, key: .admin).rejection == nil) }
    let found = try deposit(Self.report(1).id, &world)
    #expect(end == .confirmed ? found?.state == .returned : found?.review.state == .held)
    let status = try reversal(1, &world)
    #expect(status == (!isRepeat ? nil : end == .confirmed ? .confirmed : .gone))
  }

  @Test(arguments: [false, true])
  func `a deposit that is dropped after its return halts the network`(isConfirmed: Bool) throws {
    var world = World()
    let (id, connector) = try claimReturn(&world)
    world.run(Self.move(id, .sent, "t1"), key: connector)
    if isConfirmed { #expect(world.run(Self.move(id, .confirmed), key: connector) == .done) }
    let records = world.exchange.trailHead.number
    #expect(world.run(Self.dropped, key: connector).rejection == nil)
    #expect(try reversal(1, &world) == .gone)
    let (audited, key) = (
      world.exchange.trailHead.number, EngineRows.networkKey(World.base, Self.name)
    )
    #expect(audited >= records + 2)
    let row = try #require(world.rows.row(key))
    #expect(try !EngineRows.decodeNetwork(key: key, value: row).takesWithdrawals)
    let hash = world.collect()
    world.exchange = try Exchange(loading: world.rows)
    world.run(Self.dropped, key: .admin)
    #expect(world.collect() == hash)
  }

  @Test func `only an operator books network fees above the limit`() throws {
    var world = World()
    begin(&world)
    world.run(.users(UserTests.add(ShortHash(bits: 1), .none, .custody)))
    world.run(.users(UserTests.add(ShortHash(bits: 2), .none, .treasury)))
    func book(_ transaction: String, _ amount: Int64) -> Command {
      let fee = NetworkFee(
        network: Self.name, transaction: transaction, asset: World.base, amount: amount)
      return .funds(.custody(.bookFee(fee)))
    }
    var connector = FundsTests.login(&world, 1, .service)
    #expect(world.run(book("large", 900), key: connector) == .rejected(.allowanceExceeded))
    let treasurer = FundsTests.login(&world, 2, .operator)
    #expect(FundsTests.prove(&world, book("large", 900), treasurer).rejection == nil)
    #expect(world.run(book("large", 900), key: connector) == .funds(free: 0, repeated: true))
    let limit = NaiveCustody.networkFeeMax
    #expect(world.run(book("first", limit), key: connector).rejection == nil)
    #expect(world.run(book("second", 1), key: connector) == .rejected(.allowanceExceeded))
    world.stamp += 24 * NaiveFunds.hour
    connector = FundsTests.login(&world, 1, .service)
    #expect(world.run(book("second", 1), key: connector).rejection == nil)
  }

  @Test
  func `wallets, bindings, findings and retired addresses are rows that the state hash covers`()
    throws
  {
    var world = World()
    begin(&world)
    world.run(.users(UserTests.add(ShortHash(bits: 1), .none, .custody)))
    let wallet = WalletHolding(asset: World.base, network: Self.name, wallet: "hot", amount: 5)
    for command in [
      CustodyCommand.reportWallet(wallet), .takeFeeAddress(network: Self.name),
      .bind(ConnectorBinding(user: UserID(1), networks: [Self.name])),
      .retireAddresses(AddAddresses(network: Self.name, addresses: [])),
      .removeWallet(asset: World.base, network: Self.name, wallet: "hot"),
      .bind(ConnectorBinding(user: UserID(1), networks: [])),
      .reportFinding(
        ConnectorFinding(network: Self.name, id: "f", text: "a b", isDismissible: true)),
      .dismissFinding(network: Self.name, id: "f", note: ""),
      .removeFinding(network: Self.name, id: "f"),
    ] {
      let stock = AddAddresses(network: Self.name, addresses: ["a3"])
      world.run(.funds(.addAddresses(stock)), key: .admin)
      #expect(world.run(.funds(.custody(command)), key: .admin).rejection == nil, "\(command)")
      let hash = world.collect()
      #expect(try Exchange.stateHash(of: world.rows) == hash)
      world.exchange = try Exchange(loading: world.rows)
      let loaded = world.exchange.stateHash
      #expect(loaded == hash)
    }
  }

  @Test func `changing any byte of a custody row changes the state hash`() throws {
    var world = World()
    begin(&world)
    world.run(.users(UserTests.add(ShortHash(bits: 1), .none, .custody)))
    let fee = NetworkFee(network: Self.name, transaction: "t", asset: World.base, amount: 5)
    let wallet = WalletHolding(asset: World.base, network: Self.name, wallet: "hot", amount: 5)
    for command in [
      .funds(.reportDeposit(Self.report(1, 3))), Self.network(isScreened: true),
      .funds(.reportDeposit(Self.report(2, 3))), .funds(.custody(.bookFee(fee))),
      .funds(.custody(.reportWallet(wallet))),
      .funds(.custody(.bind(ConnectorBinding(user: UserID(1), networks: [Self.name])))),
    ] as [Command] {
      world.run(command, key: .admin)
    }
    let hash = world.collect()
    for kind in [0x21, 0x22, 0x23, 0x25, 0x26, 0x27] as [UInt8] {
      let (key, value) = try #require(world.rows.rows.first { $0.key[0] == kind })
      for index in value.indices {
        var changed = value
        changed[index] ^= 1
        let rows = RowTable(world.rows.rows)
        rows.replace(key, changed)
        guard let rebuilt = try? Exchange(loading: rows) else { continue }
        let other = rebuilt.stateHash
        #expect(other != hash, "byte \(index) of a row of kind \(kind)")
      }
    }
  }
}
