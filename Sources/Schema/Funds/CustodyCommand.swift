// CustodyCommand: the funds commands since `Behaviour.chainCustody`, with their tags and privileges.
//
// Tags are replicated: add new ones, but never renumber.
// Not here: execution (FundsState+Custody), the stored records (CustodyRecords).

import Wire

/// A command for payments on a chain, wallets, connectors or the review of a deposit.
public enum CustodyCommand: Hashable, Sendable {
  case reportPayment(ReportPayment)
  /// Charges a network fee to the fee account, once per transaction. Returns `Reply.funds`.
  case bookFee(NetworkFee)
  /// Returns the fee account's deposit address as `Reply.address`. The first call assigns one.
  case takeFeeAddress(network: String)
  case reportWallet(WalletHolding)
  case removeWallet(asset: AssetID, network: String, wallet: String)
  /// Retires the given unused addresses, or all unused ones if the list is empty. Returns `Reply.stock`.
  case retireAddresses(AddAddresses)
  /// Replaces a connector's networks. An empty list removes the binding.
  case bind(ConnectorBinding)
  /// Returns `Reply.deposit`, whose `seenAt` is 0 if nothing changed.
  case reviewDeposit(ReviewDeposit)
  /// Records the verdict of the screening endpoint. `reason` explains a hold.
  case screen(ScreeningItem, passes: Bool, reason: String)
  /// Adds a finding, or updates its text. This and the next two commands require `Behaviour.custodyNotes`.
  case reportFinding(ConnectorFinding)
  case removeFinding(network: String, id: String)
  case dismissFinding(network: String, id: String, note: String)
  /// This and the next command require `Behaviour.recordedRestores`.
  case confirmRestore(ConfirmRestore)
  case holdLease(HoldLease)
}

extension CustodyCommand {
  /// The privilege that the sender needs.
  var privilege: Privilege {
    switch self {
    case .reportPayment: .settleWithdrawal
    case .bookFee: .bookNetworkFee
    case .reportWallet, .reportFinding, .removeFinding, .holdLease: .runConnector
    case .confirmRestore(let confirm): confirm.privilege
    case .takeFeeAddress, .removeWallet: .manageWallets
    case .dismissFinding: .dismissFinding
    case .retireAddresses: .retireAddresses
    case .bind: .configureNetworks
    case .reviewDeposit(let review):
      switch review.action {
      case .hold: .holdDeposit
      case .release, .merge, .discard: .releaseDeposit
      case .return: .returnDeposit
      }
    case .screen: .runNode
    }
  }

  /// The behaviour version that introduced the command.
  package var behaviour: UInt32 {
    switch self {
    case .reportFinding, .removeFinding, .dismissFinding: Behaviour.custodyNotes
    case .confirmRestore, .holdLease: Behaviour.recordedRestores
    case .reportWallet(let holding) where !holding.address.isEmpty: Behaviour.walletAddresses
    default: Behaviour.chainCustody
    }
  }
}

