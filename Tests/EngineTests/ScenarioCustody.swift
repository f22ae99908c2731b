// ScenarioCustody: scenario commands for customer funds. The prefix `as ann code` sets the sender.
//
//   network BTC over BTC deposits withdrawals fee 0.1 min 0.5 max 10 step 0.1 alone 1 one 5
//     confirmations 2 default        (one line) also: least 0.01, shared ADDRESS, tags
//   allowance BTC 1 5                sets the daily withdrawal limit for verification level 1
//   holding BTC 10                   reports the wallets' balance
//   addresses BTC a1 a2              adds unused deposit addresses to a network
//   address ann BTC                  assigns ann a deposit address
//   payee ann BTC a9 tag 7           adds a payee, on the network named after the asset
//   forget ann 12                    removes the payee with this number
//   pay ann 1 BTC to a9 tag 7 id w1  withdraws to a payee
//   claim w1      release w1
//   arrives 1 BTC at a1 as t1 seen 2 a connector reports a deposit; also: tag C10015, gone
//   clear BTC t1                     clears the reversal of the deposit first reported as t1
//
// Not here: withdrawal state changes (ScenarioFunds), users and proofs (ScenarioUsers).

import Engine
import Schema

@testable import EngineSupport

extension ScenarioVenue {
  /// Runs a customer funds command. Returns `nil` if the line is not one.
  mutating func dispatch(funds first: String, _ tokens: inout Tokens) throws -> [String]? {
    switch first {
    case "network": return try apply(.funds(.setNetwork(network(&tokens))))
    case "allowance":
      let asset = try assetNamed(tokens.word("an asset"), tokens)
      let level = UInt8(try tokens.number())
      return try apply(
        .funds(
          .setAllowances([
            Allowance(asset: asset.id, level: level, amount: tokens.amount(asset.scale))
          ])))
    case "holding":
      let asset = try assetNamed(tokens.word("an asset"), tokens)
      return try apply(
        .funds(.reportHolding(asset: asset.id, amount: tokens.amount(asset.scale))))
    case "addresses":
      var add = AddAddresses(network: try tokens.word("a network"), addresses: [])
      while tokens.next != nil { add.addresses.append(try tokens.word()) }
      return try apply(.funds(.addAddresses(add)))
    case "address":
      let account = try accountNamed(tokens.word("whose"), tokens)
      return try apply(.funds(.takeAddress(account, network: tokens.word("a network"))))
    case "payee":
      let account = try accountNamed(tokens.word("whose"), tokens)
      let asset = try assetNamed(tokens.word("an asset"), tokens)
      let address = try tokens.word("an address")
      return try apply(
        .funds(
          .addPayee(
            AddPayee(
              account: account, asset: asset.id, network: asset.name, address: address,
              tag: tag(&tokens), label: [1]))))
    case "forget":
      let account = try accountNamed(tokens.word("whose"), tokens)
      return try apply(.funds(.removePayee(account, number: UInt64(tokens.number()))))
    case "pay": return try pay(&tokens)
    case "claim": return try apply(.funds(.claim(id: tokens.word("an id"))))
    case "release": return try apply(.funds(.release(id: tokens.word("an id"))))
    case "clear":
      let first = ReportDeposit(
        network: try tokens.word("a network"), transaction: try tokens.word("a transaction"),
        output: 0, address: "", tag: "", asset: AssetID(0), amount: 0, confirmations: 0)
      return try apply(.funds(.clearReversal(id: first.id)))
    case "arrives": return try reportDeposit(&tokens)
    default: return nil
    }
  }

  private func tag(_ tokens: inout Tokens) throws -> String {
    tokens.take("tag") ? try tokens.word("a tag") : ""
  }

