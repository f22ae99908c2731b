// RestoreSteps: the work that remains after a restore, and the command that confirms a part of it.
//
// Not here: the holds (Engine's FundsState+Restore), the remedies (Admin's RestoreList).

import Wire

/// The open steps of the last restore. Requires `Behaviour.recordedRestores`.
public struct RestoreSteps: Hashable, Sendable {
  /// The time after which entries were lost. An earlier restore with open steps keeps its own.
  package var since: Int64 = 0
  /// Whether customers are kept out.
  package var isClosed = false
  /// Whether no operator has confirmed yet that the lost locks and revocations were repeated.
  package var needsAccessReview = false
  /// The networks whose withdrawals are neither paid nor refunded, sorted. It can include `manual`.
  package var heldWithdrawals: [String] = []
  /// The networks whose deposits are not credited.
  package var heldDeposits: [String] = []
  /// The networks whose deposits were held, and are now credited a batch at a time.
  package var releasedDeposits: [String] = []

  package static let none = RestoreSteps()
  /// Stands for the withdrawals that have no network, or an undefined one.
  package static let manual = ""

  /// Whether an operator or a connector still has to act.
  package var isOpen: Bool { isClosed || needsAccessReview || !heldWithdrawals.isEmpty }

  /// Returns whether the withdrawals that name a network are held.
  package func holdsWithdrawals(on network: String, among defined: [Network]) -> Bool {
    !heldWithdrawals.isEmpty
      && heldWithdrawals.contains(defined.contains { $0.name == network } ? network : Self.manual)
  }

  /// Holds the deposits and withdrawals of these networks too.
  package mutating func hold(_ networks: [String]) {
    heldWithdrawals = Set(heldWithdrawals + networks).sorted()
    heldDeposits = Set(heldDeposits + networks).sorted().filter { $0 != Self.manual }
    releasedDeposits.removeAll(where: networks.contains)
  }
}

extension RestoreSteps: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    func names(_ values: [String]?) throws(WireError) -> [String] {
      let count = Int(try c.field(values.map { UInt16($0.count) }))
      try c.check(count <= Network.countMax + 1, "restore steps")
      var names: [String] = []
      for i in 0..<count { names.append(try c.text(values?[i], limit: Limit.network)) }
      return names
    }
    var steps = Self()
    steps.since = try c.field(v?.since)
    let flags = try c.flags(v?.isClosed, v?.needsAccessReview)
    (steps.isClosed, steps.needsAccessReview) = (flags[0], flags[1])
    steps.heldWithdrawals = try names(v?.heldWithdrawals)
    steps.heldDeposits = try names(v?.heldDeposits)
    steps.releasedDeposits = try names(v?.releasedDeposits)
    return steps
  }
}

/// Closes one step of a restore. Repeating it has no effect.
public struct ConfirmRestore: Hashable, Sendable {
  /// The step. Raw values are replicated.
  public enum Step: UInt8, Sendable, CaseIterable {
    /// The books of a network agree, so its deposits and withdrawals continue.
    case network = 1
    /// Only the network's deposits continue, because repeating a lost withdrawal can need their funds.
    case deposits = 2
    /// The withdrawals without a network are compared.
    case manual = 3
    /// The lost locks and revocations are repeated.
    case access = 4
    /// Customers may return.
    case open = 5

    /// Whether the step concerns one network.
    package var hasNetwork: Bool { self == .network || self == .deposits }
  }

  /// The epoch of the restore, so that a pending proposal cannot confirm a later one.
  public var epoch: UInt32
  public var step: Step
  /// The network of `network` and `deposits`, and otherwise empty.
  public var network: String
  /// The reason, for the audit log.
  public var note: String

  public init(epoch: UInt32, step: Step, network: String = "", note: String = "") {
    (self.epoch, self.step, self.network, self.note) = (epoch, step, network, note)
  }

  var privilege: Privilege { step == .access || step == .open ? .haltMarkets : .confirmRestore }
}

extension ConfirmRestore: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      epoch: c.field(v?.epoch), step: c.tag(v?.step, "restore step"),
      network: c.text(v?.network, limit: Limit.network), note: c.text(v?.note, limit: Limit.address)
    )
  }
}

extension EngineRows {
  package static let restoreStepsKey = restoreKey + [2]

  package static func row(_ steps: RestoreSteps) -> [UInt8] { value(of: steps) }

  package static func decodeRestoreSteps(value: [UInt8]) throws(WireError) -> RestoreSteps {
    try read(value)
  }
}
