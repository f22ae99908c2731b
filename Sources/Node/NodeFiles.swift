// Opens a node's files and checks that they are consistent with each other.
//
// Invariant: only proven damage discards data. Any other error stops the start.
// Not here: file formats (Storage), interpreting the contents (Replica).

import Disk
import Logging
import Market
import Raft
import Replica
import Schema
import Storage
import Support

/// The state store was replaced by an empty one. The node must restart and replay its whole log.
struct StoreRebuild: Error {
  /// Why the old store is unusable.
  var damage: String
}

/// The state loaded at start-up.
struct LoadedState: ~Copyable {
  let coordinator: Coordinator
  let buffer: StoreBuffer
  let model: ReadModel
}

/// The opened files of a node.
struct NodeFiles {
  var directory: DataDirectory
  var log: LogStore
  var recovered: RecoveredLog
  var state: StateStore
  var marker: AppliedMarker
  /// Why the stored rows are unusable. If set, `state` must be ignored.
  var storeCorruption: String?
  /// The configuration found in the discarded rows.
  private var oldConfiguration: Configuration?
  let reserve: SpaceReserve
  let boots: BootFile
  let release: ReleaseClock

  /// Opens the files, creating them in a new directory.
  ///
  /// A corrupt log is repaired: intact entries are kept and the log records what it may have lost.
  /// A corrupt prefix that the state store already covers is discarded.
  ///
  /// - Throws: an error with a one-line message for the operator.
  static func open(
    _ settings: NodeSettings, genesis: ClusterGenesis, log: Logger
  ) throws -> NodeFiles {
    let directory = try DataDirectory.open(
      path: settings.dataDirectory, node: settings.id, genesisHash: genesis.contents.hash,
      randomIncarnation: Random.u64(), genesis: genesis.storedText)
    for note in directory.notes { log.warning("\(note)") }
    let reserve = directory.spaceReserve(lowBytes: settings.space.lowMiB << 20)
    let boots = try BootFile.open(directory, nonce: Random.u64())
    if let note = boots.note { log.warning("\(note)") }
    // Check the reserve first, so that it can be released if the log needs the space.
    try reserve.check()
    var storeCorruption: String?
    var state: StateStore
    var marker = AppliedMarker.initial
    do {
      (state, marker) = try openState(directory, settings, reserve)
    } catch let damage as StateCorruption {
      storeCorruption = damage.description
      state = try openScratchStore(directory, reserve)
    }
    var (store, recovered) = try openLog(directory, settings, reserve, marker, log)
    if storeCorruption == nil, marker.applied.index < recovered.base.index {
      storeCorruption = "the state store ends at \(marker.applied), before the start of the log"
    }
    if storeCorruption == nil {
      recovered = try store.fit(to: marker.applied)
      store.stateIsDurable(upTo: marker.applied.index)
    }
    return NodeFiles(
      directory: directory, log: store, recovered: recovered, state: state, marker: marker,
      storeCorruption: storeCorruption, oldConfiguration: nil, reserve: reserve, boots: boots,
      release: ReleaseClock(directory, boots.history, log: log))
  }

  /// Opens the current state store, and reads its position.
  ///
  /// - Throws: `StateCorruption` only if the store is proven to be damaged.
  private static func openState(
    _ directory: DataDirectory, _ settings: NodeSettings, _ reserve: SpaceReserve
  ) throws -> (StateStore, AppliedMarker) {
    let state: StateStore
    do throws(StorageError) {
      if let damage = directory.stateCorruption { throw damage }
      state = try openStore(directory.statePath, reserve, settings.history.storeOptions)
    } catch {
      guard error.provesDamage else { throw error }
      throw StateCorruption("\(error)")
    }
    do {
      return (state, try StateSummary(of: state, newestBehaviour: Drills.newestBehaviour()).marker)
    } catch let error as BinaryTooOld {
      throw error
    } catch {
      if let failure = state.takeSystemFailure() { throw failure }
      throw StateCorruption("\(error)")
    }
  }

