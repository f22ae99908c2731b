// BackupLease: decides which of several concurrent runs saves an exchange's next snapshot.
//
//   DESTINATION/EXCHANGE/turn-TIME-N   the Nth lease after the snapshot of TIME. It expires an hour after the time that
//                                      it contains, in seconds since 1970
//
// Invariant: a lease file is written once, so only one run holds it. A renewal writes the next one.
// Not here: the work done under the lease (SnapshotTurns).

/// The exclusive right to save the next snapshot.
final class BackupLease {
  /// The lifetime of a lease, in seconds. One request to an object store can take ten minutes.
  static let seconds = 900
  /// A lease file expires this long after the time that it contains, which is therefore backdated.
  private static let storedSeconds = 3600
  private static let renewalSeconds = BackupDrill.seconds ?? 60

  private let destination: any BackupDestination
  private let prefix: String
  private var held: (name: String, since: Int)?
  /// The files that this run has written, or may have. One stays if its removal fails.
  private var written: Set<String> = []

  /// - Parameter newest: the newest snapshot, or `nil` if there is none.
  init(destination: any BackupDestination, exchange: String, after newest: BackupSnapshot?) {
    self.destination = destination
    prefix = "\(exchange)/turn-\(newest?.time ?? "0")-"
  }

  /// Acquires the lease, or extends it. Returns `false` if another run holds it.
  ///
  /// - Parameter now: seconds since 1970.
  func acquire(now: Int) throws(CtlFailure) -> Bool {
    var (count, earlier) = (1, [String]())
    for file in try destination.list(prefix) {
      guard let number = Int(file.name.dropFirst(prefix.count)), number < .max else { continue }
      let text = String(decoding: try destination.read(file.name) ?? [], as: UTF8.self)
      // A lease without a readable time has just been released or renewed.
      if !written.contains(file.name), let since = Int(text), since > now - Self.storedSeconds {
        return false
      }
      count = max(count, number + 1)
      earlier.append(file.name)
    }
    let (name, since) = (prefix + String(count), now + Self.seconds - Self.storedSeconds)
    written.insert(name)
    guard try destination.write(name, Array(String(since).utf8)) else {
      written.remove(name)
      return false
    }
    held = (name, now)
    for name in earlier { remove(name) }
    return true
  }

  /// Extends the lease if that is due. Returns `false` if another run has taken it over.
  func renew(now: Int) -> Bool {
    guard let held, now - held.since >= Self.renewalSeconds else { return true }
    // After an error the lease still holds for a while, and the next call tries again.
    return (try? acquire(now: now)) ?? true
  }

  /// Releases the lease. Must also be called after a failure.
  func release() {
    if let held { remove(held.name) }
  }

  private func remove(_ name: String) {
    cleanUp("remove \(name)") { try destination.remove(name) }
  }
}
