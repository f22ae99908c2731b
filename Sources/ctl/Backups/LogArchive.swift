// LogArchive: continuous log archiving. Stores an exchange's committed log in a backup
// destination, and reads it back for point-in-time recovery.
//
//   DESTINATION/EXCHANGE/log-FIRST        a gzipped LogPage that starts at index FIRST
//   DESTINATION/EXCHANGE/log-FIRST-LAST   merged pages, which replace their single files
//
// Invariants: each file is written once, by the first of several concurrent runs, and the others
// continue after it. Only committed entries leave a node. Every page that is read is validated and
// must continue the previous one.
// Not here: snapshots (BackupSnapshot), applying entries (Replay).

import Glibc
import Raft
import Replica
import Storage
import Support
import Wire

/// The archived log of one exchange.
struct LogArchive {
  /// The result of archiving new entries.
  enum Progress: Equatable {
    /// The archive covers everything up to this index. If `time` is set, that includes every entry that was committed
    /// at that cluster time, in microseconds since 1970.
    case upTo(UInt64, time: Int64? = nil)
    /// Entries after the newest snapshot are neither archived nor available from a node. Only a new snapshot helps.
    case needsSnapshot
  }

  /// A log file and the index range in its name.
  struct File {
    var name: String
    var first: UInt64
    /// The last index in a merged file; `nil` for a file with a single page.
    var last: UInt64?
  }

  /// Files are merged when they reach this count or this total size.
  private static let pendingFilesMax = 256
  private static let mergedBytes = 4 << 20
  /// After this many idle seconds the archive is rescanned, because other runs may have merged its
  /// files.
  private static let rescanSeconds = 60
  /// The error code of a backup that another cluster wrote.
  private static let foreignCode = "foreignBackup"

  let destination: any BackupDestination
  /// The 16-digit exchange id, as shown by `exctl status`.
  let exchange: String
  /// The next entry to archive, once it is known.
  private var next: UInt64?
  /// The archive's last command, which the cluster's log must have too.
  private var lastCommand: Entry?
  /// The first index after the last known gap, or the start of the archive.
  private var continuousFrom: UInt64 = 0
  /// The files written since the last merge, and their combined entries.
  private var pendingFiles: [String] = []
  private var pending: LogPage?
  private var pendingBytes = 0
  private var lastUsedAt = 0
  /// The index of the snapshot that ends the last gap that was reported.
  private var reportedGap: UInt64 = 0

  init(destination: any BackupDestination, exchange: String) {
    self.destination = destination
    self.exchange = exchange
  }

  private var prefix: String { "\(exchange)/log-" }

  private static func digits(_ index: UInt64) -> String {
    let text = String(index)
    return String(repeating: "0", count: 20 - text.count) + text
  }

  // MARK: Writing

  /// Archives the entries that are committed at the time of the call. Later ones wait for the next call, because a
  /// busy exchange always has more.
  ///
  /// - Parameters:
  ///   - snapshot: the index of the newest snapshot.
  ///   - others: the indexes of the snapshots in the destination. A new archive begins, and an interrupted one resumes,
  ///     after the oldest snapshot whose log a node still has, so that it leaves no avoidable gap.
  mutating func follow(
    _ client: AdminClient, snapshot: UInt64, others: [UInt64]
  ) throws(CtlFailure) -> Progress {
    let (client, commitIndex, committedAt) = try connect(client, snapshot: snapshot)
    let starts = others.filter { $0 < snapshot }.sorted() + [snapshot]
    var from = next ?? starts[0] + 1
    var isOvertaken = false
    var progress = ProgressPrinter()
    while from <= commitIndex, !isOvertaken {
      let bytes: [UInt8]
      do throws(CtlFailure) {
        bytes = try client.logPage(from: from)
      } catch {
        guard error.errorCode == "cut" else { throw error }
        // A newer snapshot closes the gap.
        guard let start = starts.first(where: { $0 >= from }) else { return .needsSnapshot }
        if next != nil, start > reportedGap {
          reportedGap = start
          printError(
            """
            exctl: warning: the nodes no longer have the log from index \(from), so no point \
            between that and the snapshot at index \(start) can be restored

            """)
        }
        from = start + 1
        continue
      }
      if bytes.isEmpty { break }
      let page = try decode(bytes, "the node's response")
      let name = prefix + Self.digits(page.after.index.value + 1)
      let isNew = try destination.write(name, Gzip.compress(page.encoded, effort: 6))
      let kept = isNew ? page : try read(name)
      append(kept, name)
      from = kept.last.index.value + 1
      progress.update("archived the log up to index \(from - 1) of \(max(commitIndex, from - 1))")
      // Another run wrote this file first, so let it continue.
      isOvertaken = !isNew
    }
    guard continuousFrom <= snapshot + 1 else { return .needsSnapshot }
    // The nodes must keep the log that the other run has yet to archive.
    let last = isOvertaken ? from - 1 : max(from - 1, snapshot)
    return .upTo(last, time: last >= commitIndex ? committedAt : nil)
  }

