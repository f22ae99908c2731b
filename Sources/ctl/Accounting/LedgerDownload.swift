// LedgerDownload: writes the journal and the balances from the admin API, for the roles that may not have a snapshot.
//
// Invariant: the files equal those that LedgerReports writes.
// Not here: the options (ReportCommands).

import Gateway
import Support

/// The accounting reports of a running cluster.
struct LedgerDownload {
  private struct Account {
    let id: Int64
    /// The cells `account`, `name` and `parent`.
    let cells: String
    /// The time at which the balances were read.
    let time: Int64
    /// By asset, in units of 10^-8.
    var balances: [String: Int128]
  }

  let client: AdminClient
  let file: OutputFile

  /// Records the export, and returns the end of a period: `wanted`, or else the present.
  func open(until wanted: Int64?, from start: Int64 = 0) throws -> Int64 {
    let latest = try client.send(.post("reports/journal") { _ in })["end"]?.integer ?? 0
    guard max(start, wanted ?? 0) <= latest else {
      throw CtlFailure(
        "\(CivilTime.text(max(start, wanted ?? 0))) UTC is in the future; use an earlier time")
    }
    return wanted ?? latest
  }

  /// Returns the number of lines.
  func writeJournal(from start: Int64, to end: Int64, scratch: String) throws -> Int {
    var journal = try JournalFile(scratch: scratch)
    try lines(from: start, to: end) { try journal.add($0) }
    return try journal.write(to: file)
  }

  private func lines(from start: Int64, to end: Int64, _ body: (JournalLine) throws -> Void) throws
  {
    var after: String? = ""
    while let cursor = after {
      let page = try client.send(.get("reports/journal?from=\(start)&to=\(end)\(cursor)"))
      for json in page["lines"]?.elements ?? [] {
        guard let line = JournalLine(json) else {
          throw CtlFailure("the node sent an invalid line of the journal; upgrade exctl")
        }
        try body(line)
      }
      after = page["next"]?.text.map { "&after=\($0)" }
    }
  }

  /// Reads the present balances, and undoes the lines since `time`. Returns the number of lines.
  func writeBalances(at time: Int64) throws -> Int {
    let accounts = try balances(at: time)
    let assets = try client.send(.get("assets"))["assets"]?.elements ?? []
    try file.append(LedgerReports.balancesHeader.utf8)
    var (sums, count) = ([String: Int128](), 0)
    for account in accounts {
      for asset in assets {
        guard let name = asset["name"]?.text, let amount = account.balances[name], amount != 0
        else { continue }
        let scale = Int(asset["scale"]?.integer ?? 8)
        let units = Int64(
          clamping: (scale..<max(scale, 8)).reduce(amount) { amount, _ in amount / 10 })
        try file.append(
          "\(CivilTime.iso(time)),\(account.cells),\(CSV.cell(name)),\(CSV.decimal(units, scale: scale))\r\n"
            .utf8)
        (sums[name], count) = (sums[name, default: 0] + amount, count + 1)
      }
    }
    if let asset = sums.filter({ $0.value != 0 }).keys.min() {
      throw CtlFailure(
        "the history is incomplete: the amounts of \(asset) do not sum to zero; use another node")
    }
    return count
  }

  /// Two log entries can have one time, and a page can lie between them. A second reading at another time shows that.
  private func balances(at time: Int64) throws -> [Account] {
    let first = try presentBalances()
    _ = try open(until: nil)
    var readings = [first, Array(try presentBalances().prefix(first.count))]
    let positions = Dictionary(first.enumerated().map { (String($1.id), $0) }) { first, _ in first }
    try lines(from: time, to: try open(until: nil)) { line in
      guard let at = positions[line.account] else { return }
      for reading in readings.indices
      where at < readings[reading].count && line.time <= readings[reading][at].time {
        readings[reading][at].balances[line.asset, default: 0] -= line.change
      }
    }
    for (one, other) in zip(readings[0], readings[1])
    where one.time == other.time
      || one.balances.filter({ $0.value != 0 }) != other.balances.filter({ $0.value != 0 })
    {
      throw CtlFailure("two readings of account \(one.id) disagree; run the report again")
    }
    return readings[0]
  }

  private func presentBalances() throws -> [Account] {
    var (accounts, after): ([Account], String?) = ([], "")
    while let cursor = after {
      let page = try client.send(.get("reports/balances\(cursor)"))
      for json in page["accounts"]?.elements ?? [] {
        let (id, parent) = (
          json["account"]?.integer ?? 0, json["parent"]?.integer.map(String.init) ?? ""
        )
        let balances = (json["balances"]?.elements ?? []).map {
          ($0["asset"]?.text ?? "", JournalLine.units($0["amount"]?.text ?? ""))
        }
        accounts.append(
          Account(
            id: id, cells: "\(id),\(CSV.cell(json["name"]?.text ?? "")),\(parent)",
            time: page["time"]?.integer ?? 0,
            balances: Dictionary(balances, uniquingKeysWith: +)))
      }
      after = page["next"]?.integer.map { "?after=\($0)" }
    }
    return accounts
  }
}
