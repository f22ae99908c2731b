// BackupOwnership: decides whether a snapshot in a destination comes from the running cluster.
//
// Clusters that were bootstrapped from the same genesis before behaviour version 10 have the same exchange id, but
// their members have different incarnations, which are random. A cluster never reuses a node id, so one id with two
// incarnations proves that there are two clusters.
// Not here: the continuity of the archived log (LogArchive).

import Glibc
import Raft
import Storage
import Support

/// The identity of a running cluster.
struct BackupOwnership {
  /// The seconds by which the clocks of two machines that take backups may differ.
  private static let clockErrorMax = 3600

  /// The 16-digit exchange id, as shown by `exctl status`.
  let exchange: String
  /// Whether the id is random, so that no other cluster has it.
  private let isUnique: Bool
  private let members: [Member]

  /// Reads the identity from the most advanced of the nodes' statuses.
  init(_ poll: StatusPoll) throws(CtlFailure) {
    try poll.requireResponse()
    let status = poll.statuses.filter { $0["exchangeId"]?.text != nil }
      .max { $0["commitIndex"]?.integer ?? 0 < $1["commitIndex"]?.integer ?? 0 }
    guard let status, let exchange = status["exchangeId"]?.text else {
      throw CtlFailure("the nodes have not formed a cluster yet", isTransient: true)
    }
    self.exchange = exchange
    isUnique = status["genesisHash"]?.text?.hasPrefix(exchange) == false
    members = (status["members"]?.elements ?? []).compactMap { member in
      guard let id = member["id"]?.unsigned,
        let incarnation = member["incarnation"]?.text.flatMap({ UInt64($0, radix: 16) })
      else { return nil }
      return Member(id: NodeID(id), incarnation: incarnation)
    }
  }

  /// Throws if the newest snapshot or the archived log under the cluster's exchange id comes from another cluster.
  static func require(of destination: any BackupDestination, by client: AdminClient)
    throws(CtlFailure)
  {
    let owner = try BackupOwnership(StatusPoll(client))
    let newest = try owner.snapshots(in: destination).last
    if let newest { _ = try owner.owns(newest, in: destination) }
    var archive = LogArchive(destination: destination, exchange: owner.exchange)
    try archive.requireOwn(client, snapshot: newest?.index ?? 0)
  }

  /// Returns the exchange's complete snapshots in a destination, oldest first.
  func snapshots(in destination: any BackupDestination) throws(CtlFailure) -> [BackupSnapshot] {
    // A snapshot that a fast clock has dated must not postpone the next one.
    let latest = time(nil) + Self.clockErrorMax
    return BackupSnapshot.complete(try destination.list("\(exchange)/snapshot-"))
      .filter { $0.seconds <= latest }.sorted { $0.time < $1.time }
  }

  /// Returns whether the log may be archived after the snapshot. It may not if the manifest is corrupt or all members
  /// have been replaced since the snapshot was saved, because nothing then shows that it comes from this cluster.
  ///
  /// - Throws: if it comes from another cluster.
  func owns(_ snapshot: BackupSnapshot, in destination: any BackupDestination) throws(CtlFailure)
    -> Bool
  {
    if isUnique { return true }
    let bytes: [UInt8]?
    do {
      bytes = try snapshot.manifestBytes(in: destination)
    } catch {
      if error.isTransient { throw error }
      // A bucket's policy may deny reading snapshots. The archived log is still compared with the cluster's.
      printError("exctl: warning: cannot check which cluster saved a snapshot: \(error)\n")
      return true
    }
    guard let bytes, let manifest = try? SnapshotManifest(decoding: bytes) else { return false }
    let saved = manifest.contents.configuration
    let shared = members.filter { !$0.id.isReader && saved?.member($0.id) != nil }
    if shared.contains(where: { saved?.incarnation(of: $0.id) == $0.incarnation }) { return true }
    guard let other = shared.first else { return false }
    throw CtlFailure(
      """
      \(destination.address): \(snapshot.folder) belongs to another cluster with the same exchange \
      id, which has a different node \(other.id); give each cluster its own destination
      """)
  }
}
