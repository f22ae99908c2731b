// Proposal: a command that awaits approval by other operators (`UserPolicy.approvalsRequired`).
//
// Invariant: a proposal stores the command itself, so the command cannot change before the final
// approval.
// Not here: which commands need approval, and their execution (Engine/Users).

import Wire

/// A command that awaits approval.
public struct Proposal: Hashable, Sendable {
  /// The number of the audit record that created the proposal.
  public var number: UInt64
  /// The proposer and their session.
  public var user: UserID
  public var key: KeyID
  public var command: Command
  /// The operators who have approved, excluding the proposer.
  public var agreed: [UserID]
  /// The expiry time, in microseconds since 1970.
  public var end: Int64
  /// A hash of the state that the command replaces, taken when it was proposed, or `.none`.
  public var base: ShortHash

  /// The lifetime of a proposal: 72 hours.
  public static let life: Int64 = 72 * 3_600_000_000
  /// The maximum encoded size of a proposed command, in bytes. A `BooksCommand` is bounded by its own layout.
  public static let commandMax = 1024
  /// The maximum number of pending proposals.
  public static let countMax = 1_000

  public init(
    number: UInt64, user: UserID, key: KeyID, command: Command, agreed: [UserID], end: Int64,
    base: ShortHash
  ) {
    self.number = number
    self.user = user
    self.key = key
    self.command = command
    self.agreed = agreed
    self.end = end
    self.base = base
  }
}

extension Proposal: RowRecord {
  var rowID: UInt64 { number }

  static func rowLayout(_ v: Self?, id: UInt64, _ c: inout FieldCoder) throws(WireError) -> Self {
    let (user, key) = try (c.field(v?.user), c.field(v?.key))
    let (end, base) = try (c.field(v?.end), c.field(v?.base))
    let agreed = try c.list(v?.agreed, countMax: 255)
    return Self(
      number: id, user: user, key: key, command: try c.field(v?.command), agreed: agreed,
      end: end, base: base)
  }
}

/// Approves or rejects a proposal. The final approval runs the command and returns its reply.
public struct Decide: Hashable, Sendable {
  public var proposal: UInt64
  public var agrees: Bool

  public init(proposal: UInt64, agrees: Bool) {
    self.proposal = proposal
    self.agrees = agrees
  }
}

extension Decide: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(proposal: c.field(v?.proposal), agrees: c.field(v?.agrees))
  }
}

extension EngineRows {
  /// The key prefix of all pending proposals, oldest first.
  public static let proposalPrefix = RowKeys.of(RowKind.proposal)

  package static func proposalKey(_ number: UInt64) -> [UInt8] {
    RowKeys.of(RowKind.proposal, number)
  }

  package static func row(_ proposal: Proposal) -> [UInt8] { proposal.rowValue }

  public static func decodeProposal(key: [UInt8], value: [UInt8]) throws(WireError) -> Proposal {
    try .decode(rowValue: value, id: RowKeys.id64(key, RowKind.proposal))
  }
}
