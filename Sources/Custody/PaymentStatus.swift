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
  /// A foreign transaction with this many confirmations has spent an input.
  case conflicted(confirmations: Int64)

  /// - Parameter depths: the result of `Chain.confirmations` for each version.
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

  init(_ withdrawal: Withdrawal, _ payment: Payment?) {
    let signed = payment?.versions.map(\.id) ?? []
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
    } else if let current = withdrawal.transactions.last, signed.contains(current) {
      self = .deliver
    } else {
      self = .hold("its transaction is not in the journal; run 'excustody reconcile'")
    }
  }
}

/// The next step for an open payment whose withdrawal has left the work list.
enum OrphanStep: Equatable {
  case close(paidBy: String?)
  /// Castle has debited the customer before the payment was final, so it must still be mined.
  case broadcast
  /// Coins have left or may leave the wallet, but Castle has not debited them.
  case alert
  case wait

  /// - Parameter isAccepted: whether an operator has settled the difference by hand.
  init(
    _ payment: Payment, _ status: PaymentStatus, _ withdrawal: Withdrawal?, needed: Int64,
    isAccepted: Bool
  ) {
    let isDebited = withdrawal?.isSettled(by: payment) == true
    switch status {
    case .unseen: self = isDebited ? .broadcast : .close(paidBy: nil)
    case .waiting: self = isDebited ? .broadcast : isAccepted ? .wait : .alert
    case .mined where !isDebited && !isAccepted: self = .alert
    case .mined(let version, let depth): self = depth >= needed ? .close(paidBy: version.id) : .wait
    case .conflicted where isDebited && !isAccepted: self = .alert
    case .conflicted(let depth): self = depth >= needed ? .close(paidBy: nil) : .wait
    }
  }
}

extension Withdrawal {
  /// Returns whether Castle has debited this withdrawal for one of the payment's transactions.
  func isSettled(by payment: Payment) -> Bool {
    state == .confirmed && payment.versions.contains { transactions.contains($0.id) }
  }
}
