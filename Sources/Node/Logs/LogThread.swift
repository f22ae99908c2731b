// Writes the access log and logs slow orders.
//
// Invariant: only this thread blocks if the access log's pipe or disk is slow.
// Not here: collecting the records (RequestLog).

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
        case .slow(let order): logSlowOrder(order)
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
    var fields: [(String, String)] = [
      ("address", record.address.ip?.description ?? "-"), ("method", Self.redacted(record.method)),
      ("path", Self.redacted(record.path)), ("status", "\(record.status)"),
      ("ms", Self.milliseconds(record.end - record.start)),
    ]
    if let account { fields.append(("account", account.name)) }
    if let request = record.request { fields.append(("request", request.short)) }
    lines += LogLine.access(time: record.time, fields)
    count += 1
  }

  /// Redacts path segments that may be credentials, such as listen keys: long ones that are not
  /// stream or file names.
  private static func redacted(_ path: String) -> String {
    let words = path.prefix(200).split(separator: "/", omittingEmptySubsequences: false)
    return words.map { word in
      word.utf8.count > 30 && !word.contains("@") && !word.contains(".") ? "..." : String(word)
    }.joined(separator: "/")
  }

  private func logSlowOrder(_ order: SlowOrder) {
    let stages = order.stages
    let ends = [
      ("received", stages.received), ("forwarded", stages.logged), ("synced", stages.synced),
      ("committed", stages.committed), ("applied", stages.applied), ("answered", order.end),
    ]
    var before = order.start
    let parts = ends.map { name, end in
      defer { before = end }
      return "\(name) \(Self.milliseconds(end - before))"
    }
    var metadata: Logger.Metadata = [
      "request": "\(stages.request.short)", "index": "\(stages.index)",
    ]
    if let id = order.order { metadata["order"] = "\(id.value)" }
    shared.log.warning(
      "slow order: \(Self.milliseconds(order.end - order.start)) ms (\(parts.joined(separator: ", ")))",
      metadata: metadata)
  }

  private static func milliseconds(_ time: Int64) -> String { "\(Double(max(0, time)) / 1000)" }
}

extension RequestID {
  /// A prefix long enough to distinguish requests.
  fileprivate var short: String { Hex.encode(words.0) }
}
