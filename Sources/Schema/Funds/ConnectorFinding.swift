// ConnectorFinding: a problem that a connector shows to operators, and the rows of `Behaviour.custodyNotes`.
//
// Not here: the rules (Engine's FundsState+Findings).

import Wire

/// A problem on a network that needs an operator.
public struct ConnectorFinding: Hashable, Sendable {
  public var network: String
  /// The connector's name for it: 1 to 128 printable ASCII characters without spaces.
  public var id: String
  /// The problem and its remedy, in printable ASCII.
  public var text: String
  /// Whether an operator may dismiss it. Otherwise it lasts until its cause is gone.
  public var isDismissible: Bool
  /// Whether an operator has dismissed it. The connector then removes it. It is false in a command.
  public var isDismissed = false
  /// When it was first reported, in microseconds since 1970. It is 0 in a command.
  public var foundAt: Int64 = 0

  public static let textMax = 700
  /// The maximum number of findings per network.
  public static let countMax = 1_000

  public init(network: String, id: String, text: String, isDismissible: Bool) {
    self.network = network
    self.id = id
    self.text = text
    self.isDismissible = isDismissible
  }

  /// Returns whether `text` is valid. Unlike an id, it may contain spaces.
  package static func isValid(text: String) -> Bool {
    (1...textMax).contains(text.utf8.count) && text.utf8.allSatisfy { (0x20...0x7E).contains($0) }
  }
}

extension ConnectorFinding: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var finding = try Self(
      network: c.text(v?.network, limit: Limit.network), id: c.text(v?.id, limit: Limit.address),
      text: c.text(v?.text, limit: textMax), isDismissible: c.field(v?.isDismissible))
    finding.isDismissed = try c.field(v?.isDismissed)
    finding.foundAt = try c.field(v?.foundAt)
    return finding
  }
}

extension EngineRows {
  package static let findingPrefix = RowKeys.of(RowKind.custodyNote) + [1]
  package static let discardedPrefix = RowKeys.of(RowKind.custodyNote) + [2]

  package static func findingKey(_ network: String, _ id: String) -> [UInt8] {
    findingPrefix + "\(network) \(id)".utf8
  }

  package static func row(_ finding: ConnectorFinding) -> [UInt8] { value(of: finding) }

  package static func decodeFinding(key: [UInt8], value: [UInt8]) throws(WireError)
    -> ConnectorFinding
  {
    try read(value)
  }

  /// Returns the key of the row which records that an operator discarded this output. Its value is the time.
  package static func discardedKey(_ deposit: Deposit) -> [UInt8] {
    discardedPrefix
      + "\(deposit.network) \(TransactionID.normalised(deposit.transaction)) \(deposit.output)".utf8
  }

  package static func decodeDiscarded(value: [UInt8]) throws(WireError) -> Int64 { try read(value) }
}
