// SnapshotHandlers: admin routes for taking a snapshot on this node and copying it to a backup
// destination.
//
//   POST snapshots                    {}
//   GET  snapshots/5/manifest         the manifest, in Storage's format; the request is audited
//   GET  snapshots/5/files/0?from=0   up to 1 MiB of the first file
//   POST snapshots/5/copied           {}; reports that the copy is complete
//
// Not here: writing and reading the files (Node).

import Replica
import Schema

/// The routes for snapshots.
struct SnapshotHandlers: AdminHandlers {
  let context: AdminContext

  func save() -> ControlRequest { .saveSnapshot }

  func manifest(_ text: String) throws(AdminRequestError) -> AdminAction {
    guard let snapshot = UInt64(text) else { throw context.pathNotFound }
    let step = ControlRequest.copySnapshot(.manifest(snapshot: snapshot))
    let note = AuditNote(
      subject: .nobody, action: "snapshot.copy",
      details: "snapshot=\(snapshot) node=\(context.status.replica.id.value)")
    guard let audit = context.request(recording: note) else { return .control(step) }
    return .audited(audit, then: step)
  }

  func chunk(_ text: String, file: String) throws(AdminRequestError) -> ControlRequest {
    guard let snapshot = UInt64(text), let file = Int(file), file >= 0 else {
      throw context.pathNotFound
    }
    let offset = Int(try context.queryInteger("from", in: 0...Int64.max) ?? 0)
    return .copySnapshot(.chunk(snapshot: snapshot, file: file, offset: offset))
  }

  func copied(_ text: String) throws(AdminRequestError) -> ControlRequest {
    guard let snapshot = UInt64(text) else { throw context.pathNotFound }
    return .copySnapshot(.done(snapshot: snapshot))
  }
}
