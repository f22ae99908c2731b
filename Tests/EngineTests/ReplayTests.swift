// ReplayTests: every version must reproduce the state hashes of a recorded command log. Also
// restarts the exchange from older rows after a kill at every index.

import Engine
import Foundation
import Schema
import TestSupport
import Testing
import Wire

@Suite struct ReplayTests {
  static let file = ScenarioFile.folder.appending(path: "replay.log")

  /// One line of the log: an encoded command, or the state hash after the preceding commands.
  enum Line: Equatable {
    case command(stamp: Int64, bytes: [UInt8])
    case hash(String)
  }

  static func read() throws -> [Line] {
    try String(contentsOf: file, encoding: .utf8).split(separator: "\n").compactMap { line in
      let words = line.split(separator: " ")
      if words[0] == "#" { return nil }
      if words[0] == "=" { return .hash(String(words[1])) }
      guard let bytes = Hex.decode(words[1].utf8) else {
        throw ScenarioError("no bytes: \(line.prefix(40))")
      }
      return .command(stamp: Int64(words[0]) ?? 0, bytes: bytes)
    }
  }

  /// Applies a log and returns its lines with the hashes that this build computes.
  static func replay(_ lines: [Line], _ bug: EngineBug?) throws -> [Line] {
    var world = World(horizon: StateTests.horizon)
    world.exchange.injector = BugInjector(bug)
    return try lines.map { line in
      switch line {
      case .command(let stamp, let bytes):
        var reader = ByteReader(bytes)
        let request = try CommandCodec.decode(&reader)
        world.stamp = stamp
        world.run(request.command, key: request.header.key)
        return line
      case .hash: return .hash(String(world.collect(), radix: 16))
      }
    }
  }

  /// Generates the log. It covers every kind of command at behaviour versions 1 and 2, then
  /// commission in a discount asset, then commission priced through a third asset at versions 2 and
  /// 3, then withdrawal notes at version 4, then users and their funds at version 6.
  /// Add new commands at the end, so that the recorded log only grows.
  static func stream() -> [Line] {
    var random = RandomCommands(seed: 22)
    var stamp = World.start
    var lines: [Line] = []
    func add(_ command: Command) {
      let header = CommandHeader(
        requestID: RequestID(0, 0, 0, 0), key: World.key(for: command), timestamp: stamp,
        deadline: .max)
      var writer = ByteWriter()
      CommandCodec.encode(Request(header: header, command: command), into: &writer)
      lines.append(.command(stamp: stamp, bytes: writer.bytes))
    }
    for command in World.setUp(accounts: 4, funds: 400_000, filters: World.filters(step: 10)) {
      add(command)
    }
    for step in 0..<360 {
      if step == 180 { add(.setBehaviour(SetBehaviour(version: 2))) }
      stamp += random.pause()
      add(random.random.chance(8) ? random.movement() : random.nextConditional())
      if step % 20 == 19 { lines.append(.hash("")) }
    }
    for step in 0..<120 {
      stamp += random.pause()
      add(step < 5 || random.random.chance(8) ? random.discount(step) : random.nextConditional())
      if step % 20 == 19 { lines.append(.hash("")) }
    }
    for command in bridge() { add(command) }
    for step in 0..<160 {
      if step == 40 { add(.setBehaviour(SetBehaviour(version: 3))) }
      // A price is valid for one day.
      stamp += step % 40 == 30 ? 1_445 * 60_000_000 : random.random.pick(1...60) * 1_000_000
      let symbols = [World.first, World.second, World.third, World.third]
      let symbol = symbols[Int(random.random.pick(0...3))]
      let price: Int64 = symbol == World.first ? 25_000 : 10_000
      add(
        World.limit(
          Int(random.random.pick(0...3)), random.random.chance(50) ? .buy : .sell,
          10 * random.random.pick(1...400), at: price + 10 * random.random.pick(-1...1),
          id: "b\(step)", .gtc, symbol: symbol))
      if step % 20 == 19 { lines.append(.hash("")) }
    }
    for number in 0..<6 {
      if number == 3 { add(.setBehaviour(SetBehaviour(version: 4))) }
      stamp += 1_000_000
      for command in withdrawal("n\(number)") { add(command) }
      lines.append(.hash(""))
    }
    add(.setBehaviour(SetBehaviour(version: Behaviour.users)))
    for command in UserTests.everyCommand {
      stamp += 1_000_000
      add(.people(command))
    }
    lines.append(.hash(""))
    for command in FundsTests.everyCommand {
      stamp += 1_000_000
      add(.money(command))
    }
    lines.append(.hash(""))
    return lines
  }

  /// Returns a withdrawal that gets a transaction hash when sent and is confirmed without a note.
  private static func withdrawal(_ id: String) -> [Command] {
    let request = RequestWithdrawal(
      account: World.account(0), asset: World.base, amount: 10, fee: 1, network: "net",
      address: "somewhere", id: id)
    let moves: [(WithdrawalState, String)] = [
      (.approved, "seen"), (.sent, "hash-\(id)"), (.confirmed, ""),
    ]
    return [.requestWithdrawal(request)]
      + moves.map {
        .moveWithdrawal(
          MoveWithdrawal(account: World.account(0), id: id, state: $0.0, note: $0.1))
      }
  }

