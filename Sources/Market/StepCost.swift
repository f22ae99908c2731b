// StepCost: the units in which a long query counts its work, so that each of its steps is short.
//
// Not here: the queries that count (HistoryPages, StatementReader, the handlers of market data).

/// Amounts of work. Reading the next row of a scan counts as 1.
package enum StepCost {
  /// One step of a query. It takes about 5 ms, including the rendering.
  package static let step = 4_000
  /// Reading a row by its key, or starting a scan.
  package static let seek = 10
  /// A binary search for a time.
  package static let search = 200
}
