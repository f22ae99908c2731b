// ConnectorLease: the right of one excustody process to serve a network. Other connectors need none.
//
// Not here: storing it (Engine's CustodyTable), rejecting the writes of a process that has lost it (Admin).

import Wire

/// Takes or renews a network's lease. Requires `Behaviour.recordedRestores`.
public struct HoldLease: Hashable, Sendable {
  public var network: String
  /// Names the machine and the journal: 1 to 128 printable ASCII characters without spaces.
  public var holder: String
  /// A random number that the process has drawn.
  public var process: UInt64
  public var seconds: UInt16
  /// Whether this is the process's first request. It holds the journal's lock, so the holder's last process has ended.
  public var isStarting = false
  /// Whether the process compares the books, and may therefore record payments that a restore holds.
  public var isReconciling = false
  /// Whether the journal has just learnt the work of the other holders.
  public var hasCaughtUp = false

  public static let secondsRange: ClosedRange<UInt16> = 2...3_600

  public init(network: String, holder: String, process: UInt64, seconds: UInt16) {
    (self.network, self.holder, self.process, self.seconds) = (network, holder, process, seconds)
  }
}

extension HoldLease: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var hold = try Self(
      network: c.text(v?.network, limit: Limit.network),
      holder: c.text(v?.holder, limit: Limit.address), process: c.field(v?.process),
      seconds: c.field(v?.seconds))
    let flags = try c.flags(v?.isStarting, v?.isReconciling, v?.hasCaughtUp)
    (hold.isStarting, hold.isReconciling, hold.hasCaughtUp) = (flags[0], flags[1], flags[2])
    return hold
  }
}

/// The latest lease of a network.
package struct ConnectorLease: Hashable, Sendable {
  package var request: HoldLease
  package var user: UserID
  /// The end of the lease, in microseconds since 1970.
  package var end: Int64
  /// Whether another journal has served the network since this one last caught up.
  package var isBehind: Bool

  /// Returns the lease that a request obtains, or `nil` while another process has it.
  package static func granting(
    _ request: HoldLease, to user: UserID, after old: ConnectorLease?, at time: Int64
  ) -> ConnectorLease? {
    let end = time + Int64(request.seconds) * 1_000_000
    var lease = Self(request: request, user: user, end: end, isBehind: false)
    guard let old else { return lease }
    let isSame = request.isStarting || request.process == old.request.process
    if isSame, request.holder == old.request.holder {
      lease.isBehind = old.isBehind && !request.hasCaughtUp
      return lease
    }
    lease.isBehind = true
    return old.end <= time ? lease : nil
  }

  /// Returns whether `user` may claim and report the withdrawals that a restore holds.
  package func isReconciling(by user: UserID, at time: Int64) -> Bool {
    request.isReconciling && self.user == user && end > time
  }
}

extension ConnectorLease: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      request: c.field(v?.request), user: c.field(v?.user), end: c.field(v?.end),
      isBehind: c.field(v?.isBehind))
  }
}

extension EngineRows {
  package static let leasePrefix = RowKeys.of(RowKind.custodyNote) + [3]

  package static func leaseKey(_ network: String) -> [UInt8] { leasePrefix + network.utf8 }

  package static func row(_ lease: ConnectorLease) -> [UInt8] { value(of: lease) }

  package static func decodeLease(key: [UInt8], value: [UInt8]) throws(WireError) -> ConnectorLease
  {
    let lease: ConnectorLease = try read(value)
    guard key == leaseKey(lease.request.network) else { throw .invalid("lease row") }
    return lease
  }
}
