// SnapshotText: formats snapshots and verification results as JSON and as text.
//
// Not here: finding and checking snapshots (SnapshotCatalog).

import Disk
import Replica
import Storage
import Support

private func number(_ value: some BinaryInteger) -> JSONValue { .number(String(value)) }

extension SnapshotDownload.Saved {
  /// - Parameter address: the backup destination.
  func fields(at address: String) -> [JSONValue.Field] {
    [
      .init("directory", .string(DiskPath.join(address, snapshot.folder))),
      .init("index", number(snapshot.index)), .init("bytes", number(bytes)),
      .init("node", number(snapshot.node)), .init("exchangeId", .string(snapshot.exchange)),
    ]
  }
}

extension SnapshotCatalog.Item {
  var json: JSONValue { .object(fields) }

  private var fields: [JSONValue.Field] {
    let contents = manifest.contents
    return [
      .init("directory", .string(name)),
      .init("index", number(contents.applied.index.value)),
      .init("term", number(contents.applied.term.value)),
      .init("files", number(manifest.files.count)),
      .init("bytes", number(manifest.bytes)),
      .init("level", number(contents.behaviour)),
      .init("stateHash", .string(String(contents.stateHash, radix: 16))),
    ]
  }

  func json(_ finding: Finding) -> JSONValue {
    let totals = finding.totals.map { total -> JSONValue in
      .object([
        .init("asset", .string(total.name)),
        .init("available", .string(total.text(total.available))),
        .init("held", .string(total.text(total.held))),
        .init("owed", .string(total.text(total.owed))),
      ])
    }
    return .object(
      fields + [
        .init("whole", .bool(finding.corruptions.isEmpty)),
        .init("totals", .array(totals)),
      ])
  }

  func text(_ finding: Finding) -> String {
    let head = "\(name)  \(finding.corruptions.isEmpty ? "intact" : "corrupt")"
    guard !finding.totals.isEmpty else { return head }
    var table = Table("ASSET", "AVAILABLE", "HELD", "OWED")
    for total in finding.totals {
      table.add(
        total.name, total.text(total.available), total.text(total.held), total.text(total.owed))
    }
    return head + "\n" + table.text
  }
}

extension BackupVerification.RestorePoint {
  var json: JSONValue {
    .object([
      .init("exchangeId", .string(exchange)), .init("index", number(index)),
      .init("time", number(time)), .init("snapshot", .string(snapshot)),
    ])
  }

  var text: String {
    "exchange \(exchange) can be restored up to index \(index), \(CivilTime.text(time)) UTC"
  }
}

extension AssetTotal {
  fileprivate var owed: Int64 { available.addingReportingOverflow(held).partialValue }

  fileprivate func text(_ units: Int64) -> String {
    Decimal.text(units, scale: scale, decimals: scale)
  }
}
