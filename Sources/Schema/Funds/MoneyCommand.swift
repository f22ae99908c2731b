// MoneyCommand: the binary encoding of funding commands.
//
// Raw values are replicated: add new ones, but never renumber.
// Invariant: decoding never traps, and rejects out-of-range values.
// Not here: framing (CommandCodec), rows (FundingRows).

import Wire

enum MoneyCodec {
  private enum Kind: UInt8 {
    case setNetwork = 1
    case setAllowances = 2
    case addAddresses = 3
    case takeAddress = 4
    case reportDeposit = 5
    case reportHolding = 6
    case addPayee = 7
    case removePayee = 8
    case withdraw = 9
    case claim = 10
    case release = 11
    case clearReversal = 18
  }

  static func encode(_ command: MoneyCommand, into w: inout ByteWriter) {
    w.u8(kind(of: command).rawValue)
    switch command {
    case .setNetwork(let network):
      w.u32(network.asset.value)
      w.text(network.name)
      w.network(network)
    case .setAllowances(let allowances):
      w.u8(UInt8(clamping: allowances.count))
      for allowance in allowances {
        w.u32(allowance.asset.value)
        w.u8(allowance.level)
        w.i64(allowance.amount)
      }
    case .addAddresses(let add):
      w.text(add.network)
      w.u8(UInt8(clamping: add.addresses.count))
      for address in add.addresses { w.text(address) }
    case .takeAddress(let account, let network):
      w.u64(account.value)
      w.text(network)
    case .reportDeposit(let report): encode(report, into: &w)
    case .reportHolding(let asset, let amount):
      w.u32(asset.value)
      w.i64(amount)
    case .addPayee(let add):
      w.u64(add.account.value)
      w.u32(add.asset.value)
      w.text(add.network)
      w.text(add.address)
      w.text(add.tag)
      w.blob16(add.label)
    case .removePayee(let account, let number):
      w.u64(account.value)
      w.u64(number)
    case .withdraw(let pay): encode(pay, into: &w)
    case .claim(let id): w.text(id)
    case .release(let id, let note), .clearReversal(let id, let note):
      w.text(id)
      w.text(note)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> MoneyCommand {
    guard let kind = Kind(rawValue: try r.u8()) else { throw .invalid("money command") }
    switch kind {
    case .setNetwork:
      let asset = AssetID(try r.u32())
      return .setNetwork(try r.network(of: asset, name: try r.network()))
    case .setAllowances:
      let count = Int(try r.u8())
      guard count <= Allowance.countMax else { throw .invalid("allowances") }
      var allowances: [Allowance] = []
      for _ in 0..<count {
        allowances.append(
          Allowance(asset: AssetID(try r.u32()), level: try r.u8(), amount: try r.i64()))
      }
      return .setAllowances(allowances)
    case .addAddresses:
      let network = try r.network()
      let count = Int(try r.u8())
      guard count <= AddAddresses.countMax else { throw .invalid("addresses") }
      var addresses: [String] = []
      for _ in 0..<count { addresses.append(try r.address()) }
      return .addAddresses(AddAddresses(network: network, addresses: addresses))
    case .takeAddress: return .takeAddress(AccountID(try r.u64()), network: try r.network())
    case .reportDeposit: return .reportDeposit(try reportDeposit(&r))
    case .clearReversal:
      return .clearReversal(
        id: try r.text(limit: CommandCodec.Limit.evidence), note: try r.address())
    case .reportHolding:
      return .reportHolding(asset: AssetID(try r.u32()), amount: try r.i64())
    case .addPayee:
      return .addPayee(
        AddPayee(
          account: AccountID(try r.u64()), asset: AssetID(try r.u32()), network: try r.network(),
          address: try r.address(), tag: try r.address(),
          label: try r.blob16(limit: Payee.labelMax)))
    case .removePayee: return .removePayee(AccountID(try r.u64()), number: try r.u64())
    case .withdraw: return .withdraw(try payOut(&r))
    case .claim: return .claim(id: try r.text(limit: CommandCodec.Limit.evidence))
    case .release:
      return .release(
        id: try r.text(limit: CommandCodec.Limit.evidence),
        note: try r.text(limit: CommandCodec.Limit.address))
    }
  }

  private static func kind(of command: MoneyCommand) -> Kind {
    switch command {
    case .setNetwork: .setNetwork
    case .setAllowances: .setAllowances
    case .addAddresses: .addAddresses
    case .takeAddress: .takeAddress
    case .reportDeposit: .reportDeposit
    case .clearReversal: .clearReversal
    case .reportHolding: .reportHolding
    case .addPayee: .addPayee
    case .removePayee: .removePayee
    case .withdraw: .withdraw
    case .claim: .claim
    case .release: .release
    }
  }

  private static func encode(_ report: ReportDeposit, into w: inout ByteWriter) {
    w.text(report.network)
    w.text(report.transaction)
    w.u32(report.output)
    w.text(report.address)
    w.text(report.tag)
    w.u32(report.asset.value)
    w.i64(report.amount)
    w.u32(report.confirmations)
    w.bool(report.isGone)
  }

  private static func reportDeposit(_ r: inout ByteReader) throws(WireError) -> ReportDeposit {
    ReportDeposit(
      network: try r.network(), transaction: try r.address(), output: try r.u32(),
      address: try r.address(), tag: try r.address(), asset: AssetID(try r.u32()),
      amount: try r.i64(), confirmations: try r.u32(), isGone: try r.bool())
  }

  private static func encode(_ pay: PayOut, into w: inout ByteWriter) {
    w.u64(pay.account.value)
    w.u32(pay.asset.value)
    w.i64(pay.amount)
    w.text(pay.network)
    w.text(pay.address)
    w.text(pay.tag)
    w.text(pay.id)
  }

  private static func payOut(_ r: inout ByteReader) throws(WireError) -> PayOut {
    PayOut(
      account: AccountID(try r.u64()), asset: AssetID(try r.u32()), amount: try r.i64(),
      network: try r.network(), address: try r.address(), tag: try r.address(),
      id: try r.text(limit: CommandCodec.Limit.evidence))
  }
}
