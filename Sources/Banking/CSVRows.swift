// CSVRows: splits CSV text into rows and cells with libcsv.
//
// Not here: the meaning of the cells (CSVStatement).

import CCSV
import Support

/// A row that is not blank.
struct CSVRow {
  /// The line on which the row starts, from 1.
  let line: Int
  let cells: [String]
}

final class CSVRows {
  private static let cellsMax = 256
  private static let cellBytesMax = 2_048

  private var cells: [String] = []
  private var finished: [String]?

  /// Passes each row to `body` until that returns false. `text` has LF line endings.
  static func read(
    _ text: ArraySlice<UInt8>, separator: UInt8, _ body: (CSVRow) throws(StatementError) -> Bool
  )
    throws(StatementError)
  {
    var parser = csv_parser()
    csv_init(&parser, 0)
    defer { csv_free(&parser) }
    csv_set_delim(&parser, separator)
    csv_set_blk_size(&parser, 1 << 16)
    // The library would strip tabs, even if they separate the cells.
    csv_set_space_func(&parser) { $0 == 0x20 ? 1 : 0 }
    let rows = CSVRows()
    var (rest, line, start) = (text, 0, Int?.none)
    while !rest.isEmpty {
      let piece = rest.prefix { $0 != 0x0A }
      (rest, line) = (rest.dropFirst(piece.count + 1), line + 1)
      if start == nil, piece.allSatisfy({ $0 == 0x20 }) { continue }
      start = start ?? line
      (piece + [0x0A]).withUnsafeBytes { rows.parse($0, &parser) }
      guard let cells = rows.finished.take(), let first = start.take() else { continue }
      if cells.contains(where: { !$0.isEmpty }), try !body(CSVRow(line: first, cells: cells)) {
        return
      }
    }
    if let start {
      throw StatementError(line: start, "a quotation mark is not closed; download the file again")
    }
  }

  private func parse(_ bytes: UnsafeRawBufferPointer, _ parser: inout csv_parser) {
    csv_parse(
      &parser, bytes.baseAddress, bytes.count,
      { CSVRows.of($2)?.add(UnsafeRawBufferPointer(start: $0, count: $0 == nil ? 0 : $1)) },
      { CSVRows.of($1)?.endRow() }, Unmanaged.passUnretained(self).toOpaque())
  }

  private static func of(_ pointer: UnsafeMutableRawPointer?) -> CSVRows? {
    pointer.map { Unmanaged<CSVRows>.fromOpaque($0).takeUnretainedValue() }
  }

  private func add(_ cell: UnsafeRawBufferPointer) {
    guard cells.count < Self.cellsMax else { return }
    cells.append(BankLine.clean(String(decoding: cell.prefix(Self.cellBytesMax), as: UTF8.self)))
  }

  private func endRow() { (finished, cells) = (cells, []) }
}
