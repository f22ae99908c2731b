// BankTransfer: a payment that has arrived at the exchange's bank account.
//
// Not here: the IBAN's check digits (the API layer), crediting it (Engine/Funds).

import Wire

/// An incoming transfer, as an operator reads it from a bank statement. Requires `Behaviour.bankTransfers`.
/// From `Behaviour.checkedOperators`, it can also be an on-chain deposit that an operator assigns to an account.
public struct BankTransfer: Hashable, Sendable {
  public var account: AccountID
  public var asset: AssetID
  public var amount: Int64
  public var network: String
  /// The bank's id of the transfer. Each id is booked once per network.
  public var transaction: String
  /// The transfer's position within the transaction, as a connector has reported it. Any but 0 requires
  /// `Behaviour.exactBankIDs`.
  public var output: UInt32 = 0

  public init(
    account: AccountID, asset: AssetID, amount: Int64, network: String, transaction: String
  ) {
    self.account = account
    self.asset = asset
    self.amount = amount
    self.network = network
    self.transaction = transaction
  }
}

extension BankTransfer: Record {
  var layoutVersion: UInt16 { output == 0 ? 1 : 2 }

  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var transfer = try Self(
      account: c.field(v?.account), asset: c.field(v?.asset), amount: c.field(v?.amount),
      network: c.text(v?.network, limit: Limit.network),
      transaction: c.text(v?.transaction, limit: Limit.address))
    if c.version >= 2 { transfer.output = try c.field(v?.output) }
    try c.check(transfer.layoutVersion == c.version, "bank transfer")
    return transfer
  }
}

extension Network {
  /// Whether the network's addresses are bank accounts.
  package var isBank: Bool { addressFormat == "iban" }
}

extension [Network] {
  /// Returns whether any asset's network with this name is a bank network.
  package func hasBank(named name: String) -> Bool { contains { $0.name == name && $0.isBank } }
}