  /// Opens the log, repairs any corruption, and aligns it with an installed snapshot. `marker` is
  /// the state store's position.
  private static func openLog(
    _ directory: DataDirectory, _ settings: NodeSettings, _ reserve: SpaceReserve,
    _ marker: AppliedMarker, _ log: Logger
  ) throws -> (LogStore, RecoveredLog) {
    var options = LogOptions(addedSyncMicroseconds: settings.addedSyncMicroseconds)
    options.reserve = reserve
    if let bytes = Drills.fileBytes() { options.fileBytes = bytes }
    var (store, recovered) = try directory.openLog(options: options)
    switch recovered.tail {
    case .suspect(let location):
      let rest = try store.discardCorruptPrefix(below: marker.applied)
      log.error(
        rest != nil
          ? "the log is damaged (\(location)) in a part that the state store covers; discarding that part"
          : "the log is damaged (\(location)); keeping the intact entries and fetching the rest from peers"
      )
      do throws(StorageError) {
        recovered = try store.repair()
      } catch {
        // Rewriting the entries after the corruption needs more space than truncating there.
        guard error.isFull, let rest, try hasPeers(rest, marker.configuration, settings) else {
          throw error
        }
        log.error("\(error): fetching the entries after the damage from peers")
        (store, recovered) = try directory.openLog(options: options)
        recovered = try store.repair()
      }
    case .torn: log.notice("discarded an incomplete write at the end of the log")
    case .empty, .clean: break
    }
    if directory.installed.index > recovered.base.index {
      recovered = try store.reset(to: directory.installed)
    }
    return (store, recovered)
  }

  /// Opens a state store, releasing the space reserve if the disk is too full for that. The log is
  /// useless without a state store.
  private static func openStore(
    _ path: String, _ reserve: SpaceReserve, _ options: StateStoreOptions = StateStoreOptions()
  ) throws(StorageError) -> StateStore {
    do throws(StorageError) {
      return try StateStore.open(path: path, options: options)
    } catch {
      guard error.isFull, reserve.release() else { throw error }
      return try StateStore.open(path: path, options: options)
    }
  }

  /// Opens a temporary empty store, used until a peer's snapshot arrives.
  private static func openScratchStore(
    _ directory: DataDirectory, _ reserve: SpaceReserve
  ) throws -> StateStore {
    let path = directory.path + "/scratch"
    try LinuxDisk().removeTree(path)
    return try openStore(path, reserve)
  }

  /// Replaces an unusable store with a temporary empty one.
  private mutating func discardStore(_ damage: String) throws {
    state.close()
    state = try Self.openScratchStore(directory, reserve)
    storeCorruption = damage
    oldConfiguration = marker.configuration
    marker = .initial
  }

  /// Loads the replica and the read model. If the rows are damaged or inconsistent, the node
  /// starts without them and fetches a snapshot from a peer.
  ///
  /// - Throws: an error with a one-line message, also if no peer could supply the state.
  mutating func load(
    _ settings: NodeSettings, genesis: ClusterGenesis, log: Logger
  ) throws -> LoadedState {
    do {
      return try loadOnce(settings, genesis, log)
    } catch let damage as StateCorruption where storeCorruption == nil {
      if let failure = state.takeSystemFailure() { throw failure }
      try discardStore(damage.description)
      return try loadOnce(settings, genesis, log)
    }
  }

  private func loadOnce(
    _ settings: NodeSettings, _ genesis: ClusterGenesis, _ log: Logger
  ) throws -> LoadedState {
    let accounts = AccountRegister()
    let loader = ReadModelLoader(state, marker, eventDays: settings.eventDays, accounts: accounts)
    // The store must stay open until the reader thread has finished.
    defer { loader.wait() }
    let coordinator = try makeCoordinator(settings, genesis, log, accounts)
    let (buffer, model) = try loader.contents()
    return LoadedState(coordinator: coordinator, buffer: buffer, model: model)
  }

  /// Returns whether the latest configuration has another member. `known` is the state store's
  /// configuration.
  private static func hasPeers(
    _ recovered: RecoveredLog, _ known: Configuration?, _ settings: NodeSettings
  ) throws -> Bool {
    let newest = try recovered.entries(after: recovered.base.index)
      .last { $0.kind == .configuration }
      .map { try Configuration(decoding: $0.payload) }
    let members = (newest ?? known)?.members.map(\.id) ?? settings.peers.map(\.id)
    return members.contains { $0 != settings.id }
  }