  /// Opens and empties all markets, adds a third that is priced in the discount asset only through
  /// another asset, and opts accounts into the discount.
  private static func bridge() -> [Command] {
    var commands = World.bridge(
      accounts: 4, funds: 40_000_000, filters: World.filters(step: 10))
    for symbol in [World.first, World.second, World.third] {
      commands.append(.setSymbolStatus(SetSymbolStatus(symbol: symbol, status: .trading)))
      commands.append(.setSymbolDiscount(SetSymbolDiscount(symbol: symbol, isOffered: true)))
    }
    for number in 0..<4 {
      for symbol in [World.first, World.second] {
        commands.append(
          .cancelAllOrders(
            CancelAllOrders(
              account: World.account(number), symbol: symbol,
              cancelClientOrderID: World.text("clear\(number)"))))
      }
      for asset in [World.base, World.quote, World.other] {
        let id = "more\(number).\(asset.value)"
        commands.append(
          .deposit(
            ManualMovement(account: World.account(number), asset: asset, amount: 40_000_000, id: id)
          ))
      }
      commands.append(
        .setAccountDiscount(
          SetAccountDiscount(account: World.account(number), isUsed: number < 3)))
    }
    commands.append(.setExchangeLimits(.none))
    commands.append(
      .setDiscount(DiscountSettings(asset: World.other, factor: 75_000_000)))
    return commands
  }

  static func write(_ lines: [Line]) throws {
    let texts = lines.map { line in
      switch line {
      case .hash(let hash): return "= \(hash)"
      case .command(let stamp, let bytes):
        return "\(stamp) \(Hex.encode(bytes))"
      }
    }
    let head = "# Commands (stamp, bytes) and the state hash after them. See ReplayTests.\n"
    try (head + texts.joined(separator: "\n") + "\n").write(
      to: file, atomically: true, encoding: .utf8)
  }

  /// `REPLAY_REWRITE=1` records a new log. Use it only for a change to rows or commands that the
  /// changelog declares.
  @Test func `a recorded log replays to the same state hashes`() throws {
    if ProcessInfo.processInfo.environment["REPLAY_REWRITE"] == "1" {
      try Self.write(Self.replay(Self.stream(), .none))
    }
    let lines = try Self.read()
    let hashes = lines.count { if case .hash = $0 { true } else { false } }
    #expect(hashes == 40 && lines.count > 700)
    let now = try Self.replay(lines, .none)
    let first = zip(lines, now).enumerated().first { $0.element.0 != $0.element.1 }
    #expect(first == nil, "line \((first?.offset ?? 0) + 2)")
    let bugs: [EngineBug] = [
      .tradeIDSkips, .countsNotLowered, .sliceWhole, .discountUntaken, .discountUnbridged,
      .discountStale, .noteErased,
    ]
    for bug in bugs {
      #expect(try Self.replay(lines, bug) != lines, "\(bug)")
    }
  }

  /// Kills the exchange at every index and restarts it from rows a few entries older. Returns how
  /// often the output differed from the first run.
  static func restarts(_ seed: UInt64, _ bug: EngineBug?) throws -> Int {
    var world = World(horizon: StateTests.horizon)
    world.begin(World.setUp(accounts: 4, funds: 400_000, filters: World.filters(step: 10)))
    world.exchange.injector = BugInjector(bug)
    var random = RandomCommands(seed: seed)
    var log: [(stamp: Int64, command: Command, events: [Event], reply: Reply)] = []
    var rows = [world.rows.rows]
    for step in 0..<200 {
      world.stamp += random.pause()
      let command =
        step < 5 || random.random.chance(4) ? random.discount(step) : random.nextConditional()
      let reply = world.run(command)
      log.append((world.stamp, command, world.lastEvents, reply))
      world.collect()
      rows.append(world.rows.rows)
    }
    var differences = 0
    for kill in log.indices {
      let stored = max(0, kill - Int(random.random.pick(0...12)))
      var twin = World(horizon: StateTests.horizon)
      twin.exchange = try Exchange(
        loading: RowTable(rows[stored].filter { !$0.value.isEmpty }), horizon: StateTests.horizon)
      twin.exchange.injector = BugInjector(bug)
      for entry in log[stored..<min(kill + 8, log.count)] {
        twin.stamp = entry.stamp
        let reply = twin.run(entry.command)
        if reply != entry.reply || twin.lastEvents != entry.events { differences += 1 }
      }
    }
    return differences
  }

  @Test(arguments: seeds(1...4))
  func `an exchange restarted at any index emits the same events with the same ids`(
    seed: UInt64
  ) throws {
    #expect(try Self.restarts(seed, .none) == 0, "seed \(seed)")
    #expect(try Self.restarts(seed, .counterStale) > 0, "seed \(seed)")
  }
}
