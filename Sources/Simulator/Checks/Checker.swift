// Checker: the invariants that must hold after every step, whatever faults occur.
//
// The checker tracks each disk's durable contents (SimNode.shadow), every entry ever created, and
// the committed log. Its bookkeeping is deliberately naive and independent of the code under test.
// Not here: responses and reads (Checker+Completions), end-of-run checks (Checker+Finish).

import Raft
import Replica
import Schema
import Storage
import Wire

package final class Checker {
  unowned var world: World!  // set by the owning world before its first step
  private(set) var failure: SeedReport.Failure?

  /// The checker's record of a log entry as it was first written, to which later copies are compared.
  struct Known {
    var sum: UInt32
    var parentTerm: UInt64
    var entry: Entry
  }

  /// Every entry ever written, by term and index.
  var known: [EntryID: Known] = [:]
  /// For each committed entry from index 1: its term, and the term in which it was first committed.
  var canonical: [UInt64] = []
  private var committedIn: [UInt64] = []
  /// Every configuration ever created, and the latest committed one.
  var configurations: [EntryID: Configuration] = [:]
  private(set) var committedConfiguration: Configuration?
  private var leaders: [UInt64: Int] = [:]
  /// The votes granted in messages, by term and voter.
  private var grants: [UInt64: NodeID] = [:]
  var hashes: [UInt64: UInt128] = [:]
  /// The timestamp and events first published for each log index.
  var events: [UInt64: (stamp: Int64, events: [Event])] = [:]
  /// The highest log index in any response to a client.
  var responded: UInt64 = 0
  var replies: [UInt64: ObservedReply] = [:]
  var expired: Set<UInt64> = []
  /// The exchange's state hash after replaying the entire log.
  var replayed: UInt128?

  /// The voters' hash reports found so far in the committed log, by index and voter.
  var reports: [UInt64: [NodeID: Report]] = [:]
  var reportsRead: UInt64 = 0
  /// The hashes that a majority agreed on, each with the entry that completed the majority.
  var agreements: [(point: UInt64, hash: UInt128, decided: UInt64)] = []
  /// For each version: the lowest applied index at which a replica had it, and the highest at which
  /// a replica did not.
  var risen: [UInt32: UInt64] = [:]
  var notRisen: [UInt32: UInt64] = [:]
  /// The highest version that each binary supported, by incarnation, when each version took effect
  /// and when each configuration was committed.
  var supportedAtRaise: [UInt32: [UInt64: UInt32]] = [:]
  var supportedAtChange: [EntryID: [UInt64: UInt32]] = [:]
  /// The requests submitted in each boot of each node, in order.
  var submitted: [Submitter: [RequestID]] = [:]
  var submissions: [RequestID: Int] = [:]
  var raises: Set<RequestID> = []

  var isBroken: Bool { failure != nil }

  /// Records a violation. Only the first one is kept.
  func fail(_ check: String, _ text: String) {
    guard failure == nil else { return }
    failure = SeedReport.Failure(check: check, text: text, at: world.line("violation"))
    world.trace("VIOLATION \(check): \(text)")
  }

  // MARK: After every step of a node

  func started(_ node: SimNode, _ boot: Boot) {
    if boot.coordinator.term < node.highestTerm {
      fail(
        "term",
        "node \(node.id) restarted in term \(boot.coordinator.term), but its disk held \(node.highestTerm)"
      )
    }
    boot.term = boot.coordinator.term
    boot.applied = boot.coordinator.appliedIndex
    boot.behaviour = boot.coordinator.behaviourVersion
    if node.storeCorruption == nil, boot.applied > 0, boot.applied < node.store.flushedIndex {
      fail(
        "order",
        "node \(node.id) restarted at \(boot.applied), but its store is durable beyond that")
    }
  }

  func observe(_ node: SimNode, _ boot: Boot) {
    let role = boot.coordinator.role
    let term = boot.coordinator.term
    let commit = boot.coordinator.commitIndex
    if term != boot.term || role != boot.role {
      if term < boot.term {
        fail("term", "node \(node.id) went back from term \(boot.term) to \(term)")
      }
      if role == .leader { elected(node, boot, term) }
      boot.term = term
      boot.role = role
    }
    if commit != boot.commit { committed(node, boot, commit) }
    // Membership only changes in a step that also writes entries.
    if boot.configuration == nil || !boot.effects.writes.isEmpty {
      boot.configuration = boot.coordinator.configuration
    }
    let applied = boot.coordinator.appliedIndex
    if applied != boot.applied {
      if applied < boot.applied {
        fail("order", "node \(node.id) moved its applied index backwards")
      }
      if applied > commit {
        fail("order", "node \(node.id) applied \(applied) but committed only \(commit)")
      }
      boot.applied = applied
      see(behaviour: boot.coordinator.behaviourVersion, at: applied, node, boot)
    }
    if boot.coordinator.durableIndex > node.shadow.items.count {
      fail(
        "durable",
        "node \(node.id) considers \(boot.coordinator.durableIndex) durable, but its disk ends at \(node.shadow.last)"
      )
    }
  }

  /// Checks that queues and windows stay within their limits, and that no node sends an impossible message.
  func bounds(_ node: SimNode, _ boot: Boot) {
    if let rejected = boot.coordinator.rejectedMessage {
      fail("bounds", "node \(node.id) rejected a message: \(rejected)")
    }
    if let broken = boot.coordinator.exceededLimit {
      fail("bounds", "at node \(node.id) \(broken)")
    }
    // Each queued write needs its own message, proposal, vote or commit, so the queue stays small.
    if boot.queued.count > 50_000 {
      fail("bounds", "at node \(node.id) \(boot.queued.count) writes wait for the disk")
    }
  }

  /// Checks election safety and leader completeness: a new leader's log contains every entry
  /// committed in earlier terms.
  private func elected(_ node: SimNode, _ boot: Boot, _ term: UInt64) {
    world.tally.leaders += 1
    if world.nodes.contains(where: {
      $0.position != node.position && $0.boot?.coordinator.role == .leader
    }) {
      world.mark(.minorityLeader)
    }
    world.trace("\(node.id) leads term \(term)")
    if let other = leaders[term], other != node.position {
      fail("election", "nodes \(other + 1) and \(node.id) both lead term \(term)")
    }
    leaders[term] = node.position
    var index = canonical.count
    while index > 0, committedIn[index - 1] >= term { index -= 1 }
    guard index > 0 else { return }
    let own = boot.coordinator.term(at: UInt64(index)) ?? node.shadow.item(UInt64(index))?.term
    if own != canonical[index - 1] {
      fail(
        "completeness",
        "node \(node.id) leads term \(term) without committed entry \(canonical[index - 1]).\(index)"
      )
    }
  }

  /// Checks that committed entries never change, and are durable on a quorum when first committed.
  private func committed(_ node: SimNode, _ boot: Boot, _ commit: UInt64) {
    if commit < boot.commit {
      fail("order", "node \(node.id) lowered its commit index from \(boot.commit)")
    }
    boot.commit = commit
    let last = boot.coordinator.lastID.index.value
    if commit > last {
      fail("order", "node \(node.id) committed \(commit), but its log ends at \(last)")
    }
    let present = canonical.count
    let old = min(commit, UInt64(present))
    if old > 0, let term = boot.coordinator.term(at: old), term != canonical[Int(old) - 1] {
      fail(
        "committed",
        "node \(node.id) committed \(term).\(old), others \(canonical[Int(old) - 1]).\(old)")
    }
    guard commit > present else { return }
    for index in UInt64(present + 1)...commit {
      guard let term = boot.coordinator.term(at: index) ?? node.shadow.item(index)?.term else {
        return fail("committed", "node \(node.id) committed \(index) without knowing its term")
      }
      canonical.append(term)
      let id = EntryID(term: Term(term), index: LogIndex(index))
      if let made = configurations[id] {
        inForce(made)
        note(members: id)
      }
      committedIn.append(boot.coordinator.term)
    }
    world.tally.committed = canonical.count
    quorum(node, boot, EntryID(term: Term(canonical[Int(commit) - 1]), index: LogIndex(commit)))
  }

  private func inForce(_ configuration: Configuration) {
    committedConfiguration = configuration
    if configuration.members.allSatisfy({ $0.id.value > world.swarm.nodes }) {
      world.mark(.foundersGone)
    }
    for member in configuration.members { world.node(member.id)?.wasMember = true }
  }

  /// Checks that an entry is durable on a quorum. A leader can commit and start the next membership
  /// change in one step, so a quorum of the previous configuration also counts.
  private func quorum(_ node: SimNode, _ boot: Boot, _ id: EntryID) {
    guard let configuration = boot.coordinator.configuration else {
      return fail("quorum", "node \(node.id) committed \(id) without a configuration")
    }
    guard let lack = lack(of: id, in: configuration) else { return }
    if let before = boot.configuration, self.lack(of: id, in: before) == nil { return }
    fail("quorum", "node \(node.id) committed \(id), which only \(lack) hold durably")
  }

  /// Returns `nil` if a majority of both the incoming and the outgoing voters store the entry. Otherwise
  /// returns how many do, as text such as "1 of 3 voters".
  private func lack(of id: EntryID, in configuration: Configuration) -> String? {
    for half in [configuration.voters, configuration.outgoing] where !half.isEmpty {
      let holders = half.count { member in
        world.nodes.contains { $0.id == member.id && $0.held(id, as: member.incarnation) }
      }
      if holders * 2 <= half.count { return "\(holders) of \(half.count) voters" }
    }
    return nil
  }

  // MARK: The disk

  /// Checks that a leader never truncates its own log.
  func see(writes: [LogWrite], _ node: SimNode, _ boot: Boot) {
    for write in writes { see(configurations: write, node, boot) }
    guard boot.coordinator.role == .leader, let led = leaders[boot.coordinator.term],
      led == node.position
    else { return }
    for write in writes where write.truncateAfter != nil {
      guard write.entries.contains(where: { $0.term.value == boot.coordinator.term }) else {
        continue
      }
      fail("append-only", "the leader \(node.id) truncates its own log")
    }
  }

  /// Applies a durable write to the shadow log and checks it against the other logs.
  func durable(_ write: LogWrite, _ node: SimNode) {
    if let state = write.hardState { durable(state, node) }
    if write.truncateAfter != nil { world.mark(.truncation) }
    if let after = write.truncateAfter { truncated(node, after.value) }
    for entry in write.entries { join(entry, node) }
  }

  private func durable(_ state: HardState, _ node: SimNode) {
    let before = node.shadow.hardState
    if state.term < before.term {
      fail("vote", "node \(node.id) stores term \(state.term) after \(before.term)")
    }
    if let vote = state.vote {
      if let earlier = node.votes[state.term.value], earlier != vote {
        fail("vote", "node \(node.id) votes for \(vote) and \(earlier) in term \(state.term)")
      }
      node.votes[state.term.value] = vote
    } else if state.term == before.term, before.vote != nil {
      fail("vote", "node \(node.id) forgets its vote in term \(state.term)")
    }
    node.highestTerm = max(node.highestTerm, state.term.value)
    node.shadow.hardState = state
  }

  private func truncated(_ node: SimNode, _ after: UInt64) {
    guard after < node.shadow.items.count else { return }
    world.mark(.truncatedDurably)
    let end = min(node.shadow.items.count, canonical.count)
    if Int(after) < end {
      // A node that was offline may still follow a leader of an earlier term, and drop entries that
      // a later leader committed without it.
      let term = node.shadow.hardState.term.value
      for index in Int(after)..<end
      where node.shadow.items[index].term == canonical[index] && committedIn[index] <= term {
        fail(
          "truncation", "node \(node.id) truncates committed entry \(canonical[index]).\(index + 1)"
        )
        break
      }
    }
    node.shadow.items.removeLast(node.shadow.items.count - Int(after))
  }

  /// Checks log matching: entries with the same term and index have the same contents and
  /// predecessor.
  private func join(_ entry: Entry, _ node: SimNode) {
    let last = node.shadow.last
    guard entry.index == last.index.next, entry.term >= last.term else {
      return fail("log", "node \(node.id) stores \(entry.id) after \(last)")
    }
    let sum = CRC32C.of(entry.payload, seed: UInt32(entry.kind.rawValue))
    if let first = known[entry.id] {
      if first.sum != sum || first.parentTerm != last.term.value {
        fail(
          "matching", "entry \(entry.id) of node \(node.id) differs from another with the same ID")
      }
    } else {
      known[entry.id] = Known(sum: sum, parentTerm: last.term.value, entry: entry)
    }
    node.shadow.items.append(ShadowLog.Item(term: entry.term.value, sum: sum))
  }

  func died(_ node: SimNode, inFlight: [LogWrite]) { node.inFlight = inFlight }

  /// Checks a log recovered after a crash. It must contain all durable writes plus a prefix of the
  /// in-flight ones. A write that spans files has several groups, and the first may survive
  /// alone.
  func recovered(_ node: SimNode, _ log: RecoveredLog) {
    if !agrees(node.shadow, log) {
      let before = node.shadow
      for chunk in node.inFlight.flatMap(Self.chunks) where !agrees(node.shadow, log) {
        // A torn group or a new file head can preserve a write's term and vote without its
        // entries. This is safe because neither was acknowledged.
        if node.shadow.last == log.last, Self.holds(node.inFlight, log.hardState) {
          durable(log.hardState, node)
        } else {
          durable(chunk, node)
        }
      }
      world.mark(.writeSurvivedCrash)
      if !agrees(node.shadow, log) {
        fail(
          "recovery",
          "node \(node.id) recovers \(log.last) in term \(log.hardState.term) (\(log.tail)), but its disk held"
            + " \(before.last) in term \(before.hardState.term), and the write in progress ended at"
            + " \(node.shadow.last) in term \(node.shadow.hardState.term)")
      }
    }
    node.inFlight = []
  }

  func recovered(_ node: SimNode, _ entries: [Entry]) {
    for entry in entries
    where node.shadow.item(entry.index.value)?.sum
      != CRC32C.of(entry.payload, seed: UInt32(entry.kind.rawValue))
    {
      fail("recovery", "node \(node.id) recovers different contents for \(entry.id)")
    }
  }

  /// Splits a write into its smallest steps: the truncation and hard state, then each entry.
  private static func chunks(_ write: LogWrite) -> [LogWrite] {
    var head = write
    head.entries = []
    return [head]
      + write.entries.map { LogWrite(sequence: write.sequence, entries: [$0]) }
  }

  /// Returns the earliest entry at which the log could have ended before it was corrupted. Any
  /// prefix of the in-flight writes may have been applied, and may have replaced entries with ones
  /// from an earlier term.
  private static func lowestEnd(_ durable: ShadowLog, _ inFlight: [LogWrite]) -> EntryID {
    var log = durable
    var lowest = log.last
    for write in inFlight {
      if let after = write.truncateAfter, after.value < log.items.count {
        log.items.removeLast(log.items.count - Int(after.value))
      }
      let items = write.entries.map { ShadowLog.Item(term: $0.term.value, sum: 0) }
      // The first entry is written in the same group as the truncation.
      log.items += items.prefix(1)
      lowest = min(lowest, log.last)
      log.items += items.dropFirst()
    }
    return lowest
  }

  /// Returns whether any of the writes sets this term and vote.
  private static func holds(_ writes: [LogWrite], _ state: HardState) -> Bool {
    writes.contains { $0.hardState?.term == state.term && $0.hardState?.vote == state.vote }
  }

  /// Checks a repaired log: it must be a prefix of the original, and its claim (its record of the
  /// lost data) must cover everything that is missing.
  func repaired(_ node: SimNode, _ log: RecoveredLog) {
    if !node.injected.wasDamaged {
      fail("recovery", "the log of node \(node.id) is reported as damaged, but was never corrupted")
    }
    let before = node.shadow
    let last = Self.lowestEnd(before, node.inFlight)
    let isLess = log.last < last
    if isLess, log.suspect == nil {
      fail("recovery", "node \(node.id) lost entries up to \(last) and claims nothing")
    }
    if case .upTo(let claim)? = log.suspect, isLess, claim < last {
      fail("recovery", "node \(node.id) claims \(claim), but its disk held \(last)")
    }
    let state = before.hardState
    if !log.voteUnreadable,
      log.hardState.term < state.term
        || log.hardState.term == state.term && state.vote != nil && log.hardState.vote != state.vote
    {
      fail("recovery", "node \(node.id) lost its vote of term \(state.term) without reporting it")
    }
    // An in-flight term or vote can survive without its entries.
    if !log.voteUnreadable, log.hardState.term > state.term,
      Self.holds(node.inFlight, log.hardState)
    {
      durable(log.hardState, node)
    }
    // If the log ends in an in-flight write, that write was complete before the corruption.
    // Otherwise the log may be an older version, with entries that were later replaced.
    if let last = node.inFlight.lastIndex(where: { $0.entries.contains { $0.id == log.last } }) {
      for write in node.inFlight[...last] { durable(write, node) }
    }
    node.inFlight = []
    node.lost.append((before, node.incarnation))
    node.injected.latentCorruptions = 0
    if log.voteUnreadable {
      node.shadow.hardState = log.hardState
      node.highestTerm = log.hardState.term.value
    }
  }

  /// Checks that a log whose corrupt prefix was discarded lacks only entries that the state covers.
  func discardedPrefix(_ node: SimNode, _ log: RecoveredLog) {
    if !node.injected.wasDamaged {
      fail("recovery", "the log of node \(node.id) is reported as damaged, but was never corrupted")
    }
    compacts(node, upTo: log.base.index)
    recovered(node, log)
    node.injected.latentCorruptions = 0
    if node.lost.isEmpty { node.injected.isDamaged = false }
  }

  /// Rebuilds the shadow log from a repaired log, which holds the intact groups before the corruption.
  /// If a lost group contained a truncation, replaced entries reappear. Checks that every entry was
  /// really written at some time.
  func reset(_ node: SimNode, to log: RecoveredLog) {
    var shadow = ShadowLog()
    shadow.hardState = node.shadow.hardState
    var index = log.base.index.next
    if log.base.index > .zero {
      if node.shadow.holds(log.base) {
        shadow.items = Array(node.shadow.items.prefix(Int(log.base.index.value)))
      } else if let items = committedItems(upTo: log.base) {
        shadow.items = items
      } else {
        return fail(
          "recovery",
          "node \(node.id) begins its log after \(log.base), which was never committed")
      }
    }
    while index <= log.last.index {
      guard let term = log.term(at: index),
        let made = known[EntryID(term: term, index: index)],
        made.parentTerm == shadow.items.last?.term ?? 0
      else {
        return fail("recovery", "node \(node.id) recovers an entry \(index) that was never written")
      }
      shadow.items.append(ShadowLog.Item(term: term.value, sum: made.sum))
      index = index.next
    }
    node.shadow = shadow
  }

  private func agrees(_ shadow: ShadowLog, _ log: RecoveredLog) -> Bool {
    shadow.last == log.last && shadow.hardState.term == log.hardState.term
      && shadow.hardState.vote == log.hardState.vote
  }

  func compacts(_ node: SimNode, upTo index: LogIndex) {
    if index.value > node.store.flushedIndex {
      fail(
        "compaction",
        "node \(node.id) compacts its log up to \(index), but its store is durable only to \(node.store.flushedIndex)"
      )
    }
    if index.value > canonical.count {
      fail("compaction", "node \(node.id) compacts uncommitted entries")
    }
  }

  // MARK: Messages

  /// Checks that votes, candidacies and acknowledgements are durable before they are sent.
  func see(_ message: PeerMessage, from node: SimNode) {
    guard case .raft(let raft) = message.body else { return }
    world.mix(raft.term.value &* 31 &+ UInt64(node.position))
    switch raft.body {
    case .voteResponse(granted: true):
      let key = raft.term.value << 8 | UInt64(node.position)
      if node.votes[raft.term.value] != raft.to {
        fail(
          "vote-durable",
          "node \(node.id) sends a vote in term \(raft.term) that its disk does not hold")
      }
      if let other = grants[key], other != raft.to {
        fail("vote", "node \(node.id) votes twice in term \(raft.term)")
      }
      grants[key] = raft.to
    case .voteRequest(_, let transfer):
      if transfer { world.mark(.transferCampaign) }
      if world.nodes.count(where: { $0.boot?.coordinator.role == .candidate }) > 1 {
        world.mark(.twoCandidates)
      }
      if node.votes[raft.term.value] != node.id {
        fail(
          "vote-durable", "node \(node.id) campaigns in term \(raft.term) before its disk holds it")
      }
    case .appendResponse(.accepted(let match)):
      if match.value > node.shadow.items.count {
        fail(
          "ack-durable",
          "node \(node.id) acknowledges \(match), but its disk ends at \(node.shadow.last)"
        )
      }
    case .append, .heartbeat:
      if node.votes[raft.term.value] != node.id, leaders[raft.term.value] != node.position {
        fail("election", "node \(node.id) leads term \(raft.term) that it was not elected in")
      }
    case .voteResponse(granted: false): world.mark(.voteRefused)
    case .preVoteResponse(granted: false): world.mark(.preVoteRefused)
    case .appendResponse(.conflict): world.mark(.conflictAnswer)
    default: break
    }
  }
}
