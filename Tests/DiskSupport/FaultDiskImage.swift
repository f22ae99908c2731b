// FaultDiskImage: the state of a FaultDisk after a crash.
//
// Not here: faults while running (FaultDisk).

import Wire

extension FaultDisk {
  /// The kind of crash, which determines whether unsynced data survives.
  public enum Crash: Sendable, CustomStringConvertible {
    /// Only the process dies. The page cache survives and is still unsynced.
    case process
    /// Power loss that discards all unsynced data.
    case power
    /// Power loss in which `seed` decides which unsynced sectors and name changes survive.
    case tornPower(seed: UInt64)

    public var description: String {
      switch self {
      case .process: "process killed"
      case .power: "power lost"
      case .tornPower(let seed): "power lost, torn with seed \(seed)"
      }
    }
  }

  /// Returns a copy of the disk after a crash: running, with no faults or locks.
  public func after(_ crash: Crash) -> FaultDisk {
    var state = state.withLock { $0 }
    state.faults = Faults()
    state.calls = 0
    state.stopped = false
    state.locks = []
    switch crash {
    case .process: break
    case .power: Self.losePower(&state) { false }
    case .tornPower(let seed):
      var random = SeededRandom(seed)
      // Vary the survival rate by seed, from nearly all data to very little.
      let kept = [2, 5, 8][Int(seed % 3)]
      Self.losePower(&state) { Int.random(in: 0..<10, using: &random) < kept }
    }
    return FaultDisk(state)
  }

  private static func losePower(_ state: inout State, _ survives: () -> Bool) {
    for change in state.pending where survives() { apply(change, &state.durableNames) }
    state.pending = []
    state.names = state.durableNames
    for id in state.contents.indices {
      let dirty = state.contents[id].dirty.subtracting(state.contents[id].lost).sorted()
      let surviving = dirty.filter { _ in survives() }
      // A file that grew ends at its last surviving sector.
      if let last = surviving.last {
        let count = state.contents[id].current.count
        state.contents[id].durable.grow(to: min((last + 1) * sectorBytes, count))
      }
      for sector in surviving {
        let current = state.contents[id].current
        let range = state.contents[id].range(sector, in: current)
        state.contents[id].durable.overwrite(range.lowerBound, with: current, range)
      }
      state.contents[id].current = state.contents[id].durable
      state.contents[id].dirty = []
      state.contents[id].lost = []
    }
  }
}
