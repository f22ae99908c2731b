// CustodyTable: wallet holdings, connector bindings and leases, unpaid network fees, recent credits and
// fees, findings and discarded deposits, each with its row.
//
// Invariant: every change writes its row, so the table equals what `load` reads.
// Not here: the rules (FundsState+Custody, FundsState+Reviews).

import Schema
import Wire

struct CustodyTable {
  private(set) var bindings: [ConnectorBinding] = []
  private var leases: [ConnectorLease] = []
  /// Wallet holdings and the totals of recent credits and fees, by row key.
  private var wallets: [[UInt8]: WalletHolding] = [:]
  private var totals: [[UInt8]: Withdrawn] = [:]
  private var unpaid: [AssetID: Int64] = [:]
  /// The findings by network and id.
  private var findings: [String: [String: ConnectorFinding]] = [:]
  /// The row keys of the discarded deposits.
  private var discarded: Set<[UInt8]> = []

  var walletCount: Int { wallets.count }

  func hasWallet(_ key: [UInt8]) -> Bool { wallets[key] != nil }

  mutating func set(wallet new: WalletHolding?, _ key: [UInt8], _ writer: inout RowWriter) {
    writer.write(
      key, new.map { EngineRows.row($0) }, insteadOf: wallets[key].map { EngineRows.row($0) })
    wallets[key] = new
  }

  mutating func set(_ binding: ConnectorBinding, _ writer: inout RowWriter) {
    let old = bindings.first { $0.user == binding.user }
    bindings.removeAll { $0.user == binding.user }
    if !binding.networks.isEmpty { bindings.append(binding) }
    writer.write(
      EngineRows.bindingKey(binding.user),
      binding.networks.isEmpty ? nil : EngineRows.row(binding),
      insteadOf: old.map { EngineRows.row($0) })
  }

  func lease(_ network: String) -> ConnectorLease? {
    leases.first { $0.request.network == network }
  }

  mutating func set(_ lease: ConnectorLease, _ writer: inout RowWriter) {
    let network = lease.request.network
    writer.write(
      EngineRows.leaseKey(network), EngineRows.row(lease),
      insteadOf: self.lease(network).map { EngineRows.row($0) })
    leases.removeAll { $0.request.network == network }
    leases.append(lease)
  }

  mutating func removeLeases(_ writer: inout RowWriter) {
    for lease in leases.sorted(by: { $0.request.network < $1.request.network }) {
      writer.write(
        EngineRows.leaseKey(lease.request.network), nil, insteadOf: EngineRows.row(lease))
    }
    leases = []
  }

  /// Returns the network fees that the fee account could not pay yet.
  func arrears(_ asset: AssetID) -> Int64 { unpaid[asset] ?? 0 }

  mutating func set(arrears amount: Int64, _ asset: AssetID, _ writer: inout RowWriter) {
    let old = unpaid[asset]
    unpaid[asset] = amount == 0 ? nil : amount
    writer.write(
      EngineRows.arrearsKey(asset), unpaid[asset].map { EngineRows.row(amount: $0) },
      insteadOf: old.map { EngineRows.row(amount: $0) })
  }

  /// Returns the sum of the last 24 hours for `EngineRows.creditedKey` or `EngineRows.bookedFeesKey`.
  func total(_ key: [UInt8], at stamp: Int64) -> Int64 { totals[key]?.total(at: stamp) ?? 0 }

  mutating func add(
    _ amount: Int64, toTotal key: [UInt8], at stamp: Int64, _ writer: inout RowWriter
  ) {
    var new = totals[key] ?? Withdrawn()
    new.add(amount, at: stamp)
    new.forget(at: stamp)
    writer.write(key, EngineRows.row(new), insteadOf: totals[key].map { EngineRows.row($0) })
    totals[key] = new
  }

  func finding(_ network: String, _ id: String) -> ConnectorFinding? { findings[network]?[id] }

  func findingCount(_ network: String) -> Int { findings[network]?.count ?? 0 }

  mutating func set(
    finding new: ConnectorFinding?, _ network: String, _ id: String, _ writer: inout RowWriter
  ) {
    let old = finding(network, id)
    guard new != old else { return }
    writer.write(
      EngineRows.findingKey(network, id), new.map { EngineRows.row($0) },
      insteadOf: old.map { EngineRows.row($0) })
    findings[network, default: [:]][id] = new
  }

  func wasDiscarded(_ deposit: Deposit) -> Bool {
    discarded.contains(EngineRows.discardedKey(deposit))
  }

  mutating func addDiscarded(_ deposit: Deposit, _ writer: inout RowWriter) {
    let key = EngineRows.discardedKey(deposit)
    if discarded.insert(key).inserted {
      writer.write(key, EngineRows.row(amount: deposit.updatedAt), insteadOf: nil)
    }
  }

  mutating func load(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.wallet) { _, key, value, _ throws(WireError) in
      wallets[key] = try EngineRows.decodeWallet(key: key, value: value)
    }
    try shared.each(rows, RowKind.binding) { _, key, value, _ throws(WireError) in
      bindings.append(try EngineRows.decodeBinding(key: key, value: value))
    }
    try shared.each(rows, RowKind.arrears) { _, key, value, _ throws(WireError) in
      let (asset, amount) = try EngineRows.decodeArrears(key: key, value: value)
      guard (1...Amounts.amountMax).contains(amount) else { throw .invalid("arrears row") }
      unpaid[asset] = amount
    }
    try shared.each(rows, RowKind.credited) { _, key, value, _ throws(WireError) in
      totals[key] = try EngineRows.decodeCredited(value: value)
    }
    try shared.each(rows, RowKind.custodyNote) { _, key, value, _ throws(WireError) in
      if key.starts(with: EngineRows.discardedPrefix) {
        _ = try EngineRows.decodeDiscarded(value: value)
        discarded.insert(key)
      } else if key.starts(with: EngineRows.leasePrefix) {
        leases.append(try EngineRows.decodeLease(key: key, value: value))
      } else {
        let finding = try EngineRows.decodeFinding(key: key, value: value)
        guard key == EngineRows.findingKey(finding.network, finding.id) else {
          throw .invalid("finding row")
        }
        findings[finding.network, default: [:]][finding.id] = finding
      }
    }
    // These rows only index the deposits and withdrawals for the read model.
    try shared.each(rows, RowKind.screening) { _, key, value, _ throws(WireError) in
      _ = try EngineRows.decodeScreening(key: key, value: value)
    }
  }
}