  /// Throws if no peer can supply the state. A single node whose log is complete restarts with an
  /// empty store and replays the log.
  private func requirePeer(_ settings: NodeSettings, _ damage: String) throws {
    let known = oldConfiguration ?? marker.configuration
    guard try !Self.hasPeers(recovered, known, settings) else { return }
    guard recovered.base == .zero, recovered.suspect == nil else {
      throw SettingError(
        "the state store cannot be used, no other node has a copy, and the log is incomplete"
          + " (\(damage)): restore a snapshot with `exctl snapshot restore`")
    }
    try directory.startFreshState()
    throw StoreRebuild(damage: damage)
  }

  private func makeCoordinator(
    _ settings: NodeSettings, _ genesis: ClusterGenesis, _ log: Logger,
    _ accounts: AccountRegister
  ) throws -> Coordinator {
    if let storeCorruption { try requirePeer(settings, storeCorruption) }
    if storeCorruption == nil, recovered.last.index < marker.applied.index {
      throw SettingError(
        "the state store is at index \(marker.applied.index), after the end of the log at "
          + "\(recovered.last.index): the log does not belong to this state store")
    }
    let base = storeCorruption == nil ? marker.applied.index : recovered.base.index
    let entries = try recovered.entries(after: base)
    if storeCorruption == nil, marker.genesisHash.isEmpty {
      try genesis.checkFirstEntries(entries, directory.path, log)
    }
    // The headers are placeholders, which the replica replaces.
    let requests = genesis.contents.commands.map {
      Request(
        header: CommandHeader(
          requestID: RequestID(0, 0, 0, 0), key: .admin, timestamp: 0, deadline: .max),
        command: $0)
    }
    var replica = ReplicaSettings(consensus: Self.consensus(settings))
    if let bytes = Drills.keptBytes() {
      replica.trailingBytes = UInt64(bytes)
      replica.retainedBytesMax = UInt64(bytes)
    }
    if let interval = Drills.hashInterval() { replica.hashInterval = UInt64(interval) }
    if let timeout = Drills.readerMilliseconds() {
      replica.readReplicaTimeoutTicks = timeout * 1000 / Int(Coordinator.tickInterval)
    }
    replica.newestBehaviour = Drills.newestBehaviour()
    replica.mayBootstrap = settings.mayBootstrap && genesis.mayBootstrap
    replica.snapshotBytesPerSecond = Int64(settings.snapshotMiBPerSecond) << 20
    replica.duplicatesMax = settings.outcomesMax
    let suspicion: Raft.Suspect? =
      switch recovered.suspect {
      case nil: nil
      case .upTo(let last): .upTo(last)
      case .unknown: .unknown
      }
    return try Coordinator(
      identity: Member(id: settings.id, incarnation: directory.incarnation),
      voters: settings.peers.map(\.id), genesis: requests, genesisHash: directory.genesisHash,
      settings: replica,
      restored: RestoredReplica(
        hardState: recovered.hardState, last: recovered.last, entries: entries,
        logBase: recovered.base, suspect: suspicion,
        voteUnreadable: recovered.voteUnreadable, storeCorruption: storeCorruption,
        history: boots.history,
        boots: boots.peers),
      rows: state, seed: Random.u64(), accounts: accounts)
  }

  private static func consensus(_ settings: NodeSettings) -> Settings {
    let absence = Drills.absenceMilliseconds() ?? 600_000
    let silenceTicks =
      settings.election.leaderTimeoutMilliseconds * 1000 / Int(Coordinator.tickInterval)
    return Settings(
      electionTicks: max(40, 2 * silenceTicks), silenceTicks: silenceTicks,
      entriesPerAppendMax: 64, bytesPerAppendMax: PeerCodec.chunkBytesMax, inflightAppendsMax: 64,
      windowBytesMax: Drills.keptBytes().map { max($0, 256 << 10) } ?? 64 << 20,
      priority: settings.election.priority,
      logRetentionTicks: max(1, absence * 1000 / Int(Coordinator.tickInterval)))
  }
}
