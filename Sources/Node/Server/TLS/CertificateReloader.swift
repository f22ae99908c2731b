// Holds the current TLS certificate and hot reloads it when its files change, for certificate rotation without a
// restart.
//
// Invariants: new connections use the latest valid certificate and open ones keep theirs. An
// unusable certificate or key only produces a log line and a metric.
// Not here: loading and validation (ServerCertificate).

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
  private let failed = Atomic<Bool>(false)
  private let first: FileState

  /// Loads the certificate and key. Blocking.
  ///
  /// - Throws: if they are unusable.
  init(_ files: TLSFiles, log: Logger) throws(SettingError) {
    self.files = files
    self.log = log
    // Read the file status before loading, so that a concurrent change triggers a reload.
    first = FileState(files)
    let certificate = try ServerCertificate(files)
    current = Mutex(certificate)
    if let validityProblem = certificate.validityProblem(at: Self.now) {
      log.warning(
        "the TLS certificate \(files.certificate) \(validityProblem): clients will reject it")
    }
  }

  /// The TLS context for new connections.
  var context: NIOSSLContext { current.withLock { $0.context } }
  /// When the current certificate expires, in seconds since 1970.
  var end: Int64 { current.withLock { $0.end } }
  /// Whether the last reload failed.
  var hasFailed: Bool { failed.load(ordering: .relaxed) }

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
      if isRequested || seen == last && seen != loaded {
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

  private func load() {
    do throws(SettingError) {
      let new = try ServerCertificate(files)
      let now = Self.now
      if let validityProblem = new.validityProblem(at: now),
        current.withLock({ $0.validityProblem(at: now) }) == nil
      {
        throw SettingError("the TLS certificate \(files.certificate) \(validityProblem)")
      }
      current.withLock { $0 = new }
      failed.store(false, ordering: .relaxed)
      let end = LogLine.timestamp(new.end * 1_000_000).prefix(10)
      log.notice("new connections use the reloaded TLS certificate, which expires on \(end)")
    } catch {
      failed.store(true, ordering: .relaxed)
      log.error("\(error); the previous TLS certificate stays in use")
    }
  }
}
