// StatementTable: writes a statement as CSV (RFC 4180), for customers and operators.
//
// Invariant: spreadsheets never interpret user-supplied text as a formula.
// Not here: computing the statement (Market's Statement).

import Gateway
import Market
import Schema
import Support

/// A statement in CSV format.
public struct StatementTable {
  private let catalog: Catalog
  private(set) var bytes: [UInt8]

  init(_ catalog: Catalog) {
    self.catalog = catalog
    bytes = Array(
      "time,kind,asset,in,out,symbol,price,order,trade,network,address,tx,reference\r\n".utf8)
  }

  /// Reads a page in chunks, yielding to other reads between them.
  ///
  /// - Parameters:
  ///   - next: returns the `X-Castle-Next` query that resumes at a given time.
  ///   - again: schedules the next read.
  public static func page(
    _ reader: StatementReader, _ model: ReadModel, next: @escaping @Sendable (Int64) -> String,
    again: @escaping @Sendable (@escaping @Sendable (ReadModel) throws -> Action) -> Action
  ) throws -> Action {
    var reader = reader
    guard let statement = try reader.read(model) else {
      return again { [reader] model in try page(reader, model, next: next, again: again) }
    }
    var table = StatementTable(model.catalog)
    for line in statement.lines { table.add(line) }
    var response = Response(body: table.bytes)
    response.index = model.appliedIndex
    response.type = "text/csv; charset=utf-8; header=present"
    response.headers = [("Content-Disposition", "attachment; filename=\"statement.csv\"")]
    if let time = statement.next { response.headers.append(("X-Castle-Next", next(time))) }
    return .respond(response)
  }

  mutating func add(_ line: Statement.Line) {
    let scale = Int(catalog.asset(line.asset)?.scale ?? 8)
    let amount = Self.decimal(Int64(clamping: line.amount.magnitude), scale)
    let isIn = line.amount > 0 || line.amount == 0 && line.kind == .opening
    var cells = [
      Self.time(line.time), "\(line.kind)", catalog.asset(line.asset)?.name ?? "",
      isIn ? amount : "", isIn ? "" : amount,
    ]
    if let trade = line.trade, let symbol = catalog.symbol(trade.symbol) {
      cells += [
        symbol.name, Self.decimal(trade.price, catalog.quoteScale(symbol)),
        String(trade.order.value), String(trade.id.value),
      ]
    } else {
      cells += ["", "", "", ""]
    }
    cells += [line.network, line.address, line.transaction, line.reference]
    bytes += cells.map(Self.cell).joined(separator: ",").utf8
    bytes += "\r\n".utf8
  }

  private static func decimal(_ units: Int64, _ scale: Int) -> String {
    Decimal.text(units, scale: scale, decimals: scale)
  }

  /// Formats a time in ISO 8601, such as `2026-11-03T10:02:11.400120Z`.
  private static func time(_ microseconds: Int64) -> String {
    let rest = String(microseconds % 1_000_000)
    return CivilTime.text(microseconds).replacing(" ", with: "T") + "."
      + String(repeating: "0", count: 6 - rest.utf8.count) + rest + "Z"
  }

  /// Escapes a cell, including against formula injection. No number here starts with a sign.
  static func cell(_ text: String) -> String {
    var text = text
    if let first = text.utf8.first, "=+-@\t\r\0".utf8.contains(first) { text = "'" + text }
    guard text.utf8.contains(where: { "\",\r\n".utf8.contains($0) }) else { return text }
    return "\""
      + text.split(separator: "\"", omittingEmptySubsequences: false)
      .joined(separator: "\"\"") + "\""
  }
}
