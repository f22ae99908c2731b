// AdminSnapshots: the admin port's requests of who carries a snapshot of this node to another place.
//
//   GET  snapshots/5/manifest           its manifest, in the format of Storage; the trail records who asked
//   GET  snapshots/5/files/0?from=0     up to 1 MiB of the first file
//   POST snapshots/5/copied             {}; all of it is in the other place
//
// Not here: making one (AdminCluster), reading files (Node).

import Gateway
import Replica
import Schema

extension AdminContext {
  func snapshotManifest(_ text: String) throws(AdminRefusal) -> AdminAction {
    guard let snapshot = UInt64(text) else { throw noPath }
    let step = ControlRequest.copySnapshot(.manifest(snapshot: snapshot))
    let note = AuditNote(
      subject: .nobody, action: "snapshot.copy",
      details: "snapshot=\(snapshot) node=\(status.replica.id.value)")
    guard let noting = request(.people(.note(note))) else { return .control(step) }
    return .noted(noting, then: step)
  }

  func snapshotChunk(_ text: String, file: String) throws(AdminRefusal) -> ControlRequest {
    guard let snapshot = UInt64(text), let file = Int(file), file >= 0 else { throw noPath }
    let offset = Int(try number("from", in: 0...Int64.max) ?? 0)
    return .copySnapshot(.piece(snapshot: snapshot, file: file, offset: offset))
  }

  func snapshotCopied(_ text: String) throws(AdminRefusal) -> ControlRequest {
    guard let snapshot = UInt64(text) else { throw noPath }
    return .copySnapshot(.done(snapshot: snapshot))
  }
}
