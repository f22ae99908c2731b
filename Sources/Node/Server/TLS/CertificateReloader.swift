// Holds the current TLS certificate and hot reloads it when its files change, for certificate rotation without a
// restart.
//
// Invariants: new connections use the latest valid certificate and open ones keep theirs. A chain
// that clients reject never replaces one that works, even at a restart. It never prevents a start,
// because the cluster needs the vote.
// Not here: which certificate to serve (CertificateChoice), the copy for a restart (SavedCertificate).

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
  private let current: Mutex<CertificateChoice>
  private let saved: SavedCertificate
  /// The files at the start.
  private let first: FileState

  /// Loads the certificate and key, as a renewal of the saved ones. Blocking.
  ///
  /// - Throws: if they are unusable and no pair is saved.
  init(_ files: TLSFiles, saved: SavedCertificate, log: Logger) throws(SettingError) {
    (self.files, self.saved, self.log) = (files, saved, log)
    // Read the file status before loading, so that a concurrent change triggers a reload.
    first = FileState(files)
    let choice = try CertificateChoice(files, saved: saved)
    current = Mutex(choice)
    report(choice)
  }

  private var choice: CertificateChoice { current.withLock { $0 } }
  /// The TLS context for new connections.
  var context: NIOSSLContext { choice.certificate.context }
  /// When the first certificate that clients need expires, in seconds since 1970.
  var end: Int64 { choice.certificate.chain.end }
  /// Why clients cannot use the chain or key in the files, or may reject it.
  var objection: String? { choice.objection }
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
    var (loaded, last) = (first, first)
    while true {
      queue.take(into: &events, until: SystemClock.monotonic() + Self.interval)
      if events.contains(.stop) { return }
      let isRequested = !events.isEmpty
      events.removeAll()
      let seen = FileState(files)
      // The two files are rarely replaced atomically, so wait until both are stable for one
      // interval.
      if isRequested || seen == last && (seen != loaded || Self.now >= choice.futureBegin ?? .max) {
        loaded = seen
        load()
      }
      last = seen
    }
  }

  /// Requests a reload even if the files have not changed.
  func reload() { _ = queue.offer(.reload) }

  /// Ends `run`.
  func stop() { queue.post(.stop) }

  /// Saves the pair in use, if it works. A start saves even an old pair, to encrypt it with a new cluster secret.
  func save() {
    let certificate = choice.certificate
    guard certificate.workingChain != nil else { return }
    do { try saved.write(certificate.pair) } catch {
      log.warning("\(error); after a restart, the node cannot return to this TLS certificate")
    }
  }

  private func load() {
    let next = CertificateChoice(files, after: choice.certificate)
    current.withLock { $0 = next }
    report(next)
    guard next.refusal == nil else { return }
    save()
    log.notice(
      "new connections use the reloaded TLS certificate, which expires on \(X509Certificate.day(end))"
    )
  }

  private func report(_ choice: CertificateChoice) {
    guard let objection = choice.objection else { return }
    if choice.refusal != nil {
      log.error("\(objection)")
    } else if choice.certificate.chain.problem != nil {
      log.error("\(objection); until then, clients will reject it")
    } else {
      log.warning("\(objection)")
    }
  }
}
