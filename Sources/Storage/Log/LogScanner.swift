// LogScanner: reads all files in order to rebuild the map and the hard state, and classifies the
// log's tail.
//
// Invariants:
//   * the scan never modifies a file
//   * it never reports entries after the first corruption, or earlier entries that later data shows
//     were replaced
// Not here: opening for writes (LogStore), parsing a single group (GroupScan).

import Disk
import Raft

/// The result of a scan.
struct ScannedLog {
  /// A file with a readable head.
  struct File {
    var number: UInt64
    var head: LogFileHead
    var header: BlockHeader
    var chain: UInt32
    /// The claim stored in the file's head.
    var claim: LogClaim
    /// Whether the file supersedes all files between its `previousFile` and itself.
    var isRepair: Bool
    var report: LogReport.File
  }

  var logFiles: [File] = []
  /// Files that were created but never used (`blank`) or have a partially written head (`torn`).
  var blank: [UInt64] = []
  var torn: [UInt64] = []
  /// Files that a repair replaced.
  var superseded: [UInt64] = []
  /// The number of leading `logFiles` that are intact. The last may be intact only up to
  /// `nextBlock`.
  var intact = 0
  var map = LogMap(base: .zero)
  var hardState = HardState()
  /// The hard state of the last complete group. `hardState` may hold a newer vote from a torn
  /// group.
  var storedState = HardState()
  /// The last group's sequence and chain value.
  var sequence: UInt64 = 0
  var chain: UInt32 = 0
  /// The first unwritten block of the last file.
  var nextBlock = 0
  var tail = Tail.empty
  var damage: LogCorruption?
  /// The data lost to corruption, whether found by this scan or recorded by an earlier repair.
  var claim = LogClaim.none
  /// The highest sequence number of any readable group.
  var newestSequence: UInt64 = 0
  /// The numbers of all log files, in order.
  var numbers: [UInt64] = []
}

struct LogScanner {
  let disk: any Disk
  let directory: String
  var log = ScannedLog()
  private var skipsCorruption = false
  /// Files with a corrupt head. The scan stops at the first of them.
  private var damagedHeads: [(number: UInt64, damage: LogCorruption)] = []
  /// The number of files before the first corrupt head.
  private var usable = 0

  /// Scans the log in `directory`.
  ///
  /// - Parameters:
  ///   - first: files below this number are ignored, as if they had been removed.
  ///   - skipsCorruption: skip corruption in the first file, and start the log after the next
  ///     intact group.
  /// - Throws: if the directory or a file's size cannot be read. Corruption is reported in the
  ///   result.
  /// - Complexity: O(bytes of the log), with one file in memory at a time.
  static func scan(
    disk: any Disk, directory: String, from first: UInt64 = 0, skipsCorruption: Bool = false
  ) throws(StorageError) -> ScannedLog {
    var scanner = LogScanner(disk: disk, directory: directory)
    scanner.skipsCorruption = skipsCorruption
    try scanner.run(from: first)
    return scanner.log
  }

  private init(disk: any Disk, directory: String) {
    self.disk = disk
    self.directory = directory
  }

  private mutating func run(from first: UInt64) throws(StorageError) {
    let numbers = try disk.list(directory).compactMap { LogFormat.fileNumber($0) }
      .filter { $0 >= first }.sorted()
    log.numbers = numbers
    for number in numbers {
      let small = try LogFileImage.load(
        disk, directory: directory, number: number, limit: LogFormat.headBlocks)
      if readHead(small) { continue }
      _ = readHead(try LogFileImage.load(disk, directory: directory, number: number))
    }
    dropSuperseded()
    let recordCorruptHead = damagedHeads.min { $0.number < $1.number }
    usable = log.logFiles.prefix { $0.number < recordCorruptHead?.number ?? .max }.count
    for position in 0..<usable where log.damage == nil { try scanFile(position) }
    if log.damage == nil { log.damage = recordCorruptHead?.damage }
    checkLeftovers()
    log.newestSequence = log.sequence
    if let damage = log.damage {
      log.tail = .suspect("\(damage)")
      try assess()
    } else if log.tail == .empty, !log.torn.isEmpty {
      log.tail = .torn
    }
    if log.hardState.commit > log.map.last.index { log.hardState.commit = log.map.last.index }
  }

