// CustodyError: the errors of the connector, grouped by how the caller must react.

/// The reason why the connector is not working. The raw value is a label of `excustody_paused`.
enum Pause: String, CaseIterable {
  case starting
  case chainDown = "chain_down"
  case chainSyncing = "chain_syncing"
  case wrongChain = "wrong_chain"
  case wallet
  case castle
  case reconcile
  /// Another process has the network's lease.
  case standby
  /// The journal must learn what another process has done.
  case takeover
}

/// An error with a message for the operator.
struct CustodyError: Error, CustomStringConvertible {
  enum Kind: Equatable {
    /// No work is possible now. A later round starts again from the journal.
    case paused(Pause)
    /// Castle rejected the request with this HTTP status.
    case rejected(status: Int)
    /// The chain node rejected the request with this error code.
    case node(code: Int64)
    /// The chain can never carry this payment, so its withdrawal must fail.
    case unpayable
    /// The journal could not be written. The process must stop.
    case journal
    /// Another process has the journal's lock.
    case journalInUse
    /// One operation failed. Other work can continue.
    case failed
  }

  let kind: Kind
  let description: String

  init(_ description: String, _ kind: Kind = .failed) {
    self.kind = kind
    self.description = description
  }

  /// Whether the error affects all work, rather than one deposit or payment.
  var endsRound: Bool {
    switch kind {
    case .paused, .journal, .journalInUse: true
    case .rejected, .node, .unpayable, .failed: false
    }
  }
}
