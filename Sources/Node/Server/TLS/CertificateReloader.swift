// Holds the current TLS certificate and hot reloads it when its files change, for certificate rotation without a
// restart.
//
// Invariants: new connections use the latest valid certificate and open ones keep theirs. A chain
// that clients reject never replaces one that works, even at a restart. It never prevents a start,
// because the cluster needs the vote.
// Not here: loading and validation (ServerCertificate), the copy for a restart (SavedCertificate).

import Glibc
import Logging
import NIOSSL
import Synchronization

/// The certificate for new connections. Thread-safe.
final class CertificateReloader: Sendable {
  /// The polling interval in microseconds.
  private static let interval: Int64 = 1_000_000

  /// The `stat` results of both files, used to detect changes.
  struct FileState: Equatable {
    private var numbers: [Int] = []

    init(_ files: TLSFiles) {
      for path in [files.certificate, files.key] {
        var status = stat()
        numbers += stat(path, &status) == 0 ? Self.numbers(of: status) : [-1]
      }
    }

    /// Network and overlay file systems use all 64 bits of an inode number.
    static func numbers(of status: stat) -> [Int] {
      [
        Int(truncatingIfNeeded: status.st_ino), Int(status.st_size), Int(status.st_mtim.tv_sec),
        Int(status.st_mtim.tv_nsec), Int(status.st_mode), Int(status.st_uid),
      ]
    }
  }

  private enum Event {
    case reload, stop
  }

  private let files: TLSFiles
  private let log: Logger
  private let queue = Inbox<Event>(capacity: 1)
  private let current: Mutex<ServerCertificate>
  private let lastObjection = Mutex<String?>(nil)
  private let saved: SavedCertificate
  /// The files at the start, and the time at which their chain becomes valid if that was still ahead.
  private let first: (state: FileState, futureBegin: Int64?)

  /// Loads the certificate and key, as a renewal of the saved ones. Blocking. The data directory must be open.
  ///
  /// - Throws: if they are unusable.
  init(_ files: TLSFiles, saved: SavedCertificate, log: Logger) throws(SettingError) {
    (self.files, self.saved, self.log) = (files, saved, log)
    // Read the file status before loading, so that a concurrent change triggers a reload.
    let state = FileState(files)
    let old = saved.read().flatMap { try? ServerCertificate($0, from: files) }
    let new = try ServerCertificate(files, after: old?.workingChain)
    first = (state, new.chain.futureBegin)
    current = Mutex(old ?? new)
    adopt(new)
  }

  /// The TLS context for new connections.
  var context: NIOSSLContext { current.withLock { $0.context } }
  /// When the first certificate that clients need expires, in seconds since 1970.
  var end: Int64 { current.withLock { $0.chain.end } }
  /// Why clients cannot use the chain or key in the files, or may reject it.
  var objection: String? { lastObjection.withLock { $0 } }
  /// Whether the chain is still valid, but needs a renewal.
  var expiresSoon: Bool { (0...Self.renewalTime).contains(end - Self.now) }

  /// The warnings for `exctl health`.
  var warnings: [String] {
    let expiry =
      "the TLS certificate chain expires on \(X509Certificate.day(end)): renew \(files.certificate)"
    return [objection, expiresSoon ? expiry : nil].compactMap { $0 }
  }

  /// The last seconds of a chain's life, in which the alert `CastleCertificate` fires too.
  private static let renewalTime: Int64 = 14 * 86_400

  private static var now: Int64 { SystemClock.wall() / 1_000_000 }

  /// Watches the files and reloads them when they change, until `stop` is called.
  func run() {
    var events: [Event] = []
    var (loaded, last, retryAt) = (first.state, first.state, first.futureBegin)
    while true {
      queue.take(into: &events, until: SystemClock.monotonic() + Self.interval)
      if events.contains(.stop) { return }
      let isRequested = !events.isEmpty
      events.removeAll()
      let seen = FileState(files)
      // The two files are rarely replaced atomically, so wait until both are stable for one
      // interval.
      if isRequested || seen == last && (seen != loaded || Self.now >= retryAt ?? .max) {
        loaded = seen
        retryAt = load()
      }
      last = seen
    }
  }

  /// Requests a reload even if the files have not changed.
  func reload() { _ = queue.offer(.reload) }

  /// Ends `run`.
  func stop() { queue.post(.stop) }

  /// Loads the files. Returns the time at which their chain becomes valid, if that is still ahead.
  private func load() -> Int64? {
    let new: ServerCertificate
    do { new = try ServerCertificate(files, after: current.withLock { $0.workingChain }) } catch {
      refuse("\(error)")
      return nil
    }
    if adopt(new) {
      let end = X509Certificate.day(new.chain.end)
      log.notice("new connections use the reloaded TLS certificate, which expires on \(end)")
    }
    return new.chain.futureBegin
  }

  /// Serves and saves a certificate, unless it is worse than one that still works. Returns whether it did.
  @discardableResult private func adopt(_ new: ServerCertificate) -> Bool {
    if let objection = new.objection, let old = current.withLock({ $0.workingChain }),
      Self.now < old.end, new.chain.problem != nil || new.chain.doubt != old.doubt
    {
      refuse(objection)
      return false
    }
    current.withLock { $0 = new }
    report(new)
    do { try saved.write(new.pair) } catch {
      log.warning("\(error); after a restart, the node cannot return to this TLS certificate")
    }
    return true
  }

  private func refuse(_ reason: String) {
    let text = "\(reason); the previous TLS certificate stays in use"
    lastObjection.withLock { $0 = text }
    log.error("\(text)")
  }

  /// Reports on a certificate that is now in use.
  private func report(_ certificate: ServerCertificate) {
    lastObjection.withLock { $0 = certificate.objection }
    guard let objection = certificate.objection else { return }
    if certificate.chain.problem != nil {
      log.error("\(objection); until then, clients will reject it")
    } else {
      log.warning("\(objection)")
    }
  }
}
