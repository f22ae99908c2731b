// Coordinator+Succession: stops the nodes of an old cluster for good once they meet its declared successor.
//
// A successor states its claim in every handshake. A node that learns of it stores it and passes it on, so one
// contact stops the whole old cluster.
// Invariants:
//   * Only a cluster that an operator has declared the successor, and that has served, makes a claim.
//   * A claim stops only lower lineages of the same exchange, and is taken only from an authenticated handshake.
// Not here: a new cluster that yields to the old one (Coordinator+Origin).

import Raft
import Schema
import Wire

/// A successor's claim. It travels and is stored as the boot of node 0.
enum SuccessorClaim {
  private static let node = NodeID(0)

  /// The age is the lineage, so that `RollbackDetector.take` keeps the newest claim.
  static func boot(exchange: UInt64, lineage: UInt64) -> DirectoryBoot {
    DirectoryBoot(node: node, incarnation: exchange, age: lineage, nonce: 0)
  }

  static func find(in boots: [DirectoryBoot]) -> DirectoryBoot? { boots.first { $0.node == node } }

  /// Returns the lineage of the claim in `boots`, if it stops this configuration.
  static func successor(of configuration: Configuration?, in boots: [DirectoryBoot]) -> UInt64? {
    guard let configuration, let claim = find(in: boots), claim.age > configuration.lineage
    else { return nil }
    return claim.age
  }
}

extension Coordinator {
  /// This cluster's own mark, if it was restored or recovered.
  var restoreMark: RestoreMark? {
    machine.exchange.restoreMark.flatMap { $0.lineage == lineage ? $0 : nil }
  }

  /// Whether this cluster is a declared successor that has served.
  var isSuccessor: Bool {
    restoreMark?.choices.isSuccessor == true && !machine.exchange.isRestorePending
  }

  /// The id that all copies of the exchange share.
  private var foundingID: UInt64 {
    machine.exchange.restoreMark?.foundingID ?? machine.marker.randomID
  }

  /// Adds a successor's own claim to its handshake, unless it has a successor itself.
  mutating func stateClaim(_ effects: inout Effects) {
    guard isSuccessor, origin.successor == nil,
      rollbacks.take(SuccessorClaim.boot(exchange: foundingID, lineage: lineage))
    else { return }
    effects.boots = rollbacks.heard
  }

  /// Stops this node if the handshake has the claim of a newer cluster.
  mutating func noteClaim(in handshake: HandshakeMessage, _ now: Moment, _ effects: inout Effects) {
    guard SuccessorClaim.successor(of: consensus.configuration, in: handshake.boots) != nil else {
      return
    }
    origin.heardClaim = SuccessorClaim.find(in: handshake.boots)
    let isMember =
      handshake.configuration?.lineage == lineage
      && consensus.configuration?.incarnation(of: handshake.node) == handshake.incarnation
    yieldToClaim(isChecked: isMember && machine.marker.genesisHash.isEmpty, now, &effects)
  }

  /// Whether this cluster has a successor. A node that has restarted without a stored state learns its exchange's id
  /// only from its log, and must not serve even until the next tick.
  var isSuperseded: Bool { origin.successor != nil || isClaimOwn }

  /// Whether the claim that was heard last names this exchange.
  private var isClaimOwn: Bool {
    origin.heardClaim?.incarnation == foundingID && !machine.marker.genesisHash.isEmpty
  }

  /// - Parameter isChecked: whether a member of this cluster has already compared the exchange's id.
  mutating func yieldToClaim(isChecked: Bool = false, _ now: Moment, _ effects: inout Effects) {
    guard let claim = origin.heardClaim, isChecked || isClaimOwn
    else { return }
    origin.heardClaim = nil
    guard rollbacks.take(claim) else { return }
    (effects.boots, origin.successor) = (rollbacks.heard, claim.age)
    updateCampaignPermission()
    consensus.stepDown(&output)
    collect(now, &effects)
    abandon(&effects)
    passOnClaim(now, &effects)
  }

  /// Tells the peers of a stopped node once a second, because a link that is just connecting drops the message.
  mutating func passOnClaim(_ now: Moment, _ effects: inout Effects) {
    guard origin.successor != nil, now.monotonic >= origin.nextRelay else { return }
    origin.nextRelay = now.monotonic + 1_000_000
    sendHellos(now, &effects)
  }

  var reasonToStayStopped: String? {
    origin.successor.map {
      "exchange \(Hex.encode($0)) has replaced this cluster, so this node has stopped serving for good:"
        + " stop it and its connectors, and keep its data directory, which has the entries that the successor lacks"
    }
  }
}
