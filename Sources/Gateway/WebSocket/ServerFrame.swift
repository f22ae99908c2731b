// ServerFrame: outgoing WebSocket frames and the handshake response (RFC 6455, sections 4.2.2 and
// 5.2).
//
// Not here: incoming frames (FrameReader), admitting connections (Node).

import COpenSSL
import Support
import Wire

/// Encodes server frames.
public enum ServerFrame {
  /// The first byte of an unfragmented frame.
  public enum Kind: UInt8, Sendable {
    case text = 0x81
    case close = 0x88
    case ping = 0x89
    case pong = 0x8A
  }

  /// The size of the longest header.
  public static let headBytesMax = 10

  /// Writes the header for a payload of `count` bytes. Frames are never masked or fragmented.
  public static func writeHead(_ kind: Kind, _ count: Int, to packer: inout Packer) {
    packer.u8(kind.rawValue)
    packer.u8(count < 126 ? UInt8(count) : count < 65_536 ? 126 : 127)
    if count >= 65_536 {
      packer.u64(UInt64(count))
    } else if count >= 126 {
      packer.u16(UInt16(count))
    }
  }

  /// The payload of a close frame.
  public static func closing(_ code: UInt16, _ reason: String) -> [UInt8] {
    // A control frame's payload is limited to 125 bytes.
    [UInt8(code >> 8), UInt8(code & 255)] + reason.utf8.prefix(123)
  }

  /// `Sec-WebSocket-Accept` for a client's `Sec-WebSocket-Key`; `nil` if that is not 16 bytes in base64.
  public static func accept(key: String) -> String? {
    let sent = Array(key.utf8)
    guard sent.count == 24, sent.suffix(2) == Array("==".utf8)[...],
      sent.dropLast(2).allSatisfy({
        (0x30...0x39).contains($0) || (0x41...0x5A).contains($0) || (0x61...0x7A).contains($0)
          || $0 == 0x2B || $0 == 0x2F
      })
    else { return nil }
    let text = sent + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11".utf8
    var digest = [UInt8](repeating: 0, count: 20)
    SHA1(text, text.count, &digest)
    return Base64.encode(digest)
  }
}
