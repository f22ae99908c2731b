// FundsCommand: the commands for customer deposits and withdrawals, with their tags and privileges.
//
// Tags are replicated: add new ones, but never renumber. Strings are printable ASCII without
// spaces, within `CommandCodec.Limit`.
// Not here: the bodies (FundsCommandBodies), execution (Engine/Funds), deposits and withdrawals booked
// manually by operators (MovementCommands).

import Wire

/// A command for networks, address books, deposits or withdrawals.
public enum FundsCommand: Hashable, Sendable {
  /// Adds or updates a network for an asset. Existing withdrawals keep their terms.
  case setNetwork(Network)
  /// Sets 1 to `Allowance.countMax` daily withdrawal limits of one asset, so that a single
  /// authenticator code and approval cover several verification levels.
  case setAllowances([Allowance])
  /// Adds unused deposit addresses, skipping known ones. Returns `Reply.stock`.
  case addAddresses(AddAddresses)
  /// Returns the account's deposit address as `Reply.address`. The first call assigns an unused
  /// one.
  case takeAddress(AccountID, network: String)
  /// Reports an on-chain deposit. Returns `Reply.deposit`, unless a credited deposit is reported as
  /// dropped or changed. That records a `DepositReversal` and returns `Reply.done`.
  case reportDeposit(ReportDeposit)
  /// Books a bank transfer as a confirmed deposit, with all reviews of a reported one. Returns `Reply.deposit`.
  case bookTransfer(BankTransfer)
  /// Books a correction. Returns `Reply.funds`.
  case correct(Correction)
  /// Clears the `DepositReversal` of a deposit. Requires `Behaviour.custodyChecks`. `note` is the reason for the audit
  /// log: 0 to 128 printable ASCII characters.
  case clearReversal(id: String, note: String = "")
  /// Reports the wallets' current holdings of an asset.
  case reportHolding(asset: AssetID, amount: Int64)
  /// Adds a payee. Requires a proof and is not available to API keys. Returns `Reply.payee`.
  case addPayee(AddPayee)
  case removePayee(AccountID, number: UInt64)
  /// Requests a customer withdrawal to a payee. Returns `Reply.withdrawal`.
  case payOut(PayOut)
  /// Claims an approved withdrawal, so that no other wallet connector can send it. Idempotent.
  case claim(id: String)
  /// Returns a claimed withdrawal to `approved` after operators have verified that it was not sent.
  /// `note` is the reason for the audit log: 0 to 128 printable ASCII characters.
  case release(id: String, note: String = "")
  /// Requires `Behaviour.chainCustody`.
  case custody(CustodyCommand)
  case books(BooksCommand)
}

extension FundsCommand {
  /// The privilege that the sender needs.
  var privilege: Privilege {
    switch self {
    case .setNetwork, .setAllowances: .configureNetworks
    case .addAddresses: .addAddresses
    case .takeAddress: .takeAddress
    case .bookTransfer, .correct: .bookFunds
    case .reportDeposit, .reportHolding, .claim: .runConnector
    case .addPayee, .payOut: .payOut
    case .removePayee: .removePayee
    case .release: .releaseWithdrawal
    case .clearReversal: .clearReversal
    case .custody(let command): command.privilege
    case .books(let command): command.privilege
    }
  }

  /// The lowest behaviour version at which the command may enter the log.
  var behaviour: UInt32 {
    switch self {
    case .custody(let command): command.behaviour
    case .books: Behaviour.books
    case .correct: Behaviour.corrections
    case .bookTransfer(let transfer) where transfer.output != 0: Behaviour.exactBankIDs
    case .setNetwork(let network) where !network.holder.isEmpty: Behaviour.exactBankIDs
    case .bookTransfer: Behaviour.bankTransfers
    case .addPayee(let add) where !add.holder.isEmpty: Behaviour.bankTransfers
    case .setNetwork(let network) where network.isBank: Behaviour.bankTransfers
    case .setNetwork(let network) where network.hasExactStep: Behaviour.ethereum
    case .setNetwork(let network) where network.hasCustodyTerms: Behaviour.chainCustody
    case .clearReversal: Behaviour.custodyChecks
    case .payOut(let pay) where !pay.clientID.isEmpty: Behaviour.withdrawalRecords
    case .setNetwork, .setAllowances, .addAddresses, .takeAddress, .reportDeposit, .reportHolding,
      .addPayee, .removePayee, .payOut, .claim, .release:
      Behaviour.users
    }
  }
}

