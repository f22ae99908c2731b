// StateMachine: the replicated state, which consists of the exchange, the outcome table and the
// applied marker.
//
// Invariants:
//   * The state is a pure function of the log. It uses no clock and no iteration over hashed
//     collections. The seed only keys the hash function of the outcome table.
//   * An entry is applied atomically. An undecodable entry fails before any change is made. So does
//     an entry with an unsupported behaviour version, because newer binaries in the cluster would
//     apply it.
//   * Each request id changes the state at most once.
//   * The rows contain the whole state: `init(loading:)` restores the same state, hash and future
//     behaviour.
//   * `endsBatch` is set at each hash comparison point (`hashInterval`, SystemEntry.point). The
//     caller must collect the rows before applying more, so that the hash belongs to exactly that
//     index.
// Not here: when to apply (Coordinator), and the effect of a command (Exchange).

import Engine
import Raft
import Schema
import Wire

/// An error that halts `apply`. Every replica that runs the same binary would halt at the same
/// entry.
public struct ApplyFault: Error, Hashable, Sendable, CustomStringConvertible {
  public var index: UInt64
  public var description: String
}

/// The replicated state of one node.
public struct StateMachine: ~Copyable {
  /// A request is rejected if its timestamp is at least this far ahead of the entry's, in
  /// microseconds.
  static let aheadLimit: Int64 = 1_000_000
  /// The length of a market data depth window, in microseconds.
  static let windowLength: Int64 = 100_000

  private(set) var exchange: Exchange
  private var duplicates: OutcomeTable
  /// The decoded requests of the entry being applied. Between entries, `decode` uses it.
  private var requests = RequestBatch()
  /// The tally of the voters' hash reports.
  public private(set) var agreement = HashAgreement()
  private var agreementHash: UInt128 = 0
  private var agreementIsDirty = false
  /// The local hash samples and fence.
  private(set) var record = StateRecord()
  /// The number of entries between state hash comparisons. It must be the same on every node.
  let hashInterval: UInt64
  /// Whether the last entry was a comparison point. `collectRows` resets it.
  package private(set) var endsBatch = false
  /// The applied marker. Its `stateHash` is updated only by `collectRows`.
  public private(set) var marker: AppliedMarker
  /// Counters since startup.
  public private(set) var commandsApplied: UInt64 = 0
  /// Like `commandsApplied`, but counts each item of a batch.
  private(set) var weightApplied = 0
  /// `weightApplied`, plus the exchange's units of work.
  private(set) var workApplied = 0
  public private(set) var duplicatesServed: UInt64 = 0
  var injector = BugInjector<ReplicaBug>()
  /// The version upgrade delayed by the injected bug `raisesLate`.
  private var lateRaise: Request?

  mutating func setWorkLimits(_ limits: WorkLimits) { exchange.workLimits = limits }

  /// The active behaviour version.
  var behaviourVersion: UInt32 { exchange.settings.behaviour }

  /// The default `hashInterval`. It makes the cost of the reports (three entries for three voters)
  /// negligible.
  public static let standardHashInterval: UInt64 = 4096

  /// Creates an empty state. It stores accounts and keys in `accounts`, which must be empty.
  public init(
    hashInterval: UInt64 = StateMachine.standardHashInterval,
    newestBehaviour: UInt32 = Behaviour.newest, accounts: AccountRegister = AccountRegister(),
    seed: UInt64 = 0
  ) {
    precondition(hashInterval > 0, "hashInterval must be positive")
    self.hashInterval = hashInterval
    exchange = Exchange(accounts: accounts)
    exchange.newestBehaviour = newestBehaviour
    exchange.workLimits = WorkLimits()
    duplicates = OutcomeTable(seed: seed)
    marker = .initial
  }

