// RepairMessage: the messages with which a node fetches rows of history to repair a damaged file.
//
// Invariant: decoding is bounded and never traps.
// Not here: sending and answering them (Node), rewriting the file (Storage).

import Wire

/// A request for rows, or the response to one.
public enum RepairMessage: Equatable, Sendable {
  /// Requests rows from a store that holds at least the log index `atLeast`.
  case request(number: UInt64, RowRequest, atLeast: UInt64)
  /// The rows reflect no entry after the log index `index`.
  case page(number: UInt64, RowPage, index: UInt64)
  /// The peer cannot supply the first row now.
  case refused(number: UInt64)
  /// The response to a request whose page exceeds a message, or to a `chunkRequest`.
  case chunk(number: UInt64, Chunk)
  case chunkRequest(number: UInt64, offset: UInt64)

  /// A part of an encoded `page` message.
  public struct Chunk: Equatable, Sendable {
    var offset: UInt64
    var isLast: Bool
    var bytes: [UInt8]
  }

  /// The largest value that a `RowBatch` can hold.
  static let valueBytesMax = Int(Int32.max)

  func encode(into writer: inout ByteWriter) {
    switch self {
    case .request(let number, let request, let atLeast):
      writer.u8(1)
      writer.u64(number)
      writer.blob16(request.from)
      writer.blob16(request.upTo)
      writer.i64(request.times.lowerBound)
      writer.i64(request.times.upperBound)
      writer.u64(atLeast)
    case .page(let number, let page, let index):
      writer.u8(2)
      writer.u64(number)
      writer.u64(index)
      writer.bool(page.isLast)
      writer.u32(UInt32(page.rows.count))
      for row in page.rows {
        writer.blob16(row.key)
        writer.blob32(row.value ?? [])
      }
    case .refused(let number):
      writer.u8(3)
      writer.u64(number)
    case .chunk(let number, let chunk):
      writer.u8(5)
      writer.u64(number)
      writer.u64(chunk.offset)
      writer.bool(chunk.isLast)
      writer.blob32(chunk.bytes)
    case .chunkRequest(let number, let offset):
      writer.u8(6)
      writer.u64(number)
      writer.u64(offset)
    }
  }

  init(decoding reader: inout ByteReader) throws(WireError) {
    let (kind, number) = (try reader.u8(), try reader.u64())
    switch kind {
    // Release 0.6 sends kind 4 if it expects a large row.
    case 1, 4:
      let (from, upTo) = (try reader.blob16(), try reader.blob16())
      let (since, until) = (try reader.i64(), try reader.i64())
      guard from.lexicographicallyPrecedes(upTo), since <= until else {
        throw .invalid("row range")
      }
      self = .request(
        number: number, RowRequest(from: from, upTo: upTo, times: since...until),
        atLeast: try reader.u64())
    case 2:
      let index = try reader.u64()
      var page = RowPage(rows: [], isLast: try reader.bool())
      for _ in 0..<(try reader.u32()) {
        page.rows.append(
          RowChange(key: try reader.blob16(), value: try reader.blob32(limit: Self.valueBytesMax)))
      }
      self = .page(number: number, page, index: index)
    case 3: self = .refused(number: number)
    case 5:
      let chunk = Chunk(
        offset: try reader.u64(), isLast: try reader.bool(),
        bytes: try reader.blob32(limit: PeerCodec.chunkBytesMax))
      self = .chunk(number: number, chunk)
    case 6: self = .chunkRequest(number: number, offset: try reader.u64())
    default: throw .invalid("repair message kind")
    }
  }
}
