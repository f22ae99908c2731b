// Forwarding: keeps forwarded writes in order, so that later writes cannot overtake lost ones.
//
// A follower numbers its messages. Each time it resends its pending writes, it starts a new epoch
// at number 0. The leader accepts an epoch's messages in sequence, and buffers a few that arrive
// early.
//
// Invariants:
//   * Once the leader drops a message, it accepts no later message of that epoch.
//   * The leader never accepts a message from a superseded epoch.
// Not here: the pending writes (PendingTable), and when they are sent (Coordinator+Writes).

import Raft
import Wire

/// The sequence state for both outgoing and incoming forwarded writes.
struct Forwarding {
  var injector = BugInjector<ReplicaBug>()
  /// The leader and term to which pending writes were last sent.
  private(set) var sentTo: RoleChange?
  /// A random id that distinguishes this process's messages from those of an earlier one.
  let boot: UInt64
  private var epoch: UInt32 = 0
  var number: UInt32 = 0
  /// Whether the next message starts a new epoch.
  private var restarts = true
  private var streams: [ForwardStream] = []

  init(boot: UInt64) { self.boot = boot }

  // MARK: Sending

  /// Records the current leader and returns whether it changed. If so, all pending writes must be
  /// resent.
  mutating func setLeader(to leadership: RoleChange) -> Bool {
    guard sentTo != leadership else { return false }
    sentTo = leadership
    return true
  }

  /// Starts a new epoch with the next message, for resending all pending writes.
  mutating func restart() { restarts = true }

  /// Whether a new epoch is needed to keep the message number from overflowing.
  var needsEpoch: Bool { number > .max / 2 }

  /// Returns the next message to the leader, containing `requests`.
  mutating func message(_ requests: [ArraySlice<UInt8>]) -> PeerMessage.Forward {
    if restarts {
      restarts = false
      epoch &+= 1
      number = 0
    }
    defer { number += 1 }
    return PeerMessage.Forward(boot: boot, epoch: epoch, number: number, requests: requests)
  }

  // MARK: Receiving

  /// Returns whether to accept a message: it must be next in its epoch, or start a new one.
  mutating func follows(_ forward: PeerMessage.Forward, of peer: NodeID) -> Bool {
    let slot = streams.firstIndex { $0.peer == peer }
    if let slot, streams[slot].boot == forward.boot {
      let stream = streams[slot]
      // Drop a message from an old epoch. The newer epoch resends its writes.
      guard forward.epoch >= stream.epoch else { return false }
      if forward.epoch == stream.epoch {
        guard forward.number == stream.next || injector.has(.forwardsOvertake) else {
          streams[slot].keep(forward)
          return false
        }
        streams[slot].next = forward.number + 1
        return true
      }
    }
    guard forward.number == 0 || injector.has(.forwardsOvertake) else { return false }
    if let slot { streams.remove(at: slot) }
    streams.append(
      ForwardStream(peer: peer, boot: forward.boot, epoch: forward.epoch, next: forward.number + 1))
    return true
  }

  /// Removes and returns the peer's next message, if it was buffered.
  mutating func takeEarly(of peer: NodeID) -> PeerMessage.Forward? {
    guard let slot = streams.firstIndex(where: { $0.peer == peer }) else { return nil }
    return streams[slot].takeEarly()
  }

  /// Drops the rest of the peer's epoch, because one of its writes could not be queued.
  mutating func interrupt(_ peer: NodeID) {
    for slot in streams.indices where streams[slot].peer == peer { streams[slot].next = nil }
  }

  /// Resets the peer's stream after it reconnects.
  mutating func forget(_ peer: NodeID) { streams.removeAll { $0.peer == peer } }

  mutating func forgetAll() { streams.removeAll() }
}

/// The position in one peer's stream of forwarded writes.
private struct ForwardStream {
  var peer: NodeID
  var boot: UInt64
  var epoch: UInt32
  /// The next message number to accept, or `nil` to wait for a new epoch.
  var next: UInt32?
  /// A few buffered messages that arrived out of order.
  var early: [PeerMessage.Forward] = []

  init(peer: NodeID, boot: UInt64, epoch: UInt32, next: UInt32) {
    self.peer = peer
    self.boot = boot
    self.epoch = epoch
    self.next = next
  }

  mutating func keep(_ forward: PeerMessage.Forward) {
    guard let next, forward.number > next, forward.number - next <= 16,
      !early.contains(where: { $0.number == forward.number })
    else { return }
    early.append(forward)
  }

  /// Removes and returns the next message, if it was buffered.
  mutating func takeEarly() -> PeerMessage.Forward? {
    guard let next, let i = early.firstIndex(where: { $0.number == next }) else { return nil }
    self.next = next + 1
    return early.remove(at: i)
  }
}
