// BackupTests: snapshot names, retention, the lease between concurrent runs, and the choice of a restore point.

import Testing

@testable import exctl

@Suite struct BackupTests {
  private let backup = MemoryDestination()

  @Test func `a folder name identifies its snapshot`() throws {
    let folder = "00000000000000aa/snapshot-00000000000000000042-20300102T030405Z-n3"
    let snapshot = try #require(BackupSnapshot(folder: folder))
    #expect(snapshot.exchange == exchange)
    #expect(snapshot.index == 42)
    #expect(snapshot.node == 3)
    #expect(snapshot.seconds == 1_893_553_445)
    for other in ["", folder + "-copy", "old/" + folder, folder.replacing("00042", with: "42")] {
      #expect(BackupSnapshot(folder: other) == nil, "\(other)")
    }
  }

  @Test func `a snapshot without a manifest is not listed`() throws {
    backup.addSnapshot(9, day: 1)
    backup.addSnapshot(10, day: 2)
    backup.addSnapshot(11, day: 3, isComplete: false)
    #expect(try backup.snapshotIndexes() == [9, 10])
  }

  // MARK: Retention

  private func expire(keepDays: Int, onDay today: Int) throws {
    let retention = BackupRetention(
      destination: backup, exchange: exchange, seconds: keepDays * day)
    try retention.removeExpired(now: january + (today - 1) * day)
  }

  @Test func `an expired snapshot is removed with the log that only it needs`() throws {
    let expired = backup.addSnapshot(10, day: 1)
    backup.addSnapshot(25, day: 3)
    backup.addSnapshot(40, day: 5)
    let early = backup.add(logPage(11...20))
    backup.addLog(21...30, 31...45)
    try expire(keepDays: 2, onDay: 5)
    #expect(try backup.snapshotIndexes() == [25, 40])
    #expect(try backup.list(expired).isEmpty)
    #expect(backup.files[early] == nil)
    #expect(try backup.replayed(after: 25).count == 20)
  }

  @Test func `a corrupt page expires like any other`() throws {
    backup.addSnapshot(10, day: 1)
    backup.addSnapshot(25, day: 5)
    let corrupt = backup.add(logPage(11...20))
    backup.files[corrupt] = [0]
    backup.addLog(21...30)
    try expire(keepDays: 2, onDay: 5)
    #expect(try backup.files[corrupt] == nil && backup.replayed(after: 25).count == 5)
  }

  @Test func `the newest snapshot and other exchanges are kept at any age`() throws {
    backup.addSnapshot(10, day: 1)
    backup.addSnapshot(20, day: 2)
    backup.addSnapshot(30, day: 3, isComplete: false)
    backup.addSnapshot(5, day: 1, of: "00000000000000bb")
    backup.addSnapshot(6, day: 2, of: "00000000000000bb")
    try expire(keepDays: 1, onDay: 31)
    #expect(try backup.snapshotIndexes() == [20, 5, 6])
  }

  @Test func `a later snapshot from a lagging node keeps its log`() throws {
    backup.addSnapshot(5, day: 1)
    backup.addSnapshot(20, day: 9)
    backup.addSnapshot(10, day: 10)
    backup.addLog(6...10, 11...20)
    try expire(keepDays: 2, onDay: 10)
    #expect(try backup.snapshotIndexes() == [10, 20])
    #expect(try backup.replayed(after: 10).last == 20)
  }

  @Test func `a snapshot that cannot be removed stays restorable`() throws {
    let locked = backup.addSnapshot(10, day: 1)
    backup.locked = [locked + "/manifest"]
    backup.addSnapshot(20, day: 2)
    backup.addSnapshot(30, day: 10)
    backup.addLog(11...20, 21...30)
    try expire(keepDays: 2, onDay: 10)
    #expect(try backup.snapshotIndexes() == [10, 30])
    #expect(try backup.list(locked).count == 2)
    #expect(try backup.replayed(after: 10).last == 30)
  }