  /// Classifies a file by its head as a valid, blank, torn or corrupt file. Returns `false` if
  /// that requires the entire file and `image` holds only its start.
  private mutating func readHead(_ image: LogFileImage) -> Bool {
    let number = image.number
    let isWhole = image.bytes.count >= image.fileBytes
    let expected = GroupExpectation(kind: .head)
    switch GroupScan.next(image, at: 0, limit: min(LogFormat.headBlocks, image.blocks), expected) {
    case .group(let group):
      guard case .head(let head) = group.records.first, head.logFile == number,
        group.header.identity == LogFormat.checksum(of: head.identity)
      else {
        recordCorruptHead(image, 0, "the head does not belong to this file")
        return true
      }
      if image.fileBytes != Int(head.blocks) * LogFormat.blockBytes {
        recordCorruptHead(
          image, 0, "the file size does not match its head (\(head.blocks) blocks)")
      }
      let report = LogReport.File(
        file: image.path, number: number, groups: 0, bytesUsed: 0, entries: 0)
      log.logFiles.append(
        ScannedLog.File(
          number: number, head: head, header: group.header, chain: group.chain,
          claim: Self.claim(in: group.records), isRepair: group.records.contains(.repair),
          report: report))
    case _ where !isWhole: return false
    case .end where image.isBlank(from: 0): log.blank.append(number)
    case .end, .torn:
      let later = LogFormat.headBlocks..<max(LogFormat.headBlocks, image.blocks)
      if let block = later.first(where: { !image.headers($0).isEmpty }) {
        recordCorruptHead(image, 0, "the head is missing, and block \(block) holds a group")
      } else {
        log.torn.append(number)
      }
    case .damage(let block, let reason): recordCorruptHead(image, block, reason)
    }
    return true
  }

  private mutating func recordCorruptHead(_ image: LogFileImage, _ block: Int, _ reason: String) {
    let offset = block * LogFormat.blockBytes
    damagedHeads.append(
      (image.number, LogCorruption(file: image.path, offset: offset, reason: reason)))
  }

  private static func claim(in records: [LogRecord]) -> LogClaim {
    for case .claim(let claim) in records { return claim }
    return .none
  }

  /// Excludes the files that a repair superseded. A later repair can supersede an earlier one.
  private mutating func dropSuperseded() {
    var floor = UInt64.max
    for logFile in log.logFiles.reversed() where logFile.number < floor && logFile.isRepair {
      let replaced =
        logFile.head.previousFile
        + 1..<max(
          logFile.head.previousFile + 1, logFile.number)
      floor = replaced.lowerBound
      log.superseded += log.logFiles.map(\.number).filter(replaced.contains)
      log.superseded += damagedHeads.map(\.number).filter(replaced.contains)
      log.superseded += log.torn.filter(replaced.contains)
      log.logFiles.removeAll { replaced.contains($0.number) }
      log.torn.removeAll(where: replaced.contains)
      damagedHeads.removeAll { replaced.contains($0.number) }
    }
  }

  /// Reads past the corruption to determine what the log may have lost.
  private mutating func assess() throws(StorageError) {
    var reader = ClaimReader()
    let identity = log.logFiles.first?.header.identity
    let first = log.intact > 0 ? log.logFiles[log.intact - 1].number : 0
    // Nothing is ever written after a torn head, so those files can be skipped.
    let skipped = Set(log.superseded + log.torn)
    for number in log.numbers where number >= first && !skipped.contains(number) {
      let image = try LogFileImage.load(disk, directory: directory, number: number)
      let isFirst = number == first && log.intact > 0
      let next = log.logFiles.first { $0.head.previousFile == number && $0.isRepair }
      reader.read(
        image, from: isFirst ? log.nextBlock : 0,
        limit: next.map { Int($0.head.previousBlocks) } ?? image.blocks, identity: identity)
    }
    var found = reader.claim(after: log.map.last)
    if let newest = reader.newest {
      if newest.sequence > log.sequence { dropReplaced(newest.last) }
      log.newestSequence = max(log.newestSequence, newest.sequence)
      adopt(newest.hardState)
      if newest.flags & BlockHeader.holdsClaim != 0 {
        // A claim starts in a file head and every later head repeats it. Use the claim in the
        // newest group's own file, because a claim from before the corruption may have been
        // cleared since.
        let head = log.logFiles.first { $0.number == reader.newestFile }
        let claim = head?.claim ?? .none
        found = found.joined(
          claim == .none ? LogClaim(suspect: .unknown, voteUnreadable: true) : claim)
      }
    } else {
      found = found.joined(log.claim)
    }
    log.claim = found
  }

