// ClusterRecovery: recovers a new cluster from one stopped node's data after the quorum is
// permanently lost (disaster recovery).
//
// The new log is written next to the old one, and replacing the identity file switches clusters
// atomically. The node gets a new incarnation. The new configuration lists only this node and has a
// new lineage. The handshake compares both values, so this node and the old cluster's members
// reject each other. The new cluster yields if the old one is still running
// (Replica/Membership/Coordinator+Origin).
//
// Invariants:
//   * nothing that the old node needs changes until the identity is replaced
//   * the old log stays in place
//   * the new log starts after the stored state and lists no member of the old cluster, so a
//     joining node never replays an old configuration, which the new one could not follow
//     (Configuration.allowsTransition)
//   * the new lineage is greater than the old one, which shows which cluster is newer
// Not here: prompting the operator (exctl), checking whether a restart would be enough
// (ClusterRecovery+Ages), recovering to an earlier index (ClusterRecovery+Discard).

import Disk
import Raft
import Wire

/// The locked data directories of a cluster's stopped nodes, and the cluster that can be recovered
/// from them.
public struct ClusterRecovery {
  /// The contents of one data directory.
  public struct Candidate: Sendable {
    public let directory: DataDirectory
    public let log: RecoveredLog
    /// The newest configuration in the log or the state store, if there is one.
    public let configuration: Configuration?
    /// The last entry applied to the state store. Zero if the store was not read or is unusable.
    public let applied: EntryID
    /// The reason the state store is unusable, if it is.
    public let stateCorruption: StorageError?
    let memory: Memory

    /// Whether the log continues from the stored state. A corrupt log may end earlier, or may have
    /// reverted to older contents with a different entry at that index.
    var continuesState: Bool { applied == .zero || log.term(at: applied.index) == applied.term }

    /// Whether the directory can become the new cluster. A read replica cannot vote.
    var isUsable: Bool { stateCorruption == nil && !directory.node.isReader }

    /// The last entry that survives in the log or the state store.
    public var last: EntryID { continuesState ? log.last : applied }
  }

  /// One candidate per path, in the order given.
  public let candidates: [Candidate]
  /// The index of the candidate with the highest last entry, among those with a usable state store.
  public let chosen: Int
  /// The last entry to keep, if the operator has chosen one.
  var end: EntryID?

  /// The gap between the highest known term and the new term. It is large enough to exceed any
  /// elections that these directories did not record.
  public static let termStep: UInt64 = 1000

  /// Locks and reads the directories. Makes no changes beyond those of a normal node start.
  ///
  /// - Parameter describe: reads the state store in a directory. Pass `nil` to skip the stores.
  /// - Throws: `StorageError` if a path is not a data directory, is in use, belongs to another
  ///   cluster or duplicates a node, or if no directory has a usable state store.
  public static func survey(
    _ paths: [String], disk: any Disk = LinuxDisk(),
    describe: ((String) throws -> SnapshotContents)? = nil
  ) throws(StorageError) -> ClusterRecovery {
    precondition(!paths.isEmpty, "at least one directory is required")
    var candidates: [Candidate] = []
    for path in paths {
      let directory = try DataDirectory.openExisting(path: path, disk: disk)
      for other in candidates.map(\.directory) {
        guard other.genesisHash == directory.genesisHash else {
          throw StorageError(
            path,
            "belongs to the cluster with genesis \(Hex.encode(directory.genesisHash)), and "
              + "\(other.path) to the one with genesis \(Hex.encode(other.genesisHash))")
        }
        guard other.node != directory.node else {
          throw StorageError(
            path,
            "and \(other.path) both belong to node \(directory.node); pass only the one that was used last"
          )
        }
      }
      guard try !LogStore.isMissing(disk: disk, directory: directory.logPath) else {
        throw StorageError(
          directory.logPath,
          "the log of this node is missing or empty; omit this directory, or restore a snapshot with"
            + " `exctl snapshot restore`")
      }
      candidates.append(try candidate(directory, disk, describe))
    }
    let usable = candidates.indices.filter { candidates[$0].isUsable }
    guard let best = usable.max(by: { candidates[$0].last < candidates[$1].last }) else {
      guard let damage = candidates.compactMap(\.stateCorruption).first else {
        throw StorageError(
          paths[0],
          "belongs to a read replica, which cannot vote; pass the directory of a member, or restore a"
            + " snapshot with `exctl snapshot restore`")
      }
      throw StorageError(
        damage.path,
        "\(damage.message); none of the directories has a usable state store; restore a snapshot"
          + " instead, with `exctl snapshot restore`")
    }
    return ClusterRecovery(candidates: candidates, chosen: best)
  }

