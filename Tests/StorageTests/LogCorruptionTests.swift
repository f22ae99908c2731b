// LogCorruptionTests: flips, zeroes and removes durable bytes. Each corruption must be harmless or be
// reported with its file and offset.
//
// The only exception is a zeroed sector in the last group, which looks like a torn write.
// Not here: unsynced bytes at a crash (LogCrashTests).

import Disk
import DiskSupport
import Raft
import Storage
import TestSupport
import Testing
import Wire

@Suite struct LogCorruptionTests {
  /// Runs the scenario to completion and returns the disk and its expected contents.
  private func makeLog() throws -> (disk: FaultDisk, log: ModelLog, logFiles: [String]) {
    let disk = FaultDisk()
    let run = LogRun(LogScenario.standard(cuts: false), on: disk)
    #expect(run.finished)
    let logFiles = try disk.list(LogScenario.directory).map { LogScenario.directory + "/" + $0 }
    return (disk, run.acknowledged, logFiles.filter { $0.hasSuffix(".segment") })
  }

  /// Verifies the log. The report locates the tail in the last used file.
  private func report(_ disk: FaultDisk) throws -> LogReport {
    try LogStore.verify(disk: disk, directory: LogScenario.directory)
  }

  @Test func `a bit flip in any used block is reported with its file and offset`() throws {
    let (disk, _, _) = try makeLog()
    let whole = try report(disk)
    #expect(whole.corruptions.isEmpty && whole.tail == .clean)
    var random = SeededRandom(3)
    for logFile in whole.logFiles {
      for block in 0..<logFile.bytesUsed / 4096 {
        // Cover the header, the body in each sector, sector marks and the trailer, then random
        // bytes.
        var places = [0, 5, 40, 83, 84, 511, 512, 513, 1024, 2048, 3584, 4011, 4012, 4050, 4095]
        places += (0..<6).map { _ in Int.random(in: 0..<4096, using: &random) }
        for place in places {
          let byte = block * 4096 + place
          let damaged = disk.after(.process)
          damaged.flip(logFile.file, byte: byte, bit: Int.random(in: 0..<8, using: &random))
          let found = try LogRun.reopen(damaged)
          let expected = "\(logFile.file): offset \(block * 4096): "
          guard case .suspect(let reason) = found.tail, reason.hasPrefix(expected) else {
            Issue.record("flip at \(logFile.file) byte \(byte): \(found.tail)")
            continue
          }
          let corruptions = try report(damaged).corruptions
          #expect(corruptions.map(\.file).contains(logFile.file), "verify missed byte \(byte)")
        }
      }
    }
  }

  @Test func `a bit flip in unused space loses nothing`() throws {
    let (disk, log, _) = try makeLog()
    let last = try #require(try report(disk).logFiles.last)
    var random = SeededRandom(4)
    for _ in 0..<50 {
      let byte = Int.random(in: last.bytesUsed..<LogScenario.options.fileBytes, using: &random)
      let damaged = disk.after(.process)
      damaged.flip(last.file, byte: byte, bit: Int.random(in: 0..<8, using: &random))
      let found = try LogRun.reopen(damaged)
      let entries = try found.entries(after: found.base.index)
      #expect(entries == log.entries.filter { $0.index > found.base.index }, "byte \(byte)")
      #expect(found.hardState == log.hardState, "byte \(byte)")
    }
  }

