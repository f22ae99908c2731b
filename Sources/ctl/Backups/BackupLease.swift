// BackupLease: decides which of several concurrent runs saves an exchange's next snapshot.
//
//   DESTINATION/EXCHANGE/turn-TIME-N   the start time of the Nth lease after the snapshot of TIME
//
// Invariant: a lease file is written once, so only one run holds it. If that run dies, the lease
// expires after an hour.
// Not here: the work done under the lease (BackupScheduler).

/// The exclusive right to save the next snapshot.
final class BackupLease {
  /// The lifetime of a lease, in seconds.
  private static let secondsMax = 3600

  private let destination: any BackupDestination
  private let prefix: String
  private var name: String?

  /// - Parameter newest: the newest snapshot, or `nil` if there is none.
  init(destination: any BackupDestination, exchange: String, after newest: BackupSnapshot?) {
    self.destination = destination
    prefix = "\(exchange)/turn-\(newest?.time ?? "0")-"
  }

  /// Acquires the lease. Returns `false` if another run holds it.
  ///
  /// - Parameter now: seconds since 1970.
  func acquire(now: Int) throws(CtlFailure) -> Bool {
    var count = 1
    for file in try destination.list(prefix) {
      guard let number = Int(file.name.dropFirst(prefix.count)) else { continue }
      let text = String(decoding: try destination.read(file.name) ?? [], as: UTF8.self)
      // A lease without a readable time has just been released.
      if let since = Int(text), now - since < Self.secondsMax { return false }
      count = max(count, number + 1)
    }
    let name = prefix + String(count)
    guard try destination.write(name, Array(String(now).utf8)) else { return false }
    self.name = name
    return true
  }

  /// Releases the lease. Must also be called after a failure.
  func release() {
    if let name { cleanUp("remove \(name)") { try destination.remove(name) } }
  }
}