  /// Throws if the archive, or the snapshot at the given index, is known to come from another cluster. Any other
  /// failure is left to `follow`, so that it does not prevent a snapshot.
  mutating func requireOwn(_ client: AdminClient, snapshot: UInt64) throws(CtlFailure) {
    do { _ = try connect(client, snapshot: snapshot) } catch {
      if error.errorCode == Self.foreignCode { throw error }
    }
  }

  /// Finds the end of the archive, and checks that the cluster's log continues it. Returns the result of `source`.
  private mutating func connect(
    _ client: AdminClient, snapshot: UInt64
  ) throws(CtlFailure) -> (AdminClient, UInt64, time: Int64?) {
    let now = time(nil)
    if next == nil || now - lastUsedAt > Self.rescanSeconds { try scan() }
    lastUsedAt = now
    let (client, commitIndex, committedAt) = try Self.source(client)
    let end = max((next ?? 1) - 1, snapshot)
    if end > commitIndex { try requireCommitted(end, client) }
    try confirmLastCommand(client)
    return (client, commitIndex, committedAt)
  }

  /// Throws unless some node has committed the index at which the backup ends.
  private func requireCommitted(_ end: UInt64, _ client: AdminClient) throws(CtlFailure) {
    var reached: Int64 = 0
    // The backup may come from a node that is slightly ahead of those that respond.
    for attempt in 0..<5 {
      if attempt > 0 { usleep(100_000) }
      reached = StatusPoll(client).statuses.compactMap { $0["commitIndex"]?.integer }.max() ?? 0
      if reached >= end { return }
    }
    throw CtlFailure(
      """
      \(destination.address): the backup of exchange \(exchange) ends at index \(end), but the \
      cluster is at index \(reached); if another cluster wrote it, give each cluster its own \
      destination
      """, errorCode: Self.foreignCode, isTransient: true)
  }

  /// Throws if the node has another entry in place of the archive's last command. Commands have timestamps, so two
  /// clusters never log the same one.
  private func confirmLastCommand(_ client: AdminClient) throws(CtlFailure) {
    guard let archived = lastCommand else { return }
    var bytes: [UInt8] = []
    do throws(CtlFailure) {
      bytes = try client.logPage(from: archived.index.value)
    } catch {
      guard error.errorCode == "cut" else { throw error }
    }
    if !bytes.isEmpty, let logged = try decode(bytes, "the node's response").entries.first,
      logged != archived
    {
      throw CtlFailure(
        """
        \(destination.address): the archived entry \(archived.index) of exchange \(exchange) differs \
        from the cluster's, so another cluster wrote it; give each cluster its own destination
        """, errorCode: Self.foreignCode)
    }
  }

  /// Returns a client that asks an up-to-date node first, that node's commit index and, if it is ready, its time. A
  /// node that is cut off from the cluster would report no new entries indefinitely.
  private static func source(
    _ client: AdminClient
  ) throws(CtlFailure) -> (AdminClient, UInt64, time: Int64?) {
    var best: (url: NodeURL, index: Int64)?
    var time: Int64?
    for url in client.urls {
      guard let status = try? client.query(.get("status"), at: url).get(),
        let index = status["commitIndex"]?.integer
      else { continue }
      if index > best?.index ?? -1 { best = (url, index) }
      guard status["ready"] == .bool(true) else { continue }
      time = status["clusterTime"]?.integer
      break
    }
    guard let best else {
      try StatusPoll(client).requireResponse()
      throw CtlFailure("no node reported its commit index", isTransient: true)
    }
    let urls = [best.url] + client.urls.filter { $0 != best.url }
    return (client.withURLs(urls), UInt64(best.index), time)
  }

