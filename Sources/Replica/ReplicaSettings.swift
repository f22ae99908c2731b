// ReplicaSettings: a replica's limits and timeouts, its startup inputs, and its startup errors.
//
// Not here: Raft's own settings (Raft.Settings), which are passed through.

import Engine
import Raft
import Schema

/// A replica's limits and timeouts. Times are in microseconds.
public struct ReplicaSettings: Sendable {
  public var consensus: Settings
  /// The maximum number of pending writes on this node. Further writes are rejected as overloaded.
  public var pendingMax = 8192
  /// The maximum number of commands and payload bytes in one entry.
  public var commandsPerEntryMax = 512
  public var bytesPerEntryMax = Entry.payloadBytesMax / 2
  /// While this many entries are uncommitted, the leader proposes only full ones. Each entry costs every node
  /// messages and wake-ups, and further entries would wait for the same disk sync anyway. A distant majority
  /// allows more (`Coordinator.hasEntryToPropose`).
  public var eagerEntriesMax: UInt64 = 2
  /// The maximum number of commands and bytes that the leader queues while Raft is not accepting
  /// entries.
  public var queueMax = 32_768
  public var queueBytesMax = 32 << 20
  /// The request timeout. After it, a write's outcome is unknown and a read fails.
  public var requestTimeout: Int64 = 10_000_000
  /// How long to wait for a forwarded request to complete before resending it to the leader, in addition to two round
  /// trips.
  public var resendAfter: Int64 = 300_000
  /// The maximum number of entries in an applied batch, and of unstored batches before `apply`
  /// pauses.
  public var entriesPerBatchMax = 64
  public var batchesOutstandingMax = 1024
  /// The maximum number of row changes and events in unstored batches. It limits their memory to
  /// about 100 MB.
  public var changesOutstandingMax = 500_000
  /// The capacity of the outcome table, in outcomes and reply bytes. Writes are paced so that it
  /// does not fill. `nil` selects `standardDuplicatesMax`, and 350 bytes for each outcome.
  public var duplicatesMax: Int?
  public var duplicateBytesMax: Int?
  /// One account may use at most 1/`accountShare` of the pending writes, so that it cannot starve
  /// the others. Its cancels have a reserve beyond that, and the operator is exempt.
  public var accountShare = 4
  /// A leader steps down if a log write takes longer than this. The default is one election
  /// timeout.
  public var diskHangLimit: Int64 = 400_000
  /// A leader transfers leadership if the store blocks `apply` for this long without progress.
  public var storeStallLimit: Int64 = 400_000
  /// The number of entries between state hash comparisons. It must be the same on every node.
  public var hashInterval = StateMachine.standardHashInterval
  /// The limits on the work of an entry.
  package var work = WorkLimits()
  /// The number of log bytes to apply between automatic snapshots. If 0, snapshots are created only
  /// on demand.
  public var snapshotEveryBytes: UInt64 = 1 << 30
  /// The maximum number of concurrent outgoing snapshot transfers, and their total rate.
  public var snapshotTransfersMax = 1
  public var snapshotBytesPerSecond: Int64 = 64 << 20
  /// The number of log bytes to retain even if no active member needs them. They let a member whose
  /// disk is corrupt or was restored catch up from the log.
  public var trailingBytes: UInt64 = 32 << 20
  /// The maximum log bytes to retain for an active follower. A follower that lags further gets a
  /// snapshot.
  public var retainedBytesMax: UInt64 = 1 << 30
  /// The log bytes after a fetched snapshot above which the node fetches a newer one first. The
  /// next start reads those entries into memory.
  public var replayBytesMax: UInt64 = 256 << 20
  /// The number of ticks without a response after which the leader removes a read replica. The
  /// default is one hour.
  public var readReplicaTimeoutTicks = 360_000
  /// Whether this node may bootstrap a cluster with other new nodes. If `false`, it can only join
  /// one.
  public var mayBootstrap = true
  /// The behaviour versions at which this node serves. Lower them to emulate the previous release.
  public var minimumBehaviour = Behaviour.minimum
  public var newestBehaviour = Behaviour.newest
  /// The maximum number of pending reads on this node. Further reads fail immediately.
  public var readsMax = 8192

  public init(consensus: Settings = ReplicaSettings.standardConsensus) {
    self.consensus = consensus
  }

  /// The default `duplicatesMax`. It sustains about 100,000 writes per second.
  public static let standardDuplicatesMax = 8_000_000

  /// The default Raft settings, for 10 ms ticks.
  public static var standardConsensus: Settings {
    Settings(
      entriesPerAppendMax: 64, bytesPerAppendMax: PeerCodec.chunkBytesMax, inflightAppendsMax: 64,
      windowBytesMax: 64 << 20)
  }
}

/// The state that a node reads from disk at startup, apart from the stored rows.
public struct RestoredReplica: Sendable {
  public var hardState: HardState
  /// The last log entry, or `.zero` if the log is empty.
  public var last: EntryID
  /// The entries after the applied marker (`AppliedMarker.load`), up to `last`.
  public var entries: [Entry]
  /// The entry after which the on-disk log starts.
  public var logBase: EntryID
  /// The extent of the entries that the log may have lost to corruption (`LogClaim.suspect`), or
  /// `nil` if it lost none.
  public var suspect: Suspect?
  /// Whether a stored copy of the term and vote was unreadable.
  public var voteUnreadable: Bool
  /// The reason why the stored rows are unusable, from `StateStore.open` or an earlier
  /// `Coordinator.init`.
  ///
  /// If it is set, the rows are not read, `entries` must hold the whole log after `logBase`, and
  /// the node waits for a snapshot from a peer. If the log contains no configuration, the node gets
  /// one from a peer's handshake.
  public var storeCorruption: String?
  /// The data directory's history. Its age is 0 if age is not tracked.
  public var history: DirectoryHistory
  /// The latest boots of the peers' data directories, as last emitted in `Effects.boots`.
  public var boots: [DirectoryBoot]

  public init(
    hardState: HardState = HardState(), last: EntryID = .zero, entries: [Entry] = [],
    logBase: EntryID = .zero, suspect: Suspect? = nil, voteUnreadable: Bool = false,
    storeCorruption: String? = nil, history: DirectoryHistory = DirectoryHistory(),
    boots: [DirectoryBoot] = []
  ) {
    self.history = history
    self.boots = boots
    self.hardState = hardState
    self.last = last
    self.entries = entries
    self.logBase = logBase
    self.suspect = suspect
    self.voteUnreadable = voteUnreadable
    self.storeCorruption = storeCorruption
  }
}

/// The stored rows are unreadable or do not match their hash, and must be replaced with a peer's.
public struct StateCorruption: Error, Hashable, Sendable, CustomStringConvertible {
  public var description: String
  public init(_ description: String) { self.description = description }
}

/// The stored state requires a newer binary.
public struct BinaryTooOld: Error, Hashable, Sendable, CustomStringConvertible {
  public var description: String

  /// Creates the error for a state at version `behaviour` and a binary that supports up to
  /// `newest`.
  public init(
    behaviour: UInt32, newest: UInt32, subject: String = "the state of this node",
    program: String = "exnode"
  ) {
    description =
      "\(subject) is at behaviour version \(behaviour), but this binary supports"
      + " only up to \(newest): upgrade \(program)"
  }
}

/// An error that prevents a replica from starting.
public struct ReplicaError: Error, Hashable, Sendable, CustomStringConvertible {
  public var description: String
  public init(_ description: String) { self.description = description }
}
