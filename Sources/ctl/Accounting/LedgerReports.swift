// LedgerReports: writes the journal, and all balances at a cut-off time, as CSV.
//
// Invariant: a report that does not sum to zero for every asset is an error, not a result.
// Not here: deriving postings and past balances (Market), the options (ReportCommands).

import Gateway
import Market
import Schema
import Support

/// The accounting reports of one snapshot.
struct LedgerReports {
  let snapshot: LedgerSnapshot
  /// The address of the history archive, if any.
  let archive: String?
  let file: OutputFile

  static let balancesHeader = "time,account,name,parent,asset,balance\r\n"

  private var catalog: Catalog { snapshot.model.catalog }

  /// Writes every balance that was not zero just before `time`. Returns the number of lines.
  func writeBalances(at time: Int64) throws -> Int {
    var past = PastBalances()
    try snapshot.postings(since: time, archive: archive) { past.undo($0) }
    try file.append(Self.balancesHeader.utf8)
    let stamp = CivilTime.iso(time)
    var (sums, lines) = ([AssetID: Int64](), 0)
    var owner = (id: AccountID.operator, cells: "")
    try past.each(snapshot.model) { account, asset, balance in
      guard balance > 0 || [.custody, .unassigned, .debts].contains(account) else {
        throw Self.inconsistent("account \(account.value) would have a negative balance")
      }
      if owner.id != account { owner = (account, try cells(account)) }
      let (name, scale) = describe(asset)
      try file.append(
        "\(stamp),\(owner.cells),\(name),\(CSV.decimal(balance, scale: scale))\r\n".utf8)
      sums[asset, default: 0] &+= balance
      lines += 1
    }
    try requireZero(sums)
    return lines
  }

  /// Writes the postings of a period in time order. Returns the number of lines.
  func writeJournal(_ period: Range<Int64>, scratch: String) throws -> Int {
    var journal = try JournalFile(scratch: scratch)
    try snapshot.postings(since: period.lowerBound, archive: archive) { posting in
      if period.contains(posting.time) { try journal.add(JournalLine(posting, catalog)) }
    }
    return try journal.write(to: file)
  }

  /// Returns the cells `account`, `name` and `parent`.
  private func cells(_ account: AccountID) throws -> String {
    guard let info = try snapshot.account(account) else {
      return "\(account.value),\(account.ledgerName),"
    }
    let parent = info.parent == .operator ? "" : String(info.parent.value)
    return "\(account.value),\(CSV.cell(info.name)),\(parent)"
  }

  private func describe(_ asset: AssetID) -> (name: String, scale: Int) {
    catalog.asset(asset).map { (CSV.cell($0.name), Int($0.scale)) } ?? ("", 0)
  }

  private func requireZero(_ sums: [AssetID: Int64]) throws(CtlFailure) {
    for asset in catalog.assets where sums[asset.id, default: 0] != 0 {
      throw Self.inconsistent("the amounts of \(asset.name) do not sum to zero")
    }
  }

  private static func inconsistent(_ problem: String) -> CtlFailure {
    CtlFailure("the snapshot's history is incomplete: \(problem); use another node's snapshot")
  }
}
