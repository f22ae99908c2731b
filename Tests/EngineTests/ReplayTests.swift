// ReplayTests: every release must reproduce the results of the stored logs. Also restarts the exchange from older
// rows after a kill at every index.
//
// Scenarios/replay.log is one log of release 0.2, up to behaviour version 6. Scenarios/versions.log has short logs that
// exercise each rule before and after its version (ReplayCase). Existing lines never change: if one fails,
// clusters can no longer replay their logs.

import Engine
import Foundation
import Schema
import TestSupport
import Testing
import Wire

@testable import EngineSupport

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
    var world = World(horizon: .short, version: Behaviour.first)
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

  @Test func `a recorded log replays to the same state hashes`() throws {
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

  @Test(arguments: try ReplayCase.all())
  func `a stored case has its recorded digests at each version`(stored: ReplayCase) throws {
    #expect(!stored.recorded.isEmpty)
    for (version, digests) in stored.recorded {
      let found = try stored.digests(at: version)
      #expect(found == digests, "version \(version)")
    }
  }

  @Test(arguments: try ReplayCase.all())
  func `a stored case stays consistent if it is upgraded on the way`(stored: ReplayCase) throws {
    for (version, _) in stored.recorded where version < Behaviour.newest {
      var replica = try CaseReplica.empty(testing: version, first: stored.steps.first)
      for (position, step) in stored.steps.enumerated() {
        if position == stored.steps.count * 3 / 4 {
          replica.version = Behaviour.newest
          try replica.apply(.raise)
        }
        try replica.apply(step)
      }
      let (hash, broken) = (replica.exchange.stateHash, replica.exchange.checkInvariants())
      try replica.apply(.restart)
      let loaded = replica.exchange.stateHash
      #expect(broken == [] && loaded == hash, "version \(version): \(broken)")
    }
  }

  @Test func `the stored cases test every released version`() throws {
    let versions = try ReplayCase.all().flatMap { $0.recorded.map(\.version) }
    #expect(Set(Behaviour.first...Behaviour.minimum).subtracting(versions) == [])
  }

  /// `REPLAY_APPEND=NAME.txt` appends a scenario's commands, with their digests at the two newest versions.
  @Test(.enabled(if: ProcessInfo.processInfo.environment["REPLAY_APPEND"] != nil))
  func `a scenario is appended to the stored cases`() throws {
    let name = try #require(ProcessInfo.processInfo.environment["REPLAY_APPEND"])
    let setsVersion = try ScenarioFile(name: name).read().contains { $0.hasPrefix("version ") }
    try #require(!setsVersion, "\(name) sets its own version; choose a scenario that does not")
    var (lines, stored) = (["case \(name)", "raise"], ReplayCase(name: name, steps: [.raise]))
    _ = try ScenarioFile(name: name).run { stamp, requests in
      lines.append(ReplayCase.line(stamp, requests))
      stored.steps.append(.entry(stamp: stamp, requests))
    }
    for version in [Behaviour.newest - 1, Behaviour.newest] {
      lines.append("= \(version) \(try stored.digests(at: version))")
    }
    let file = try FileHandle(forWritingTo: ReplayCase.file)
    try file.seekToEnd()
    try file.write(contentsOf: Data((lines.joined(separator: "\n") + "\n").utf8))
    try file.close()
  }

  /// Kills the exchange at every index and restarts it from rows a few entries older. Returns how
  /// often the output differed from the first run.
  static func restarts(_ seed: UInt64, _ bug: EngineBug?) throws -> Int {
    var world = World(horizon: .short)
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
      var twin = World(horizon: .short)
      twin.exchange = try Exchange(
        loading: RowTable(rows[stored].filter { !$0.value.isEmpty }), horizon: .short)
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
