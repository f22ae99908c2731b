// Settings: Raft timing and size limits. Durations are in the caller's ticks.
//
// Invariants: the election timeout exceeds three heartbeat intervals. Every window has a positive,
// finite size.
// Not here: the length of a tick (Node). Pre-vote, check-quorum and leader stickiness are always
// enabled.

import Wire

/// Raft timing and size limits.
public struct Settings: Sendable {
  /// The longest interval between heartbeats, and the period of the leader's other work, in ticks.
  public let heartbeatTicks: Int
  /// The minimum election timeout, in ticks. Each attempt uses a random timeout of one to two times
  /// this value.
  public let electionTicks: Int
  /// The ticks without a message from the leader after which a follower campaigns early, as if the
  /// connection had closed. It has no effect above twice `electionTicks`.
  public let silenceTicks: Int
  /// The maximum number of entries in an append message.
  public let entriesPerAppendMax: Int
  /// The maximum payload bytes in an append message. A larger entry is sent on its own.
  public let bytesPerAppendMax: Int
  /// The maximum number of unacknowledged append messages per follower.
  public let inflightAppendsMax: Int
  /// The size limit of the in-memory log, in bytes. A leader rejects a proposal if the log would
  /// exceed this limit even after dropping the entries that are applied and durable.
  public let windowBytesMax: Int

  /// This node's leader priority. Among healthy nodes, the one with the highest priority leads.
  /// Peers' priorities are set with `learnPriority`.
  public let priority: UInt8
  /// The number of ticks for which the log is retained for a member that is unresponsive or
  /// fetching a snapshot.
  public let logRetentionTicks: Int
  /// The number of ticks for which a leader serves before transferring leadership to a voter of
  /// higher priority.
  public let stableTicks: Int

  /// The injected bug, if any. For tests only.
  package var injector = BugInjector<RaftBug>()

  /// The maximum number of reads awaiting confirmation. Further reads fail immediately.
  static let readsWaitingMax = 1 << 16

  /// The ticks between heartbeats. Several must be lost or late before a follower suspects the leader.
  var beatTicks: Int { min(heartbeatTicks, max(1, silenceTicks / 6)) }

  /// - Parameter stableTicks: Defaults to ten election timeouts if `nil`.
  /// - Precondition: All values are positive, `electionTicks > 3 * heartbeatTicks`, and
  ///   `entriesPerAppendMax <= MessageCodec.entriesMax`.
  public init(
    heartbeatTicks: Int = 5, electionTicks: Int = 40, silenceTicks: Int = .max,
    entriesPerAppendMax: Int = 1024,
    bytesPerAppendMax: Int = 1 << 20, inflightAppendsMax: Int = 64,
    windowBytesMax: Int = 64 << 20, priority: UInt8 = 100, logRetentionTicks: Int = 60_000,
    stableTicks: Int? = nil
  ) {
    precondition(heartbeatTicks > 0, "heartbeatTicks must be positive")
    precondition(electionTicks > 3 * heartbeatTicks, "electionTicks must exceed 3 heartbeats")
    precondition(silenceTicks > 3, "silenceTicks must exceed 3 heartbeats")
    precondition(
      entriesPerAppendMax > 0 && entriesPerAppendMax <= MessageCodec.entriesMax,
      "entriesPerAppendMax out of range")
    precondition(bytesPerAppendMax > 0 && inflightAppendsMax > 0 && windowBytesMax > 0)
    precondition(logRetentionTicks > 0 && stableTicks ?? 1 > 0)
    self.heartbeatTicks = heartbeatTicks
    self.electionTicks = electionTicks
    self.silenceTicks = silenceTicks
    self.entriesPerAppendMax = entriesPerAppendMax
    self.bytesPerAppendMax = bytesPerAppendMax
    self.inflightAppendsMax = inflightAppendsMax
    self.windowBytesMax = windowBytesMax
    self.priority = priority
    self.logRetentionTicks = logRetentionTicks
    self.stableTicks = stableTicks ?? 10 * electionTicks
  }
}
