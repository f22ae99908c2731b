// AddressTable: all deposit addresses: assigned, unused, shared and retired.
//
// Invariants: an address has one owner on its network. A customer has at most one address per
// network and keeps it permanently.
// Not here: rows (FundsRows), adding addresses (FundsState+Deposits).

import Schema
import Wire

struct AddressTable: ~Copyable {
  /// The encoded addresses. Each starts with a fixed-width owner id, so changing the owner does not change its size.
  private var rows = DefinitionRows()
  private var byAddress = SlotMap()
  private var byOwner = SlotMap()
  /// Each network's unused addresses. The last one is assigned next.
  private var stock: [String: [String]] = [:]

  func unused(_ network: String) -> Int { stock[network]?.count ?? 0 }

  /// Returns the next address to assign.
  func next(_ network: String) -> String? { stock[network]?.last }

  /// Returns the owner of an address: `.operator` if it is unused, `.custody` if it is shared,
  /// `.retired` if it is retired, or `nil` if it is unknown.
  func owner(_ network: String, _ address: String) -> AccountID? {
    slot(network, address).map { entry($0).account }
  }

  /// Returns the stored address that equals this one apart from case. Before `Behaviour.ethereum`, several
  /// spellings could be stored. The exact one then wins, and otherwise the first in byte order.
  func spelling(_ network: String, _ address: String) -> String? {
    var probe = byAddress.probe(Self.fingerprint(network, address))
    var spellings: [String] = []
    while let slot = byAddress.next(&probe) {
      let found = entry(slot)
      if found.network == network, Network.caseless(found.address) == Network.caseless(address) {
        spellings.append(found.address)
      }
    }
    return spellings.contains(address) ? address : spellings.min()
  }

  /// Returns a customer's address on a network.
  func address(of account: AccountID, _ network: String) -> DepositAddress? {
    var probe = byOwner.probe(Self.fingerprint(account, network))
    while let slot = byOwner.next(&probe) {
      let found = entry(slot)
      if found.account == account, found.network == network { return found }
    }
    return nil
  }

  /// Adds an address, or assigns an unused one to an account.
  mutating func set(_ address: DepositAddress) {
    var w = ByteWriter(capacity: 96)
    w.u64(address.account.value)
    w.text(address.network)
    w.text(address.address)
    let slot: Int32
    if let known = self.slot(address.network, address.address) {
      slot = known
      rows.replace(Int(slot), w.bytes)
      let index = stock[address.network, default: []].partitionPoint { $0 > address.address }
      if index < unused(address.network), stock[address.network]?[index] == address.address {
        stock[address.network]?.remove(at: index)
      }
    } else {
      slot = Int32(rows.count)
      rows.append(w.bytes)
      byAddress.insert(Self.fingerprint(address.network, address.address), slot)
    }
    if address.account == .operator {
      insert(address.address, unused: address.network)
    } else if address.account != .custody, address.account != .retired {
      byOwner.insert(Self.fingerprint(address.account, address.network), slot)
    }
  }

  /// Adds an unused address to the network's stock, which is kept in descending order. Rows do not preserve
  /// insertion order, and a reloaded
  /// table must assign the same addresses.
  private mutating func insert(_ address: String, unused network: String) {
    let index = stock[network, default: []].partitionPoint { $0 > address }
    stock[network, default: []].insert(address, at: index)
  }

  private func slot(_ network: String, _ address: String) -> Int32? {
    var probe = byAddress.probe(Self.fingerprint(network, address))
    while let slot = byAddress.next(&probe) {
      let found = entry(slot)
      if found.address == address, found.network == network { return slot }
    }
    return nil
  }

  private func entry(_ slot: Int32) -> DepositAddress {
    var r = ByteReader(rows[Int(slot)])
    guard let account = try? r.u64(), let network = try? r.text(), let address = try? r.text()
    else {
      preconditionFailure("cannot decode a stored deposit address")
    }
    return DepositAddress(account: AccountID(account), network: network, address: address, tag: "")
  }

  private static func fingerprint(_ network: String, _ address: String) -> UInt64 {
    let value = Array(Network.caseless(address).utf8)
    return UInt64(truncatingIfNeeded: RowHash.chained(key: Array(network.utf8), value: value))
  }

  private static func fingerprint(_ account: AccountID, _ network: String) -> UInt64 {
    fingerprint(network, String(account.value))
  }
}