  /// Notices files that were removed from the destination since they were written.
  ///
  /// - Parameter files: the result of `files()`.
  mutating func recheck(_ files: [File]) throws(CtlFailure) {
    guard let next else { return }
    let names = Set(files.map(\.name))
    let lastMerged = files.compactMap(\.last).max() ?? 0
    if pendingFiles.isEmpty ? lastMerged + 1 == next : pendingFiles.allSatisfy(names.contains) {
      continuousFrom = max(continuousFrom, Self.lastGapEnd(files))
    } else {
      try scan()
    }
  }

  /// Returns the first index after the last gap that the files' names show, or the start of the archive.
  static func lastGapEnd(_ files: [File]) -> UInt64 {
    var (start, covered) = (files.first?.first ?? 0, UInt64(0))
    for (file, following) in zip(files, files.dropFirst()) {
      // The name of a single page does not show where it ends.
      covered = max(covered, file.last ?? following.first - 1)
      if following.first > covered + 1 { start = following.first }
    }
    return start
  }

  /// Scans the destination to find where the archive ends.
  private mutating func scan() throws(CtlFailure) {
    (pendingFiles, pending, pendingBytes) = ([], nil, 0)
    lastCommand = nil
    let files = try files()
    continuousFrom = Self.lastGapEnd(files)
    let lastMerged = files.compactMap(\.last).max() ?? 0
    next = lastMerged > 0 ? lastMerged + 1 : nil
    for file in files where file.last == nil && file.first > lastMerged {
      do throws(CtlFailure) { append(try read(file.name), file.name) } catch {
        guard error.errorCode == CtlFailure.corruptCode else { throw error }
        // The file's name is taken, so the archive continues after a gap.
        mergePending()
        (continuousFrom, next) = (file.first + 1, max(next ?? 0, file.first + 1))
      }
    }
    // A corrupt merged file must not stop the archiving either. The scrubber reports both.
    if lastCommand == nil, let merged = files.first(where: { $0.last == lastMerged }) {
      lastCommand = try? read(merged.name).entries.last { $0.kind == .command }
    }
  }

  /// Records a written file, and merges the pending files when there are enough. All runs see the
  /// same files, so they merge the same ones.
  private mutating func append(_ page: LogPage, _ name: String) {
    let first = page.after.index.value + 1
    lastCommand = page.entries.last { $0.kind == .command } ?? lastCommand
    if first > next ?? continuousFrom { continuousFrom = first }
    next = max(next ?? 0, page.last.index.value + 1)
    if let pending, pending.last != page.after { mergePending(beforeGap: true) }
    pending?.entries += page.entries
    pending = pending ?? page
    pendingFiles.append(name)
    pendingBytes += page.entries.reduce(0) { $0 + $1.payload.count + 32 }
    if pendingFiles.count >= Self.pendingFilesMax || pendingBytes >= Self.mergedBytes {
      mergePending()
    }
  }

  /// - Parameter beforeGap: also renames a single page, because only a merged file's name shows where it ends.
  private mutating func mergePending(beforeGap: Bool = false) {
    defer { (pendingFiles, pending, pendingBytes) = ([], nil, 0) }
    guard let pending, pendingFiles.count > 1 || beforeGap else { return }
    let first = pending.after.index.value + 1
    let name = "\(prefix)\(Self.digits(first))-\(Self.digits(pending.last.index.value))"
    cleanUp("merge log files into \(name)") { [destination, pendingFiles] in
      _ = try destination.write(name, Gzip.compress(pending.encoded, effort: 6))
      for chunk in pendingFiles { try destination.remove(chunk) }
    }
  }

