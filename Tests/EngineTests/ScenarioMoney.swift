// ScenarioMoney: scenario commands for customer funds. The prefix `as ann code` sets the sender.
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
// Not here: withdrawal state changes (ScenarioFunds), users and proofs (ScenarioPeople).

import Engine
import Schema

extension ScenarioVenue {
  /// Runs a customer funds command. Returns `nil` if the line is not one.
  mutating func dispatch(money first: String, _ words: inout Words) throws -> [String]? {
    switch first {
    case "network": return try apply(.money(.setNetwork(network(&words))))
    case "allowance":
      let asset = try assetNamed(words.word("an asset"), words)
      let level = UInt8(try words.number())
      return try apply(
        .money(
          .setAllowances([
            Allowance(asset: asset.id, level: level, amount: words.amount(asset.scale))
          ])))
    case "holding":
      let asset = try assetNamed(words.word("an asset"), words)
      return try apply(
        .money(.reportHolding(asset: asset.id, amount: words.amount(asset.scale))))
    case "addresses":
      var add = AddAddresses(network: try words.word("a network"), addresses: [])
      while words.next != nil { add.addresses.append(try words.word()) }
      return try apply(.money(.addAddresses(add)))
    case "address":
      let account = try accountNamed(words.word("whose"), words)
      return try apply(.money(.takeAddress(account, network: words.word("a network"))))
    case "payee":
      let account = try accountNamed(words.word("whose"), words)
      let asset = try assetNamed(words.word("an asset"), words)
      let address = try words.word("an address")
      return try apply(
        .money(
          .addPayee(
            AddPayee(
              account: account, asset: asset.id, network: asset.name, address: address,
              tag: tag(&words), label: [1]))))
    case "forget":
      let account = try accountNamed(words.word("whose"), words)
      return try apply(.money(.removePayee(account, number: UInt64(words.number()))))
    case "pay": return try pay(&words)
    case "claim": return try apply(.money(.claim(id: words.word("an id"))))
    case "release": return try apply(.money(.release(id: words.word("an id"))))
    case "clear":
      let first = ReportDeposit(
        network: try words.word("a network"), transaction: try words.word("a transaction"),
        output: 0, address: "", tag: "", asset: AssetID(0), amount: 0, confirmations: 0)
      return try apply(.money(.clearReversal(id: first.id)))
    case "arrives": return try arrive(&words)
    default: return nil
    }
  }

  private func tag(_ words: inout Words) throws -> String {
    words.take("tag") ? try words.word("a tag") : ""
  }

  private func network(_ words: inout Words) throws -> Network {
    let asset = try assetNamed(words.word("an asset"), words)
    guard words.take("over") else { throw words.fail("over is missing") }
    var network = Network(asset: asset.id, name: try words.word("a network"))
    while let option = words.next {
      _ = try words.word()
      switch option {
      case "deposits": network.takesDeposits = true
      case "withdrawals": network.takesWithdrawals = true
      case "default": network.isDefault = true
      case "tags": network.tagPattern = "[0-9]+"
      case "fee": network.fee = try words.amount(asset.scale)
      case "min": network.withdrawalMin = try words.amount(asset.scale)
      case "max": network.withdrawalMax = try words.amount(asset.scale)
      case "step": network.step = try words.amount(asset.scale)
      case "alone": network.aloneMax = try words.amount(asset.scale)
      case "one": network.oneMax = try words.amount(asset.scale)
      case "least": network.depositMin = try words.amount(asset.scale)
      case "confirmations": network.confirmations = UInt16(try words.number())
      case "shared": network.sharedAddress = try words.word("an address")
      default: throw words.fail("\(option) is nothing that a network has")
      }
    }
    return network
  }

  /// Parses an amount and its asset.
  private func money(_ words: inout Words) throws -> (Int64, AssetInfo) {
    let text = try words.word("an amount")
    let asset = try assetNamed(words.word("an asset"), words)
    guard let amount = Decimals.parse(text, asset.scale) else {
      throw words.fail("\(text) is not an amount")
    }
    return (amount, asset)
  }

  private mutating func pay(_ words: inout Words) throws -> [String] {
    let account = try accountNamed(words.word("who"), words)
    let (amount, asset) = try money(&words)
    guard words.take("to") else { throw words.fail("to is missing") }
    let address = try words.word("an address")
    let tag = try tag(&words)
    guard words.take("id") else { throw words.fail("an id is missing") }
    return try apply(
      .money(
        .withdraw(
          PayOut(
            account: account, asset: asset.id, amount: amount, network: asset.name,
            address: address, tag: tag, id: words.word("an id")))))
  }

  private mutating func arrive(_ words: inout Words) throws -> [String] {
    let (amount, asset) = try money(&words)
    guard words.take("at") else { throw words.fail("at is missing") }
    let address = try words.word("an address")
    guard words.take("as") else { throw words.fail("as is missing") }
    var report = ReportDeposit(
      network: asset.name, transaction: try words.word("a transaction"), output: 0,
      address: address, tag: "", asset: asset.id, amount: amount, confirmations: 0)
    report.tag = try tag(&words)
    if words.take("seen") { report.confirmations = UInt32(try words.number()) }
    report.isGone = words.take("gone")
    return try apply(.money(.reportDeposit(report)))
  }

  // MARK: Telling

  func tell(_ event: MoneyEvent, _ lines: inout [String]) {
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
    case .holdingChanged: break
    case .addressTaken(let address):
      lines.append("\(address.address) is now that of \(name(address.account))")
    }
  }

  /// Formats the details of a funds reply that do not appear in events.
  func words(_ reply: Reply) -> String? {
    switch reply {
    case .payee(let number, let usableFrom):
      "payee \(number), usable in \((usableFrom - world.stamp) / 3_600_000_000)h"
    case .address(let address):
      "\(address.address)\(address.tag.isEmpty ? "" : " tag \(address.tag)")"
    case .stock(let count): "\(count) unused"
    case .withdrawal(let answer):
      "\(answer.isRepeated ? "as before: " : "")\(answer.state), \(answer.agreed) of \(answer.needed) agreed"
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
