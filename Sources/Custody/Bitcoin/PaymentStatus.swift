// PaymentStatus: a payment's state on the chain, and the next step for its withdrawal.
//
// These decisions perform no I/O.

/// The state of a payment on the chain, over all of its versions.
enum PaymentStatus: Equatable {
  /// The wallet has seen no version, so none has been broadcast.
  case unseen
  /// A version has been broadcast and may still be mined.
  case waiting
  case mined(SignedTransaction, confirmations: Int64)
  /// Another transaction with this many confirmations has spent an input, or an input of an ancestor.
  case conflicted(confirmations: Int64)

  /// - Parameter depths: the result of `BitcoinChain.confirmations` for each version.
  init(_ versions: [SignedTransaction], depths: [Int64?]) {
    let seen = zip(versions, depths).compactMap { version, depth in depth.map { (version, $0) } }
    // An earlier version can win against its replacement, so the deepest one decides.
    guard let (version, depth) = seen.max(by: { $0.1 < $1.1 }) else {
      self = .unseen
      return
    }
    if depth > 0 {
      self = .mined(version, confirmations: depth)
    } else {
      self = depth == 0 ? .waiting : .conflicted(confirmations: -depth)
    }
  }

  var isMined: Bool { if case .mined = self { true } else { false } }
}

/// The next step for a withdrawal on the work list.
enum WithdrawalStep: Equatable {
  /// Claim it if the hot wallet can pay it.
  case claimIfFunded
  /// Claim it, because the journal already has its transaction.
  case claim
  case sign
  /// Report, broadcast or confirm the journal's transactions.
  case deliver
  /// Do nothing, for this reason.
  case hold(String)

  /// - Parameter isMined: whether a version in the journal is mined. It excludes the others, even those that are lost.
  init(_ withdrawal: Withdrawal, _ payment: Payment?, isMined: Bool = false) {
    let signed = payment?.versions ?? []
    if let payment, !signed.isEmpty, payment.order.transfer != withdrawal.order.transfer {
      self = .hold(
        "the journal has a different payment with this id; reject or fail the withdrawal, and "
          + "request it with a new id")
    } else if withdrawal.state == .approved {
      self = signed.isEmpty ? .claimIfFunded : .claim
    } else if withdrawal.state == .sending, payment == nil {
      self = .hold(
        "it is claimed but not in the journal; run 'excustody reconcile', and if that finds no "
          + "payment, run 'exctl withdrawal release'")
    } else if withdrawal.state == .sending {
      self = signed.isEmpty ? .sign : .deliver
    } else if isMined || withdrawal.transactions.last.map(signed.contains) == true {
      self = .deliver
    } else {
      self = .hold("its transaction is not in the journal; run 'excustody reconcile'")
    }
  }
}

/// The next step for an open payment whose withdrawal is not on the work list.
enum OrphanStep: Equatable {
  case close(paidBy: String?)
  /// Castle has debited the customer, so the payment must still be mined.
  case publish
  /// Coins have left or may leave the wallet, but Castle has not debited them.
  case alert
  case wait

  /// - Parameter isAccepted: whether an operator has settled the difference by hand.
  init(_ status: PaymentStatus, isDebited: Bool, needed: Int64, isAccepted: Bool) {
    switch status {
    case .mined where !isDebited && !isAccepted: self = .alert
    case .mined(let version, let depth): self = depth >= needed ? .close(paidBy: version.id) : .wait
    case _ where isDebited && !isAccepted: self = .publish
    case .unseen: self = .close(paidBy: nil)
    case .waiting: self = isAccepted ? .wait : .alert
    case .conflicted(let depth): self = depth >= needed ? .close(paidBy: nil) : .wait
    }
  }
}

extension [Payment] {
  /// Splits the payments into the groups that share transactions.
  var groups: [[Payment]] {
    var groups: [(versions: Set<String>, members: [Payment])] = []
    for payment in self {
      var joined = (versions: Set(payment.versions), members: [payment])
      for group in groups where !group.versions.isDisjoint(with: payment.versions) {
        joined = (joined.versions.union(group.versions), group.members + joined.members)
      }
      groups = groups.filter { $0.versions.isDisjoint(with: payment.versions) } + [joined]
    }
    return groups.map(\.members)
  }
}

extension Withdrawal {
  /// Returns whether Castle has debited this withdrawal for one of the payment's transactions.
  func isSettled(by payment: Payment) -> Bool {
    state == .confirmed && payment.versions.contains(where: transactions.contains)
  }
}
