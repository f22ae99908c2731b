// Coordinator+Bootstrap: obtains a new node's first configuration, and proposes a new cluster's
// first entries.
//
// Invariants:
//   * A node without a configuration neither votes nor acknowledges.
//   * The first configuration entry and the genesis entry each appear in the log exactly once. A
//     leader proposes them only if they are still missing after it has applied all entries from
//     earlier terms.
// Not here: choosing the initial members (Admission), and later membership changes
// (Coordinator+Members).

import Raft
import Schema
import Wire

extension Coordinator {
  /// Whether this node may take part in bootstrapping a cluster.
  private var isNew: Bool {
    !consensus.isActive && consensus.lastIndex == .zero && !has(.damagedLog)
      && admission.isFree
  }

  /// The initial members that this node proposes, or empty if it must not bootstrap.
  var initialMembers: [Member] { isNew ? admission.initialMembers(peers.hellos) : [] }

  /// Announces the proposed initial members to all peers.
  mutating func announceInitialMembers(_ now: Moment, _ effects: inout Effects) {
    guard isNew, admission.shouldAnnounce(initialMembers, now.monotonic) else { return }
    sendHellos(now, &effects)
  }

  /// Records that the cluster already exists, if the peer's handshake shows that.
  mutating func learnOfCluster(
    from handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects
  ) {
    guard !consensus.isActive, handshake.genesisHash == bootstrap.hash else { return }
    let wasNew = isNew
    guard admission.learn(from: handshake) else { return }
    if wasNew { sendHellos(now, &effects) }
    seekConfiguration(now, &effects)
  }

  /// Activates Raft if the peers' handshakes determine a configuration. Then notifies all peers,
  /// since some of them may not be connected to each other yet.
  mutating func seekConfiguration(_ now: Moment, _ effects: inout Effects) {
    guard let configuration = admission.seek(peers.hellos, initialMembers: initialMembers) else {
      return
    }
    consensus.activate(configuration)
    configurationChanged()
    sendHellos(now, &effects)
  }

  func sendHellos(_ now: Moment, _ effects: inout Effects) {
    for peer in peers.connected { sendHandshake(to: peer, now, &effects) }
  }

  func sendHandshake(to peer: NodeID, _ now: Moment, _ effects: inout Effects) {
    effects.send(.handshake(handshake), to: peer, now)
  }

  /// Runs the admission steps that need no handshake: a single-node cluster bootstraps at once, and
  /// a join-only node reports that it is waiting.
  mutating func startAdmission(_ now: Moment, _ effects: inout Effects) {
    announceInitialMembers(now, &effects)
    guard !consensus.isActive, !has(.outside) else { return }
    guard admission.voters.count == 1 || !settings.mayBootstrap else { return }
    seekConfiguration(now, &effects)
  }

  /// Updates this node's membership status and the clock quorum from the effective configuration.
  mutating func configurationChanged() {
    guard let configuration = consensus.configuration else { return }
    clock.resize(
      others: configuration.voters.map(\.id).filter { $0 != identity.id },
      isVoter: configuration.isVoter(identity.id))
    admission.follow(configuration, isApplied: machine.marker.configuration != nil)
  }

  // MARK: Bootstrap entries

  /// Proposes the configuration and genesis entries if they are missing. Returns `true` once both
  /// are applied and client writes may be proposed.
  mutating func propose(bootstrapEntries now: Moment, _ effects: inout Effects) -> Bool {
    if machine.marker.configuration == nil {
      guard bootstrap.configurationProposedIn != consensus.term,
        let configuration = consensus.configuration
      else { return false }
      if consensus.propose(configuration.encoded, .configuration, &output) != nil {
        bootstrap.configurationProposedIn = consensus.term
      }
      collect(now, &effects)
      return false
    }
    guard machine.marker.genesisHash.isEmpty else { return true }
    guard bootstrap.genesisProposedIn != consensus.term, bootstrap.isComplete else { return false }
    let members = consensus.configuration?.members ?? []
    if members.contains(where: { $0.id != identity.id && peers.handshake(of: $0) == nil }) {
      let since = bootstrap.waitsSince ?? now.monotonic
      bootstrap.waitsSince = since
      guard now.monotonic - since >= BootstrapEntries.handshakeWait else { return false }
    }
    let stamp = nextStamp(now)
    let newest = gate.newestForAll(members, peers: peers)
    let payload = EntryPayload.encode(stamp: stamp, requests: bootstrap.commands(upTo: newest))
    if consensus.propose(payload, .command, &output) != nil {
      stamps.last = stamp
      bootstrap.genesisProposedIn = consensus.term
    }
    collect(now, &effects)
    return false
  }
}
