// FrameReader: assembles a WebSocket client's frames into messages (RFC 6455, section 5).
//
// Invariants: a message over `messageBytesMax` is rejected by its declared length, before it is buffered;
// all input after a protocol error is ignored.
// Not here: sockets (Node), outgoing frames (ServerFrame), handling messages (the sessions).

import Wire

/// Parses a connection's bytes into messages.
public struct FrameReader: Sendable {
  /// The maximum size of a message, across all fragments.
  public static let messageBytesMax = 65_536
  /// The maximum number of frames per message. Empty frames cost work but no bytes.
  static let fragmentsMax = 1024

  /// A complete message from the client.
  public enum Message: Equatable, Sendable {
    /// A text message, in UTF-8.
    case text([UInt8])
    case ping([UInt8])
    case pong([UInt8])
    /// The client is closing the connection, with an optional status code.
    case close(code: UInt16?)
    /// The client broke the protocol: close with this code. Always the last message.
    case failure(code: UInt16, reason: String)
  }

  private struct Failure: Error {
    var code: UInt16 = 1002
    var reason: String
  }

  private struct Frame {
    var isFinal: Bool
    var opcode: UInt8
    var payload: [UInt8]
  }

  private var bytes: [UInt8] = []
  private var start = 0
  /// The fragments of an incomplete message.
  private var partial: [UInt8] = []
  /// The number of frames in `partial`.
  private var fragments = 0
  private var isClosed = false

  public init() {}

  /// Whether all buffered bytes have been consumed.
  public var isEmpty: Bool { start == bytes.count }

  /// Buffers bytes received from the client.
  public mutating func append(_ new: UnsafeRawBufferPointer) {
    if isClosed { return }
    if start > 0 {
      bytes.removeSubrange(..<start)
      start = 0
    }
    bytes.append(contentsOf: new)
  }

  /// The next message, or `nil` if more bytes are needed.
  public mutating func next() -> Message? {
    do throws(Failure) {
      while !isClosed, let frame = try frame() {
        if let message = try message(frame) { return message }
      }
      return nil
    } catch {
      isClosed = true
      bytes = []
      start = 0
      return .failure(code: error.code, reason: error.reason)
    }
  }

  // MARK: Frames

  /// Returns the next frame, or `nil` if it is incomplete. Validates the header as soon as it
  /// arrives.
  private mutating func frame() throws(Failure) -> Frame? {
    let ready = bytes.count - start
    guard ready >= 2 else { return nil }
    let (first, second) = (bytes[start], bytes[start + 1])
    let isFinal = first & 0x80 != 0
    let opcode = first & 0x0F
    // No extension that uses these bits was negotiated.
    guard first & 0x70 == 0 else { throw Failure(reason: "Reserved bits are set") }
    guard second & 0x80 != 0 else { throw Failure(reason: "Client frames must be masked") }
    guard opcode <= 2 || (8...10).contains(opcode) else { throw Failure(reason: "Unknown opcode") }
    if opcode == 2 { throw Failure(code: 1003, reason: "Text frames only") }
    let short = Int(second & 0x7F)
    if opcode >= 8, !isFinal || short > 125 {
      throw Failure(reason: "Control frame too long or fragmented")
    }
    let head = 2 + (short == 126 ? 2 : short == 127 ? 8 : 0)
    guard ready >= head else { return nil }
    let length =
      short < 126
      ? UInt64(short) : bytes[start + 2..<start + head].reduce(0) { $0 << 8 | UInt64($1) }
    guard length <= UInt64(Self.messageBytesMax - (opcode == 0 ? partial.count : 0)) else {
      throw Failure(code: 1009, reason: "Message too long")
    }
    guard ready >= head + 4 + Int(length) else { return nil }
    let payload = unmasked(at: start + head, count: Int(length))
    start += head + 4 + Int(length)
    return Frame(isFinal: isFinal, opcode: opcode, payload: payload)
  }

  /// The payload after the four bytes of its mask, eight bytes at a time.
  private func unmasked(at mask: Int, count: Int) -> [UInt8] {
    bytes.withUnsafeBytes { all in
      let source = all.part(mask..<mask + 4 + count)
      let key = UInt64(source.loadUnaligned(as: UInt32.self)) &* 0x1_0000_0001
      return Packer.bytes(count) { packer in
        packer.block(atMost: count) { payload in
          for word in 0..<count / 8 {
            let masked = source.loadUnaligned(fromByteOffset: 4 &+ 8 &* word, as: UInt64.self)
            payload.storeBytes(of: masked ^ key, toByteOffset: 8 &* word, as: UInt64.self)
          }
          for at in count & ~7..<count {
            payload.storeBytes(
              of: source[4 + at] ^ source[at & 3], toByteOffset: at, as: UInt8.self)
          }
          return count
        }
      }
    }
  }

  // MARK: Messages

  /// Returns `nil` if the message continues in another frame.
  private mutating func message(_ frame: Frame) throws(Failure) -> Message? {
    switch frame.opcode {
    case 8: return .close(code: try Self.code(frame.payload))
    case 9: return .ping(frame.payload)
    case 10: return .pong(frame.payload)
    default: break
    }
    guard (fragments == 0) == (frame.opcode == 1) else {
      throw Failure(
        reason: fragments == 0 ? "Unexpected continuation frame" : "Expected a continuation frame")
    }
    fragments += 1
    guard fragments <= Self.fragmentsMax else {
      throw Failure(code: 1009, reason: "Message has too many frames")
    }
    // Append in place; copying for each frame would take quadratic time.
    if partial.isEmpty { partial = frame.payload } else { partial += frame.payload }
    guard frame.isFinal else { return nil }
    let text = partial
    partial = []
    fragments = 0
    guard Self.isUTF8(text) else { throw Failure(code: 1007, reason: "Invalid UTF-8") }
    return .text(text)
  }

  private static func isUTF8(_ text: [UInt8]) -> Bool {
    text.reduce(0, |) < 0x80 || String(validating: text, as: UTF8.self) != nil
  }

  /// The code of a close frame (RFC 6455, section 7.4), `nil` if it has none.
  private static func code(_ payload: [UInt8]) throws(Failure) -> UInt16? {
    if payload.isEmpty { return nil }
    guard payload.count >= 2 else { throw Failure(reason: "Truncated close code") }
    let code = UInt16(payload[0]) << 8 | UInt16(payload[1])
    switch code {
    case 1000...1003, 1007...1014, 3000...4999: break
    default: throw Failure(reason: "Invalid close code")
    }
    guard isUTF8(Array(payload[2...])) else { throw Failure(code: 1007, reason: "Invalid UTF-8") }
    return code
  }
}
