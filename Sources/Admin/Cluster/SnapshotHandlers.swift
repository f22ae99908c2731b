// SnapshotHandlers: admin routes for copying one of this node's snapshots to a backup destination.
//
//   GET  snapshots/5/manifest         the manifest, in Storage's format; the request is audited
//   GET  snapshots/5/files/0?from=0   up to 1 MiB of the first file
//   POST snapshots/5/copied           {}; reports that the copy is complete
//
// Not here: creating snapshots (ClusterHandlers), reading files (Node).

import Replica
import Schema

extension AdminContext {
  func snapshotManifest(_ text: String) throws(AdminRequestError) -> AdminAction {
    guard let snapshot = UInt64(text) else { throw noPath }
    let step = ControlRequest.copySnapshot(.manifest(snapshot: snapshot))
    let note = AuditNote(
      subject: .nobody, action: "snapshot.copy",
      details: "snapshot=\(snapshot) node=\(status.replica.id.value)")
    guard let noting = request(.people(.note(note))) else { return .control(step) }
    return .noted(noting, then: step)
  }

  func snapshotChunk(_ text: String, file: String) throws(AdminRequestError) -> ControlRequest {
    guard let snapshot = UInt64(text), let file = Int(file), file >= 0 else { throw noPath }
    let offset = Int(try number("from", in: 0...Int64.max) ?? 0)
    return .copySnapshot(.chunk(snapshot: snapshot, file: file, offset: offset))
  }

  func snapshotCopied(_ text: String) throws(AdminRequestError) -> ControlRequest {
    guard let snapshot = UInt64(text) else { throw noPath }
    return .copySnapshot(.done(snapshot: snapshot))
  }
}
