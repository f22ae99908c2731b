// Framing of peer messages: length u32, CRC32C u32, payload.
//
// Invariant: an oversized or corrupt frame closes the connection; frames are never skipped.
// Not here: payloads (PeerHandshake before authentication, Replica's PeerCodec after).

import NIOCore
import Replica
import Wire

/// A peer protocol error, with a one-line message for the log.
struct PeerError: Error, CustomStringConvertible {
  var description: String
  init(_ description: String) { self.description = description }
}

/// The frame format.
enum PeerFrame {
  static let payloadBytesMax = PeerCodec.messageBytesMax
  /// The maximum frame size before the peer is authenticated.
  static let handshakeBytesMax = PeerIntroduction.bytesMax + (8 << 10)
  static let headerBytes = 8

  /// Appends a frame around the payload that `encode` appends. Throws and appends nothing if it is too large.
  static func append(
    to writer: inout ByteWriter, _ encode: (inout ByteWriter) -> Void
  ) throws(PeerError) {
    let start = writer.count
    writer.u64(0)
    encode(&writer)
    let payload = start + headerBytes..<writer.count
    guard payload.count <= payloadBytesMax else {
      writer.truncate(to: start)
      throw PeerError("a frame of \(payload.count) bytes exceeds the limit of \(payloadBytesMax)")
    }
    writer.patch32(at: start, UInt32(payload.count))
    writer.patch32(at: start + 4, CRC32C.of(writer.bytes, in: payload))
  }

  /// Returns the frame of a handshake message, whose fields are all bounded.
  static func around(_ payload: [UInt8]) -> ByteBuffer {
    var writer = ByteWriter(capacity: headerBytes + payload.count)
    writer.u32(UInt32(payload.count))
    writer.u32(CRC32C.of(payload))
    writer.raw(payload)
    return ByteBuffer(bytes: writer.bytes)
  }
}

/// Splits a byte stream into frames. A decoder in the pipeline would cost as much as decrypting a small frame.
struct PeerFrameReader {
  /// The size limit of a payload. It is raised once the peer is authenticated.
  var limit = PeerFrame.handshakeBytesMax
  /// The bytes that have not been consumed, if any.
  private var buffer: ByteBuffer?

  /// Adds received bytes.
  mutating func append(_ bytes: ByteBuffer) {
    guard var rest = buffer.take() else {
      buffer = bytes
      return
    }
    rest.discardReadBytes()
    rest.writeImmutableBuffer(bytes)
    buffer = rest
  }

  /// Returns the next payload, or `nil` if more bytes are needed.
  mutating func next() throws(PeerError) -> [UInt8]? {
    guard var rest = buffer.take() else { return nil }
    defer { if rest.readableBytes > 0 { buffer = rest } }
    guard let header = rest.getInteger(at: rest.readerIndex, as: UInt64.self) else { return nil }
    let (length, checksum) = (Int(header >> 32), UInt32(truncatingIfNeeded: header))
    guard length <= limit else {
      throw PeerError("a frame of \(length) bytes exceeds the limit of \(limit)")
    }
    guard let payload = rest.getBytes(at: rest.readerIndex + PeerFrame.headerBytes, length: length)
    else { return nil }
    guard CRC32C.of(payload) == checksum else { throw PeerError("frame checksum mismatch") }
    rest.moveReaderIndex(forwardBy: PeerFrame.headerBytes + length)
    return payload
  }
}
