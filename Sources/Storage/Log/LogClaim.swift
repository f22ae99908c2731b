// LogClaim: records what a corrupt log may have lost, until peers have restored it.
//
// A node that acknowledged an entry and then lost it must not vote as if it never had it. The claim
// is therefore stored in the log from the repair until `LogStore.clearSuspect`: in full in every
// file head, and as a flag in every block.
// Not here: how a claim affects voting (Raft).

import Raft
import Wire

/// The entries and vote that a log may have lost to corruption.
public struct LogClaim: Hashable, Sendable {
  public static let none = LogClaim(suspect: nil, voteUnreadable: false)

  /// The extent of the lost entries, or `nil` if none are missing.
  public var suspect: Suspect?
  /// Whether the latest term and vote may be missing.
  public var voteUnreadable: Bool

  public init(suspect: Suspect?, voteUnreadable: Bool) {
    self.suspect = suspect
    self.voteUnreadable = voteUnreadable
  }

  /// Combines this claim with an `earlier` one, for a log that was corrupted again.
  func joined(_ earlier: LogClaim) -> LogClaim {
    var joined = LogClaim(
      suspect: suspect, voteUnreadable: voteUnreadable || earlier.voteUnreadable)
    switch (suspect, earlier.suspect) {
    case (_, nil): break
    case (nil, let other?): joined.suspect = other
    case (.upTo(let a), .upTo(let b)): joined.suspect = .upTo(max(a, b))
    case (.unknown, _), (_, .unknown): joined.suspect = .unknown
    }
    return joined
  }

  func encode(into writer: inout ByteWriter) {
    var flags: UInt8 = voteUnreadable ? 1 : 0
    var id = EntryID.zero
    switch suspect {
    case nil: break
    case .upTo(let last):
      flags |= 2
      id = last
    case .unknown: flags |= 4
    }
    writer.u8(flags)
    writer.u64(id.term.value)
    writer.u64(id.index.value)
  }

  init(_ reader: inout ByteReader) throws(WireError) {
    let flags = try reader.u8()
    let term = Term(try reader.u64())
    let id = EntryID(term: term, index: LogIndex(try reader.u64()))
    voteUnreadable = flags & 1 != 0
    switch flags & ~1 {
    case 0: suspect = nil
    case 2: suspect = .upTo(id)
    case 4: suspect = .unknown
    default: throw .invalid("claim")
    }
  }
}

/// Reads the blocks after a corruption to find the log's former end and its latest term and vote.
///
/// The end is known only if the last written block has a readable header from the newest group. A
/// later unreadable block could have belonged to a newer group.
struct ClaimReader {
  private(set) var newest: BlockHeader?
  /// The file that contains `newest`.
  private(set) var newestFile: UInt64 = 0
  /// Whether the last written block seen so far has a readable header.
  private var endIsReadable = true
  private var endSequence: UInt64 = 0
  /// The numbers of the newest group's blocks that have a readable header.
  private var seen: Set<UInt32> = []

  /// Examines a file's blocks from `block` up to `limit`. Pass files in file order.
  mutating func read(_ image: LogFileImage, from block: Int, limit: Int, identity: UInt32?) {
    var wrote = false
    for position in block..<max(block, min(limit, image.blocks)) {
      if case .blank = image.state(position) { continue }
      wrote = true
      let headers = image.headers(position).filter { identity == nil || $0.identity == identity }
      endIsReadable = !headers.isEmpty
      for header in headers {
        endSequence = header.sequence
        if let known = newest, known.sequence > header.sequence { continue }
        if newest?.sequence != header.sequence { seen = [] }
        newest = header
        newestFile = image.number
        seen.insert(header.number)
      }
    }
    // A truncated file may have lost the end of the log.
    if wrote || block == 0, image.fileBytes > 0, image.isShort { endIsReadable = false }
  }

  /// Returns what the log may have lost to corruption, given that its readable part ends at `last`.
  func claim(after last: EntryID) -> LogClaim {
    guard let newest else {
      return LogClaim(
        suspect: endIsReadable ? .upTo(last) : .unknown, voteUnreadable: !endIsReadable)
    }
    let isWhole = seen.count == Int(newest.count)
    guard endIsReadable, endSequence == newest.sequence else {
      return LogClaim(suspect: .unknown, voteUnreadable: true)
    }
    return LogClaim(suspect: .upTo(newest.last), voteUnreadable: !isWhole)
  }
}