  /// Drops surviving entries that the corrupt part had replaced. Terms never decrease along a log,
  /// so any entry with a higher term or index than the log's true last entry was replaced.
  private mutating func dropReplaced(_ last: EntryID) {
    let kept = log.map.lastEntry(within: last)
    if kept != log.map.last { log.map.truncate(after: kept) }
  }

  private mutating func scanFile(_ position: Int) throws(StorageError) {
    let logFile = log.logFiles[position]
    let image = try LogFileImage.load(disk, directory: directory, number: logFile.number)
    guard begin(image, logFile, isFirst: position == 0) else { return }
    // The file's head is intact.
    log.intact = position + 1
    log.nextBlock = LogFormat.headBlocks
    let isLast = position == usable - 1
    let limit = isLast ? image.blocks : Int(log.logFiles[position + 1].head.previousBlocks)
    guard limit <= image.blocks, limit >= LogFormat.headBlocks else {
      return damaged(image, image.blocks - 1, "the next segment expects \(limit) blocks here")
    }
    var block = LogFormat.headBlocks
    log.tail = .clean
    scan: while block < limit {
      let expected = GroupExpectation(
        kind: .group, sequence: log.sequence + 1, previous: log.chain,
        identity: logFile.header.identity)
      switch GroupScan.next(image, at: block, limit: limit, expected) {
      case .end:
        if !isLast { damaged(image, block, "a group is missing here") }
        break scan
      case .torn(let survivor):
        if isLast {
          adopt(survivor)
          log.tail = .torn
        } else {
          damaged(image, block, "a group is incomplete here")
        }
        break scan
      case .damage where isLast && disk.injector.has(.damageTakenForTorn):
        log.tail = .torn
        break scan
      case .damage(let bad, _)
      where skipsCorruption && position == 0 && skipCorruption(image, &block, bad, limit):
        continue
      case .damage(let bad, let reason):
        damaged(image, bad, reason)
        break scan
      case .group(let group):
        guard replay(group, in: logFile.number) else {
          damaged(image, block, "the group's records do not follow the ones before them")
          break scan
        }
        count(group, position)
        block = group.blocks.upperBound
      }
    }
    log.nextBlock = block
    log.logFiles[position].report.bytesUsed = block * LogFormat.blockBytes
    let untouched = log.map.last == .zero && log.hardState == HardState()
    if isLast, log.tail == .clean, untouched { log.tail = .empty }
  }

  /// Restarts the log after the first intact group that follows `bad`, and advances `block` past
  /// that group. Returns `false` if there is no such group, if it is an older, misplaced group, or
  /// if it carries a claim, whose details can no longer be read.
  private mutating func skipCorruption(
    _ image: LogFileImage, _ block: inout Int, _ bad: Int, _ limit: Int
  ) -> Bool {
    let expected = GroupExpectation(kind: .group, identity: log.logFiles[0].header.identity)
    for next in bad + 1..<max(bad + 1, limit) {
      guard case .whole(let start) = image.state(next), start.number == 0,
        case .group(let group) = GroupScan.next(image, at: next, limit: limit, expected)
      else { continue }
      let header = group.header
      guard header.sequence > log.sequence, header.flags & BlockHeader.holdsClaim == 0 else {
        return false
      }
      log.map = LogMap(base: header.last)
      log.sequence = header.sequence
      log.chain = group.chain
      log.hardState = header.hardState
      log.storedState = header.hardState
      log.claim = .none
      block = group.blocks.upperBound
      return true
    }
    return false
  }

