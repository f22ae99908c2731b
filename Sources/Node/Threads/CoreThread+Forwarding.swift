// Forwards admin requests to the leader or the node that they name, and returns their outcomes.
//
// Invariant: a request is sent once. A timeout means that the outcome is unknown.
// Not here: executing requests (CoreThread+Control).

import Admin
import Raft
import Replica

/// Tracks admin requests forwarded by other nodes.
struct ForwardedRequests {
  /// The origin of a forwarded request.
  private struct Origin {
    var node: NodeID
    var boot: UInt64
    var ticket: UInt64
  }

  /// Identifies this process in the requests that it forwards.
  let boot = UInt64.random(in: .min ... .max)
  /// The next ticket for a forwarded request. It starts above any ticket that an event loop issues.
  private var nextTicket: UInt64 = 1 << 63
  /// The origin of each pending request, by ticket. Only uncommitted membership changes stay pending.
  private var origins: [UInt64: Origin] = [:]

  /// Registers a forwarded request and returns its local ticket.
  mutating func begin(
    _ adminMessage: PeerMessage.ForwardedAdminMessage<ClusterRequest>, for node: NodeID
  )
    -> UInt64
  {
    nextTicket += 1
    origins[nextTicket] = Origin(node: node, boot: adminMessage.boot, ticket: adminMessage.ticket)
    return nextTicket
  }

  /// Returns the reply to the forwarding node, or `nil` if the request was local.
  mutating func end(_ ticket: UInt64, _ outcome: ClusterResult) -> Outgoing? {
    guard let origin = origins.removeValue(forKey: ticket) else { return nil }
    let adminMessage = PeerMessage.ForwardedAdminMessage(
      boot: origin.boot, ticket: origin.ticket, content: outcome)
    return Outgoing(
      to: origin.node, message: PeerMessage(wall: SystemClock.wall(), .adminResponse(adminMessage)))
  }
}

extension CoreThread {
  /// Forwards a request. Returns `false` if the target is this node or unknown.
  func forward(_ request: ClusterRequest, _ ticket: UInt64, _ now: Moment) -> Bool {
    let target: NodeID? =
      if case .drain(let node, _) = request { node == own ? nil : node } else {
        coordinator.role == .leader ? nil : coordinator.leader
      }
    guard let target, coordinator.knows(target) else { return false }
    let adminMessage = PeerMessage.ForwardedAdminMessage(
      boot: forwardedRequests.boot, ticket: ticket, content: request)
    peers.send([
      Outgoing(to: target, message: PeerMessage(wall: now.wall, .adminRequest(adminMessage)))
    ])
    return true
  }

  /// Executes a request forwarded by another node.
  func take(
    _ adminMessage: PeerMessage.ForwardedAdminMessage<ClusterRequest>, from node: NodeID,
    _ now: Moment
  ) {
    perform(adminMessage.content, forwardedRequests.begin(adminMessage, for: node), now)
  }

  /// Delivers the outcome of a request that this node forwarded.
  func take(_ adminMessage: PeerMessage.ForwardedAdminMessage<ClusterResult>) {
    guard adminMessage.boot == forwardedRequests.boot,
      loops.indices.contains(LoopState.index(of: adminMessage.ticket))
    else { return }
    deliver(.control(adminMessage.ticket, .ended(adminMessage.content)))
  }

  /// Sends an outcome to the local client or the forwarding node.
  func conclude(_ ticket: UInt64, _ outcome: ClusterResult) {
    if let message = forwardedRequests.end(ticket, outcome) { return peers.send([message]) }
    deliver(.control(ticket, .ended(outcome)))
  }
}
