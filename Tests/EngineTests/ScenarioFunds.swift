// ScenarioFunds: scenario commands for transfers and withdrawals.
//
//   transfer alice 1 BTC to carol id t1          alice transfer alice 1 BTC to carol id t1
//   alice asks 1 BTC fee 0.1 to ADDRESS id w1
//   withdrawal w1 of alice approved              alice withdrawal ...
//   withdrawal w1 of alice sent note HASH
//
// A leading account name is the sender. Without one, the operator sends the command.

import Engine
import Schema

@testable import EngineSupport

extension ScenarioVenue {
  mutating func transfer(_ tokens: inout Tokens, by account: AccountID?) throws -> [String] {
    let from = try accountNamed(tokens.word("who pays"), tokens)
    let text = try tokens.word("an amount")
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    guard let amount = Decimals.parse(text, asset.scale) else {
      throw tokens.fail("\(text) is not an amount")
    }
    guard tokens.take("to") else { throw tokens.fail("to is missing") }
    let to = try accountNamed(tokens.word("who receives"), tokens)
    guard tokens.take("id") else { throw tokens.fail("an id is missing") }
    let id = try tokens.word("an id")
    return try apply(
      .transfer(InternalTransfer(from: from, to: to, asset: asset.id, amount: amount, id: id)),
      key: account.map(World.key(of:)))
  }

  mutating func requestWithdrawal(
    _ account: AccountID, _ tokens: inout Tokens
  ) throws -> [String] {
    let text = try tokens.word("an amount")
    let asset = try assetNamed(tokens.word("an asset"), tokens)
    guard let amount = Decimals.parse(text, asset.scale) else {
      throw tokens.fail("\(text) is not an amount")
    }
    let fee = tokens.take("fee") ? try tokens.amount(asset.scale) : 0
    guard tokens.take("to") else { throw tokens.fail("to is missing") }
    let address = try tokens.word("an address")
    guard tokens.take("id") else { throw tokens.fail("an id is missing") }
    return try apply(
      .requestWithdrawal(
        RequestWithdrawal(
          account: account, asset: asset.id, amount: amount, fee: fee, network: "",
          address: address, id: tokens.word("an id"))), key: World.key(of: account))
  }

  mutating func moveWithdrawal(_ tokens: inout Tokens, by account: AccountID?) throws -> [String] {
    let id = try tokens.word("an id")
    guard tokens.take("of") else { throw tokens.fail("of is missing") }
    let owner = try accountNamed(tokens.word("whose"), tokens)
    let name = try tokens.word("a state")
    guard let state = WithdrawalState.allCases.first(where: { "\($0)" == name }) else {
      throw tokens.fail("\(name) is no state of a withdrawal")
    }
    let note = tokens.take("note") ? try tokens.word("a note") : ""
    return try apply(
      .moveWithdrawal(MoveWithdrawal(account: owner, id: id, state: state, note: note)),
      key: account.map(World.key(of:)))
  }
}
