// JournalFile: sorts the lines of the accounting journal, and writes them as CSV.
//
// Invariant: a journal that does not sum to zero for every asset is an error, not a result.
// Not here: finding the lines (LedgerReports, ReportCommands).

import Gateway

/// The lines of one journal, in temporary files.
struct JournalFile: ~Copyable {
  private var sorter: RecordSorter
  private var sums: [String: Int128] = [:]
  private var count = 0

  init(scratch: String) throws { sorter = try RecordSorter(scratch: scratch) }

  mutating func add(_ line: JournalLine) throws {
    try sorter.add(line.order + (line.cells.map(CSV.cell).joined(separator: ",") + "\r\n").utf8)
    sums[line.asset, default: 0] &+= line.change
    count += 1
  }

  /// Writes the lines in time order, and returns their number.
  consuming func write(to file: OutputFile) throws -> Int {
    if let asset = sums.filter({ $0.value != 0 }).keys.min() {
      throw CtlFailure(
        "the history is incomplete: the amounts of \(asset) do not sum to zero; use another node")
    }
    let count = count
    try file.append((JournalLine.columns.joined(separator: ",") + "\r\n").utf8)
    try sorter.finish { try file.append($0[JournalLine.orderBytes...]) }
    return count
  }
}
