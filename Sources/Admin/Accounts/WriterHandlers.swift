// WriterHandlers: reports the accounts that write the most.
//
// Not here: the counts (Market's WriterTable), the limits (AccountHandlers).

import Gateway
import Market
import Schema
import Support

/// The route for the busiest accounts.
struct WriterHandlers: AdminHandlers {
  let context: AdminContext

  /// `?limit=N` -> `{writers: [{accountId, name, events}], since}`, busiest first.
  func listWriters() throws(AdminRequestError) -> Action {
    let (limit, time) = (try context.queryInteger("limit", in: 1...100) ?? 20, context.time)
    return .read(linearizable: true) { model in
      let busiest = model.busiestWriters(limit: Int(limit), at: time)
      return AdminResponse.list(
        "writers", busiest.accounts, at: model.appliedIndex,
        rest: { $0.field("since", busiest.since) }
      ) { writer, w in
        w.field("accountId", writer.account.value)
        w.field("name", model.catalog.accountName(writer.account))
        w.field("events", Int64(writer.events))
      }
    }
  }
}