extension FundsCommand: BinaryCodable {
  private enum Tag: UInt8 {
    case setNetwork = 1
    case setAllowances = 2
    case addAddresses = 3
    case takeAddress = 4
    case reportDeposit = 5
    case reportHolding = 6
    case addPayee = 7
    case removePayee = 8
    case payOut = 9
    case claim = 10
    case release = 11
    case clearReversal = 18
    /// A network with the settings added by `Behaviour.chainCustody`.
    case setCustodyNetwork = 19
    case custody = 20
    case payOutWithClientID = 21
    case setNetworkWithExactStep = 22
    case bookTransfer = 23
    case addPayeeWithHolder = 24
    case setNetworkWithHolder = 25
    case bookTransferWithOutput = 26
    case correct = 27
    case books = 28
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .setNetwork(let network):
      let tags: [Tag] = [
        .setNetwork, .setCustodyNetwork, .setNetworkWithExactStep, .setNetworkWithHolder,
      ]
      w.tagged(tags[Int(network.rowVersion) - 1], network)
    case .custody(let command): w.tagged(Tag.custody, command)
    case .books(let command): w.tagged(Tag.books, command)
    case .setAllowances(let limits):
      w.tagged(Tag.setAllowances)
      w.list(limits)
    case .addAddresses(let body): w.tagged(Tag.addAddresses, body)
    case .takeAddress(let account, let network):
      w.tagged(Tag.takeAddress, account)
      w.text(clamping: network)
    case .reportDeposit(let body): w.tagged(Tag.reportDeposit, body)
    case .reportHolding(let asset, let amount): w.tagged(Tag.reportHolding, asset, amount)
    case .addPayee(let body):
      w.tagged(body.holder.isEmpty ? Tag.addPayee : .addPayeeWithHolder, body)
    case .bookTransfer(let body):
      w.tagged(body.output == 0 ? Tag.bookTransfer : .bookTransferWithOutput, body)
    case .correct(let body): w.tagged(Tag.correct, body)
    case .removePayee(let account, let number): w.tagged(Tag.removePayee, account, number)
    case .payOut(let body): w.tagged(body.clientID.isEmpty ? Tag.payOut : .payOutWithClientID, body)
    case .claim(let id):
      w.tagged(Tag.claim)
      w.text(clamping: id)
    case .release(let id, let note):
      w.tagged(Tag.release)
      w.text(clamping: id)
      w.text(clamping: note)
    case .clearReversal(let id, let note):
      w.tagged(Tag.clearReversal)
      w.text(clamping: id)
      w.text(clamping: note)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("funding command") as Tag {
    case .setNetwork: try .setNetwork(r.read())
    case .setCustodyNetwork: try .setNetwork(.decode(&r, version: 2))
    case .setNetworkWithExactStep: try .setNetwork(.decode(&r, version: 3))
    case .setNetworkWithHolder: try .setNetwork(.decode(&r, version: 4))
    case .custody: try .custody(r.read())
    case .books: try .books(r.read())
    case .setAllowances: try .setAllowances(r.list(countMax: Allowance.countMax))
    case .addAddresses: try .addAddresses(r.read())
    case .takeAddress: try .takeAddress(r.read(), network: r.text(limit: Limit.network))
    case .reportDeposit: try .reportDeposit(r.read())
    case .reportHolding: try .reportHolding(asset: r.read(), amount: r.read())
    case .addPayee: try .addPayee(r.read())
    case .addPayeeWithHolder: try .addPayee(.decode(&r, version: 2))
    case .bookTransfer: try .bookTransfer(r.read())
    case .bookTransferWithOutput: try .bookTransfer(.decode(&r, version: 2))
    case .correct: try .correct(r.read())
    case .removePayee: try .removePayee(r.read(), number: r.read())
    case .payOut: try .payOut(r.read())
    case .payOutWithClientID: try .payOut(.decode(&r, version: 2))
    case .claim: try .claim(id: r.text(limit: Limit.evidence))
    case .release:
      try .release(id: r.text(limit: Limit.evidence), note: r.text(limit: Limit.address))
    case .clearReversal:
      try .clearReversal(id: r.text(limit: Limit.evidence), note: r.text(limit: Limit.address))
    }
  }
}
