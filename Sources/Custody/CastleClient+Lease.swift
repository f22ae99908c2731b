// CastleClient+Lease: holds the network's lease, so that only one excustody at a time serves it.
//
// Invariant: once this process has had the lease, Castle executes its writes only while it still has it.
// Not here: taking over another connector's work (RunCommand).

import Glibc
import Remote
import Support
import Wire

/// This process's side of the lease.
struct Lease {
  let process = Int64.random(in: 1..<1 << 53)
  /// Whether Castle has answered no request of this process yet.
  var isStarting = true
  var isReconciling = false
  /// Whether the reconciliation runs without an operator.
  var isTakeover = false
  /// The latest renewal. `isBehind` means that another journal has served the network.
  var grant: (exchange: String?, time: Double, isBehind: Bool)?
}

extension CastleClient {
  /// Identifies this machine and journal, so that a restarted connector can renew its own lease at once.
  private var holder: String {
    var (name, path) = (
      [CChar](repeating: 0, count: 65), [CChar](repeating: 0, count: Int(PATH_MAX))
    )
    gethostname(&name, 64)
    let host = name.prefix { $0 != 0 }.map {
      $0 > 0x20 && $0 < 0x7F ? UInt8($0) : UInt8(ascii: "?")
    }
    let journal =
      realpath(settings.journal, &path) == nil
      ? Array(settings.journal.utf8) : path.prefix { $0 != 0 }.map { UInt8(truncatingIfNeeded: $0) }
    return String(decoding: host, as: UTF8.self) + "/" + Hex.encode(SHA256.of(journal).prefix(4))
  }

  private var hasLease: Bool { lease.grant.map { $0.exchange == exchange } ?? false }

  var leaseQuery: String { "?lease=\(settings.network):\(lease.process)" }

  /// Takes or keeps the lease. Throws a pause while another process has it, or if the journal must catch up.
  func holdLease() throws {
    if hasLease { try renewLease() } else { try requestLease() }
    try checkCaughtUp()
  }

  /// Takes the lease for a reconciliation. Waits for the lease of a stopped connector on another machine to end.
  func holdLeaseToReconcile() throws {
    lease.isReconciling = true
    for waited in 0... {
      do {
        return try requestLease()
      } catch let error as CustodyError where error.kind == .paused(.standby) {
        guard waited <= settings.leaseSeconds else {
          throw CustodyError("\(error); stop that connector first", error.kind)
        }
        if waited == 0 { Log.info("\(error); waiting for its lease to end") }
        sleep(1)
      }
    }
  }

  /// Renews the lease once a quarter of it has passed.
  func renewLease() throws {
    guard hasLease, let grant = lease.grant,
      HTTPClientRequest.now() - grant.time >= Double(settings.leaseSeconds) / 4
    else { return }
    try requestLease()
    try checkCaughtUp()
  }

  /// - Parameter hasCaughtUp: whether the journal now has the work of all other connectors.
  func requestLease(hasCaughtUp: Bool = false) throws {
    let time = HTTPClientRequest.now()
    let body = JSONValue.fields([
      "network": .string(settings.network), "holder": .string(holder),
      "process": .int(lease.process),
      "seconds": .int(settings.leaseSeconds), "starting": .bool(lease.isStarting),
      "reconciling": .bool(lease.isReconciling), "caughtUp": .bool(hasCaughtUp),
    ])
    do {
      lease.grant = (exchange, time, try send("custody/lease", body: body).isTrue("behind"))
      lease.isStarting = false
    } catch let error as CustodyError where error.kind == .paused(.standby) {
      lease.isStarting = false
      throw error
    }
  }

  private func checkCaughtUp() throws {
    guard hasLease, lease.grant?.isBehind == true, !lease.isReconciling else { return }
    throw CustodyError(
      "another connector has served the network; taking over its work", .paused(.takeover))
  }
}