  private static func candidate(
    _ directory: DataDirectory, _ disk: any Disk, _ describe: ((String) throws -> SnapshotContents)?
  ) throws(StorageError) -> Candidate {
    var (store, log) = try LogStore.open(
      disk: disk, directory: directory.logPath, identity: directory.logIdentity)
    var state: SnapshotContents?
    var damage = directory.stateCorruption
    do {
      if damage == nil { state = try describe?(directory.statePath) }
    } catch let error as StorageError {
      // Otherwise an older directory would take the place of an intact one.
      guard error.provesDamage else { throw error }
      damage = error
    } catch {
      damage = StorageError(directory.statePath, "the state store cannot be used (\(error))")
    }
    // As at startup, discard corruption that the state store covers. The log's tail is unaffected.
    if let state { log = try store.discardCorruptPrefix(below: state.applied) ?? log }
    var configuration = try lastConfiguration(log)
    if let state {
      if configuration == nil || log.term(at: state.applied.index) != state.applied.term {
        configuration = state.configuration ?? configuration
      }
      if state.applied.index < log.base.index {
        damage = StorageError(
          directory.statePath,
          "the state store ends at \(state.applied), before the start of the log at \(log.base)")
      }
    }
    return Candidate(
      directory: directory, log: log, configuration: configuration,
      applied: damage == nil ? state?.applied ?? .zero : .zero, stateCorruption: damage,
      memory: try Memory(directory))
  }

  /// The directory from which the new cluster is recovered.
  public var source: Candidate { candidates[chosen] }

  /// The newest configuration in any of the directories.
  public var configuration: Configuration? {
    candidates.filter { $0.configuration != nil }.max { $0.last < $1.last }?.configuration
  }

  /// The last entry that the new cluster keeps.
  public var keptUpTo: EntryID { end ?? source.last }

  /// The highest index known to have been committed, or to have been in a log that is now corrupt.
  /// Entries after `keptUpTo` and up to this index are lost. Missing nodes may hold more.
  public var knownUpTo: LogIndex {
    var known = keptUpTo.index
    for log in candidates.map(\.log) {
      known = max(known, log.hardState.commit)
      if case .upTo(let claim)? = log.suspect { known = max(known, claim.index) }
    }
    return known
  }

  /// The first term of the new cluster.
  public var newTerm: Term {
    let terms = candidates.flatMap { [$0.log.hardState.term, $0.last.term] }
    return Term((terms.max() ?? .zero).value + Self.termStep)
  }

  /// Creates the new cluster in the chosen directory, with that node as the only voter.
  ///
  /// - Parameters:
  ///   - drawn: the time in the upper half and random bits in the lower. The incarnation and lineage derive from it.
  ///   - marks: returns the payloads of the command entries that start the new cluster, given its lineage.
  /// - Throws: `StorageError`. A retry starts over, and the old node's data is unchanged until the
  ///   switch completes.
  public func begin(
    incarnation drawn: UInt64, options: LogOptions = LogOptions(),
    marks: (UInt64) -> [[UInt8]] = { _ in [] }
  ) throws(StorageError) {
    let directory = source.directory
    try DataDirectory.adoptOwner(of: directory.path, disk: directory.disk)
    let incarnation = NewLog.lineage(after: configuration, drawn)
    precondition(incarnation != directory.incarnation, "the incarnation must change")
    let known = configuration.map { $0.voters + $0.outgoing + $0.learners } ?? []
    let address = known.first { $0.id == directory.node }?.address ?? ""
    let member = Member(id: directory.node, incarnation: incarnation, address: address)
    // If the log lost entries to corruption that the stored state covers, use the state alone.
    let log = source.continuesState ? source.log : nil
    let base = max(source.applied, log?.base ?? .zero)
    // Clear the corruption marker: the whole store was just verified, and there is no other copy.
    if source.applied != .zero {
      try StateStore.forgetCorruption(directory.statePath, directory.disk)
    }
    try saveDiscarded(incarnation: ~incarnation, options: options)
    try NewLog.write(
      directory, member: member, term: newTerm, base: base, from: log, upTo: keptUpTo.index,
      marks: marks(incarnation), options: options)
  }