  /// Rebuilds the state from stored rows. It loads accounts and keys into `accounts`, which must be
  /// empty.
  ///
  /// - Throws: `BinaryTooOld` if the rows' behaviour version is above `newestBehaviour`.
  ///   `ReplicaError` or an error from `rows` if they are unreadable or do not match the state
  ///   hash.
  public init(
    loading rows: any RowReader, hashInterval: UInt64 = StateMachine.standardHashInterval,
    newestBehaviour: UInt32 = Behaviour.newest, accounts: AccountRegister = AccountRegister(),
    seed: UInt64 = 0
  ) throws {
    precondition(hashInterval > 0, "hashInterval must be positive")
    let marker = try StateSummary(of: rows, newestBehaviour: newestBehaviour).marker
    var exchange = try Exchange(loading: rows, accounts: accounts)
    exchange.newestBehaviour = newestBehaviour
    exchange.workLimits = WorkLimits()
    let duplicates = try OutcomeTable(
      loading: rows, stamp: marker.stamp, accounts: exchange.nextAccount, seed: seed)
    let (agreement, agreementHash, record) = try Self.agreement(rows)
    let hash = exchange.stateHash &+ duplicates.hash &+ agreementHash &+ marker.logicalHash
    try marker.require(hash)
    self.hashInterval = hashInterval
    self.marker = marker
    self.exchange = exchange
    self.duplicates = duplicates
    self.agreement = agreement
    self.agreementHash = agreementHash
    self.record = record
  }

  private static func agreement(
    _ rows: any RowReader
  ) throws -> (HashAgreement, UInt128, StateRecord) {
    let table = try rows.row(ReplicaRows.agreementKey)
    let record = try rows.row(ReplicaRows.recordKey)
    do throws(WireError) {
      let hash = table.map { RowHash.of(key: ReplicaRows.agreementKey, value: $0) } ?? 0
      return (
        try table.map { bytes throws(WireError) in try HashAgreement(decoding: bytes) }
          ?? HashAgreement(), hash,
        try record.map { bytes throws(WireError) in try StateRecord(decoding: bytes) }
          ?? StateRecord()
      )
    } catch {
      throw ReplicaError("the state hash records cannot be read: \(error)")
    }
  }

  /// Applies the entry that follows `marker.applied`. If it throws, the state is unchanged.
  package mutating func apply(
    _ entry: Entry, _ events: inout EventBatch, _ outcomes: inout AppliedOutcomes
  ) throws(ApplyFault) {
    precondition(entry.index == marker.applied.index.next, "entries must be applied in order")
    precondition(!endsBatch, "collectRows must be called after a comparison point")
    CrashContext.applying(entry: entry.index.value)
    defer { CrashContext.clear() }
    switch entry.kind {
    case .noop:
      events.begin(index: entry.index.value, stamp: marker.stamp)
    case .configuration:
      do throws(WireError) {
        marker.configuration = try Configuration(decoding: entry.payload)
      } catch {
        throw ApplyFault(entry.index, "the configuration cannot be decoded (\(error))")
      }
      events.begin(index: entry.index.value, stamp: marker.stamp)
      // Only a new cluster begins a term with a configuration. The lineage is no sign, because a forced cluster also
      // writes it into earlier entries, whose effect must not change.
      if entry.term > marker.applied.term {
        exchange.applyRestore(lastIndex: marker.applied.index.value, stamp: marker.stamp, &events)
      }
    case .command:
      let payload: EntryPayload
      do throws(EntryPayload.Fault) {
        payload = try EntryPayload.decode(entry.payload, into: &requests)
      } catch {
        throw ApplyFault(entry.index, error.description)
      }
      guard payload.stamp >= marker.stamp else {
        throw ApplyFault(
          entry.index,
          "the entry timestamp \(payload.stamp) is before the previous one, \(marker.stamp)")
      }
      let mark = payload.restoreMark
      let needed =
        mark != nil ? Behaviour.recordedRestores : requests.isPlain ? nil : requests.behaviour
      if let version = needed, version > exchange.newestBehaviour {
        throw ApplyFault(
          entry.index,
          "the entry raises the behaviour version to \(version), but this binary supports"
            + " only up to \(exchange.newestBehaviour): upgrade exnode")
      }
      if let mark {
        events.begin(index: entry.index.value, stamp: marker.stamp)
        exchange.applyRestore(
          lastIndex: marker.applied.index.value, stamp: marker.stamp, mark: mark, &events)
      } else {
        apply(payload, at: entry.index.value, &events, &outcomes)
        exchange.numberExecutions(&events)
      }
    }
    marker.applied = entry.id
    if entry.index.value % hashInterval == 0 { endsBatch = true }
  }

