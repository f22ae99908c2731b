// ChainConnector+Returns: keeps a restored cluster from crediting a deposit that was already paid back.
//
// Invariant: while the journal has a deposit's return and Castle has lost the hold, the deposit is
// reported with 0 confirmations.
// Not here: paying a return, which is an ordinary withdrawal.

import Wire

/// A deposit's review status in Castle.
enum DepositStanding: Equatable {
  /// The deposit is unknown or pending, so a report with enough confirmations could credit it.
  case undecided
  case held
  /// The withdrawal with this id pays the deposit back.
  case returning(String)
  case returned
  case credited
}

extension Receipt {
  /// Returns the id that Castle derives for this deposit.
  func depositID(network: String) -> String {
    Hex.encode(SHA256.of("\(network)\n\(transaction)\n\(output)".utf8).prefix(16))
  }
}

extension PaymentOrder {
  /// The id of the deposit that this payment returns. Castle names a return `return-DEPOSIT-N`.
  var returnedDeposit: String? {
    let parts = id.split(separator: "-")
    guard parts.count == 3, parts[0] == "return", parts[1].count == 32, Int(parts[2]) != nil else {
      return nil
    }
    return String(parts[1])
  }
}

extension ChainConnector {
  /// Returns the receipt as Castle may hear it.
  func reportable(_ receipt: Receipt) throws -> Receipt {
    let deposit = receipt.depositID(network: castle.settings.network)
    guard receipt.confirmations != nil, let id = signedReturn(of: deposit) else {
      return receipt
    }
    // This avoids reading all deposits in the usual case.
    if let known = try castle.withdrawal(id),
      known.isOpen || known.state == .confirmed
    {
      return receipt
    }
    // For a credited or returned deposit, 0 confirmations would record a false reversal.
    guard try castle.standing(ofDeposit: deposit) == .undecided else { return receipt }
    var unconfirmed = receipt
    unconfirmed.confirmations = 0
    return unconfirmed
  }

  /// Throws if `order` would return a deposit a second time.
  func checkOnlyReturn(_ order: PaymentOrder) throws {
    guard let other = order.returnedDeposit.flatMap(signedReturn), other != order.id else { return }
    throw CustodyError(
      "withdrawal \(other) has paid this deposit back, or may still do so; if it has, reject or "
        + "fail this withdrawal")
  }
}

extension DepositStanding {
  /// Returns the steps that make Castle record the paid return `order` of this deposit.
  /// - Parameter isIDUsed: whether Castle has another or a closed withdrawal with the return's id.
  func remedy(for order: PaymentOrder, deposit: String, isIDUsed: Bool) -> String {
    let hold = "exctl deposit hold \(deposit)"
    let pay = "exctl deposit return \(deposit) --address \(order.transfer.address)"
    switch self {
    case .credited:
      return "the deposit is credited; debit its account with 'exctl withdrawal create'"
    case .returned: return "another return has paid the deposit back a second time"
    case .returning(let other):
      // Castle numbers the attempts, so it reaches the journal's id once the earlier ones are closed.
      return "\(other) would pay it again; reject or fail that withdrawal, and reconcile again"
    case .undecided where isIDUsed: return "run '\(hold)', and never release the deposit"
    case .held where isIDUsed: return "never release the deposit or return it again"
    // Castle returns only a confirmed deposit, and hears its confirmations only once it is held.
    case .undecided:
      return
        "run '\(hold)', reconcile again, and run '\(pay)'; if the deposit is unassigned, run 'exctl unassigned "
        + "return \(deposit) --address \(order.transfer.address)' instead"
    case .held: return "run '\(pay)'"
    }
  }
}
