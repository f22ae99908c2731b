// Journal: the connector's durable memory, and its compaction.
//
// A compacted file has a header, an archive of old payments, and the current records. Only a restore can make an old
// payment matter again, so `reconcile` reads the archive and the running connector skips it.
// Invariant: the state has either all records of a payment or none.
// Not here: the rules (JournalState), the file (JournalFile), the encoding (JournalRecord).

import Disk

/// The journal of one connector.
final class Journal {
  /// The growth after which the file is compacted.
  static let growthMax = 4 << 20
  private static let addressesPerRecord = 1_000

  let path: String
  private let file: JournalFile
  private(set) var state: JournalState
  /// The offset and the size of the archive.
  private var archive: (start: Int, span: JournalFile.Span)
  /// The file's size after the last compaction, or the end of its archive after a start.
  private var compactedSize: Int

  /// - Parameter unpacking: makes the archived payments current again, also for the next process. It could otherwise
  ///   see one of them reopened without its transactions, and pay it again.
  init(_ path: String, on disk: any Disk = LinuxDisk(), unpacking: Bool = false) throws {
    var (state, archive) = (JournalState(), (start: 0, span: JournalFile.Span()))
    file = try JournalFile(path, on: disk) { json, end in
      let record = try JournalRecord(json)
      try state.check(record)
      state.apply(record)
      guard case .archive(let span) = record else { return JournalFile.Span() }
      archive = (end, span)
      return unpacking ? JournalFile.Span() : span
    }
    (self.path, self.state, self.archive) = (path, state, archive)
    compactedSize = archive.start + archive.span.bytes
    guard unpacking, archive.span.bytes > 0 else { return }
    self.archive.span = JournalFile.Span()
    try compact(closedBefore: 0)
  }

  /// Makes a record durable, and then applies it.
  func append(_ record: JournalRecord) throws {
    try state.check(record)
    if case .signed(let transaction) = record { try state.checkConflicts(transaction) }
    try file.append(record.json)
    state.apply(record)
  }

  // MARK: Compaction

  var needsCompaction: Bool { file.size - compactedSize > Self.growthMax }

  /// Rewrites the file without outdated records, and archives the payments that were closed below this height.
  /// The height 0 reopens the settled Ethereum entries, and any other archives them.
  /// - Parameter listed: the transactions that the wallet still lists. They would be unknown without their payments.
  func compact(closedBefore height: Int64, keeping listed: [String] = []) throws {
    guard let header = state.header else { return }
    // An operator can order a return or an undebited withdrawal again without any restore.
    func isCurrent(_ payment: Payment) -> Bool {
      state.openIDs.contains(payment.id) || payment.closedHeight >= height
        || payment.order.returnedDeposit != nil || state.isAccepted(.undebited, payment.id)
    }
    // A batch without one of its payments would look as if it did not pay that one.
    let batches = Set(state.payments.values.filter(isCurrent).flatMap(\.versions) + listed)
    var (old, current): ([Payment], [Payment]) = ([], [])
    for payment in state.payments.values.sorted(by: { $0.id < $1.id }) {
      let stays = isCurrent(payment) || !batches.isDisjoint(with: payment.versions)
      if stays { current.append(payment) } else if payment.paidBy != nil { old.append(payment) }
    }
    let ethereum = state.ethereum.records(reopening: height == 0)
    let added = (records(of: old, withBytes: false) + ethereum.old).map {
      JournalFile.line($0.json)
    }
    let span = JournalFile.Span(
      bytes: added.reduce(archive.span.bytes) { $0 + $1.count },
      lines: archive.span.lines + added.count)
    let head = [header, .archive(span)].flatMap { JournalFile.line($0.json) }
    let kept = otherRecords + records(of: current, withBytes: true) + ethereum.current
    try file.rewrite { write in
      try write(head)
      try file.copy(from: archive.start, archive.span, to: write)
      for line in added { try write(line) }
      for record in kept { try write(JournalFile.line(record.json)) }
    }
    (state, archive, compactedSize) = (JournalState(), (head.count, span), file.size)
    for record in [header] + kept { state.apply(record) }
  }

  /// The records that restore everything except the payments.
  private var otherRecords: [JournalRecord] {
    let addresses = state.addressesInOrder
    let single: [JournalRecord?] = [
      state.exchange.map { .exchange($0) }, state.position.map { .position($0) },
      state.change.map { .change($0.address) },
    ]
    var records = single.compactMap { $0 }
    for start in stride(from: 0, to: addresses.count, by: Self.addressesPerRecord) {
      records.append(.addresses(Array(addresses[start...].prefix(Self.addressesPerRecord))))
    }
    records += state.watched.values.map { .watched($0) }
    records += state.accepted.sorted().map { .accepted($0) }
    return records + state.findings.values.map { .found($0) }
  }

  private func records(of payments: [Payment], withBytes: Bool) -> [JournalRecord] {
    let ids = Set(payments.map(\.id))
    var records = payments.map { JournalRecord.opened($0.order) }
    for var transaction in Set(payments.flatMap(\.versions)).sorted().compactMap({
      state.transactions[$0]
    }) {
      transaction.outputs = transaction.outputs.filter { ids.contains($0.key) }
      if !withBytes { transaction.bytes = "" }
      records.append(.signed(transaction))
    }
    return records
      + payments.filter { !state.openIDs.contains($0.id) }.map {
        .closed(id: $0.id, transaction: $0.paidBy, height: $0.closedHeight)
      }
  }
}

extension JournalState {
  /// The deposit addresses, with the latest one last.
  var addressesInOrder: [String] {
    addresses.filter { $0 != latestAddress }.sorted() + [latestAddress].compactMap { $0 }
  }
}
