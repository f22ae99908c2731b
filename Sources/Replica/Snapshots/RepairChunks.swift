// RepairChunks: transfers a page of rows that exceeds a peer message. The receiver requests one chunk at a time.
//
// Invariants: a page is read and encoded once, whatever its size; the sender keeps at most one page per peer.
// Not here: reading the page, timeouts of the receiver and choosing a peer (Node).

import Raft
import Wire

/// The pages that peers are fetching in chunks. Times are in monotonic microseconds.
public struct OutgoingPages {
  /// The time after which a page is dropped if its peer requests no chunk.
  static let idleTimeout: Int64 = 60_000_000

  private var pages: [(peer: NodeID, number: UInt64, bytes: [UInt8], usedAt: Int64)] = []

  public init() {}

  /// Returns the response to request `number`: the page if it fits in a message, and otherwise its first chunk.
  public mutating func start(
    _ page: RowPage, index: UInt64, number: UInt64, for peer: NodeID, _ now: Int64
  ) -> RepairMessage {
    pages.removeAll { $0.peer == peer }
    let message = RepairMessage.page(number: number, page, index: index)
    var writer = ByteWriter()
    message.encode(into: &writer)
    guard writer.count > PeerCodec.bodyBytesMax else { return message }
    pages.append((peer, number, writer.bytes, now))
    return chunk(at: 0, number: number, for: peer, now)
  }

  /// Returns the response to a `chunkRequest`.
  public mutating func chunk(
    at offset: UInt64, number: UInt64, for peer: NodeID, _ now: Int64
  ) -> RepairMessage {
    guard let slot = pages.firstIndex(where: { $0.peer == peer && $0.number == number }),
      offset < pages[slot].bytes.count
    else { return .refused(number: number) }
    let bytes = pages[slot].bytes[Int(offset)...].prefix(PeerCodec.chunkBytesMax)
    let isLast = bytes.endIndex == pages[slot].bytes.count
    if isLast { pages.remove(at: slot) } else { pages[slot].usedAt = now }
    return .chunk(number: number, .init(offset: offset, isLast: isLast, bytes: Array(bytes)))
  }

  /// Drops the pages of abandoned transfers.
  public mutating func expire(_ now: Int64) {
    pages.removeAll { now - $0.usedAt > Self.idleTimeout }
  }
}

/// The chunks of one page that have arrived.
public struct IncomingPage {
  private var bytes: [UInt8] = []

  public init() {}

  /// The offset of the chunk to request next.
  public var nextOffset: UInt64 { UInt64(bytes.count) }

  /// Adds the next chunk. After the last one, returns the fields of `RepairMessage.page`.
  public mutating func add(
    _ chunk: RepairMessage.Chunk
  ) throws(WireError) -> (page: RowPage, index: UInt64)? {
    guard chunk.offset == nextOffset, !chunk.bytes.isEmpty,
      bytes.count <= RepairMessage.valueBytesMax + PeerCodec.bodyBytesMax
    else { throw .invalid("repair chunk") }
    bytes += chunk.bytes
    guard chunk.isLast else { return nil }
    var reader = ByteReader(exchange(&bytes, with: []))
    guard case .page(_, let page, let index) = try RepairMessage(decoding: &reader) else {
      throw .invalid("repair message kind")
    }
    try reader.finish()
    return (page, index)
  }
}