  // Applies a payload whose requests were decoded into `requests`.
  private mutating func apply(
    _ payload: EntryPayload, at index: UInt64, _ events: inout EventBatch,
    _ outcomes: inout AppliedOutcomes
  ) {
    marker.stamp = payload.stamp
    if payload.stamp >= marker.windowEnd { marker.windowEnd = 0 }
    duplicates.advance(to: payload.stamp)
    duplicates.splitsRows = behaviourVersion >= Behaviour.boundedWork
    events.begin(index: index, stamp: payload.stamp)
    if let late = lateRaise {
      lateRaise = nil
      _ = exchange.apply(late, stamp: payload.stamp, &events)
    }
    let levels = events.levelCount
    exchange.passTime(to: payload.stamp, &events)
    while let deferred = exchange.takeDeferred(at: payload.stamp, &events) {
      let start = outcomes.bytes.count
      exchange.apply(deferred, stamp: payload.stamp, &events, reply: &outcomes.bytes)
      record(deferred.request.header, false, at: index, payload.stamp, &outcomes, from: start)
    }
    let isPlain = requests.isPlain
    let isNew = marker.genesisHash.isEmpty
    for position in 0..<requests.count {
      commandsApplied += 1
      if position % Exchange.prefetchDistance == 0 { prefetch(position) }
      CrashContext.applying(command: position + 1)
      apply(position, isPlain, at: index, payload.stamp, &events, &outcomes)
    }
    CrashContext.applying(command: 0)
    if isNew, !marker.genesisHash.isEmpty, behaviourVersion >= Behaviour.randomExchangeID {
      marker.randomID = deriveID()
    }
    let weight = requests.others.reduce(requests.count) { $0 + $1.weight - 1 }
    weightApplied += weight
    workApplied += weight + exchange.entryWork
    duplicates.seal()
    for entry in payload.systemEntries { apply(entry) }
    if marker.windowEnd == 0, events.levelCount > levels {
      marker.windowEnd = (payload.stamp / Self.windowLength + 1) * Self.windowLength
    }
  }

  // Prefetches the data for the next few requests, so that their cache misses overlap. This affects
  // only performance.
  private func prefetch(_ first: Int) {
    let next = first..<min(first + Exchange.prefetchDistance, requests.count)
    if next.count < 2 { return }
    for position in next { duplicates.fetch(requests.header(position).requestID) }
    exchange.prefetch(requests, next)
  }

  private mutating func apply(_ entry: SystemEntry) {
    switch entry {
    case .point: endsBatch = true
    case .restore: break
    case .hash(let report):
      // Ignore a report for a future index, or one that precedes the first configuration.
      guard report.index <= marker.applied.index.value, let configuration = marker.configuration
      else { return }
      var electorate = configuration
      if !configuration.isVoter(report.node), injector.has(.learnersCountInHash) {
        let all = configuration.voters + configuration.learners
        electorate = Configuration(voters: all) ?? configuration
      }
      guard agreement.count(report, electorate) else { return }
      if agreement.holdsOld, injector.has(.forgetsContradictions) { agreement.forgetOld() }
      agreementIsDirty = true
      record.compare(with: agreement)
    }
  }

