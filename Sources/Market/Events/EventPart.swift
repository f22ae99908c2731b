// EventPart: one row of the event log, which holds all events of an entry or a part of them.
//
// Key: the log index and, for each part after the first, the ordinal u32 of its first event.
// Value: the layout, the entry timestamp, and the events. Layout 1 is a whole entry. Layout 2 is a part, and has a
// count u32 and the `Mention`s before the events, so that a reader can skip it without decoding them. A restored
// cluster writes layouts 3 and 4 instead, in which the entry's first execution id follows the timestamp.
// Not here: splitting an entry (EventRows), choosing parts (ReadModel+Events).

import Schema
import Wire

/// A stored row whose events are not decoded yet.
struct EventPart {
  /// The size of the events after which the next part begins.
  static let bytesMax = 64 << 10
  static let newestLayout: UInt8 = 4

  /// An account that an event concerns, with the kind of the event in the lowest two bits. The truncated id still has
  /// the account's ordinal, so it is unique.
  struct Mention {
    enum Kind: UInt32 {
      case other, balance, withdrawal
    }

    let bits: UInt32

    @inline(__always) init(_ account: AccountID, _ kind: Kind) {
      bits = UInt32(truncatingIfNeeded: account.value) << 2 | kind.rawValue
    }
  }

  let index: UInt64
  let firstOrdinal: UInt32
  let stamp: Int64
  let isWhole: Bool
  private let firstExecution: Int64
  private var mentions: [UInt32] = []
  private var reader: ByteReader

  var eventBytes: Int { reader.left }

  init(key: [UInt8], value: [UInt8]) throws(WireError) {
    index = UInt64(try MarketRows.number(key, at: 3))
    var rest = ByteReader(key, in: MarketRows.afterIndex..<key.count)
    firstOrdinal = rest.left > 0 ? try rest.u32() : 0
    let opened = try MarketRows.openVersioned(value, upTo: Self.newestLayout)
    (reader, isWhole) = (opened.reader, opened.version % 2 == 1)
    stamp = try reader.i64()
    firstExecution = opened.version > 2 ? try reader.i64(in: .counters) : 0
    for _ in 0..<(isWhole ? 0 : try reader.u32()) { mentions.append(try reader.u32()) }
  }

  /// Returns the kinds of the account's events in a part, in order.
  func kinds(of account: AccountID) -> [Mention.Kind] {
    let own = Mention(account, .other).bits
    return mentions.compactMap { Mention.Kind(rawValue: $0 ^ own) }
  }

  func decode() throws(WireError) -> EntryEvents {
    var reader = reader
    var entry = EntryEvents(index: index, stamp: stamp, try EventCodec.decode(&reader, at: stamp))
    entry.firstExecution = firstExecution
    guard firstOrdinal <= Int32.max else { throw .invalid("event ordinal") }
    for position in entry.events.indices { entry.events[position].ordinal += firstOrdinal }
    return entry
  }
}
