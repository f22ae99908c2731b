// Coordinator+AutomaticRaise: raises the behaviour version without an operator.
//
// Invariants:
//   * Below the minimum version, a node replays, replicates and votes, but accepts no reads or writes.
//   * An automatic raise is the same command as an operator's, so a leader of the previous release accepts it.
// Not here: which raises the leader accepts (BehaviourGate), and when the newest version is due (Admin's PendingRaise).

import Raft
import Schema
import Wire

/// This node's latest request to raise the behaviour version.
struct AutomaticRaise {
  /// The minimum time between two requests, in microseconds.
  static let interval: Int64 = 1_000_000

  var request: RequestID?
  /// When the request was made, on the monotonic clock.
  var madeAt: Int64?
  /// Why the leader last rejected such a request.
  var rejection: String?
}

extension Coordinator {
  /// Whether the exchange exists, and has a behaviour version at which this node must not serve.
  var isBelowMinimum: Bool {
    machine.behaviourVersion < gate.minimum && !machine.marker.genesisHash.isEmpty
  }

  /// Requests the minimum version if the state is below it. Call it on every tick.
  mutating func raiseToMinimum(_ now: Moment) {
    guard isBelowMinimum, let leader = consensus.leader else { return }
    // A leader of this release makes the request itself.
    guard leader == identity.id || peers.handshake(of: leader)?.applies(gate.minimum + 1) == false
    else { return }
    raiseBehaviour(to: gate.minimum, now)
  }

  /// Requests a behaviour version, unless this node is behind or has just done so. Call it until the version is active.
  public mutating func raiseBehaviour(to version: UInt32, _ now: Moment) {
    guard machine.behaviourVersion < version, isSound, appliedIndex == commitIndex,
      machine.marker.applied.term == consensus.term,
      gate.automatic.request.map({ pending.contains($0) }) != true,
      gate.automatic.madeAt.map({ now.monotonic - $0 >= AutomaticRaise.interval }) != false
    else { return }
    let id = RequestID(bytes: SHA256.of("raise \(forwarding.boot) \(now.monotonic)".utf8))
    let header = CommandHeader(
      requestID: id, key: .admin, timestamp: 0, deadline: clusterTime(now) + settings.requestTimeout
    )
    let submission = Submission(
      ticket: PendingTable.noClient,
      request: Request(header: header, command: .setBehaviour(SetBehaviour(version: version))))
    guard pending.add(submission, of: .operator, since: now.monotonic) == .new else { return }
    gate.add(own: BehaviourGate.Raise(request: id, version: version)) { pending.contains($0) }
    (gate.automatic.request, gate.automatic.madeAt) = (id, now.monotonic)
  }

  /// Asks to take over from a leader that will not raise the version to the minimum. Release 0.6 does not while a
  /// member is absent, and this node would stay out of service. A member that is too old must be upgraded instead.
  mutating func automaticRaiseRejected(
    _ refusal: PeerMessage.Refusal, by leader: NodeID, _ now: Moment, _ effects: inout Effects
  ) {
    gate.automatic.rejection = refusal.reason
    guard isBelowMinimum, outdatedMembers.isEmpty, ownHealth.fitness == .able,
      consensus.configuration?.isVoter(identity.id) == true
    else { return }
    let transfer = PeerMessage.ForwardedAdminMessage(
      boot: 0, ticket: 0, content: ClusterRequest.transferLeadership(to: identity.id))
    effects.send(.adminRequest(transfer), to: leader, now)
  }

  /// Describes why this node does not serve yet, or returns `nil` if its version allows it.
  var reasonBelowMinimum: String? {
    guard isBelowMinimum else { return nil }
    let cause =
      gate.automatic.rejection.map { "the leader answers: \($0)" }
      ?? "it raises the version when a majority is running"
    return
      "the data has behaviour version \(machine.behaviourVersion), and this node serves from version"
      + " \(gate.minimum); \(cause)"
  }

  /// The members whose latest handshake this node has rejected, because they do not support the minimum version.
  var outdatedMembers: [HandshakeMessage] {
    peers.outdated.filter { consensus.configuration?.member($0.node) != nil }
  }
}