  /// Applies one request: checks for a duplicate, then checks its timestamp and deadline, then runs
  /// or defers it.
  private mutating func apply(
    _ position: Int, _ isPlain: Bool, at index: UInt64, _ stamp: Int64, _ events: inout EventBatch,
    _ outcomes: inout AppliedOutcomes
  ) {
    let header = requests.header(position)
    let id = header.requestID
    if exchange.isDeferred(id) { return }
    let isKnown = duplicates.holds(id)
    if isKnown, !injector.has(.ignoreDuplicates),
      stamp <= header.deadline || !injector.has(.deadlineBeforeDuplicates)
    {
      duplicatesServed += 1
      return
    }
    let start = outcomes.bytes.count
    if header.timestamp >= stamp &+ Self.aheadLimit {
      ReplyCodec.pack(.rejected(.timestampAhead), at: stamp, into: &outcomes.bytes)
    } else if stamp > header.deadline, !injector.has(.ignoreDeadline) {
      ReplyCodec.pack(.rejected(.deadlinePassed), at: stamp, into: &outcomes.bytes)
    } else if exchange.keepsOut(header.key) {
      ReplyCodec.pack(.rejected(.exchangeClosed), at: stamp, into: &outcomes.bytes)
    } else if !isPlain, isLate(position) {
      ReplyCodec.pack(.done, at: stamp, into: &outcomes.bytes)
    } else if exchange.mayDefer, case let deferral = deferral(position, at: index, stamp, &events),
      deferral != .runsNow
    {
      guard case .answered(let reply) = deferral else { return }
      ReplyCodec.pack(reply, at: stamp, into: &outcomes.bytes)
    } else {
      exchange.apply(requests, at: position, stamp: stamp, &events, reply: &outcomes.bytes)
      if !isPlain, let mark = requests.genesis(position),
        outcomes.reply(from: start, at: stamp) == .done
      {
        recordGenesis(mark)
      }
    }
    if isKnown { return outcomes.end(id, index: index, stamp: stamp, from: start) }
    record(header, isPlain, at: index, stamp, &outcomes, from: start)
  }

  @inline(never)
  private mutating func deferral(
    _ position: Int, at index: UInt64, _ stamp: Int64, _ events: inout EventBatch
  ) -> Deferral {
    exchange.deferIfNeeded(
      requests[position], index: index, position: position, stamp: stamp, &events)
  }

  /// Records the first outcome of a request, whose reply begins at `start`.
  @inline(__always)
  private mutating func record(
    _ header: CommandHeader, _ isPlain: Bool, at index: UInt64, _ stamp: Int64,
    _ outcomes: inout AppliedOutcomes, from start: Int
  ) {
    let id = header.requestID
    if !isPlain, let shared = id.sharedID, behaviourVersion >= Behaviour.repeatedCancels {
      return record(attempt: header, of: shared, at: index, stamp, &outcomes, from: start)
    }
    outcomes.end(id, index: index, stamp: stamp, from: start)
    outcomes.withReply(from: start) { store($0, as: id, header, at: index, stamp) }
  }

  /// Stores the reply to a request under `id`.
  @inline(__always)
  private mutating func store(
    _ reply: UnsafeRawBufferPointer, as id: RequestID, _ header: CommandHeader, at index: UInt64,
    _ stamp: Int64
  ) {
    duplicates.put(
      new: id, index: index, stamp: stamp, deadline: header.deadline,
      account: account(of: header.key),
      reply: reply)
  }

