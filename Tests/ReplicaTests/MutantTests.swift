// MutantTests: each bug injected into Replica fails a check that the correct code passes.
//
// Invariant: a check returns its violations and the number of times the injected branch ran. A bug
// counts as caught only if there is a violation and the branch ran.
// Not here: the bugs (ReplicaBug) and the simulator's random search, which covers the bugs that
// have no check here (SimulatorTests, exsim mutants).

import Raft
import Schema
import Testing
import Wire

@testable import Replica
@testable import Simulator

@Suite struct MutantTests {
  struct Verdict {
    var violations: [String] = []
    /// The number of times the injected branches ran.
    var runs = 0

    init() {}

    init(_ world: World, _ violations: [String] = []) {
      self.violations = world.violations + violations
      runs = world.injector.replica.runs
    }
  }

  enum Check: String, CaseIterable {
    case repetition, reads, deposedReads, learners, forwards, fence, spread
    case contradiction, contradictionInTransit, overtaken, behaviours, ages

    init?(of bug: ReplicaBug) {
      switch bug {
      case .deadlineBeforeDuplicates: self = .repetition
      case .readsBeforeApply: self = .reads
      case .readsWithoutQuorum: self = .deposedReads
      case .learnersCountInHash: self = .learners
      case .forwardsOvertake: self = .forwards
      case .servesFenced: self = .fence
      case .servesUncompared: self = .spread
      case .forgetsContradictions: self = .contradiction
      case .sendsContradicted: self = .contradictionInTransit
      case .installsOlder: self = .overtaken
      case .raisesUnasked, .raisesLate: self = .behaviours
      case .takesOldDisks: self = .ages
      default: return nil
      }
    }

    static let seeds: ClosedRange<UInt64> = 171...172

    func verdict(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
      switch self {
      case .repetition: try MutantTests.repetition(bug)
      case .reads: try MutantTests.reads(seed, bug)
      case .deposedReads: try MutantTests.deposedReads(seed, bug)
      case .learners: try MutantTests.learners(seed, bug)
      case .forwards: try MutantTests.forwards(seed, bug)
      case .fence: try MutantTests.fence(seed, bug)
      case .spread: try MutantTests.spread(seed, bug)
      case .contradiction: try MutantTests.contradiction(seed, bug)
      case .contradictionInTransit: try MutantTests.contradictionInTransit(seed, bug)
      case .overtaken: try MutantTests.overtaken(seed, bug)
      case .behaviours: try MutantTests.behaviours(seed, bug)
      case .ages: try MutantTests.ages(bug)
      }
    }
  }

  @Test(arguments: ReplicaBug.allCases.filter { Check(of: $0) != nil })
  func `an injected bug runs and is detected`(bug: ReplicaBug) throws {
    let check = try #require(Check(of: bug))
    var runs = 0
    for (number, seed) in Check.seeds.enumerated() {
      let verdict = try check.verdict(seed, bug)
      runs += verdict.runs
      guard runs > 0, let violation = verdict.violations.first else { continue }
      return print(
        "replica:\(bug) caught by MutantTests.\(check) after \(number + 1) seeds, ran \(runs) times: \(violation)"
      )
    }
    Issue.record("\(bug) survived \(check), its branch ran \(runs) times")
  }

  @Test(arguments: Check.allCases)
  func `the correct code passes the same check`(check: Check) throws {
    for seed in Check.seeds {
      let verdict = try check.verdict(seed, nil)
      #expect(verdict.violations == [], "seed \(seed)")
      #expect(verdict.runs == 0)
    }
  }

  // MARK: Checks

  /// A request retried after its deadline gets no second reply.
  static func repetition(_ bug: ReplicaBug?) throws -> Verdict {
    var machine = try StateMachineTests.machine()
    machine.injector = BugInjector(bug)
    let stamp = StateMachineTests.stamp
    let request = StateMachineTests.request(1, deadline: stamp + 100)
    let first = try StateMachineTests.apply(
      &machine, StateMachineTests.entry(2, stamp: stamp + 100, [request]))
    let later = try StateMachineTests.apply(
      &machine, StateMachineTests.entry(3, stamp: stamp + 9_000_000, [request]))
    var verdict = Verdict()
    if first.count + later.count != 1 {
      verdict.violations = ["two replies to one request"]
    }
    verdict.runs = machine.injector.runs
    return verdict
  }