  /// Removes the files whose entries are all covered by the oldest snapshot, which is at `index`.
  func removeFiles(before index: UInt64) throws(CtlFailure) {
    let files = try files()
    for (place, file) in files.enumerated() where file.first <= index {
      var last = file.last
      // The next file's name shows that this page has expired, even if the page is corrupt.
      let following = files.dropFirst(place + 1).first { $0.first > file.first }
      if last == nil, let following, following.first <= index + 1 { last = following.first - 1 }
      if last == nil { last = try read(file.name).last.index.value }
      guard let last, last <= index else { return }
      try destination.remove(file.name)
    }
  }

  // MARK: Reading

  /// Returns all log files, sorted by first index.
  func files() throws(CtlFailure) -> [File] {
    try destination.list(prefix).compactMap { file in
      let numbers = file.name.dropFirst(prefix.count).split(separator: "-").map { UInt64($0) }
      // Names have no checksum, so a stray file must not supply an index that no entry can have.
      guard let first = numbers.first ?? nil, first > 0, numbers.count <= 2,
        numbers.allSatisfy({ $0 ?? 0 <= Int64.max })
      else { return nil }
      return File(name: file.name, first: first, last: numbers.dropFirst().first ?? nil)
    }
  }

  private func read(_ name: String) throws(CtlFailure) -> LogPage {
    try decode(file: bytes(of: name), name)
  }

  /// Throws if a file is corrupt. Returns its size.
  func verify(_ name: String) throws(CtlFailure) -> Int {
    let bytes = try bytes(of: name)
    _ = try decode(file: bytes, name)
    return bytes.count
  }

  private func bytes(of name: String) throws(CtlFailure) -> [UInt8] {
    guard let bytes = try destination.read(name) else {
      throw CtlFailure("\(destination.address): \(name) no longer exists", isTransient: true)
    }
    return bytes
  }

  private func decode(file bytes: [UInt8], _ name: String) throws(CtlFailure) -> LogPage {
    guard let plain = Gzip.expand(bytes, bytesMax: LogPage.bytesMax) else {
      throw CtlFailure(
        "\(destination.address): \(name) is corrupt", errorCode: CtlFailure.corruptCode)
    }
    return try decode(plain, "\(destination.address): \(name)")
  }

  private func decode(_ bytes: [UInt8], _ source: String) throws(CtlFailure) -> LogPage {
    let page: LogPage
    do throws(WireError) {
      page = try LogPage(decoding: bytes)
    } catch {
      throw CtlFailure("\(source) is corrupt (\(error))", errorCode: CtlFailure.corruptCode)
    }
    guard Hex.encode(page.exchange) == exchange else {
      throw CtlFailure(
        "\(source) belongs to exchange \(Hex.encode(page.exchange)), not to \(exchange)",
        errorCode: CtlFailure.corruptCode)
    }
    return page
  }

  /// Passes the entries after `start` to `body` in order, up to `end` or the end of the archive.
  /// Later files are not read.
  ///
  /// - Throws: if an entry is corrupt or missing, naming the last restorable index. Also rethrows
  ///   the errors of `body`.
  func replay(
    after start: EntryID, upTo end: UInt64 = .max, _ body: (Entry) throws -> Void
  ) throws {
    var last = start
    var rest = try files()[...]
    while last.index.value < end, let file = rest.popFirst() {
      if let known = file.last, known <= last.index.value { continue }
      let page: LogPage?
      do throws(CtlFailure) {
        page = try self.page(of: file, after: last)
      } catch {
        // Skip an unreadable file if the next file starts early enough to leave no gap.
        if !error.isTransient, let other = rest.first, other.first <= last.index.value + 1 {
          continue
        }
        // The file may be intact, so a restore up to an earlier index would be the wrong advice.
        if error.isSystemFailure { throw error }
        throw CtlFailure(
          "\(error); the last restorable index is \(last.index) (--to-index \(last.index))",
          isTransient: error.isTransient)
      }
      guard let page else {
        // Another run has merged this file since the listing.
        rest = try files()[...]
        guard rest.contains(where: { $0.name == file.name }) else { continue }
        throw CtlFailure("\(destination.address): \(file.name) cannot be read")
      }
      for entry in page.entries where entry.index > last.index && entry.index.value <= end {
        try body(entry)
        last = entry.id
      }
    }
  }

