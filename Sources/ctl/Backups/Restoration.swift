// Restoration: point-in-time recovery (PITR). Creates a new single-node exchange from a snapshot
// and the archived log after it.
//
// Invariants: the state is restored to exactly the requested point, or no exchange is created;
// users whom the old exchange erased after that point are erased again before the node can start.
// Not here: choosing the snapshot (RestorePlan), the files of the new directory (Storage's
// SnapshotRestore), applying entries (Replay), the list of erased users (ErasedUsers).

import Disk
import Raft
import Schema
import Storage
import Support
import Wire

/// The parameters and the result of a restore.
struct Restoration {
  let path: String
  let node: NodeID
  /// The users to erase again besides those in the archive, or `nil` if the operator gave no list.
  let erased: ErasedUsers?
  /// Whether the result is discarded, so that no user has to be erased.
  let isTrial: Bool
  /// Whether the log after the target is not searched for erasures, which would apply it.
  var skipsLaterLog = false
  var choices = RestoreChoices()

  private var exchange: UInt64 = 0
  /// The restored state as the old exchange had it, before any user was erased again.
  private var restored: SnapshotContents?
  /// The time of the state in microseconds since 1970, or `nil` if it was not read.
  private(set) var stamp: Int64?
  private var erasedAgain: [UserID] = []
  /// The id of the exchange whose backup was restored, or `nil` for a single snapshot.
  private var sourceExchange: String?
  /// Why users who were erased after the restore point may be present again.
  private var erasureGap: String?
  /// A time was requested, but the destination has no archived log.
  private var lacksLog = false

  init(path: String, node: NodeID, erased: ErasedUsers?, isTrial: Bool = false) {
    self.isTrial = isTrial
    self.path = path
    self.node = node
    self.erased = erased
  }

  /// Returns the function that builds the first entries from the restored state and the new lineage.
  private static func marks(_ choices: RestoreChoices) -> (String, UInt64) throws -> [[UInt8]] {
    { path, lineage in
      // A rehearsal must not contact the running exchange.
      choices.marks(
        lineage: lineage, after: try KeptState(path: path), withAddresses: choices.isSuccessor)
    }
  }

  // MARK: From one snapshot

  mutating func run(snapshot: String) throws {
    erasureGap = "a single snapshot has no log"
    // SnapshotRestore reports an unreadable manifest.
    let file = DiskPath.join(snapshot, BackupSnapshot.manifestName)
    if let manifest = try? SnapshotStore.readManifest(file) {
      try StateReading.requireSupported(manifest.contents.behaviour, of: snapshot)
    }
    do throws(StorageError) {
      exchange = try SnapshotRestore.restore(
        from: snapshot, to: path, node: node, incarnation: RestoreChoices.drawLineage(),
        advance: { path, state in try finish(path, at: state) },
        marks: Self.marks(choices), describe: StateReading.contents
      ).lineage
    } catch {
      throw CtlFailure(error.description)
    }
  }

  // MARK: From a backup destination

  /// - Parameters:
  ///  - wanted: the exchange to restore, or `nil` for the most recently saved one.
  ///  - toTime: microseconds since 1970.
  mutating func run(
    _ destination: any BackupDestination, exchange wanted: String?, toIndex: UInt64?, toTime: Int64?
  ) throws {
    let plan = try RestorePlan(destination, exchange: wanted, toIndex: toIndex, toTime: toTime)
    lacksLog = toTime != nil && plan.target == nil
    try run(plan, destination, notAfter: toTime)
  }

  /// Restores the plan's snapshot and applies the archived log up to its target.
  mutating func run(
    _ plan: RestorePlan, _ destination: any BackupDestination, notAfter toTime: Int64?
  ) throws {
    let source = plan.snapshot
    sourceExchange = source.exchange
    erasureGap = plan.successor.map { "the later backup of exchange \($0) is not read" }
    let manifest = try source.manifest(in: destination)
    try StateReading.requireSupported(manifest.contents.behaviour, of: source.folder)
    func read(_ file: String, _ offset: Int, _ count: Int) throws(StorageError) -> [UInt8] {
      let name = "\(source.folder)/\(file)"
      do throws(CtlFailure) {
        if let bytes = try destination.read(name, at: offset, count: count) { return bytes }
      } catch {
        throw StorageError(destination.address, error.description)
      }
      throw StorageError(destination.address, "\(name) is missing")
    }
    // Naming an older snapshot instead would restore it without the log.
    let remedy = """
      move the folder \(source.folder) away, and repeat this command with a new directory to \
      restore the previous snapshot and the log
      """
    do throws(StorageError) {
      exchange = try SnapshotRestore.restore(
        manifest, to: path, node: node, incarnation: RestoreChoices.drawLineage(),
        advance: { path, _ in try advance(path, plan, notAfter: toTime) },
        marks: Self.marks(choices), describe: StateReading.contents, remedy: remedy, read: read
      ).lineage
    } catch {
      throw CtlFailure(error.description)
    }
  }

