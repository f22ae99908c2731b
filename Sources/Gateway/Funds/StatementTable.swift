// StatementTable: writes a statement as CSV (RFC 4180), for customers and operators.
//
// Not here: computing the statement (Market's Statement), its columns (StatementFormat), escaping (Gateway's CSV).

import Market
import Schema

/// A statement in CSV format.
public struct StatementTable: Sendable {
  /// Returns an action that runs the given step on the publisher's next turn.
  public typealias Scheduler =
    @Sendable (@escaping @Sendable (ReadModel) throws -> Action) -> Action

  private var reader: StatementReader
  private let format: StatementFormat
  /// The text of each step. A step works on a copy of the table, which must not copy the earlier text.
  private var chunks: [[UInt8]]

  /// Reads and renders a page in chunks, yielding to other reads between them.
  ///
  /// - Parameters:
  ///   - next: returns the `X-Castle-Next` query that resumes at a given time.
  ///   - again: schedules the next chunk.
  public static func page(
    _ reader: StatementReader, as format: StatementFormat, _ model: ReadModel,
    next: @escaping @Sendable (Int64) -> String,
    again: @escaping Scheduler
  ) throws -> Action {
    var table = StatementTable(
      reader: reader, format: format, chunks: [Array((format.header + "\r\n").utf8)])
    table.reader.hasBalances = format == .ledger
    return try table.step(model, next, again)
  }

  private func step(
    _ model: ReadModel, _ next: @escaping @Sendable (Int64) -> String, _ again: @escaping Scheduler
  ) throws -> Action {
    var table = self
    let lines = try table.reader.read(model)
    if !lines.isEmpty { table.chunks.append(text(of: lines, model.catalog)) }
    guard table.reader.isDone else { return again { [table] in try table.step($0, next, again) } }
    var response = Response(body: [])
    response.index = model.appliedIndex
    response.type = "text/csv; charset=utf-8; header=present"
    response.headers = [("Content-Disposition", "attachment; filename=\"statement.csv\"")]
    if let time = table.reader.next { response.headers.append(("X-Castle-Next", next(time))) }
    return .respond(isLong: table.chunks.count > 32) { [response, chunks = table.chunks] in
      var whole = response
      whole.body = chunks.flatMap { $0 }
      return whole
    }
  }

  private func text(of lines: [Statement.Line], _ catalog: Catalog) -> [UInt8] {
    var (bytes, time): ([UInt8], (value: Int64?, text: String)) = ([], (nil, ""))
    for line in lines {
      guard let cells = format.cells(line, catalog) else { continue }
      if time.value != line.time { time = (line.time, format.text(ofTime: line.time)) }
      bytes += time.text.utf8
      for cell in cells {
        bytes.append(UInt8(ascii: ","))
        if !cell.isEmpty { bytes += CSV.cell(cell).utf8 }
      }
      bytes += "\r\n".utf8
    }
    return bytes
  }
}
