// Restore: the replicated record of the last restore or forced recovery, and the numbers that follow it.
//
// The outside world remembers numbers that the lost entries issued. The new cluster cannot know them, so it continues
// from its epoch: the second in which it applied its first entry. That also separates two restores of one backup.
// Not here: applying a restore (Engine's Exchange+Restore), the layout of ids (SerialID).

import Wire

/// The last restore or forced recovery. Requires `Behaviour.recordedRestores`.
public struct Restore: Hashable, Sendable {
  /// The log index of the last entry that was kept, or 0 if the cluster was never restored.
  public var lastIndex: UInt64
  /// The timestamp of that entry, in microseconds since 1970.
  public var lastTime: Int64
  /// Whether the cluster has applied no entry with a new timestamp yet. `epoch` is then that of the previous restore.
  package var isPending: Bool
  /// The seconds from `origin` until the cluster resumed.
  package var epoch: UInt32

  package init(lastIndex: UInt64, lastTime: Int64, isPending: Bool = false, epoch: UInt32) {
    (self.lastIndex, self.lastTime) = (lastIndex, lastTime)
    (self.isPending, self.epoch) = (isPending, epoch)
  }

  /// The state of a cluster that was never restored.
  public static let none = Restore(lastIndex: 0, lastTime: 0, epoch: 0)

  /// The start of 2024, in microseconds since 1970.
  private static let origin: Int64 = 1_704_067_200_000_000
  /// The epochs that can be issued, which last until 2058. Audit topics use user ids of a lower one.
  package static let epochs: ClosedRange<UInt32> = 1_024...(1 << 30 - 1)

  /// Starts the epoch for a cluster that resumes at `stamp`.
  package mutating func resume(at stamp: Int64) {
    let second = UInt32(clamping: (stamp - Self.origin) / 1_000_000 + 1)
    epoch = min(max(second, epoch + 1, Self.epochs.lowerBound), Self.epochs.upperBound)
    isPending = false
  }

  /// The end of the second in which the cluster resumed, in microseconds since 1970.
  package var resumedAt: Int64 { Self.origin + Int64(epoch) * 1_000_000 }

  /// Returns whether this restore has lost the event. An event from after the cluster resumed is of another copy.
  package func hasLost(_ mark: EventMark) -> Bool {
    mark.number.index > lastIndex && mark.time.map { $0 >= lastTime && $0 < resumedAt } == true
  }

  /// The number after which counters such as order ids continue. No earlier cluster has reached it, unless one of its
  /// counters averaged more than a million a second.
  package var counterBase: Int64 { Int64(epoch) * 1_000_000 }

  /// The first execution id. A cluster that was never restored derives lower ones from its log indexes.
  package var firstExecution: Int64 { 1 << 52 + 4 * counterBase }

  /// Returns the `User.version` that follows `version`. A link for a lost version must not become valid again.
  package func userVersion(after version: UInt32) -> UInt32 { max(version + 1, epoch) }
}

extension Restore: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    let restore = try Self(
      lastIndex: c.field(v?.lastIndex), lastTime: c.field(v?.lastTime),
      isPending: c.field(v?.isPending), epoch: c.field(v?.epoch))
    try c.check(restore.epoch == 0 || epochs.contains(restore.epoch), "restore epoch")
    return restore
  }
}

extension EngineRows {
  package static let restoreKey = RowKeys.of(RowKind.restore)

  package static func row(_ restore: Restore) -> [UInt8] { value(of: restore) }

  package static func decodeRestore(value: [UInt8]) throws(WireError) -> Restore { try read(value) }

  /// The key prefix of all restores that this state has been through, oldest first.
  package static let restoreHistoryPrefix = restoreKey + [4]

  package static func restoreHistoryKey(_ epoch: UInt32) -> [UInt8] {
    restoreHistoryPrefix + [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: epoch >> $0) }
  }

  /// The key of the next execution id of a restored cluster.
  package static let executionKey = restoreKey + [1]

  package static func row(nextExecution id: Int64) -> [UInt8] { value(of: id) }

  package static func decodeNextExecution(value: [UInt8]) throws(WireError) -> Int64 {
    let id: Int64 = try read(value)
    guard (1...1 << 62).contains(id) else { throw .invalid("execution id row") }
    return id
  }
}