  /// Calls `body` for each kept entry after `start` that the log still has, until it returns false.
  public func scanKept(after start: EntryID, _ body: (Entry) -> Bool) throws(StorageError) {
    guard source.continuesState else { return }
    try source.log.scan(after: max(start, source.log.base).index) {
      $0.index <= keptUpTo.index && body($0)
    }
  }

  private static func lastConfiguration(_ log: RecoveredLog) throws(StorageError) -> Configuration?
  {
    var found: Configuration?
    try log.scan(after: log.base.index) {
      if $0.kind == .configuration { found = (try? Configuration(decoding: $0.payload)) ?? found }
      return true
    }
    return found
  }
}

/// Writes the initial log of a single-node cluster and switches the node to it.
enum NewLog {
  /// Derives a new lineage from a number whose upper half is the time. The result is greater than the lineage of `old`.
  static func lineage(after old: Configuration?, _ drawn: UInt64) -> UInt64 {
    let parent = old?.lineage ?? 0
    guard drawn <= parent, parent != .max else { return drawn }
    // Earlier releases drew all bits at random. Such a lineage's descendants keep its top, and are ordered by time.
    let (top, time) = (parent & 0xFFFF << 48, drawn >> 16 | 1)
    if top | time > parent { return top | time }
    return top == 0xFFFF << 48 ? parent + 1 + drawn % (.max - parent) : (top + 1 << 48) | time
  }

  /// Writes the new log with `member` as the only voter, and switches the node to it.
  ///
  /// - Parameters:
  ///   - base: the entry that precedes the new log.
  ///   - log: the log whose entries after `base` are copied, or `nil` to copy none. Configuration
  ///     entries are rewritten to list only `member`.
  ///   - last: the index of the last entry to copy, or that of `base`.
  ///   - marks: the payloads of the command entries that precede the configuration.
  static func write(
    _ directory: DataDirectory, member: Member, term: Term, base: EntryID,
    from log: RecoveredLog?, upTo last: LogIndex, marks: [[UInt8]], options: LogOptions
  ) throws(StorageError) {
    let disk = directory.disk
    let epoch = directory.epoch + 1
    let identity = LogIdentity(
      genesisHash: directory.genesisHash, node: directory.node,
      incarnation: member.incarnation)
    let path = DiskPath.join(directory.path, DataDirectory.logName(epoch))
    // Remove the leftovers of an interrupted attempt.
    try disk.removeTree(path)
    let store = try LogStore.open(
      disk: disk, directory: path, identity: identity, options: options
    ).0
    if base != .zero { try store.reset(to: base) }
    guard let configuration = Configuration(voters: [member], lineage: member.incarnation) else {
      preconditionFailure("a single voter must be a valid configuration")
    }
    if let log { try copy(log, after: base, upTo: last, to: store, configuration: configuration) }
    // The marks are committed, so that the node knows its former voters before it may lead.
    var (commit, entries) = (last, [Entry]())
    for mark in marks {
      commit = commit.next
      entries.append(Entry(id: EntryID(term: term, index: commit), kind: .command, payload: mark))
    }
    let entry = Entry(
      id: EntryID(term: term, index: commit.next), kind: .configuration,
      payload: configuration.encoded)
    let state = HardState(term: term, vote: directory.node, commit: commit)
    try store.write([LogWrite(sequence: 0, entries: entries + [entry], hardState: state)])
    try disk.syncDirectory(directory.path)
    try directory.replaceIdentity(identity, epoch: epoch)
  }

  /// Appends entries of `log` to `store`. A `configuration` replaces those in the entries.
  static func copy(
    _ log: RecoveredLog, after base: EntryID, upTo last: LogIndex, to store: LogStore,
    configuration: Configuration? = nil
  ) throws(StorageError) {
    var position = base.index
    while position < last {
      var chunk = try log.store.read(after: position, bytesMax: 1 << 20).entries
      chunk.removeAll { $0.index > last }
      guard let end = chunk.last else { break }
      for i in chunk.indices where chunk[i].kind == .configuration {
        chunk[i].payload = configuration?.encoded ?? chunk[i].payload
      }
      let state = HardState(term: max(end.term, base.term), commit: position)
      try store.write([LogWrite(sequence: 0, entries: chunk, hardState: state)])
      position = end.index
    }
  }
}