  @Test func `a suspect log is left unchanged and rejects writes`() throws {
    let (disk, _, _) = try makeLog()
    let logFile = try #require(try report(disk).logFiles.last)
    disk.flip(logFile.file, byte: 3 * 4096 + 100, bit: 0)
    let before = disk.bytes(logFile.file)
    let names = try disk.list(LogScenario.directory)
    let (store, found) = try LogStore.open(
      disk: disk, directory: LogScenario.directory, identity: LogScenario.identity,
      options: LogScenario.options)
    #expect(found.tail != .clean)
    let state = HardState(term: Term(99))
    #expect(throws: StorageError.self) {
      try store.write([LogWrite(sequence: 1, hardState: state)])
    }
    #expect(throws: StorageError.self) { try store.compact(upTo: found.last.index) }
    #expect(disk.bytes(logFile.file) == before)
    #expect(try disk.list(LogScenario.directory) == names)
  }

  @Test func `a zeroed or unreadable block is reported unless it is in the last group`() throws {
    let (disk, log, _) = try makeLog()
    let logFiles = try report(disk).logFiles
    for logFile in logFiles {
      for block in 0..<logFile.bytesUsed / 4096 {
        let isLastGroup = logFile == logFiles.last && (block + 1) * 4096 == logFile.bytesUsed
        let zeroed = disk.after(.process)
        zeroed.damage(logFile.file) { bytes in
          for byte in block * 4096..<(block + 1) * 4096 { bytes[byte] = 0 }
        }
        let found = try LogRun.reopen(zeroed)
        if isLastGroup {
          #expect(found.last.index.value >= log.last.index.value - 1)
        } else {
          #expect(isSuspect(found), "\(logFile.file) block \(block) zeroed: \(found.tail)")
        }
        let unreadable = disk.after(.process)
        unreadable.makeUnreadable(logFile.file, byte: block * 4096 + 700)
        let half = try LogRun.reopen(unreadable)
        #expect(isSuspect(half), "\(logFile.file) block \(block) unreadable: \(half.tail)")
      }
    }
  }

  @Test func `an unreadable block after the end makes the log suspect`() throws {
    let (disk, _, _) = try makeLog()
    let last = try #require(try report(disk).logFiles.last)
    disk.makeUnreadable(last.file, byte: last.bytesUsed + 700)
    #expect(isSuspect(try LogRun.reopen(disk)))
  }

  @Test func `a missing, truncated, swapped or foreign file is reported`() throws {
    let (disk, _, _) = try makeLog()
    let logFiles = try report(disk).logFiles
    #expect(logFiles.count >= 3)
    let middle = logFiles[logFiles.count - 2].file
    let missing = disk.after(.process)
    try missing.remove(middle)
    #expect(isSuspect(try LogRun.reopen(missing)))
    let shortened = disk.after(.process)
    shortened.damage(logFiles[logFiles.count - 1].file) { $0.removeLast(4096) }
    #expect(isSuspect(try LogRun.reopen(shortened)))
    let ragged = disk.after(.process)
    ragged.damage(logFiles[logFiles.count - 1].file) { $0.removeLast(1) }
    #expect(isSuspect(try LogRun.reopen(ragged)))
    let swapped = disk.after(.process)
    let copy = disk.bytes(logFiles[0].file)
    swapped.damage(middle) { $0 = copy }
    #expect(isSuspect(try LogRun.reopen(swapped)))
  }

  @Test func `a copy of an earlier block is not accepted at a later position`() throws {
    let (disk, _, _) = try makeLog()
    let logFile = try #require(try report(disk).logFiles.first { $0.bytesUsed >= 4 * 4096 })
    disk.damage(logFile.file) { bytes in
      let earlier = Array(bytes[2 * 4096..<3 * 4096])
      bytes.replaceSubrange(3 * 4096..<4 * 4096, with: earlier)
    }
    #expect(isSuspect(try LogRun.reopen(disk)))
  }

  @Test func `a file from a different history of the same node is reported`() throws {
    // Two logs with the same identity, sizes, terms and indexes: only the payloads differ.
    func history(_ seed: UInt64) throws -> FaultDisk {
      var script = LogScenario(seed: seed)
      for _ in 0..<8 { script.append(term: 1, sizes: [9001]) }
      let disk = FaultDisk()
      #expect(LogRun(script, on: disk).finished)
      return disk
    }
    let disk = try history(5)
    let other = try history(6)
    let logFiles = try report(disk).logFiles
    #expect(logFiles.count >= 3)
    for logFile in logFiles {
      let mixed = disk.after(.process)
      let bytes = other.bytes(logFile.file)
      #expect(bytes != mixed.bytes(logFile.file))
      mixed.damage(logFile.file) { $0 = bytes }
      #expect(isSuspect(try LogRun.reopen(mixed)), "\(logFile.file)")
    }
    // Substitute the last group from the other log. All of its own checksums are valid.
    let last = try #require(logFiles.last)
    let group = last.bytesUsed - 3 * 4096..<last.bytesUsed
    let bytes = other.bytes(last.file)
    disk.damage(last.file) { $0.replaceSubrange(group, with: bytes[group]) }
    let found = try LogRun.reopen(disk)
    #expect(isSuspect(found) && "\(found.tail)".contains("does not follow"), "\(found.tail)")
  }

  @Test func `a zeroed file is not mistaken for an unused one`() throws {
    let (disk, _, _) = try makeLog()
    let logFiles = try report(disk).logFiles
    for logFile in logFiles.dropLast() {
      let zeroed = disk.after(.process)
      zeroed.damage(logFile.file) { $0 = [UInt8](repeating: 0, count: $0.count) }
      #expect(isSuspect(try LogRun.reopen(zeroed)), "\(logFile.file)")
    }
  }

  @Test func `a corrupt group followed by data is not treated as a torn write`() throws {
    let disk = FaultDisk()
    var script = LogScenario(seed: 2)
    script.append(term: 1, sizes: [10])
    script.append(term: 1, sizes: [10])
    #expect(LogRun(script, on: disk).finished)
    let logFile = try #require(try report(disk).logFiles.last)
    #expect(logFile.bytesUsed == 5 * 4096)
    // Zero a sector of the first group, and make the header and trailer of the second one unreadable.
    disk.damage(logFile.file) { bytes in
      for byte in 2 * 4096 + 512..<2 * 4096 + 1024 { bytes[byte] = 0 }
      bytes[4 * 4096] ^= 1
      bytes[5 * 4096 - 1] ^= 1
    }
    #expect(isSuspect(try LogRun.reopen(disk)))
  }

  @Test func `a vote survives the loss of either of its two blocks`() throws {
    for lost in 0..<2 {
      let disk = FaultDisk()
      var script = LogScenario(seed: 1)
      script.append(term: 1, sizes: [10])
      script.vote(term: 7, for: 3)
      #expect(LogRun(script, on: disk).finished)
      let logFile = try #require(try report(disk).logFiles.last)
      let start = logFile.bytesUsed - (2 - lost) * 4096
      disk.damage(logFile.file) { bytes in
        for byte in start..<start + 4096 { bytes[byte] = 0 }
      }
      let found = try LogRun.reopen(disk)
      #expect(found.hardState.term == Term(7) && found.hardState.vote == NodeID(3))
      #expect(found.tail == .torn)
    }
  }

  @Test func `a log of another node or cluster is rejected with both identities`() throws {
    let (disk, _, _) = try makeLog()
    var other = LogScenario.identity
    other.node = NodeID(3)
    let error = #expect(throws: StorageError.self) {
      _ = try LogStore.open(disk: disk, directory: LogScenario.directory, identity: other)
    }
    let text = try #require(error).description
    #expect(text.contains("node 2") && text.contains("node 3"), "\(text)")
  }

  private func isSuspect(_ found: RecoveredLog) -> Bool {
    if case .suspect = found.tail { return true }
    return false
  }
}
