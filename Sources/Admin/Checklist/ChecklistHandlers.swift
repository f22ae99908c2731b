// ChecklistHandlers: serves the go-live checklist, and records the restore tests that it asks for.
//
// Not here: the checks (Checklist).

import Gateway
import Market
import Schema

/// The routes of the go-live checklist.
struct ChecklistHandlers: AdminHandlers {
  let context: AdminContext

  /// Returns `{safe, items: [{topic, severity, problem, remedy}], done}`. `done` lists the topics without an item.
  func show() -> Action {
    guard context.authenticator?.composer != nil else { return respond(mailFailure: nil) }
    return .mail(.probe, isAwaited: true) { respond(mailFailure: $0.redactedFailure) }
  }

  private func respond(mailFailure: String?) -> Action {
    .reading { model in
      let checklist = try Checklist(
        context.status, model, mailFailure: mailFailure, at: context.time)
      let items = checklist.items
      return AdminResponse.list(
        "items", items, at: model.appliedIndex,
        rest: { w in
          w.field("safe", !items.contains { $0.severity == .danger })
          w.key("done")
          w.array { w in for topic in checklist.doneTopics { w.string(topic.rawValue) } }
        }
      ) { item, w in
        w.field("topic", item.topic.rawValue)
        w.field("severity", item.severity.rawValue)
        w.field("problem", item.problem)
        w.field("remedy", item.remedy)
      }
    }
  }

  /// Records that a backup of the exchange `{exchangeId, index}` could be restored up to that log index.
  func recordRestoreTest() throws(AdminRequestError) -> Action {
    try context.requireFreshCatalog()
    let index = try context.readBody { fields throws(AdminFailure) in
      try context.requireOwnExchange(&fields)
      return try fields.integer("index", in: 1...Int64.max)
    }
    let note = AuditNote(subject: .restoreTests, action: "backup.verify", details: "index=\(index)")
    guard let request = context.request(recording: note) else { return AdminContext.tooLong }
    return .write(request) {
      context.response($0, { _, w in w.field("index", index) }, { _, _ in })
    }
  }
}
