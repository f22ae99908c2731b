// JournalHandlers: serves the accounting journal to the roles that may not download a snapshot.
//
// Invariant: a period ends before the state's newest entry, so its postings are the same on every page and node.
// Not here: sorting the lines (exctl).

import Gateway
import Market
import Schema
import Support
import Wire

/// The routes for the journal.
struct JournalHandlers: AdminHandlers {
  let context: AdminContext

  /// The number of reads in one step. Each is a seek, or up to 500 rows.
  private static let readsMax = 20

  /// Records the export in the audit log, and returns `{end}`, the latest end of a period. The record also advances an
  /// idle exchange's time.
  func open() throws(AdminRequestError) -> Action {
    try context.readBody { _ throws(AdminFailure) in }
    let note = AuditNote(subject: .nobody, action: "report.journal", details: "")
    guard let request = context.request(recording: note) else { return AdminContext.tooLong }
    return .write(request) { outcome in
      guard case .reply(_, _, let stamp) = outcome else {
        return context.response(outcome, { _, _ in }, { _, _ in })
      }
      return context.response(outcome, { $1.field("end", stamp) }, { _, _ in })
    }
  }

  /// Lists the balances of the accounts that follow `?after=ID` as `{accounts, time, next}`. The journal leads from a
  /// page's `time` to any earlier one.
  func listBalances() throws(AdminRequestError) -> Action {
    let after = try context.queryInteger("after", in: 0...Int64.max).map { AccountID(UInt64($0)) }
    return .reading { model in
      let (catalog, outside) = (model.catalog, model.balancesOutsideLedger)
      let page = catalog.directory.accounts(
        after: after, limit: max(1, min(500, 5_000 / max(1, catalog.assets.count))))
      let own: [AccountID] = after == nil ? [.custody, .fees, .unassigned, .debts] : []
      let found = try (own + page.map(\.id)).map { account in
        let amounts =
          try model.balances(account).map { ($0.asset, $0.free + $0.locked) }
          + outside.filter { $0.account == account }.map { ($0.asset, $0.amount) }
        return (account, Dictionary(amounts, uniquingKeysWith: &+).sorted { $0.key < $1.key })
      }
      let rest = { (w: inout JSONWriter) in
        w.field("time", model.stamp)
        w.field("next", optional: page.last?.id.value)
      }
      return AdminResponse.list("accounts", found, at: model.appliedIndex, rest: rest) { item, w in
        let info = catalog.directory.account(item.0)
        w.field("account", item.0.value)
        w.field("name", info?.name ?? item.0.ledgerName)
        w.field("parent", optional: info?.parent == .operator ? nil : info?.parent.value)
        w.key("balances")
        w.array { w in
          for (asset, amount) in item.1 {
            w.object {
              $0.field("asset", catalog.terms(of: asset).name)
              $0.field("amount", decimal: amount, scale: catalog.terms(of: asset).scale)
            }
          }
        }
      }
    }
  }

  /// Lists the lines of `?from=TIME&to=TIME&after=CURSOR` as `{lines, next}`, in no particular order.
  func list() throws(AdminRequestError) -> Action {
    guard let from = try context.queryInteger("from", in: 0...Int64.max),
      let to = try context.queryInteger("to", in: 0...Int64.max)
    else { throw .failure(AdminFailure(400, "from and to are required, in microseconds")) }
    var reader = PostingReader(since: from)
    if let after = context.queryText("after") {
      guard let resumed = Hex.decode(after.utf8).flatMap({ PostingReader(since: from, cursor: $0) })
      else {
        throw .failure(AdminFailure(400, "after must be the value of next in the previous page"))
      }
      reader = resumed
    }
    let list = SteppedList<Posting, PostingReader>(
      name: "lines", cursor: reader, limit: 2_000, stepsMax: 100
    ) { model, reader, _ in
      var (reader, found) = (reader, [Posting]())
      let end = (reader?.rowsRead ?? 0) + 500
      for _ in 0..<Self.readsMax where reader?.rowsRead ?? end < end {
        guard let postings = try reader?.read(model) else { return ListPage(items: found) }
        found += postings.filter { $0.time < to }
      }
      return ListPage(items: found, next: reader?.cursor.isEmpty == false ? reader : nil)
    } write: {
      JournalLine($0, $1.catalog).write(to: &$2)
    } rest: {
      $1.field("next", optional: $0.map { Hex.encode($0.cursor) })
    }
    return .step { model in
      guard to <= model.stamp else {
        let problem =
          "to must not be after \(model.stamp); POST reports/journal returns the latest end"
        return .respond(AdminResponse.error(AdminFailure(400, problem)))
      }
      return try list.start(model)
    }
  }
}
