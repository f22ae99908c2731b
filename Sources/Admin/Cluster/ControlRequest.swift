// ControlRequest: admin requests addressed to the node or cluster instead of the exchange.
//
// Not here: executing them (Node, Replica), their JSON form (ClusterHandlers).

import Gateway
import Market
import Raft
import Replica
import Schema

/// The work that the node must do for an admin request.
public enum AdminAction: Sendable {
  /// Run the action in the same way as a customer request.
  case exchange(Action)
  /// Submit an audit record, then run the control request whether or not the record was committed.
  /// An operator who is salvaging a cluster may have no quorum.
  case audited(Request, then: ControlRequest)
  /// Run a control request and respond with `AdminAPI.response`.
  case control(ControlRequest)
}

/// An operation on the node or the cluster.
public enum ControlRequest: Hashable, Sendable {
  /// Executed by the leader, whichever node received it.
  case cluster(ClusterRequest)
  /// Creates a snapshot of this node's state.
  case saveSnapshot
  /// Reads this node's log starting at `from`. Entries up to `upTo` are committed and durable.
  /// `exchange` is the id of the exchange that owns the log.
  case readLog(from: UInt64, upTo: UInt64, exchange: UInt64)
  /// Reads part of a snapshot for a backup.
  case copySnapshot(SnapshotCopyStep)
  /// Records the state of a backup.
  case logArchived(BackupReport)
  /// Takes part in a comparison of the nodes' history.
  case digestHistory(HistoryDigestStep)
}

/// The state of a backup, as its process reports it. Times are in microseconds since 1970, or 0 if unknown.
public struct BackupReport: Hashable, Sendable {
  /// The last index of the archived log.
  public var index: UInt64
  /// When the backup held every committed entry.
  public var time: Int64
  /// When the next snapshot is due.
  public var snapshotDue: Int64
  /// A lost or corrupt file of the backup, and the remedy.
  public var damage: String?
}

/// A step in computing this node's digest of history. The steps can be repeated.
public enum HistoryDigestStep: Hashable, Sendable {
  /// Keeps the rows of the next comparison points.
  case prepare
  /// Asks for the digest of the comparison point `index`. The work starts once `eventsFrom` is given.
  case digest(index: UInt64, eventsFrom: UInt64?)
}

/// The progress of a digest of history.
public enum HistoryDigestProgress: Sendable {
  /// The node has not reached the comparison point.
  case waiting
  /// The node has the rows, with all events from this log index on.
  case ready(oldestEvent: UInt64)
  case running(HistoryDigest)
  case done(HistoryDigest)
}

/// A step in copying a snapshot from this node. A copy starts with the manifest.
public enum SnapshotCopyStep: Hashable, Sendable {
  /// Reads the list of files, in Storage's format.
  case manifest(snapshot: UInt64)
  /// Reads up to 1 MiB of a file, identified by its index in the manifest.
  case chunk(snapshot: UInt64, file: Int, offset: Int)
  /// Reports that the copy is complete.
  case done(snapshot: UInt64)

  public static let chunkBytes = 1 << 20
}

/// The result of a control request.
public enum ControlResult: Sendable {
  case ended(ClusterResult)
  /// The snapshot was saved.
  case saved(SavedSnapshot)
  /// An encoded page of the log.
  case entries([UInt8])
  /// The requested entries were compacted. The log starts after this index.
  case logCompacted(at: UInt64)
  case history(HistoryDigestProgress)
}

/// A saved snapshot of a node's state.
public struct SavedSnapshot: Sendable {
  /// The snapshot's path on the node's machine.
  public var directory: String
  /// Identifies the snapshot on its node.
  public var number: UInt64
  public var node: NodeID
  /// The index of the last log entry that it includes.
  public var index: UInt64
  public var bytes: UInt64

  public init(directory: String, number: UInt64, node: NodeID, index: UInt64, bytes: UInt64) {
    self.directory = directory
    self.number = number
    self.node = node
    self.index = index
    self.bytes = bytes
  }
}
