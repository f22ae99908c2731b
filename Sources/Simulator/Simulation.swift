// Simulation: deterministic simulation testing. Runs a whole cluster in virtual time for one random seed, and
// reports whether every check passed.
//
// The active phase injects faults until enough time has passed and enough writes are acknowledged.
// Then all faults are healed, and the cluster must converge.
// Not here: running many seeds (exsim/Workers).

package enum Simulation {
  /// The minimum simulated time (in microseconds), number of acknowledged writes and number of fault kinds. A
  /// run that falls short of any of them proves too little and fails.
  package static let simulatedMin: Int64 = 60_000_000
  package static let acknowledgedMin = 500
  package static let kindsMin = 3
  /// The microseconds allowed for healing, on top of the time needed to replicate the entire log to a new member.
  static let healingMax: Int64 = 40_000_000

  /// One in this many seeds also runs the overload scenario.
  static let overloadPeriod: UInt64 = 100

  package static func run(seed: UInt64, options: SimOptions = SimOptions()) -> SeedReport {
    if options.focus.contains(.overload) || options.faults?.contains(.overload) == true {
      return runOverload(seed: seed, options: options)
    }
    var report = runFaults(seed: seed, options: options)
    guard report.failure == nil, seed % overloadPeriod == overloadPeriod - 1, options.isStandard
    else { return report }
    let overload = runOverload(seed: seed, options: options)
    report.tally.faults[FaultKind.overload.position] += 1
    return overload.failure == nil ? report : overload
  }

  private static func runOverload(seed: UInt64, options: SimOptions) -> SeedReport {
    var scenario = OverloadScenario(seed: seed, options: options)
    scenario.run()
    return report(scenario.world)
  }

  private static func runFaults(seed: UInt64, options: SimOptions) -> SeedReport {
    let world = World(seed: seed, options: options)
    world.startAll()
    world.openClients()
    world.openOperator()
    world.beginFaults()
    let isDone = {
      if options.unsurvivable, world.mustHalt { return true }
      return world.time >= world.swarm.active
        && (world.tally.acknowledged >= acknowledgedMin + 20 || options.isShort)
        && (world.tally.kinds >= kindsMin || options.faults != nil)
    }
    _ = world.run(upTo: 5 * world.swarm.active, until: isDone)
    if !world.checker.isBroken {
      world.heal()
      var isAtRest = world.run(upTo: healingMax + fullReplicationTime(world)) { world.hasConverged }
      // Allow more time after an operator intervened: nodes will have backed off their snapshot
      // requests.
      if !isAtRest, world.judgedAt > world.healedAt {
        isAtRest = world.run(upTo: healingMax) { world.hasConverged }
      }
      if world.mustHalt {
        checkHalt(world)
      } else if !isAtRest, !world.checker.isBroken {
        world.checker.fail("liveness", "did not converge after healing: \(world.checker.stuck())")
      }
    }
    world.checker.finish()
    if options.unsurvivable { return report(world) }
    if !world.checker.isBroken { checkCoverage(world) }
    return report(world)
  }

  /// Returns the worst-case time to replicate the entire log, which matters with a small append
  /// window.
  private static func fullReplicationTime(_ world: World) -> Int64 {
    let swarm = world.swarm
    let rounds =
      world.checker.canonical.count
      / (swarm.batching.entriesPerAppend * swarm.batching.inflightAppends)
    return Int64(rounds) * (2 * swarm.network.delay.upperBound + swarm.diskDelay.upperBound)
  }

  private static func report(_ world: World) -> SeedReport {
    SeedReport(
      seed: world.seed, failure: world.checker.failure, simulated: world.time, events: world.events,
      digest: world.digest, tally: world.tally, world: world.swarm.description)
  }

  /// Checks that nothing is committed once a majority is lost.
  private static func checkHalt(_ world: World) {
    let before = world.checker.canonical.count
    _ = world.run(upTo: 5_000_000) { false }
    if world.checker.canonical.count > before {
      world.checker.fail("halt", "entries were committed although a majority is gone")
    }
  }

  private static func checkCoverage(_ world: World) {
    guard !world.options.isShort, world.options.faults == nil else { return }
    if world.time < simulatedMin || world.tally.acknowledged < acknowledgedMin
      || world.tally.kinds < kindsMin
    {
      world.checker.fail(
        "evidence",
        "the run covered only \(world.time / 1_000_000) s, \(world.tally.acknowledged) acknowledged writes and"
          + " \(world.tally.kinds) kinds of fault")
    }
  }
}