  @Test func `an incomplete snapshot is removed only after a day`() throws {
    backup.addSnapshot(10, day: 1, isComplete: false)
    try expire(keepDays: 30, onDay: 2)
    #expect(backup.files.count == 1)
    try expire(keepDays: 30, onDay: 3)
    #expect(backup.files.isEmpty)
  }

  // MARK: Lease

  private func lease() -> BackupLease {
    BackupLease(destination: backup, exchange: exchange, after: nil)
  }

  @Test func `one run holds the lease until it releases it or 15 minutes pass`() throws {
    let first = lease()
    #expect(try first.acquire(now: 0))
    let loser = lease()
    #expect(try !loser.acquire(now: 1))
    loser.release()
    #expect(try !lease().acquire(now: 2))
    first.release()
    #expect(try lease().acquire(now: 100))
    #expect(try !lease().acquire(now: 999))
    #expect(try lease().acquire(now: 1000))
    #expect(try !lease().acquire(now: 1001))
  }

  @Test func `a lease lasts as long as it is renewed, and its holder notices a takeover`() throws {
    let holder = lease()
    #expect(try holder.acquire(now: 0))
    for now in stride(from: 600, through: 36_000, by: 600) {
      #expect(try !lease().acquire(now: now) && holder.renew(now: now))
    }
    #expect(backup.files.count == 1)
    #expect(try lease().acquire(now: 36_900) && !holder.renew(now: 36_901))
    holder.release()
    #expect(try !lease().acquire(now: 36_902))
  }

  @Test func `a lease is renewed although its earlier files cannot be removed`() throws {
    let holder = lease()
    #expect(try holder.acquire(now: 0))
    backup.locked = Set(backup.files.keys)
    #expect(holder.renew(now: 60) && holder.renew(now: 120))
    #expect(try !lease().acquire(now: 1000))
  }

  @Test func `a lease of release 0.4 lasts an hour`() throws {
    backup.files["\(exchange)/turn-0-1"] = Array("100".utf8)
    #expect(try !lease().acquire(now: 3699))
    #expect(try lease().acquire(now: 3700))
  }

  // MARK: Restore point

  private func plan(exchange: String? = nil, index: UInt64? = nil, second: Int? = nil) throws
    -> RestorePlan
  {
    try RestorePlan(backup, exchange: exchange, toIndex: index, toTime: second.map(microseconds))
  }

  @Test func `a restore starts from the newest snapshot at or before its target`() throws {
    backup.addSnapshot(10, day: 1)
    backup.addSnapshot(20, day: 2)
    backup.addLog(11...30)
    #expect(try plan().snapshot.index == 20)
    #expect(try plan().target == nil)
    #expect(try plan(index: 20).snapshot.index == 20)
    #expect(try plan(index: 19).snapshot.index == 10)
    #expect(try plan(second: 15).snapshot.index == 10)
    #expect(try plan(second: 15).target == 15)
    #expect(message { try plan(index: 9) }.contains("the oldest snapshot is at index 10"))
  }

  @Test func `a time that the archived log does not reach is rejected`() {
    backup.addSnapshot(10, day: 1)
    backup.addLog(11...15)
    backup.addSnapshot(20, day: 2)
    #expect(message { try plan(second: 2 * day) }.contains("the archived log ends at index 15"))
  }

  @Test func `the most recently saved exchange is restored by default`() throws {
    #expect(message { try plan() }.contains("holds no snapshot"))
    backup.addSnapshot(5, day: 2)
    backup.addSnapshot(90, day: 1, of: "00000000000000bb")
    #expect(try plan().snapshot.index == 5)
    #expect(try plan(exchange: " 00000000000000BB ").snapshot.index == 90)
    #expect(message { try plan(exchange: "cc") }.hasSuffix("only of \(exchange), 00000000000000bb"))
  }
}
