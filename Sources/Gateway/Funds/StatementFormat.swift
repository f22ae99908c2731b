// StatementFormat: the columns of a statement, by balance change or by trade.
//
// Not here: paging and escaping (StatementTable).

import Market
import Schema
import Support

/// The layout of a statement's CSV file.
public enum StatementFormat: String, CaseIterable, Sendable {
  /// One row per balance change, with opening and closing balances.
  case ledger
  /// One row per trade or funds movement, in Koinly's universal format.
  case koinly

  /// Parses the parameter `format`, in any case. It defaults to `ledger`.
  public init?(parameter: String?) {
    self.init(rawValue: parameter.map { PlainText.trimmed($0).lowercased() } ?? "ledger")
  }

  /// The text that selects this format at the end of a query.
  public var query: String { self == .ledger ? "" : "&format=\(rawValue)" }

  var header: String {
    switch self {
    case .ledger: "time,kind,asset,in,out,symbol,price,order,trade,network,address,tx,reference"
    case .koinly:
      "Date,Sent Amount,Sent Currency,Received Amount,Received Currency,Fee Amount,Fee Currency,"
        + "Net Worth Amount,Net Worth Currency,Label,Description,TxHash"
    }
  }

  /// Returns the first cell of a row.
  func text(ofTime time: Int64) -> String {
    self == .ledger ? CivilTime.iso(time) : CivilTime.text(time) + " UTC"
  }

  /// Returns the other cells, or `nil` if the format omits the line or has it in another row.
  func cells(_ line: Statement.Line, _ catalog: Catalog) -> [String]? {
    self == .ledger ? Self.ledgerCells(line, catalog) : Self.koinlyCells(line, catalog)
  }

  private static func ledgerCells(_ line: Statement.Line, _ catalog: Catalog) -> [String] {
    let (amount, asset) = text(line.amount, line.asset, catalog)
    let isIn = line.amount > 0 || line.amount == 0 && line.kind == .opening
    var cells = [
      line.kind.rawValue, asset, isIn ? amount : "", isIn ? "" : amount,
    ]
    if let trade = line.trade, let symbol = catalog.symbol(trade.symbol) {
      cells += [
        symbol.name, CSV.decimal(trade.price, scale: catalog.quoteScale(symbol)),
        String(trade.order.value), String(trade.id.value),
      ]
    } else {
      cells += ["", "", "", ""]
    }
    return cells + [line.network, line.address, line.transaction, line.reference]
  }

  private static func koinlyCells(_ line: Statement.Line, _ catalog: Catalog) -> [String]? {
    let own = text(line.amount, line.asset, catalog)
    var (other, fee, label) = (("", ""), ("", ""), "")
    var description = "\(line.kind.rawValue) \(line.reference)"
    if let trade = line.trade, let symbol = catalog.symbol(trade.symbol) {
      description = "\(symbol.name) trade \(trade.id.value) order \(trade.order.value)"
      if line.kind == .trade, line.asset == symbol.base {
        other = text(trade.quoteQuantity, symbol.quote, catalog)
        if trade.commission > 0 { fee = text(trade.commission, trade.commissionAsset, catalog) }
      } else if line.kind == .fee, line.amount > 0 {
        // The format has no negative fees, so a rebate gets a row of its own.
        label = "fee refund"
      } else {
        return nil
      }
    } else if line.kind == .fee {
      // Importers drop the fee columns of a row that has only one side.
      label = "cost"
    } else if ![.deposit, .withdrawal, .transfer].contains(line.kind) {
      return nil
    }
    let (sent, received) = line.amount < 0 ? (own, other) : (other, own)
    return [
      sent.0, sent.1, received.0, received.1, fee.0, fee.1, "",
      "", label, description, line.transaction,
    ]
  }

  /// Returns an amount without its sign, and the name of its asset.
  private static func text(_ amount: Int64, _ id: AssetID, _ catalog: Catalog) -> (String, String) {
    let asset = catalog.asset(id)
    return (CSV.decimal(abs(amount), scale: Int(asset?.scale ?? 8)), asset?.name ?? "")
  }
}
