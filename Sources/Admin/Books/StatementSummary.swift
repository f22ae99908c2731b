// StatementSummary: renders the effect of a statement, before and after its import.
//
// Not here: the route (StatementHandlers).

import Banking
import Gateway
import Market
import Schema
import Support

/// The response to an upload.
struct StatementSummary: Sendable {
  let plan: StatementImport
  /// The lines of a preview, in their order. If not all fit, those that need attention are preferred.
  let shown: [PlannedLine]
  private let scale: Int
  private var sums: [PlannedLine.Effect: (count: Int, amount: Int64)] = [:]

  init(_ plan: StatementImport, _ catalog: Catalog, shown limit: Int) {
    (self.plan, scale) = (plan, catalog.terms(of: plan.bank.asset).scale)
    let routine: Set<PlannedLine.Effect> = [.credit, .payout, .booked]
    let (first, rest) = (
      plan.lines.lazy.filter { !routine.contains($0.effect) },
      plan.lines.lazy.filter { routine.contains($0.effect) }
    )
    shown = (Array(first.prefix(limit)) + rest.prefix(limit)).prefix(limit).sorted {
      $0.record.output < $1.record.output
    }
    for planned in plan.lines {
      let (count, amount) = sums[planned.effect] ?? (0, 0)
      sums[planned.effect] = (count + 1, amount + planned.line.amount)
    }
  }

  /// Returns one line with the name of its customer, which needs the `vault`, and whether the customer has saved the
  /// other party's IBAN.
  func json(_ planned: PlannedLine, _ model: ReadModel, _ vault: Vault?) throws -> [UInt8] {
    let (line, catalog) = (planned.line, model.catalog)
    let owner = planned.account.flatMap {
      catalog.directory.user(owning: catalog.mainAccount(of: $0))
    }
    let profile = try owner.flatMap { try vault?.profile(of: $0.id, model) }
    let payee = try owner.flatMap { try model.payees($0.account).first { $0.address == line.iban } }
    var json = JSONWriter()
    json.object { w in
      w.field("day", BankDay.text(line.day))
      w.field("amount", decimal: line.amount, scale: scale)
      w.field("effect", planned.effect.rawValue)
      w.field("reason", optional: planned.effect == .unassigned ? "\(planned.reason)" : nil)
      w.field("account", optional: planned.account.map(catalog.accountName))
      w.field("customerName", profile?.name ?? "")
      w.field("savedIban", payee != nil)
      w.field("name", line.name)
      w.field("iban", line.iban)
      w.field("text", line.text)
      w.field("txId", line.id)
    }
    return json.bytes
  }

  func response(
    _ model: ReadModel, isImported: Bool, _ proposal: Proposal? = nil, transfers: [[UInt8]]? = nil
  ) throws
    -> Response
  {
    let state =
      isImported ? try model.reconciliations().first { $0.account.name == plan.bank } : nil
    return AdminResponse.object(at: model.appliedIndex) { w in
      w.fields(plan.bank, model.catalog)
      w.field("firstDay", BankDay.text(plan.statement.firstDay))
      w.field("lastDay", BankDay.text(plan.statement.lastDay))
      w.field("opening", decimal: plan.statement.opening, scale: scale)
      w.field("closing", decimal: plan.statement.closing, scale: scale)
      w.field("openingDifference", decimal: plan.difference, scale: scale)
      w.field("lines", plan.lines.count)
      w.field("skipped", plan.skipped)
      w.field("layout", plan.layout)
      w.key("effects")
      w.array { w in
        for effect in PlannedLine.Effect.allCases {
          guard let (count, amount) = sums[effect] else { continue }
          w.object {
            $0.field("effect", effect.rawValue)
            $0.field("count", count)
            $0.field("amount", decimal: amount, scale: scale)
          }
        }
      }
      w.field("repeated", plan.isRepeated)
      w.field("imported", isImported)
      w.field("pending", optional: proposal?.number)
      if let state {
        w.field("reconciled", state.isReconciled)
        w.field("difference", decimal: state.difference, scale: scale)
      }
      guard let transfers else { return }
      w.key("transfers")
      w.array { w in for transfer in transfers { w.raw(transfer) } }
    }
  }
}
