// RollbackDetector: detects rolled-back data directories by comparing their histories with the
// boots that peers remember.
//
// A rolled-back node may have lost acknowledged entries, so it cannot rejoin.
// Invariants:
//   * The boot in a peer's handshake is persisted before any other message from that peer is
//     handled (Effects.boots).
//   * Only accepted peers' boots are recorded, so a rejected copy cannot overwrite the record of
//     the original directory.
//   * A node that detects its own rollback persists that fact, because the next peers that it meets
//     may not know.
// Not here: the file (Storage), rejecting peers (Coordinator+Handshake), and the history type
// (Raft.DirectoryHistory).

import Raft

/// The history of the local data directory, and the last known boot of each peer's.
struct RollbackDetector: Sendable {
  let own: Member
  private(set) var history: DirectoryHistory
  /// The last boot that each peer reported.
  private(set) var heard: [DirectoryBoot]
  /// Whether the local data directory was rolled back.
  private(set) var isOwnRolledBack: Bool

  init(own: Member, history: DirectoryHistory, heard: [DirectoryBoot]) {
    self.own = own
    self.history = history
    self.heard = heard
    isOwnRolledBack = Self.contradict(heard, history, of: own)
  }

  /// Returns whether `heard` contains a boot of `member` that is missing from its `history`.
  private static func contradict(
    _ heard: [DirectoryBoot], _ history: DirectoryHistory, of member: Member
  ) -> Bool {
    heard.contains {
      $0.node == member.id && $0.incarnation == member.incarnation && !history.holds($0)
    }
  }

  /// Returns whether the peer's directory was rolled back, according to this node's records or the
  /// peer's own. Never record such a peer's boot: it would make the original directory look rolled
  /// back.
  func isRolledBack(_ handshake: HandshakeMessage) -> Bool {
    Self.contradict(heard, handshake.history, of: handshake.member)
      || Self.contradict(handshake.boots, handshake.history, of: handshake.member)
  }

  /// Checks the local directory against the boots that the peer remembers. Returns `true` if this
  /// reveals a rollback for the first time.
  mutating func detectOwnRollback(by handshake: HandshakeMessage) -> Bool {
    guard !isOwnRolledBack, Self.contradict(handshake.boots, history, of: own) else { return false }
    isOwnRolledBack = true
    // Persist the finding as a boot that can never match the history.
    _ = take(DirectoryBoot(node: own.id, incarnation: own.incarnation, age: .max, nonce: 0))
    return true
  }

  /// Records the local directory's new age, which must already be durable.
  mutating func grow(to age: UInt64) {
    precondition(age > history.age, "a directory's age must increase")
    history.grow(to: age)
  }

  /// Remembers `boot` as the latest boot of its data directory. Returns whether that is new
  /// information.
  mutating func take(_ boot: DirectoryBoot) -> Bool {
    let isKnown = heard.contains {
      $0.node == boot.node && $0.incarnation == boot.incarnation && $0.nonce == boot.nonce
        && $0.age >= boot.age
    }
    guard boot.age > 0, !isKnown else { return false }
    heard.removeAll { $0.node == boot.node }
    heard.append(boot)
    // Evict the oldest record.
    if heard.count > DirectoryBoot.rememberedMax { heard.removeFirst() }
    return true
  }
}