  private func network(_ tokens: inout Tokens) throws -> Network {
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    guard tokens.take("over") else { throw tokens.fail("over is missing") }
    var network = Network(asset: asset.id, name: try tokens.word("a network"))
    while let option = tokens.next {
      _ = try tokens.word()
      switch option {
      case "deposits": network.takesDeposits = true
      case "withdrawals": network.takesWithdrawals = true
      case "default": network.isDefault = true
      case "tags": network.tagPattern = "[0-9]+"
      case "fee": network.fee = try tokens.amount(asset.scale)
      case "min": network.withdrawalMin = try tokens.amount(asset.scale)
      case "max": network.withdrawalMax = try tokens.amount(asset.scale)
      case "step": network.step = try tokens.amount(asset.scale)
      case "alone": network.autoApprovalMax = try tokens.amount(asset.scale)
      case "one": network.singleApprovalMax = try tokens.amount(asset.scale)
      case "credit": network.creditMax = try tokens.amount(asset.scale)
      case "least": network.depositMin = try tokens.amount(asset.scale)
      case "confirmations": network.confirmations = UInt16(try tokens.number())
      case "shared": network.sharedAddress = try tokens.word("an address")
      default: throw tokens.fail("\(option) is nothing that a network has")
      }
    }
    return network
  }

  /// Parses an amount and its asset.
  private func funds(_ tokens: inout Tokens) throws -> (Int64, AssetInfo) {
    let text = try tokens.word("an amount")
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    guard let amount = Decimals.parse(text, asset.scale) else {
      throw tokens.fail("\(text) is not an amount")
    }
    return (amount, asset)
  }

  private mutating func pay(_ tokens: inout Tokens) throws -> [String] {
    let account = try accountNamed(tokens.word("who"), tokens)
    let (amount, asset) = try funds(&tokens)
    guard tokens.take("to") else { throw tokens.fail("to is missing") }
    let address = try tokens.word("an address")
    let tag = try tag(&tokens)
    guard tokens.take("id") else { throw tokens.fail("an id is missing") }
    return try apply(
      .funds(
        .payOut(
          PayOut(
            account: account, asset: asset.id, amount: amount, network: asset.name,
            address: address, tag: tag, id: tokens.word("an id")))))
  }

  private mutating func reportDeposit(_ tokens: inout Tokens) throws -> [String] {
    let (amount, asset) = try funds(&tokens)
    guard tokens.take("at") else { throw tokens.fail("at is missing") }
    let address = try tokens.word("an address")
    guard tokens.take("as") else { throw tokens.fail("as is missing") }
    var report = ReportDeposit(
      network: asset.name, transaction: try tokens.word("a transaction"), output: 0,
      address: address, tag: "", asset: asset.id, amount: amount, confirmations: 0)
    report.tag = try tag(&tokens)
    if tokens.take("seen") { report.confirmations = UInt32(try tokens.number()) }
    report.isGone = tokens.take("gone")
    return try apply(.funds(.reportDeposit(report)))
  }

  // MARK: Telling

  func describe(_ event: FundsEvent, _ lines: inout [String]) {
    switch event {
    case .networkChanged(let network):
      let open = [
        network.takesDeposits ? "deposits" : nil, network.takesWithdrawals ? "withdrawals" : nil,
        network.isDefault ? "default" : nil,
      ].compactMap(\.self)
      lines.append(
        "network \(network.name) of \(name(network.asset)): \(open.joined(separator: ", "))")
    case .depositChanged(let deposit):
      lines.append(
        "deposit \(deposit.transaction) of \(name(deposit.account)) \(deposit.state),"
          + " \(deposit.confirmations)/\(deposit.needed)")
    case .holdingChanged, .restoreStepsChanged: break
    case .addressTaken(let address):
      lines.append("\(address.address) is now that of \(name(address.account))")
    }
  }

  /// Formats the details of a funds reply that do not appear in events.
  func replyDetails(_ reply: Reply) -> String? {
    switch reply {
    case .payee(let number, let usableFrom):
      "payee \(number), usable in \((usableFrom - world.stamp) / 3_600_000_000)h"
    case .address(let address):
      "\(address.address)\(address.tag.isEmpty ? "" : " tag \(address.tag)")"
    case .stock(let count): "\(count) unused"
    case .withdrawal(let response):
      "\(response.isRepeated ? "as before: " : "")\(response.state), \(response.agreed) of \(response.needed) agreed"
    case .deposit(let deposit):
      deposit.updatedAt < world.stamp ? "as before: \(deposit.state)" : nil
    default: nil
    }
  }

  private func name(_ account: AccountID) -> String {
    accounts[Int(account.value - AccountID.firstCustomer.value)]
  }

  private func name(_ asset: AssetID) -> String { assets[Int(asset.value) - 1].name }
}