extension CustodyCommand: BinaryCodable {
  private enum Tag: UInt8 {
    case reportPayment = 1
    case bookFee = 2
    case takeFeeAddress = 3
    case reportWallet = 4
    case removeWallet = 5
    case retireAddresses = 6
    case bind = 7
    case reviewDeposit = 8
    case screen = 9
    case reportFinding = 10
    case removeFinding = 11
    case dismissFinding = 12
    case confirmRestore = 13
    case holdLease = 14
    case reportWalletWithAddress = 15
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .reportPayment(let body): w.tagged(Tag.reportPayment, body)
    case .bookFee(let body): w.tagged(Tag.bookFee, body)
    case .takeFeeAddress(let network):
      w.tagged(Tag.takeFeeAddress)
      w.text(clamping: network)
    case .reportWallet(let body):
      w.tagged(body.address.isEmpty ? Tag.reportWallet : .reportWalletWithAddress, body)
    case .removeWallet(let asset, let network, let wallet):
      w.tagged(Tag.removeWallet, asset)
      w.text(clamping: network)
      w.text(clamping: wallet)
    case .retireAddresses(let body): w.tagged(Tag.retireAddresses, body)
    case .bind(let body): w.tagged(Tag.bind, body)
    case .reviewDeposit(let body): w.tagged(Tag.reviewDeposit, body)
    case .screen(let item, let passes, let reason):
      w.tagged(Tag.screen, item, passes)
      w.text(clamping: reason)
    case .reportFinding(let body): w.tagged(Tag.reportFinding, body)
    case .removeFinding(let network, let id):
      w.tagged(Tag.removeFinding)
      for text in [network, id] { w.text(clamping: text) }
    case .dismissFinding(let network, let id, let note):
      w.tagged(Tag.dismissFinding)
      for text in [network, id, note] { w.text(clamping: text) }
    case .confirmRestore(let body): w.tagged(Tag.confirmRestore, body)
    case .holdLease(let body): w.tagged(Tag.holdLease, body)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("custody command") as Tag {
    case .reportPayment: try .reportPayment(r.read())
    case .bookFee: try .bookFee(r.read())
    case .takeFeeAddress: try .takeFeeAddress(network: r.network())
    case .reportWallet: try .reportWallet(r.read())
    case .reportWalletWithAddress: try .reportWallet(.decode(&r, version: 2))
    case .removeWallet:
      try .removeWallet(
        asset: r.read(), network: r.network(), wallet: r.text(limit: WalletHolding.nameMax))
    case .retireAddresses: try .retireAddresses(r.read())
    case .bind: try .bind(r.read())
    case .reviewDeposit: try .reviewDeposit(r.read())
    case .screen: try .screen(r.read(), passes: r.read(), reason: r.address())
    case .reportFinding: try .reportFinding(r.read())
    case .removeFinding: try .removeFinding(network: r.network(), id: r.address())
    case .dismissFinding:
      try .dismissFinding(network: r.network(), id: r.address(), note: r.address())
    case .confirmRestore: try .confirmRestore(r.read())
    case .holdLease: try .holdLease(r.read())
    }
  }
}

/// Reports the transaction that pays a withdrawal. Repeating a report has no effect.
public struct ReportPayment: Hashable, Sendable {
  /// The withdrawal's id.
  public var id: String
  /// Whether the transaction is confirmed. Otherwise it is about to be broadcast, or has been.
  public var isConfirmed: Bool
  public var transaction: String
  /// The index of the output that pays the withdrawal, if the connector knows it.
  public var output: UInt32?
  /// The earlier transaction that this one replaces in a fee bump, or empty.
  public var replaces: String

  public init(
    id: String, isConfirmed: Bool, transaction: String, output: UInt32? = nil, replaces: String = ""
  ) {
    self.id = id
    self.isConfirmed = isConfirmed
    self.transaction = transaction
    self.output = output
    self.replaces = replaces
  }
}

extension ReportPayment: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: c.text(v?.id, limit: Limit.evidence), isConfirmed: c.field(v?.isConfirmed),
      transaction: c.text(v?.transaction, limit: Limit.address),
      output: c.optional(v.map { $0.output }), replaces: c.text(v?.replaces, limit: Limit.address))
  }
}

/// An operator's decision about a deposit that has not been credited.
public struct ReviewDeposit: Hashable, Sendable {
  /// The action to apply to the deposit.
  public enum Action: UInt8, Sendable, CaseIterable {
    case hold = 1
    /// Credits a held deposit, as soon as it has enough confirmations.
    case release = 2
    /// Marks a held deposit as credited without moving funds, because it was booked by hand.
    case merge = 3
    /// Forgets a held deposit that the chain dropped or never had.
    case discard = 4
    /// Pays a held deposit to `address`.
    case `return` = 5
  }

  /// The deposit's id.
  public var id: String
  public var action: Action
  /// The reason, for the audit log: 0 to 128 printable ASCII characters.
  public var note: String
  /// The destination of a return. Empty for other actions.
  public var address: String
  public var tag: String

  public init(id: String, action: Action, note: String = "", address: String = "", tag: String = "")
  {
    self.id = id
    self.action = action
    self.note = note
    self.address = address
    self.tag = tag
  }
}

extension ReviewDeposit: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      id: c.text(v?.id, limit: Limit.evidence), action: c.tag(v?.action, "review action"),
      note: c.text(v?.note, limit: Limit.address),
      address: c.text(v?.address, limit: Limit.address), tag: c.text(v?.tag, limit: Limit.address))
  }
}

extension FieldCoder {
  /// Writes or reads an optional value as a list of at most one element. The outer `nil` means decoding.
  mutating func optional<Value: BinaryCodable>(_ value: Value??) throws(WireError) -> Value? {
    let written: [Value]? = value.map { inner in inner.map { [$0] } ?? [] }
    return try list(written, countMax: 1).first
  }
}