  /// Throws if the archive has the last command of a snapshot with another timestamp. Clusters with one exchange id
  /// have equal indexes and terms, but never log a command in the same microsecond.
  ///
  /// - Parameters:
  ///   - index: the snapshot's index.
  ///   - stamp: the time of the snapshot's state.
  func requireSameHistory(as snapshot: String, index: UInt64, stamp: Int64) throws(CtlFailure) {
    var end = index
    for file in try files().reversed() where file.first <= end {
      let page: LogPage
      do { page = try read(file.name) } catch {
        if error.isTransient { throw error }
        // A restore from this snapshot may not need the file.
        return
      }
      guard page.last.index.value >= end else { return }
      let command = page.entries.last { $0.index.value <= end && $0.kind == .command }
      guard let command else {
        end = file.first - 1
        continue
      }
      if Self.timestamp(command) == stamp { return }
      throw CtlFailure(
        """
        \(snapshot) comes from another cluster than the archived log, whose entry \(command.index) \
        differs; move the snapshot away, or restore it alone by passing its folder
        """)
    }
  }

  /// Returns the page that continues the log after `last`, or `nil` if its file no longer exists.
  private func page(of file: File, after last: EntryID) throws(CtlFailure) -> LogPage? {
    guard file.first <= last.index.value + 1 else {
      throw CtlFailure(
        "\(destination.address): entries \(last.index.next) to \(file.first - 1) are missing")
    }
    guard let bytes = try destination.read(file.name) else { return nil }
    let page = try decode(file: bytes, file.name)
    let known =
      page.after.index == last.index
      ? page.after : page.entries.first { $0.index == last.index }?.id
    guard known ?? last == last else {
      throw CtlFailure("\(destination.address): \(file.name) does not continue the preceding log")
    }
    return page
  }

  /// Returns the last index at or before `time` (microseconds since 1970), or `nil` if the archive
  /// is empty.
  ///
  /// For a time before the first entry, returns the index of the snapshot that precedes the
  /// archive. The caller must check that snapshot's time, which only its state records.
  func index(at time: Int64) throws(CtlFailure) -> UInt64? {
    let files = try files()
    guard !files.isEmpty else { return nil }
    var (low, high) = (0, files.count)
    while low < high {
      let middle = (low + high) / 2
      if try firstTimestamp(of: files[middle...]) > time { high = middle } else { low = middle + 1 }
    }
    guard low > 0 else { return files[0].first - 1 }
    let page = try read(files[low - 1].name)
    if let later = page.entries.first(where: { (Self.timestamp($0) ?? 0) > time }) {
      return later.index.value - 1
    }
    let last = page.last.index.value
    guard low == files.count || files[low].first <= last + 1 else {
      throw CtlFailure(
        """
        \(destination.address): entries \(last + 1) to \(files[low].first - 1) are missing, and \
        the requested time may fall in that gap
        """
      )
    }
    return last
  }

  /// Returns the first entry timestamp in these files.
  private func firstTimestamp(of files: ArraySlice<File>) throws(CtlFailure) -> Int64 {
    for file in files {
      let page = try read(file.name)
      if let timestamp = page.entries.lazy.compactMap(Self.timestamp).first { return timestamp }
    }
    return .max
  }

  private static func timestamp(_ entry: Entry) -> Int64? {
    entry.kind == .command ? EntryPayload.stamp(of: entry.payload) : nil
  }
}

extension AdminClient {
  /// Returns the encoded entries from an index on. If the first node cannot read its log, asks the others.
  fileprivate func logPage(from index: UInt64) throws(CtlFailure) -> [UInt8] {
    let call = Call.get("log?from=\(index)")
    do { return try rawResponse(call).0.body } catch {
      // After these errors, `rawResponse` has asked every node.
      guard error.errorCode != "cut", !error.isTransient else { throw error }
      for url in urls.dropFirst() {
        if let bytes = try? body(call, at: url).get() { return bytes }
      }
      throw error
    }
  }
}