  /// Records an attempt of a mass cancel (`RequestID.attempt`), whose reply begins at `start`. If it cancelled nothing
  /// but an earlier attempt did, its reply becomes `.done`, which refers to the reply under `shared`.
  private mutating func record(
    attempt header: CommandHeader, of shared: RequestID, at index: UInt64, _ stamp: Int64,
    _ outcomes: inout AppliedOutcomes, from start: Int
  ) {
    var start = start
    // Decoding the cancelled orders would take as long as cancelling them.
    if outcomes.withReply(from: start, ReplyCodec.cancelsAll) {
      if !duplicates.holds(shared) {
        outcomes.withReply(from: start) { store($0, as: shared, header, at: index, stamp) }
      }
    } else if duplicates.holds(shared) {
      var reply = outcomes.reply(from: start, at: stamp)
      if case .batch(let cancels, _) = reply, let only = cancels.first { reply = only }
      if reply == .rejected(.noOpenOrders) {
        start = outcomes.bytes.count
        ReplyCodec.pack(.done, at: stamp, into: &outcomes.bytes)
      }
    }
    outcomes.end(header.requestID, index: index, stamp: stamp, from: start)
    // No client sends an attempt's id again, so its own reply is never read.
    ReplyCodec.encode(.done, at: stamp).withUnsafeBytes {
      store($0, as: header.requestID, header, at: index, stamp)
    }
  }

  /// Delays a version upgrade until the next entry if the bug `raisesLate` is injected. Returns
  /// whether it did.
  private mutating func isLate(_ position: Int) -> Bool {
    guard injector.bug == .raisesLate, case .setBehaviour(let set) = requests.command(position),
      set.version > behaviourVersion, behaviourVersion > Behaviour.first,
      injector.has(.raisesLate)
    else { return false }
    lateRaise = requests[position]
    return true
  }

  /// Erases users from a state that was restored from a snapshot, because the original cluster
  /// erased them after the snapshot was taken.
  /// This advances the applied index without a log entry, so a new log must start after it.
  ///
  /// - Returns: The users who had not been erased yet.
  package mutating func erase(again users: [UserID], _ events: inout EventBatch) -> [UserID] {
    let id = marker.applied
    marker.applied = EntryID(term: id.term, index: id.index.next)
    events.begin(index: id.index.next.value, stamp: marker.stamp)
    exchange.raiseForRestore(stamp: marker.stamp, &events)
    // The old cluster has another entry at the next index, which must not count as kept.
    exchange.beginRestore(lastIndex: id.index.value, stamp: marker.stamp, &events)
    return users.filter { exchange.erase(again: $0, stamp: marker.stamp, &events) }
  }

  /// The mismatch with the majority's hash, or `nil` if none has been found.
  package var fence: StateFence? { record.fence }

  /// Records that the state now belongs to `node`, so that it does not report hash samples that
  /// came with another node's snapshot.
  mutating func keep(by node: Member) { record.keep(by: node) }

  private mutating func recordGenesis(_ mark: GenesisMark) {
    marker.genesisHash = mark.hash
    marker.clusterID = mark.clusterID
  }

  /// Derives the id of a new cluster from its first members, whose incarnations are random. It is never 0.
  private func deriveID() -> UInt64 {
    let hash = RowHash.of(key: marker.genesisHash, value: marker.configuration?.encoded ?? [])
    return max(UInt64(truncatingIfNeeded: hash), 1)
  }

  /// Returns the row that holds a request's outcome, if it is still retained.
  func outcomeRow(of id: RequestID) -> OutcomeTable.Row? {
    injector.bug == .ignoreDuplicates ? nil : duplicates.row(of: id)
  }

  /// Decodes a request as `apply` would. Returns `nil` unless the bytes are exactly one valid
  /// request.
  mutating func decode(_ bytes: ArraySlice<UInt8>) -> Request? {
    requests.replace(withOnly: bytes) ? requests[0] : nil
  }

  /// Returns whether the outcome of a request with this deadline would still be retained.
  func remembers(deadline: Int64) -> Bool { duplicates.remembers(deadline: deadline) }