  /// Applies the log up to the target, then erases the users that the rest of the log erases.
  private mutating func advance(
    _ path: String, _ plan: RestorePlan, notAfter toTime: Int64?
  ) throws -> SnapshotContents {
    let (contents, time, later) = try replay(path, plan)
    guard time <= toTime ?? .max else {
      throw CtlFailure(
        """
        \(plan.archive.destination.address): the requested time is before the earliest restorable \
        time, \(CivilTime.text(time)) UTC; use --to-index to restore an older snapshot
        """)
    }
    stamp = time
    return try finish(path, at: contents, later: later)
  }

  /// - Returns: the summary of the state, its time, and the users erased after it.
  private mutating func replay(
    _ path: String, _ plan: RestorePlan
  ) throws -> (SnapshotContents, Int64, [UserID]) {
    let (archive, target) = (plan.archive, plan.target)
    var replay = try Replay(path: path)
    try archive.requireSameHistory(
      as: plan.snapshot.folder, index: plan.snapshot.index, stamp: replay.stamp)
    try archive.replay(after: replay.applied, upTo: target ?? .max) { try replay.apply($0) }
    if let target, replay.applied.index.value < target {
      throw CtlFailure(
        "\(archive.destination.address): the archived log ends at index \(replay.applied.index), before \(target)"
      )
    }
    let (contents, time) = (try replay.finish(), replay.stamp)
    var later: [UserID] = []
    guard !isTrial, target != nil else { return (contents, time, later) }
    guard !skipsLaterLog else {
      erasureGap = "the later log was skipped"
      return (contents, time, later)
    }
    do {
      try archive.replay(after: replay.applied) { try replay.findErasures($0, erased: &later) }
      if replay.applied.index.value < plan.newestIndex {
        erasureGap =
          "the archived log ends at index \(replay.applied.index), before the newest snapshot"
      }
    } catch {
      guard erased != nil, (error as? CtlFailure)?.isTransient != true else {
        throw CtlFailure(
          """
          cannot read from the archive which users were erased after index \
          \(contents.applied.index); list them with --erased, or pass an empty file \
          (\(error))
          """)
      }
      erasureGap = "\(error)"
    }
    return (contents, time, later)
  }

  // MARK: Erasure

  /// Erases the listed users, and those whom the log erases `later`.
  private mutating func finish(
    _ path: String, at contents: SnapshotContents, later: [UserID] = []
  ) throws -> SnapshotContents {
    restored = contents
    let users = (erased?.users ?? []) + later
    guard !users.isEmpty else { return contents }
    var replay = try Replay(path: path)
    try erased?.checkNumbers { replay.hasUser($0) || later.contains($0) }
    erasedAgain = try replay.erase(again: users)
    return try replay.finish()
  }

  // MARK: Output

  private var exchangeID: String { Hex.encode(exchange) }
  private var index: UInt64 { restored?.applied.index.value ?? 0 }
  private var hash: String { Hex.encode(restored?.stateHash ?? 0) }

  /// A warning if erased users may be present again.
  var warning: String? {
    // A failed export leaves an empty file.
    if erasureGap == nil, erased?.users.isEmpty == true {
      return "the file of --erased lists no user; if its export failed, repeat that and the restore"
    }
    return erasureGap.map {
      """
      users who were erased later are present again unless --erased lists them (\($0)); check \
      this before you start the node
      """
    }
  }

  var json: JSONValue {
    .object([
      .init("directory", .string(path)), .init("id", .number("\(node)")),
      .init("index", .number("\(index)")), .init("stateHash", .string(hash)),
      .init("time", stamp.map { .number("\($0)") } ?? .null),
      .init("exchangeId", .string(exchangeID)),
      .init("sourceExchangeId", sourceExchange.map { .string($0) } ?? .null),
      .init("erased", .array(erasedAgain.map { .number("\($0.value)") })),
    ])
  }

  var text: String {
    var lines = [
      "\(path): node \(node) at index \(index), the only member", "State hash \(hash)",
    ]
    if let sourceExchange { lines.append("From the backup of exchange \(sourceExchange)") }
    if let stamp { lines.append("As of \(CivilTime.text(stamp)) UTC") }
    if lacksLog {
      lines.append("No log is archived, so any changes after this snapshot are missing.")
    }
    if !erasedAgain.isEmpty {
      let names = erasedAgain.map { "\($0.value)" }.joined(separator: ", ")
      lines.append("Users erased again: \(names). Their accounts keep the restored balances.")
    }
    lines.append(
      """
      This creates a new exchange (\(exchangeID)). Start it only if the old one is permanently \
      lost. It serves no requests while a node in its --peers still belongs to the old \
      exchange. To replace a lost member of a running cluster, start a node with an empty data \
      directory and a new id instead, and run 'exctl member replace'.
      """)
    lines.append(choices.advice)
    return lines.joined(separator: "\n")
  }
}