  /// A peer connects with a data directory that was rolled back since its last handshake.
  static func ages(_ bug: ReplicaBug?) throws -> Verdict {
    var node = try HandshakeTests.coordinator()
    let injector = BugInjector(bug)
    node.plant(injector)
    var effects = Effects()
    var verdict = Verdict()
    for (age, isWelcome) in [(9, true), (8, false)] as [(UInt64, Bool)] {
      var handshake = HandshakeTests.handshake(2)
      handshake.history = HandshakeTests.history((age, age))
      if (node.greet(handshake, HandshakeTests.now, &effects) == .accept) != isWelcome {
        verdict.violations.append("a directory of age \(age) is misclassified")
      }
    }
    verdict.runs = injector.runs
    return verdict
  }

  /// Reads from all nodes during trading and a leader change.
  static func reads(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let (responded, world) = try ClusterTests.readsUnderLoad(seed, bug)
    return Verdict(world, responded == 200 ? [] : ["\(responded) of 200 reads were answered"])
  }

  /// Reads from a leader that does not know it has been deposed.
  static func deposedReads(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try World.serving(seed, .calm, bug)
    let old = try #require(world.leader)
    let others = world.nodes.filter { $0 !== old }
    for other in others { world.setBlocked(old, other, true) }
    try #require(world.run(upTo: 5_000_000) { world.leader !== old && world.leader != nil })
    let number = world.ask(at: try #require(world.leader))
    try #require(world.run(upTo: 3_000_000) { !world.waits(number) })
    guard case .reply(_, let floor, _)? = world.outcomes(number).first else {
      return Verdict(world, ["the write is not answered"])
    }
    let read = world.read(at: old)
    world.run(2_000_000)
    for other in others { world.setBlocked(old, other, false) }
    guard world.run(upTo: 5_000_000, until: { !world.waits(read) }),
      case .read(let index) = world.operations[read].outcome
    else { return Verdict(world, ["the read is not answered after the partition"]) }
    return Verdict(
      world, index >= floor ? [] : ["a read at \(index) does not see the write at \(floor)"])
  }

  /// Runs a learner alongside three voters.
  static func learners(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try MemberTests.serving(seed, SnapshotTests.settings(), bug)
    let learner = try world.startSpare()
    world.run(500_000)
    _ = try MemberTests.change(.add(learner.id, address: "d:1", promote: false), world)
    world.trade(300)
    world.run(2_000_000)
    let status = try world.status(learner)
    guard status.ready, (status.hashes.last?.index ?? 0) > 64 else {
      return Verdict(world, ["the learner does not follow"])
    }
    let points = try world.status(try #require(world.leader)).agreement
    guard let last = points.last, last.agreed != nil else {
      return Verdict(world, ["nothing is agreed on"])
    }
    let counted = points.filter { point in point.votes.contains { $0.node == learner.id } }
    return Verdict(world, counted.map { "a learner has a voice at \($0.index)" })
  }

  /// The first of two forwarded writes is lost in transit.
  static func forwards(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try World.serving(seed, .calm, bug)
    let leader = try #require(world.leader)
    let node = try #require(world.nodes.first { $0 !== leader })
    let first = world.ask(at: node)
    world.run(50)
    try #require(world.lose(from: node, to: leader) > 0)
    let second = world.ask(at: node)
    _ = world.run(upTo: 5_000_000) { world.unanswered == 0 }
    let indexes = [first, second].map { number -> UInt64 in
      if case .reply(_, let index, _)? = world.outcomes(number).first { index } else { 0 }
    }
    if indexes.contains(0) { return Verdict(world, ["a write is not answered"]) }
    return Verdict(
      world, indexes[0] <= indexes[1] ? [] : ["\(indexes[1]) overtook \(indexes[0])"])
  }

  /// The leader's state diverges from the followers'.
  static func fence(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try World.serving(seed, FenceTests.settings, bug)
    let leader = try #require(world.leader)
    try world.corrupt(leader)
    world.trade(100)
    world.run(3_000_000)
    // Skip the checker, which would only report the deliberate divergence.
    var verdict = Verdict()
    verdict.runs = world.injector.replica.runs
    if try world.status(leader).ready {
      verdict.violations.append("a diverged node serves clients")
    }
    if world.count(of: .fenced) == 0 {
      verdict.violations.append("no replacement state is requested")
    }
    return verdict
  }

  /// A lagging node first requests a snapshot from a node whose divergence is still undetected.
  static func spread(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    var settings = SnapshotTests.settings()
    settings.nodes = 5
    settings.hashInterval = 1 << 40
    let world = try World.serving(seed, settings, bug)
    let node = try #require(world.nodes.last { $0 !== world.leader })
    world.crash(node)
    try SnapshotTests.leaveBehind(node, world)
    let diverged = try #require(world.nodes.first { $0 !== node && $0 !== world.leader })
    try world.corrupt(diverged)
    world.trade(20)
    world.start(node)
    guard world.run(upTo: 60_000_000, until: { world.installs.contains(node.id) }) else {
      return Verdict(world, ["no snapshot is installed"])
    }
    world.run(20_000_000)
    var verdict = Verdict()
    verdict.runs = world.injector.replica.runs
    let hashes = try world.nodes.map { try world.status($0).stateHash }
    if Set(hashes).count != 1 { verdict.violations.append("a diverged state remains") }
    if world.installs.count(where: { $0 == node.id }) != 1 {
      verdict.violations.append("the first state was not the right one")
    }
    return verdict
  }
}

extension MutantTests {
  /// A state that a voter contradicted is requested while that voter misses many hash comparisons.
  static func contradiction(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try World.serving(seed, SnapshotTests.settings(), bug)
    _ = try SnapshotTests.contradicted(world)
    for _ in 0..<40 {
      world.trade(20)
      world.run(1_000_000)
    }
    return expectNoInstall(world)
  }

  /// A snapshot is contradicted while it is being sent.
  static func contradictionInTransit(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    var settings = SnapshotTests.settings()
    settings.hashInterval = 1 << 40
    settings.snapshots.spreadsWrong = true
    let world = try World.serving(seed, settings, bug)
    _ = try SnapshotTests.contradictedInTransit(world)
    world.run(20_000_000)
    return expectNoInstall(world)
  }

  /// The log overtakes a snapshot that is being fetched.
  static func overtaken(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    let world = try World.serving(seed, SnapshotTests.settings(), bug)
    _ = try SnapshotTests.overtaken(world) { $0.fetches(world) }
    return expectNoInstall(world)
  }

  /// Raises the behaviour version before and after the last member is upgraded to support it.
  static func behaviours(_ seed: UInt64, _ bug: ReplicaBug?) throws -> Verdict {
    var settings = Swarm.calm
    (settings.nodes, settings.oldBinaries) = (5, [4])
    let world = World.directed(seed, settings, bug)
    world.startAll()
    try #require(world.run(upTo: 20_000_000) { world.isServing })
    let early = BehaviourTests.raise(to: Behaviour.newest, at: world.nodes[0], world)
    world.crash(world.nodes[4])
    world.nodes[4].newestBehaviour = Behaviour.newest
    world.start(world.nodes[4])
    _ = world.run(upTo: 5_000_000) { world.isServing }
    let late = BehaviourTests.raise(to: Behaviour.newest, at: world.nodes[0], world)
    world.run(1_000_000)
    var violations: [String] = []
    if case .refused? = early {
    } else {
      violations.append("a version that a member does not support was activated")
    }
    if !BehaviourTests.isDone(late) {
      violations.append("a version that all members support was not activated")
    }
    if Set(BehaviourTests.behaviours(world)) != [Behaviour.newest] {
      violations.append("the versions differ")
    }
    return Verdict(world, violations)
  }

  /// Checks that no node installed a snapshot. Skips the checker, which would only report the
  /// deliberate divergence.
  private static func expectNoInstall(_ world: World) -> Verdict {
    var verdict = Verdict()
    verdict.runs = world.injector.replica.runs
    verdict.violations = world.installs.map { "node \($0) installed an untrusted snapshot" }
    return verdict
  }
}