  /// Adds the marker and all rows changed since the last call to `batch`, and updates the state
  /// hash.
  public mutating func collectRows(into batch: inout RowBatch) {
    duplicates.collectRows(into: &batch)
    if !batch.isEmpty, injector.has(.rowsWithoutDuplicates) { batch.removeAll() }
    exchange.collectRows(into: &batch)
    if agreementIsDirty {
      agreementIsDirty = false
      let row = agreement.encoded
      agreementHash = RowHash.of(key: ReplicaRows.agreementKey, value: row)
      batch.put(ReplicaRows.agreementKey, row)
    }
    let row = ReplicaRows.seal(
      &marker, over: exchange.stateHash &+ duplicates.hash &+ agreementHash)
    if endsBatch {
      endsBatch = false
      record.take(
        HashSample(index: marker.applied.index.value, hash: marker.stateHash), with: agreement)
      record.compare(with: agreement)
    }
    record.collectRows(into: &batch)
    if injector.has(.rowsWithoutMarker) { return }
    batch.put(ReplicaRows.markerKey, row)
  }

  /// The lifetime of a permanent injected corruption, in microseconds. It outlasts any test.
  private static let corruptionLength: Int64 = 400 * 86_400_000_000

  /// Simulates a memory error by changing the state while keeping its rows and hash consistent.
  mutating func corrupt(lasting: Bool) {
    let id = RequestID(UInt64.max, UInt64.max, UInt64.max, marker.applied.index.value)
    guard !duplicates.holds(id) else { return }
    let (index, stamp) = (marker.applied.index.value, marker.stamp)
    ReplyCodec.encode(.done, at: stamp).withUnsafeBytes { reply in
      duplicates.put(
        new: id, index: index, stamp: stamp,
        deadline: stamp + (lasting ? Self.corruptionLength : 0), account: .operator, reply: reply)
    }
    duplicates.seal()
  }

  /// Returns the account that owns `key`. An unknown key maps to the operator, who is not paced.
  /// That is safe because the gateway rejects unknown keys.
  func account(of key: KeyID) -> AccountID { exchange.account(of: key) ?? .operator }

  /// Returns the number of the account's retained outcomes and the total size of their replies.
  func duplicates(of account: AccountID) -> OutcomeTable.Usage { duplicates.usage(of: account) }

  /// The number and size of all outcomes in the outcome table.
  var duplicatesUsage: OutcomeTable.Usage {
    OutcomeTable.Usage(count: duplicates.count, replyBytes: duplicates.replyBytes)
  }

  /// The number and size of all outcomes recorded since startup, including expired ones.
  var duplicatesRecorded: OutcomeTable.Usage { duplicates.recorded }

  /// Returns the number and size of the outcomes that expire in the given second after the last
  /// entry's timestamp.
  func duplicates(expiringIn seconds: Int) -> OutcomeTable.Usage {
    duplicates.usage(expiringIn: seconds)
  }

  /// The number of funds movements ever recorded, and the policy's limit.
  var movements: (count: Int, max: Int) {
    (exchange.movementsCount, Int(exchange.policy.movementsMax))
  }

  /// The number of retained outcomes, and the total size of their replies.
  public var duplicatesCount: Int { duplicates.count }
  public var duplicateBytes: Int { duplicates.replyBytes }

  /// The number of open orders across all accounts.
  package var exchangeOpenOrders: Int { exchange.openOrders }

  /// Returns whether a mass cancel would find open orders now.
  func wouldCancel(_ command: Command) -> Bool {
    switch command {
    case .cancelAllOrders(let all): exchange.hasOpenOrders(of: all.account, on: all.symbol)
    case .batchOrders(let batch): exchange.hasOpenOrders(of: batch.account, on: batch.symbol)
    default: false
    }
  }

  /// Returns the exchange's violated invariants, if any. For tests.
  public borrowing func checkInvariants() -> [String] { exchange.checkInvariants() }

  /// Returns each asset's sum over all accounts, which must be 0. For tests.
  public borrowing func conservation() -> [(AssetID, Int128)] { exchange.conservation() }
}

extension ApplyFault {
  init(_ index: LogIndex, _ description: String) {
    self.index = index.value
    self.description = description
  }
}
