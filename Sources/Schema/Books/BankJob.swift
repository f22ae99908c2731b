// BankJob: bank work of any size that one command starts: an import, a review or an export.
//
// The API layer plans the steps, and stages them in parts that change nothing. The command then names the job, and the
// engine runs it over the following log entries.
// Tags are replicated: add new ones, but never renumber.
// Not here: planning (Admin/Books), running the steps (Engine's Exchange+BankJobs).

import Wire

/// The identity of a job, which each of its parts repeats.
public struct BankJob: Hashable, Sendable {
  /// The command that may start the job.
  public enum Kind: UInt8, Sendable {
    case statement = 1
    case review = 2
    case export = 3
  }

  package var kind: Kind
  package var bank: BankName
  /// A hash of the statement, or of the withdrawals' ids. The starting command repeats it.
  package var subject: ShortHash
  /// A hash of the steps.
  package var plan = ShortHash.none
  package var parts: UInt32 = 0
  /// The number of steps that can add a funds movement or an unassigned item.
  package var bookings: UInt32 = 0
  /// The `BankAccount.revision` that a statement was matched against. Before the first statement, custody's balance.
  package var revision: Int64 = 0

  package static let partsMax: UInt32 = 10_000

  package init(_ kind: Kind, _ bank: BankName, subject: ShortHash) {
    (self.kind, self.bank, self.subject) = (kind, bank, subject)
  }
}

extension BankJob: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var job = try Self(
      c.tag(v?.kind, "kind of job"), c.field(v?.bank), subject: c.field(v?.subject))
    job.plan = try c.field(v?.plan)
    job.parts = try c.field(v?.parts)
    job.bookings = try c.field(v?.bookings)
    job.revision = try c.field(v?.revision)
    return job
  }
}

/// Consecutive steps of a job.
public struct JobPart: Hashable, Sendable {
  package var job: BankJob
  package var number: UInt32
  package var steps: [BankStep]

  /// The maximum size of a part's steps, which leaves room for the rest of its command.
  private static let bytesMax = 40 << 10
  static let stepsMax = 255

  package init(_ job: BankJob, number: UInt32, steps: [BankStep]) {
    (self.job, self.number, self.steps) = (job, number, steps)
  }

  /// Divides steps into parts, and completes the job's identity.
  package static func split(_ steps: [BankStep], of job: BankJob) -> [JobPart] {
    var (groups, size, hash, job): ([[BankStep]], Int, SHA256, BankJob) = ([[]], 0, SHA256(), job)
    for step in steps {
      var w = ByteWriter(capacity: 128)
      w.write(step)
      hash.update(w.bytes)
      if size + w.count > bytesMax || groups[groups.count - 1].count == stepsMax {
        groups.append([])
        size = 0
      }
      groups[groups.count - 1].append(step)
      size += w.count
      if case .book = step { job.bookings += 1 }
    }
    (job.plan, job.parts) = (ShortHash(hash.finish()), UInt32(groups.count))
    return groups.indices.map { JobPart(job, number: UInt32($0), steps: groups[$0]) }
  }
}

extension JobPart: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    try Self(
      c.field(v?.job), number: c.field(v?.number), steps: c.list(v?.steps, countMax: stepsMax))
  }
}

/// One step of a job. None can fail in a way that loses money.
public enum BankStep: Hashable, Sendable {
  /// Records a statement line, whose bookings follow.
  case line(StatementLine)
  /// Books a transfer. Without a destination, or if that rejects it, the item is listed.
  case book(UnassignedItem, Destination?)
  /// Adds or replaces a booking in transit.
  case transit(TransitBooking)
  /// Approves a withdrawal, or adds it to the batch, if its state allows that.
  case approve(String)
  case export(String)

  package var kind: BankJob.Kind {
    switch self {
    case .line, .book, .transit: .statement
    case .approve: .review
    case .export: .export
    }
  }
}

extension BankStep: BinaryCodable {
  private enum Tag: UInt8 {
    case line = 1
    case book = 2
    case transit = 3
    case approve = 4
    case export = 5
  }

  func encode(into w: inout ByteWriter) {
    switch self {
    case .line(let line): w.tagged(Tag.line, line)
    case .book(let item, let destination):
      w.tagged(Tag.book, item)
      w.list(destination.map { [$0] } ?? [])
    case .transit(let booking): w.tagged(Tag.transit, booking)
    case .approve(let id): w.tagged(Tag.approve, text: id)
    case .export(let id): w.tagged(Tag.export, text: id)
    }
  }

  static func decode(_ r: inout ByteReader) throws(WireError) -> Self {
    switch try r.tag("step of a job") as Tag {
    case .line: try .line(r.read())
    case .book: try .book(r.read(), (r.list(countMax: 1) as [Destination]).first)
    case .transit: try .transit(r.read())
    case .approve: try .approve(r.text(limit: Limit.evidence))
    case .export: try .export(r.text(limit: Limit.evidence))
    }
  }
}

/// The stored state of a bank account's job.
package struct JobProgress: Hashable, Sendable {
  package var job: BankJob
  /// The number of staged parts.
  package var staged: UInt32 = 0
  package var isRunning = false
  /// The next part, and the next step within it.
  package var part: UInt32 = 0
  package var step: UInt8 = 0
  /// The sender of the starting command.
  package var key = KeyID.edge
  package var user = UserID.nobody
  /// The batch of an export, so far.
  package var batch: PayoutBatch?

  package init(_ job: BankJob) { self.job = job }
}

extension JobProgress: Record {
  static func layout(_ v: Self?, _ c: inout FieldCoder) throws(WireError) -> Self {
    var progress = try Self(c.field(v?.job))
    progress.staged = try c.field(v?.staged)
    progress.isRunning = try c.field(v?.isRunning)
    progress.part = try c.field(v?.part)
    progress.step = try c.field(v?.step)
    progress.key = try c.field(v?.key)
    progress.user = try c.field(v?.user)
    progress.batch = try c.optional(v.map { $0.batch })
    return progress
  }
}

extension ByteWriter {
  /// Writes a tag byte followed by one text.
  mutating func tagged(_ tag: some RawRepresentable<UInt8>, text: String) {
    u8(tag.rawValue)
    self.text(clamping: text)
  }
}