  /// Checks that a file continues the log read so far, and applies its head.
  private mutating func begin(
    _ image: LogFileImage, _ logFile: ScannedLog.File, isFirst: Bool
  ) -> Bool {
    let header = logFile.header
    if isFirst {
      log.map = LogMap(base: header.last)
    } else {
      let before = log.logFiles.last { $0.number < logFile.number }
      guard before?.number == logFile.head.previousFile else {
        let name = LogFormat.fileName(logFile.head.previousFile)
        damaged(image, 0, "the segment before it, \(name), is missing or has no readable head")
        return false
      }
      let follows =
        logFile.isRepair ? header.sequence > log.sequence : header.sequence == log.sequence + 1
      let isHeld = log.map.term(at: header.last.index) == header.last.term
      guard follows, header.previous == log.chain,
        logFile.isRepair ? isHeld : header.last == log.map.last,
        header.identity == log.logFiles[0].header.identity
      else {
        damaged(image, 0, "the segment does not follow the one before it")
        return false
      }
      if header.last != log.map.last { log.map.truncate(after: header.last) }
    }
    log.sequence = header.sequence
    log.chain = logFile.chain
    log.hardState = header.hardState
    log.storedState = header.hardState
    log.claim = logFile.claim
    return true
  }

  /// Applies a group's records to the map. Returns `false` if they do not continue the log.
  private mutating func replay(_ group: ScannedGroup, in logFile: UInt64) -> Bool {
    let location = GroupLocation(
      logFile: logFile, block: group.blocks.lowerBound, blocks: group.blocks.count)
    for record in group.records {
      switch record {
      case .truncate(let id):
        let known = log.map.term(at: id.index)
        guard id.index < log.map.last.index, known == nil || known == id.term,
          known != nil || id.index < log.map.base.index
        else { return false }
        log.map.truncate(after: id)
      case .entry(let entry):
        guard log.map.append(entry.id, at: location) else { return false }
      case .reset(let id): log.map = LogMap(base: id)
      case .claim(let claim): log.claim = claim
      case .head, .repair: return false
      }
    }
    let state = group.header.hardState
    guard group.header.last == log.map.last, state.term >= log.hardState.term else { return false }
    log.hardState = state
    log.storedState = state
    log.sequence = group.header.sequence
    log.chain = group.chain
    return true
  }

  /// Adopts the term and vote from a torn group. They were never sent to a peer, so keeping them is
  /// safe. As a result, either of a vote's two copies is enough to preserve it.
  private mutating func adopt(_ survivor: HardState?) {
    guard let survivor, survivor.term >= log.hardState.term else { return }
    if survivor.term > log.hardState.term || log.hardState.vote == nil {
      log.hardState.term = survivor.term
      log.hardState.vote = survivor.vote
    }
  }

  /// Records a corruption if a file's predecessor exists but has no head.
  private mutating func checkLeftovers() {
    guard log.damage == nil, let last = log.logFiles.last else { return }
    let named = Set(log.logFiles.map(\.head.previousFile))
    for number in log.blank + log.torn where named.contains(number) {
      log.damage = LogCorruption(
        file: DiskPath.join(directory, LogFormat.fileName(number)), offset: 0,
        reason: "the segment's head is missing, but later segments refer to it")
    }
    if let torn = log.torn.last, torn > last.number { log.tail = .torn }
  }

  private mutating func count(_ group: ScannedGroup, _ position: Int) {
    log.logFiles[position].report.groups += 1
    for case .entry in group.records { log.logFiles[position].report.entries += 1 }
  }

  /// Records a corruption, unless an earlier one is already recorded.
  private mutating func damaged(_ image: LogFileImage, _ block: Int, _ reason: String) {
    guard log.damage == nil else { return }
    log.damage = LogCorruption(
      file: image.path, offset: block * LogFormat.blockBytes, reason: reason)
  }
}
