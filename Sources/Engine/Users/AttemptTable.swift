// AttemptTable: rate limits for password attempts, code attempts and emails.
//
// Invariants: an attempt is counted before its secret is verified, so spreading attempts over
// several nodes does not bypass the limit. Each new attempt evicts at most two expired entries.
// When the table is full, the entry closest to expiry is evicted.
// Not here: verifying secrets (Gateway), choosing the rate limit keys (the API layer).

import Schema
import Wire

/// The attempts counted under one subject (a rate limit key).
struct Attempt: Equatable {
  var subject: ShortHash
  var count: UInt32 = 0
  /// The time of the last attempt.
  var last: Int64 = 0

  private static let minute: Int64 = 60_000_000
  static let hour: Int64 = 60 * minute
  static let day: Int64 = 1440 * minute
  /// The number of attempts allowed before each delay.
  static let triesPerWait = BookAttempt.triesPerWait
  static let mailsPerHour: UInt32 = 3

  /// The earliest time at which another attempt is allowed.
  var until: Int64 {
    guard count > 0, count % Self.triesPerWait == 0 else { return last }
    return switch count / Self.triesPerWait {
    case 1: last + Self.minute
    case 2: last + 15 * Self.minute
    case 3: last + 60 * Self.minute
    default: last + Self.day
    }
  }

  var expiresAt: Int64 { until + Self.day }
}

/// The attempt counts of all subjects.
struct AttemptTable {
  static let countMax = 65_536

  private struct Expiry: Comparable {
    var expiresAt: Int64
    var subject: ShortHash

    init(_ attempt: Attempt) {
      expiresAt = attempt.expiresAt
      subject = attempt.subject
    }

    static func < (a: Self, b: Self) -> Bool {
      (a.expiresAt, a.subject) < (b.expiresAt, b.subject)
    }
  }

  private var bySubject: [ShortHash: Attempt] = [:]
  /// The subjects and their expiry times, earliest first.
  private var expiries: [Expiry] = []

  var count: Int { expiries.count }
  /// The entry that expires first.
  var first: Attempt? { expiries.first.flatMap { bySubject[$0.subject] } }

  subscript(subject: ShortHash) -> Attempt? { bySubject[subject] }

  mutating func set(_ attempt: Attempt) {
    remove(attempt.subject)
    let expiry = Expiry(attempt)
    expiries.insert(expiry, at: index(of: expiry))
    bySubject[attempt.subject] = attempt
  }

  mutating func remove(_ subject: ShortHash) {
    guard let old = bySubject.removeValue(forKey: subject) else { return }
    expiries.remove(at: index(of: Expiry(old)))
  }

  private func index(of expiry: Expiry) -> Int {
    expiries.partitionPoint { $0 < expiry }
  }
}

extension UserState {
  /// Counts an attempt if one is allowed now.
  mutating func countAttempt(
    _ book: BookAttempt, _ stamp: Int64, _ shared: inout SharedState, _ events: inout EventBatch
  ) throws(Rejection) -> Reply {
    var attempt = attempts[book.subject] ?? Attempt(subject: book.subject)
    if attempt.expiresAt <= stamp { attempt = Attempt(subject: book.subject) }
    if book.session != .edge {
      let slot = try validSession(book.session, stamp)
      // All five attempts failed, because a success would have reset the count.
      if attempt.count >= Attempt.triesPerWait {
        end(session: slot, &shared, &events)
        clearAttempts(book.subject, &shared)
        return .wait(until: .max)
      }
    }
    guard attempt.until <= stamp || shared.injector.has(.waitIgnored) else {
      return .wait(until: attempt.until)
    }
    count(&attempt, stamp, &shared)
    return .wait(until: 0)
  }

  /// Counts an email if one may be sent now. The count resets after an hour without email, so no
  /// hour has more than `mailsPerHour`.
  mutating func countMail(_ subject: ShortHash, _ stamp: Int64, _ shared: inout SharedState)
    -> Reply
  {
    var attempt = attempts[subject] ?? Attempt(subject: subject)
    let end = attempt.last + Attempt.hour
    if end <= stamp { attempt = Attempt(subject: subject) }
    guard attempt.count < Attempt.mailsPerHour else { return .wait(until: end) }
    count(&attempt, stamp, &shared)
    return .wait(until: 0)
  }

  /// Records when a login name became free. Nodes reject sign-up links issued before that time. The
  /// entry is kept for a day, which is the lifetime of such a link.
  mutating func release(name: ShortHash, _ stamp: Int64, _ shared: inout SharedState) {
    guard shared.isAt(Behaviour.accountRecovery) else { return }
    var attempt = Attempt(subject: name.released)
    count(&attempt, stamp, &shared)
  }

  private mutating func count(_ attempt: inout Attempt, _ stamp: Int64, _ shared: inout SharedState)
  {
    for _ in 0..<2 {
      guard let old = attempts.first,
        old.expiresAt <= stamp || attempts.count >= AttemptTable.countMax
      else { break }
      clearAttempts(old.subject, &shared)
    }
    clearAttempts(attempt.subject, &shared)
    attempt.count += 1
    attempt.last = stamp
    add(attempt, &shared)
  }

  private mutating func add(_ attempt: Attempt, _ shared: inout SharedState) {
    attempts.set(attempt)
    shared.writer.write(RowKeys.attempt(attempt.subject), Self.row(attempt), replacing: 0)
  }

  /// Stops counting one attempt. The others remain, because a code that no command consumes could otherwise be sent
  /// between guesses at the password.
  mutating func returnAttempt(_ subject: ShortHash, _ shared: inout SharedState) {
    guard var attempt = attempts[subject] else { return }
    clearAttempts(subject, &shared)
    attempt.count -= 1
    if attempt.count > 0 { add(attempt, &shared) }
  }

  /// Clears a subject's attempts, for example after successful authentication.
  mutating func clearAttempts(_ subject: ShortHash, _ shared: inout SharedState) {
    guard let old = attempts[subject] else { return }
    attempts.remove(subject)
    let key = RowKeys.attempt(subject)
    shared.writer.delete(key, hash: RowHash.of(key: key, value: Self.row(old)))
  }

  private static func row(_ attempt: Attempt) -> [UInt8] {
    var w = ByteWriter(capacity: 16)
    w.u8(RowValues.version)
    w.u32(attempt.count)
    w.i64(attempt.last)
    return w.bytes
  }

  mutating func loadAttempts(_ rows: any RowReader, _ shared: inout SharedState) throws {
    try shared.each(rows, RowKind.attempt) { _, key, value, _ throws(WireError) in
      var k = ByteReader(key)
      try k.keyStart(RowKind.attempt)
      var attempt = Attempt(subject: ShortHash(bits: try k.u128()))
      try k.finish()
      (attempt.count, attempt.last) = try EngineRows.decodeAttempts(value: value)
      guard attempt.count > 0, attempt.last >= 0, attempt.last < .max - 4 * Attempt.day else {
        throw .invalid("attempt row")
      }
      attempts.set(attempt)
    }
  }
}
