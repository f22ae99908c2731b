// The messages exchanged between the node's threads.
//
//   event loops -> core        submissions, reads
//   core        -> disk        log writes                disk -> core       persisted
//   core        -> compactor   log compaction            compactor -> core  compacted
//   core        -> publisher   batches, queries          publisher -> core  replies to retries
//   core        -> helper      log fetches               helper -> core     fetched, flushed
//                                                        watch -> core      space
//   core        -> boots       peers' boots              boots -> core      older
//   event loops -> workers     slow work (WorkerPool)    workers -> event loops
//   event loops -> mail        mails                     mail -> event loops
//   event loops -> log         access log records
//
// Not here: the queues themselves (Inbox, CoreInbox).

import Admin
import Gateway
import Market
import Raft
import Replica
import Schema
import Synchronization
import Wire

/// The client whose share of the publisher's time a query uses.
struct QuerySender: Sendable {
  /// The address group, as for rate limits.
  var address: String
  var account: AccountID?
}

/// A read for the publisher to execute.
struct Query: Sendable {
  enum Kind: Sendable {
    case response(@Sendable (ReadModel) -> Response)
    /// Yields the request's next action.
    case next(@Sendable (ReadModel) -> Action)
    /// A barrier: only waits for the publisher to reach the read index.
    case passage
  }

  var ticket: UInt64
  var kind: Kind
  /// Whether the result must include everything committed before the query began.
  var isLinearizable: Bool
  /// The deadline on the monotonic clock.
  var until: Int64
  /// The number of archive blocks that the query has had to fetch, which several of its steps may share.
  var blocksMissed: Counter?
  /// The connection that waits for the result, if the query can be dropped when it closes.
  var client: ClientPresence?
  /// `nil` for the queries of the node and of operators, which never wait behind those of clients.
  var sender: QuerySender?
  /// Whether it is a later step of a long read.
  var isContinuation = false
  /// The last log index that the publisher had received before the query.
  var index: UInt64 = 0
}

/// A peer's handshake on a new connection.
struct Arrival: Sendable {
  var handshake: HandshakeMessage
  var peer: PeerAddress
  /// The id of the inbound connection; `nil` on an outbound connection.
  var connection: UInt64?
  /// Whether this node has durably recorded the peer's current boot.
  var isRemembered = false
  /// Called with the reason for rejection, or `nil` to accept the peer.
  var verdict: @Sendable (String?) -> Void
}

/// Work for the core thread. Large cases are indirect, because each event is copied a few times.
enum CoreEvent: Sendable {
  /// The writes of one iteration of an event loop.
  case submit([Submission])
  /// A query that needs a read index first.
  indirect case read(Query)
  indirect case message(PeerMessage, from: NodeID, connection: UInt64)
  indirect case greet(Arrival)
  /// The sender of this handshake has rejected this node.
  indirect case refused(HandshakeMessage)
  case lost(NodeID, connection: UInt64)
  /// The log writes up to this one are durable, so the messages that waited for them can be sent.
  case persisted(UInt64, messages: [Outgoing])
  indirect case fetched(LogFetched)
  /// The result of an `OutcomeRead`.
  case outcomeRead(Completion)
  case flushed(UInt64)
  /// The log now starts after this entry.
  case compacted(EntryID)
  indirect case snapshot(SnapshotResult)
  /// The state store is damaged, and a peer's must replace it.
  case replaceStore
  /// The automatic raise of the behaviour version is due.
  case raiseBehaviour(to: UInt32)
  /// Disk space became low or recovered.
  case space(isLow: Bool)
  /// The data directory's new age is durable.
  case older(UInt64)
  /// An operator's cluster management request.
  indirect case control(ControlRequest, ticket: UInt64)
  /// Transfers leadership and stops campaigning before shutdown. Writes are still accepted.
  case drain
  /// Rejects new writes. Pending writes still complete.
  case rejectWrites
  /// Starts another iteration.
  case resume
  /// Several ticks in one iteration count as one.
  case tick
  case stop
}

/// A write on its way to the core thread, before or after it is encoded.
protocol QueuedWrite {
  var header: CommandHeader { get }
  var kind: WriteClass { get }
  var mayBeRetry: Bool { get }
}

extension QueuedWrite {
  /// Whether the write may use the queue capacity that is reserved for cancels and operators.
  var mayUseReserve: Bool { header.key == .admin || kind.isCancel }

  /// The outcome if the write does not reach the core thread, which alone can rule out an earlier execution.
  var outcomeIfUnqueued: Outcome { mayBeRetry ? .unknown : .overloaded }
}

extension Submission: QueuedWrite {}

extension Request: QueuedWrite {
  var kind: WriteClass { WriteClass(command) }
}

/// Work for the disk thread.
enum DiskEvent: Sendable {
  case write(LogWrite)
  /// The suspect log has recovered all entries that it may have lost.
  case clearSuspect
  case stop
}

/// Work for the publisher thread.
enum PublisherEvent: Sendable {
  case applied(AppliedBatch)
  case query(Query)
  /// Starts or stops serving market data, after the preceding batches.
  case show(Bool)
  /// Commits the current buffer and notifies the snapshot thread.
  case writeOut
  /// Commits the current buffer and has the helper thread flush the store.
  case flush
  /// A commit succeeded or failed.
  case committed
  /// Discards expendable data because disk space is running low.
  case makeSpace
  case stop
}

/// Work for the helper thread: slow tasks off the order path.
enum HelperEvent: Sendable {
  case prepareSpare
  case fetch(LogFetch)
  /// Reads up to `LogPage.payloadBytes` of log entries for an operator.
  case read(from: UInt64, upTo: UInt64, exchange: UInt64, ticket: UInt64)
  /// A backup reports its progress.
  case archived(BackupReport, ticket: UInt64)
  case flush
  case stop
}

/// Work for the disk space monitor.
enum WatchEvent: Sendable {
  case stop
}

/// Work for the mail thread.
enum MailEvent: Sendable {
  case send(Mail)
  /// Sends immediately and reports the result to a waiting request.
  case sendNow(Mail, ticket: UInt64)
  /// The result of a step of the notifications.
  case trail(NotificationMails.Result, step: UInt64)
  /// The result of a step of the emails about orders.
  case orders(OrderMails.Result, step: UInt64)
  case stop
}

/// All queues of a node.
final class NodeQueues: Sendable {
  /// The core thread's inbox. Its capacity applies to clients and peers; other threads only reply to its requests.
  let core = CoreInbox(capacity: 65_536)
  /// The last log index whose rows the publisher has stored, at least in memory.
  let publishedIndex = Atomic<UInt64>(0)
  /// Whether the publisher must wake the core thread when `publishedIndex` advances.
  let coreWaits = Atomic(false)
  let disk = Inbox<DiskEvent>(capacity: 65_536)
  /// The publisher's inbox. Its capacity applies to public queries.
  let publisher = Inbox<PublisherEvent>(capacity: 16_384)
  let helper = Inbox<HelperEvent>(capacity: 1024)
  let compactor = Inbox<CompactorEvent>(capacity: 1)
  let snapshots = Inbox<SnapshotEvent>(capacity: 1024)
  let watch = Inbox<WatchEvent>(capacity: 1)
  /// The boot thread's inbox. The number of pending handshakes bounds its size.
  let boots = Inbox<BootEvent>(capacity: 1)
  let workers = WorkerPools()
  let mail = Inbox<MailEvent>(capacity: Outbox.countMax)
}
