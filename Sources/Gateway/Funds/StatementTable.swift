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

  /// Rendering this many lines takes about 2 ms, during which streams and other reads wait.
  static let linesPerChunk = 250

  private let catalog: Catalog
  private let format: StatementFormat
  private(set) var bytes: [UInt8]

  init(_ catalog: Catalog, _ format: StatementFormat = .ledger) {
    (self.catalog, self.format) = (catalog, format)
    bytes = Array((format.header + "\r\n").utf8)
  }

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
    var reader = reader
    guard let statement = try reader.read(model) else {
      return again { [reader] model in try page(reader, as: format, model, next: next, again: again)
      }
    }
    var response = Response(body: [])
    response.index = model.appliedIndex
    response.type = "text/csv; charset=utf-8; header=present"
    response.headers = [("Content-Disposition", "attachment; filename=\"statement.csv\"")]
    if let time = statement.next { response.headers.append(("X-Castle-Next", next(time))) }
    return StatementTable(model.catalog, format).render(statement.lines[...], into: response, again)
  }

  private func render(
    _ lines: ArraySlice<Statement.Line>, into response: Response, _ again: @escaping Scheduler
  ) -> Action {
    var (table, response) = (self, response)
    for line in lines.prefix(Self.linesPerChunk) { table.add(line) }
    let rest = lines.dropFirst(Self.linesPerChunk)
    guard rest.isEmpty else {
      return again { [table, response] _ in table.render(rest, into: response, again) }
    }
    response.body = table.bytes
    return .respond(response)
  }

  mutating func add(_ line: Statement.Line) {
    guard let cells = format.cells(line, catalog) else { return }
    bytes += cells.map(CSV.cell).joined(separator: ",").utf8
    bytes += "\r\n".utf8
  }
}
