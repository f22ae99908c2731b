// DailyReserve: one audit record per asset and UTC day that compares the holdings with the amount owed.
//
// The first wallet report of a day writes it. An asset's very first report does not, because its other wallets may
// not have reported yet.
// Not here: computing the reserves (Market), the report that uses the records (FinanceHandlers).

import Gateway
import Market
import Schema
import Support

/// An asset's reserve on one day.
struct DailyReserve {
  static let action = "holding.day"

  /// The day, counted from 1970.
  let day: Int64
  let asset: String
  /// The amounts due to customers and senders, and held or in flight, in the asset's smallest unit.
  let (due, held): (Int64, Int64)

  init(_ reserve: Reserve, _ catalog: Catalog, at time: Int64) {
    (day, asset) = (time / microsecondsPerDay, catalog.terms(of: reserve.asset).name)
    due = Int64(clamping: reserve.due)
    held = Int64(clamping: Int128(reserve.holding?.amount ?? 0) + Int128(reserve.inFlight))
  }

  /// Returns `nil` if the record is not a daily reserve.
  init?(_ record: AuditRecord, _ catalog: Catalog) {
    let values = record.note.details.split(separator: " ").map { $0.drop { $0 != "=" }.dropFirst() }
    guard record.note.action == Self.action, values.count >= 3,
      let info = catalog.asset(named: String(values[0])),
      let due = try? PastedText.units(String(values[1]), scale: Int(info.scale)),
      let held = try? PastedText.units(String(values[2]), scale: Int(info.scale))
    else { return nil }
    (day, asset, self.due, self.held) = (record.stamp / microsecondsPerDay, info.name, due, held)
  }

  /// The holdings as a multiple of the amount due, in units of 0.0001 and rounded down; `nil` if nothing is due.
  var coverage: Int128? { due > 0 ? Int128(held) * 10_000 / Int128(due) : nil }

  /// Returns whether a report at `time` is the first of a new day.
  static func isDue(_ asset: AssetID, _ model: ReadModel, at time: Int64) throws -> Bool {
    guard let last = try model.newestReport(of: asset) else { return false }
    return last / microsecondsPerDay < time / microsecondsPerDay
  }

  /// Writes the asset's record, and continues with `then` whether or not that succeeds.
  static func record(
    _ asset: AssetID, _ context: AdminContext, then: @escaping @Sendable () -> Action
  ) -> Action {
    .withState { model in
      guard let reserve = try model.reserves().first(where: { $0.asset == asset }) else {
        return then()
      }
      let sample = DailyReserve(reserve, model.catalog, at: context.time)
      let scale = model.catalog.terms(of: asset).scale
      let amounts = [sample.due, sample.held].map {
        CommandFields.decimal(max(0, $0), scale: scale)
      }
      let note = AuditNote(
        subject: .dailyReserves, action: action,
        details: "asset=\(sample.asset) due=\(amounts[0]) held=\(amounts[1])")
      guard let request = context.request(.users(.note(note)), as: .edge) else { return then() }
      return .submit(request) { _ in then() }
    }
  }
}
