// World+Funds: simulates on-chain deposits and withdrawals, and the operator and connector that
// process them. The operator also changes the fee tiers.
//
// All identifiers come from small ranges, so deposits are often reported twice and several clients
// often update the same withdrawal at once.
// Not here: checking the balances (Checker and Oracle, on every replica).

import Raft
import Replica
import Schema

extension World {
  /// Occasionally returns a funds command and the key to send it with. Requires
  /// `Behaviour.users`.
  func fundsCommand(_ position: Int) -> (command: Command, key: KeyID)? {
    let version =
      nodes[clients[position].node].boot?.coordinator.behaviourVersion ?? Behaviour.first
    guard operations.count % 11 == 10, version >= Behaviour.users else { return nil }
    let account = clients[position].customer.account
    if let session = clients[position].session, clientRandom.chance(50) {
      let command = Command.funds(clientRandom.chance(30) ? payee(account) : payOut(account))
      let proof = Proof(version: 1, factor: .step(step(position)))
      return (.proven(ProvenCommand(proof: proof, command: command)), session)
    }
    let withdrawal = "w\(clientRandom.below(20))"
    switch clientRandom.below(12) {
    case 0: return (.funds(.setNetwork(drawNetwork())), .admin)
    case 1:
      let allowance = Allowance(asset: Venue.assets[0], level: 0, amount: 5_000)
      return (.funds(.setAllowances([allowance])), .admin)
    case 2:
      var policy = UserPolicy.standard
      policy.newAddressHours = 0
      if version >= Behaviour.identityChecks {
        policy.identityChecks.depositLevel = UInt8(operations.count % 2)
      }
      return (.users(.setPolicy(policy)), .admin)
    case 3:
      let addresses = (0..<3).map { _ in "a\(clientRandom.below(12))" }
      return (.funds(.addAddresses(AddAddresses(network: "BTC", addresses: addresses))), .admin)
    case 4: return (.funds(.takeAddress(account, network: "BTC")), clients[position].customer.key)
    case 5...7: return (.funds(.reportDeposit(deposit())), .admin)
    case 8: return (.funds(.claim(id: withdrawal)), .admin)
    default:
      let states: [WithdrawalState] = [.approved, .sent, .confirmed, .failed]
      let move = MoveWithdrawal(
        account: .operator, id: withdrawal, state: states[clientRandom.below(4)], note: "x")
      let setsTiers = version >= Behaviour.feeTiers && operations.count % 3 == 0
      return (setsTiers ? .setFeeSchedule(feeSchedule()) : .moveWithdrawal(move), .admin)
    }
  }

  /// Returns fee tiers whose rebates are large enough to survive rounding, or occasionally none.
  private func feeSchedule() -> FeeSchedule {
    let number = operations.count / 33
    if number % 7 == 6 { return .none }
    let tier = FeeTier(volume: 0, maker: -1_000_000 * Int64(1 + number % 5), taker: 5_000_000)
    return FeeSchedule(asset: Venue.assets[number % 4 == 3 ? 0 : 1], tiers: [tier])
  }

  /// Returns the current time step of the client's authenticator code, or one slightly ahead.
  func step(_ position: Int) -> Int64 {
    exchangeTime(position) / 30_000_000 + Int64(clientRandom.below(3))
  }

  private func drawNetwork() -> Network {
    var network = Network(asset: Venue.assets[0], name: "BTC")
    network.takesDeposits = clientRandom.chance(90)
    network.takesWithdrawals = true
    network.fee = 1
    network.withdrawalMin = 2
    (network.autoApprovalMax, network.singleApprovalMax) = (1_000, 3_000)
    network.confirmations = 2
    network.creditMax = Amounts.amountMax
    return network
  }

  private func payee(_ account: AccountID) -> FundsCommand {
    .addPayee(
      AddPayee(
        account: account, asset: Venue.assets[0], network: "BTC",
        address: "p\(clientRandom.below(2))", tag: "", label: []))
  }

  private func payOut(_ account: AccountID) -> FundsCommand {
    .payOut(
      PayOut(
        account: account, asset: Venue.assets[0], amount: clientRandom.among(2..<900),
        network: "BTC", address: "p\(clientRandom.below(2))", tag: "",
        id: "w\(clientRandom.below(20))"))
  }

  private func deposit() -> ReportDeposit {
    let number = clientRandom.below(30)
    return ReportDeposit(
      network: "BTC", transaction: "t\(number)", output: 0, address: "a\(number % 12)", tag: "",
      asset: Venue.assets[0], amount: Int64(number) * 10 + 1,
      confirmations: UInt32(clientRandom.below(4)), isGone: clientRandom.chance(10))
  }
}
