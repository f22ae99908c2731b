// BackupOwnership: decides whether a snapshot in a destination comes from the running cluster.
//
// Clusters with the same genesis have the same exchange id, but their members have different incarnations, which are
// random. A cluster never reuses a node id, so one id with two incarnations proves that there are two clusters.
// Not here: the continuity of the archived log (LogArchive).

import Raft
import Support

/// The identity of a running cluster.
struct BackupOwnership {
  /// The 16-digit exchange id, as shown by `exctl status`.
  let exchange: String
  private let members: [Member]

  /// Reads the identity from the most advanced of the nodes' statuses.
  init(_ statuses: [JSONValue]) throws(CtlFailure) {
    let status = statuses.filter { $0["exchangeId"]?.text != nil }
      .max { $0["commitIndex"]?.integer ?? 0 < $1["commitIndex"]?.integer ?? 0 }
    guard let status, let exchange = status["exchangeId"]?.text else {
      throw CtlFailure("the nodes have not formed a cluster yet", isTransient: true)
    }
    self.exchange = exchange
    members = (status["members"]?.elements ?? []).compactMap { member in
      guard let id = member["id"]?.integer.flatMap({ UInt64(exactly: $0) }),
        let incarnation = member["incarnation"]?.text.flatMap({ UInt64($0, radix: 16) })
      else { return nil }
      return Member(id: NodeID(id), incarnation: incarnation)
    }
  }

  /// Returns the exchange's complete snapshots in a destination, oldest first.
  func snapshots(in destination: any BackupDestination) throws(CtlFailure) -> [BackupSnapshot] {
    BackupSnapshot.complete(try destination.list("\(exchange)/snapshot-")).sorted {
      $0.time < $1.time
    }
  }

  /// Returns whether the snapshot is known to come from this cluster. It is not if its manifest is corrupt, or if
  /// all members have been replaced since it was saved.
  ///
  /// - Throws: if it comes from another cluster.
  func owns(_ snapshot: BackupSnapshot, in destination: any BackupDestination) throws(CtlFailure)
    -> Bool
  {
    let saved: Configuration?
    do {
      saved = try snapshot.manifest(in: destination).contents.configuration
    } catch {
      if error.isTransient { throw error }
      return false
    }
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
