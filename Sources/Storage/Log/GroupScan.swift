// GroupScan: reads the group that starts at a given block, or classifies why it cannot be read.
//
// Each sync writes one group, each byte is written once, and no 512-byte sector of a written block
// is all zeros. A group is therefore a torn write only if it is last in the file and has an
// all-zero sector. Any other defect is corruption, because the group was once complete.
// Not here: files and their order (LogScanner).

import Raft
import Wire

/// The expected header fields of the next group. A `nil` field is not checked.
struct GroupExpectation {
  var kind: BlockHeader.Kind
  var sequence: UInt64?
  var previous: UInt32?
  var identity: UInt32?
}

/// A decoded group.
struct ScannedGroup {
  var header: BlockHeader
  var blocks: Range<Int>
  var chain: UInt32
  var records: [LogRecord]
}

enum GroupScan {
  /// Nothing was written at or after this block.
  case end
  case group(ScannedGroup)
  /// A partially written group, with the hard state from any readable header.
  case torn(HardState?)
  case damage(block: Int, reason: String)

  /// Reads the group at `block`. Blocks from `limit` onwards are not part of the log.
  static func next(
    _ image: LogFileImage, at block: Int, limit: Int, _ expected: GroupExpectation
  ) -> GroupScan {
    guard block < limit else { return .end }
    guard case .whole(let first) = image.state(block) else {
      return unfinished(image, at: block, limit: limit, expected)
    }
    if let reason = mismatch(first, expected) { return .damage(block: block, reason: reason) }
    guard first.number == 0 else {
      return .damage(block: block, reason: "a group starts with block number \(first.number)")
    }
    guard Int(first.count) <= limit - block else {
      return .damage(block: block, reason: "a group extends beyond the end of the segment")
    }
    let range = block..<block + Int(first.count)
    var headers = [first]
    for next in range.dropFirst() {
      guard case .whole(let header) = image.state(next) else {
        return unfinished(image, at: block, limit: limit, expected)
      }
      guard header.ofGroup == first.ofGroup, Int(header.number) == next - block else {
        return .damage(block: next, reason: "the block belongs to another group")
      }
      headers.append(header)
    }
    return decode(image, range, headers)
  }

  private static func decode(
    _ image: LogFileImage, _ range: Range<Int>, _ headers: [BlockHeader]
  ) -> GroupScan {
    let payload = LogGroup.payload(
      image.bytes, blocks: range, payloadBytes: Int(headers[0].payloadBytes))
    do {
      let records = try LogRecord.decodeAll(payload)
      return .group(
        ScannedGroup(
          header: headers[0].ofGroup, blocks: range, chain: LogGroup.chain(headers),
          records: records))
    } catch {
      return .damage(block: range.lowerBound, reason: "the group's records are damaged (\(error))")
    }
  }

  private static func mismatch(_ header: BlockHeader, _ expected: GroupExpectation) -> String? {
    if let identity = expected.identity, header.identity != identity {
      return "the block belongs to another node or cluster"
    }
    if header.kind != expected.kind { return "a group of another kind is expected here" }
    if let sequence = expected.sequence, header.sequence != sequence {
      return "group \(header.sequence) was found where group \(sequence) is expected"
    }
    if let previous = expected.previous, header.previous != previous {
      return "the group does not follow the one before it (chain checksum)"
    }
    return nil
  }

  /// Decides whether the invalid group at `block` is a torn write or corruption.
  private static func unfinished(
    _ image: LogFileImage, at block: Int, limit: Int, _ expected: GroupExpectation
  ) -> GroupScan {
    if let unreadable = image.firstUnreadable(from: block), unreadable < limit {
      return .damage(block: unreadable, reason: "the block cannot be read")
    }
    if image.isBlank(from: block) { return .end }
    var count: UInt32?
    var survivor: HardState?
    for position in block..<limit {
      for header in image.headers(position) {
        let found = "block \(header.number) of group \(header.sequence) is stored here"
        if let reason = mismatch(header, expected) {
          return .damage(
            block: min(position, firstDamaged(image, block, limit)), reason: "\(found): \(reason)")
        }
        guard position - Int(header.number) == block, count ?? header.count == header.count,
          Int(header.count) <= limit - block
        else {
          return .damage(
            block: firstDamaged(image, block, limit),
            reason: "\(found), which is the wrong position")
        }
        count = header.count
        survivor = header.hardState
      }
    }
    // Without a readable header the group's length is unknown, so examine only its first block.
    let range = block..<block + Int(count ?? 1)
    if count != nil, let more = image.firstWritten(from: range.upperBound), more < limit {
      return .damage(
        block: firstDamaged(image, block, limit),
        reason: "the group is damaged and is followed by more data")
    }
    guard image.hasBlankSector(range) else {
      let bad = firstDamaged(image, block, limit)
      if case .damaged(let reason) = image.state(bad) { return .damage(block: bad, reason: reason) }
      return .damage(block: bad, reason: "the group is damaged")
    }
    return .torn(survivor)
  }

  private static func firstDamaged(_ image: LogFileImage, _ block: Int, _ limit: Int) -> Int {
    (block..<limit).first {
      if case .whole = image.state($0) { return false }
      return true
    } ?? block
  }
}
