// Writes the access log and logs slow orders.
//
// Invariant: only this thread blocks if the access log's pipe or disk is slow.
// Not here: collecting the records (RequestLog), their fields (RequestLogFormat).

import Glibc
import Logging
import Market
import Schema
import Wire

/// The open access log.
struct AccessFile: Sendable {
  let descriptor: Int32
  let path: String

  /// Opens a file for appending; `-` is standard output.
  init(_ path: String) throws(SettingError) {
    self.path = path
    // Open without blocking, because a pipe with no reader would stall start-up.
    let flags = O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC | O_NONBLOCK
    descriptor = path == "-" ? 1 : open(path, flags, 0o640)
    guard descriptor >= 0 else {
      throw SettingError("cannot write the access log \(path): \(String(cString: strerror(errno)))")
    }
    if descriptor > 2 { _ = fcntl(descriptor, F_SETFL, O_APPEND) }
  }

  func close() {
    if descriptor > 2 { _ = Glibc.close(descriptor) }
  }
}

/// The thread that writes the access log.
final class LogThread: @unchecked Sendable {  // used by its own thread only, after `init`
  /// Microseconds between batches, which limits wake-ups to 50 per second.
  private static let interval: UInt32 = 20_000

  private let shared: NodeShared
  private var file: AccessFile?
  private var lines: [UInt8] = []
  private var count: UInt64 = 0
  private var isFailing = false

  init(shared: NodeShared) { self.shared = shared }

  func run() {
    var events: [RequestEvent] = []
    while true {
      shared.requests.queue.take(into: &events, until: nil)
      var isStopping = false
      for event in events {
        switch event {
        case .access(let record): add(record)
        case .slow(let order): shared.log.warning("\(order.message)", metadata: order.metadata)
        case .file(let next):
          write()
          file?.close()
          file = next
        case .stop: isStopping = true
        }
      }
      events.removeAll(keepingCapacity: true)
      write()
      if isStopping { return }
      usleep(Self.interval)
    }
  }

  private func write() {
    defer {
      lines.removeAll(keepingCapacity: true)
      count = 0
    }
    guard let file, !lines.isEmpty else { return }
    var written = 0
    while written < lines.count {
      let more = lines.withUnsafeBytes { p in
        Glibc.write(file.descriptor, p.baseAddress.map { $0 + written }, p.count - written)
      }
      if more < 0, errno == EINTR { continue }
      guard more > 0 else { return fail(file) }
      written += more
    }
    isFailing = false
  }

  private func fail(_ file: AccessFile) {
    shared.requests.lost.add(count)
    guard !isFailing else { return }
    isFailing = true
    let reason = String(cString: strerror(errno))
    shared.log.error(
      "cannot write the access log \(file.path): \(reason); requests are still served")
  }

  private func add(_ record: AccessRecord) {
    guard file != nil else { return }
    let directory = shared.catalog.withLock { $0.directory }
    let account = record.apiKey.flatMap { directory.key(named: $0) }
      .flatMap { directory.account($0.account) }
    lines += LogLine.access(time: record.time, record.fields(account: account?.name))
    count += 1
  }
}
