// Fixtures: an in-memory cluster and backup destination, and helpers for errors and JSON.

import Disk
import Raft
import Replica
import Storage
import Support
import TestSupport
import Wire

@testable import Remote
@testable import exctl

/// Returns the failure that `body` throws.
func failure<Value>(_ body: () throws -> Value) -> CtlFailure? {
  do { _ = try body() } catch { return error as? CtlFailure }
  return nil
}

/// Returns the message that exctl prints if `body` throws, or an empty string if it does not.
func message<Value>(_ body: () throws -> Value) -> String {
  do { _ = try body() } catch { return Exctl.message(for: error) }
  return ""
}

func json(_ text: String) throws -> JSONValue { try JSONValue.parse(Array(text.utf8)) }

/// Returns the JSON object whose fields `write` writes.
func object(_ write: (inout JSONWriter) -> Void) -> String {
  String(decoding: AdminClient.Call.post("", write).body, as: UTF8.self)
}

extension TemporaryDirectory {
  /// Creates a file and returns its path.
  func write(_ name: String, _ bytes: some Sequence<UInt8>) throws -> String {
    try LinuxDisk().create(file(name)).write(Array(bytes), at: 0)
    return file(name)
  }

  func read(_ name: String) throws -> [UInt8] {
    try smallFile(file(name), what: "file", bytesMax: 1 << 16)
  }

  func names() throws -> [String] { try LinuxDisk().list(path).sorted() }
}

// MARK: Cluster

typealias Outcome = Result<HTTPClientResponse, HTTPClientError>

extension Outcome {
  static var down: Outcome { .failure(HTTPClientError(description: "down", wasSent: false)) }
  static var lost: Outcome { .failure(HTTPClientError(description: "closed", wasSent: true)) }

  static func status(_ status: Int, _ body: String = "{}") -> Outcome {
    .success(HTTPClientResponse(status: status, body: Array(body.utf8)))
  }
}

/// Admin ports whose responses come from a closure. It opens no socket.
final class FakeCluster {
  private let urls: [NodeURL]
  private let respond: (_ node: Int, _ path: String) -> Outcome
  private(set) var requests: [HTTPClientRequest] = []

  /// Nodes are numbered from 1, and paths are relative to `/admin/v1/`.
  init(nodes: Int, respond: @escaping (_ node: Int, _ path: String) -> Outcome) {
    urls = (1...nodes).map { NodeURL(host: "node.invalid", port: $0) }
    self.respond = respond
  }

  /// Each node returns its outcome for every path.
  convenience init(_ outcomes: Outcome...) {
    self.init(nodes: outcomes.count) { node, _ in outcomes[node - 1] }
  }

  var client: AdminClient {
    AdminClient(urls: urls, token: "token", seconds: 1, caFile: nil) { request in
      self.requests.append(request)
      return self.respond(request.url.port, String(request.target.dropFirst("/admin/v1/".count)))
    }
  }

  /// The nodes that were sent a change, in order.
  var posts: [Int] { requests.filter { $0.method == "POST" }.map(\.url.port) }
}

// MARK: Backups

let exchange = "00000000000000aa"
let day = 86_400
/// 2030-01-01T00:00:00Z.
let january = 1_893_456_000

/// Returns log entries whose timestamps are `january` plus their index in seconds.
func logPage(_ range: ClosedRange<UInt64>, term: UInt64 = 1, lineage: UInt64 = 0xaa) -> LogPage {
  let entries: [Entry] = range.map { index in
    let payload = EntryPayload.encode(stamp: microseconds(Int(index)), requests: [])
    return Entry(id: entryID(index, term: term), kind: .command, payload: payload)
  }
  return LogPage(
    genesisHash: [UInt8](repeating: 0, count: 32), exchange: lineage,
    after: entryID(range.lowerBound - 1, term: term), entries: entries)
}

func entryID(_ index: UInt64, term: UInt64 = 1) -> EntryID {
  EntryID(term: Term(term), index: LogIndex(index))
}

func microseconds(_ secondsIntoJanuary: Int) -> Int64 {
  Int64(january + secondsIntoJanuary) * 1_000_000
}

private func padded(_ index: UInt64) -> String {
  String(repeating: "0", count: 20 - String(index).count) + String(index)
}

final class MemoryDestination: BackupDestination {
  let address = "memory"
  var files: [String: [UInt8]] = [:]
  /// Files that cannot be removed, as under an object lock.
  var locked: Set<String> = []

  func requireWritable() throws(CtlFailure) {}

  func list(_ prefix: String) throws(CtlFailure) -> [BackupFile] {
    files.keys.filter { $0.hasPrefix(prefix) }.sorted().map {
      BackupFile(name: $0, bytes: files[$0]?.count ?? 0)
    }
  }

  func read(_ name: String, at offset: Int, count: Int) throws(CtlFailure) -> [UInt8]? {
    files[name].map { Array($0.dropFirst(offset).prefix(count)) }
  }

  func write(_ name: String, _ next: () throws(CtlFailure) -> [UInt8]) throws(CtlFailure) -> Bool {
    guard files[name] == nil else { return false }
    var bytes: [UInt8] = []
    while case let chunk = try next(), !chunk.isEmpty { bytes += chunk }
    files[name] = bytes
    return true
  }

  func remove(_ name: String) throws(CtlFailure) {
    guard !locked.contains(name) else { throw CtlFailure("\(name) is locked") }
    files[name] = nil
  }

  /// Adds a snapshot that was saved at midnight on a day of January 2030, and returns its folder.
  @discardableResult
  func addSnapshot(_ index: UInt64, day: Int, of owner: String = exchange, isComplete: Bool = true)
    -> String
  {
    let folder = "\(owner)/snapshot-\(padded(index))-\(20_300_100 + day)T000000Z-n1"
    files[folder + "/000001.sst"] = [1]
    if isComplete { files[folder + "/manifest"] = [1] }
    return folder
  }

  /// Archives a page and returns the name of its file.
  @discardableResult
  func add(_ page: LogPage) -> String {
    let name = "\(exchange)/log-\(padded(page.after.index.value + 1))"
    files[name] = Gzip.compress(page.encoded, effort: 1)
    return name
  }

  func addLog(_ ranges: ClosedRange<UInt64>...) { for range in ranges { add(logPage(range)) } }

  var archive: LogArchive { LogArchive(destination: self, exchange: exchange) }

  func snapshotIndexes() throws -> [UInt64] { try BackupSnapshot.list(in: self).map(\.index) }

  /// Returns the indexes that a restore from the snapshot at `start` applies.
  func replayed(after start: UInt64, upTo end: UInt64 = .max) throws -> [UInt64] {
    var indexes: [UInt64] = []
    try archive.replay(after: entryID(start), upTo: end) { indexes.append($0.index.value) }
    return indexes
  }
}
