// Checker+Behaviour: checks that the behaviour version never decreases, rises at the same log index
// on every replica, and rises only to a version that every member supports.
//
// Matching state hashes already cover the version, which is stored in a row. This file checks it
// directly.
// Not here: requesting a version (World+Behaviour).

import Raft
import Replica
import Schema

extension Checker {
  /// Checks the behaviour version of a replica that has applied the log up to `index`.
  func see(behaviour: UInt32, at index: UInt64, _ node: SimNode, _ boot: Boot) {
    if behaviour < boot.behaviour {
      fail(
        "version",
        "node \(node.id) went back from version \(boot.behaviour) to \(behaviour) at \(index)")
    }
    boot.behaviour = behaviour
    guard world.swarm.raiseAfter != nil else { return }
    for step in Behaviour.first + 1...Behaviour.newest {
      if behaviour < step {
        notRisen[step] = max(notRisen[step] ?? 0, index)
      } else if index < risen[step] ?? .max {
        if risen[step] == nil { note(rise: step, node) }
        risen[step] = index
      } else {
        continue
      }
      if let low = notRisen[step], let high = risen[step], low >= high {
        fail(
          "version",
          "node \(node.id) is at version \(behaviour) after \(index), and version \(step) is in force at"
            + " \(high) on one replica, and not at \(low) on another")
      }
    }
  }

  /// Records which versions the nodes support when a new version first takes effect. The check runs
  /// after the replay finds the exact index, and binaries may have been upgraded by then.
  private func note(rise behaviour: UInt32, _ node: SimNode) {
    world.trace("version \(behaviour) is in force on \(node.id)")
    if notRisen[behaviour] ?? 0 > 1 { world.mark(.behaviourRaised) }
    supportedAtRaise[behaviour] = supportedVersions
  }

  /// The highest version that each node's binary supports, by incarnation.
  private var supportedVersions: [UInt64: UInt32] {
    Dictionary(uniqueKeysWithValues: world.nodes.map { ($0.incarnation, $0.newestBehaviour) })
  }

  /// Records which versions the nodes support when a configuration is committed.
  func note(members configuration: EntryID) { supportedAtChange[configuration] = supportedVersions }

  /// Checks that every member of the configuration before `index` supported `behaviour`.
  private func verify(rise behaviour: UInt32, at index: UInt64) {
    guard let newest = committedConfigurations.last(where: { $0.index.value < index }),
      let members = configurations[newest]?.members
    else { return }
    for member in members
    where supportedAtRaise[behaviour]?[member.incarnation] ?? behaviour < behaviour {
      fail(
        "version",
        "version \(behaviour) came into force at \(index), but node \(member.id) did not support it"
      )
    }
  }

  /// Checks that every node added by `configuration` supported the version in effect at that point.
  private func verify(newcomersBy configuration: EntryID, after last: EntryID?, _ behaviour: UInt32)
  {
    let present = configurations[configuration]?.members ?? []
    let before = last.flatMap { configurations[$0]?.members } ?? present
    for member in present where !before.contains(where: { $0.incarnation == member.incarnation }) {
      guard supportedAtChange[configuration]?[member.incarnation] ?? behaviour < behaviour else {
        continue
      }
      fail(
        "version",
        "node \(member.id) joined at \(configuration.index) under version \(behaviour), which it does not support"
      )
    }
  }

  /// The committed configurations, in order.
  private var committedConfigurations: [EntryID] {
    configurations.keys.filter { id in
      id.index.value <= canonical.count && canonical[Int(id.index.value) - 1] == id.term.value
    }.sorted { $0.index < $1.index }
  }

  /// Checks a rejected write. A version upgrade may be rejected if a member's binary is too old or
  /// a member has not yet reported its version.
  func see(
    refusal reason: String, _ operation: SimOperation, _ node: SimNode, askedAt known: UInt32
  ) {
    guard let behaviour = operation.behaviour else {
      // A lagging node may not yet have applied the version upgrade that the command needs.
      if let needed = operation.request?.command.behaviour, needed > known { return }
      return fail("answers", "node \(node.id) rejects a write: \(reason)")
    }
    if reason.contains("\n")
      || !reason.hasPrefix("behaviour version \(behaviour) is refused: node ")
    {
      fail("version", "a rejection is not one sentence that names a node: \(reason)")
    }
    if behaviour > Behaviour.newest {
      world.mark(.behaviourUnknown)
    } else if reason.contains("has not said") {
      world.mark(.behaviourUnheard)
    } else {
      world.mark(.behaviourRefused)
      if !world.nodes.contains(where: { $0.firstNewestBehaviour < behaviour }) {
        fail(
          "version",
          "all nodes have always supported version \(behaviour), but it was rejected: \(reason)"
        )
      }
    }
  }

  /// Checks that a request that was sent once and rejected had no effect.
  func check(refused operation: SimOperation, _ truth: ObservedReply?) {
    guard operation.attempts == 1, let truth else { return }
    fail("version", "a version raise was rejected, but the log has \(truth)")
  }

  /// Checks the replicas' versions against the index at which the replay activated each version.
  func check(behaviours: [(behaviour: UInt32, index: UInt64)], foundedAt: UInt32?) {
    guard world.swarm.raiseAfter != nil else { return }
    if let foundedAt, foundedAt < world.swarm.genesisBehaviour { world.mark(.foundedLower) }
    for (position, (behaviour, index)) in behaviours.enumerated() {
      let before = position > 0 ? behaviours[position - 1].behaviour : Behaviour.first
      if behaviour < before {
        return fail(
          "version", "the log lowers the version from \(before) to \(behaviour) at \(index)")
      }
      for step in before + 1...behaviour {
        if index <= notRisen[step] ?? 0 || index > risen[step] ?? .max {
          return fail(
            "version",
            "version \(step) came into force at \(index); replicas had it at"
              + " \(risen[step] ?? 0), and not yet at \(notRisen[step] ?? 0)")
        }
        verify(rise: step, at: index)
      }
    }
    var last: EntryID?
    for configuration in committedConfigurations {
      let behaviour =
        behaviours.last { $0.index < configuration.index.value }?.behaviour ?? Behaviour.first
      verify(newcomersBy: configuration, after: last, behaviour)
      last = configuration
    }
  }
}
