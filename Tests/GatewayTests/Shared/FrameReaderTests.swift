// FrameReaderTests: complete and split client frames, and the close code for each RFC 6455
// violation.

import Testing
import Wire

@testable import Gateway

@Suite struct FrameReaderTests {
  static func frame(_ first: UInt8, _ payload: [UInt8], mask: [UInt8] = [1, 2, 3, 250]) -> [UInt8] {
    var bytes = [first]
    switch payload.count {
    case ..<126: bytes.append(0x80 | UInt8(payload.count))
    case ..<65_536:
      bytes += [0x80 | 126, UInt8(payload.count >> 8), UInt8(payload.count & 255)]
    default:
      bytes += [0x80 | 127] + (0..<8).reversed().map { UInt8(payload.count >> ($0 * 8) & 255) }
    }
    return bytes + mask + payload.enumerated().map { $1 ^ mask[$0 % 4] }
  }

  static func text(_ text: String) -> [UInt8] { frame(0x81, Array(text.utf8)) }

  /// Feeds the reader `size` bytes at a time and returns its messages.
  private func read(_ bytes: [UInt8], size: Int = .max) -> [FrameReader.Message] {
    var reader = FrameReader()
    var messages: [FrameReader.Message] = []
    var rest = bytes[...]
    while !rest.isEmpty {
      let chunk = rest.prefix(size)
      rest = rest.dropFirst(size)
      chunk.withUnsafeBytes { reader.append($0) }
      while let message = reader.next() { messages.append(message) }
    }
    return messages
  }

  @Test func `reads messages of every length, however the bytes are split`() {
    for count in [0, 1, 7, 8, 9, 125, 126, 127, 4000, FrameReader.messageBytesMax] {
      let payload = (0..<count).map { UInt8($0 % 96 + 32) }
      let bytes = Self.frame(0x81, payload) + Self.text("next")
      let expected: [FrameReader.Message] = [.text(payload), .text(Array("next".utf8))]
      #expect(read(bytes) == expected)
      #expect(read(bytes, size: 1013) == expected)
      if count < 200 { #expect(read(bytes, size: 1) == expected) }
    }
  }

  @Test func `joins fragments into one message, with control frames between them`() {
    let bytes =
      Self.frame(0x01, Array("a".utf8)) + Self.frame(0x89, [7]) + Self.frame(0x00, [0xC3])
      + Self.frame(0x80, [0xA9]) + Self.frame(0x8A, [])
    #expect(read(bytes) == [.ping([7]), .text(Array("a\u{E9}".utf8)), .pong([])])
  }

  @Test func `limits the frames per message, even if they are empty`() {
    let begun = Self.frame(0x01, [65])
    let more = (2..<FrameReader.fragmentsMax).flatMap { _ in Self.frame(0x00, []) }
    #expect(read(begun + more + Self.frame(0x80, [66])) == [.text([65, 66])])
    let messages = read(begun + more + Self.frame(0x00, []) + Self.frame(0x80, [66]))
    #expect(messages == [.failure(code: 1009, reason: "Message has too many frames")])
  }

  @Test(
    arguments: [
      ("no mask", [0x81, 0x01, 0x41], 1002), ("reserved bits", frame(0xC1, []), 1002),
      ("unknown opcode", frame(0x83, []), 1002), ("binary", frame(0x82, [1]), 1003),
      ("continuation first", frame(0x80, []), 1002),
      ("a message in a message", frame(0x01, [65]) + frame(0x81, [65]), 1002),
      ("half a ping", frame(0x09, []), 1002), ("a long ping", [0x89, 0xFE], 1002),
      ("no UTF-8", frame(0x81, [0xFF]), 1007), ("half a letter", frame(0x81, [0xC3]), 1007),
      ("too long", [0x81, 0xFF, 0, 0, 0, 0, 0, 1, 0, 1], 1009),
      ("longer than any number", [0x81, 0xFF] + [UInt8](repeating: 255, count: 8), 1009),
      ("too long together", frame(0x01, [65]) + [0x80, 0xFF, 0, 0, 0, 0, 0, 1, 0, 0], 1009),
      ("half a close code", frame(0x88, [3]), 1002),
      ("no close code", frame(0x88, [3, 237]), 1002),
      ("a close code of nobody", frame(0x88, [0, 1]), 1002),
      ("a reason that is no text", frame(0x88, [3, 232, 0xFF]), 1007),
    ] as [(String, [UInt8], UInt16)])
  func `a protocol violation closes the connection with its code`(
    name: String, bytes: [UInt8], code: UInt16
  ) {
    let messages = read(bytes + Self.text("never read"))
    #expect(messages.count == 1, "\(name): \(messages)")
    guard case .failure(code, _)? = messages.first else {
      Issue.record("\(name): \(messages)")
      return
    }
  }

  @Test func `reads a close frame with or without a code`() {
    #expect(read(Self.frame(0x88, [])) == [.close(code: nil)])
    #expect(read(Self.frame(0x88, [3, 232] + "bye".utf8)) == [.close(code: 1000)])
    #expect(read(Self.frame(0x88, [0x0F, 0xA0])) == [.close(code: 4000)])
  }

  @Test func `random bytes never trap`() {
    var random = SeededRandom(7)
    for _ in 0..<2000 {
      let noise = (0..<Int(random.next() % 40)).map { _ in UInt8(truncatingIfNeeded: random.next())
      }
      _ = read(noise, size: 1 + Int(random.next() % 9))
    }
  }

  @Test func `the handshake matches the example in RFC 6455`() {
    #expect(
      ServerFrame.accept(key: "dGhlIHNhbXBsZSBub25jZQ==") == "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")
    for key in [
      "", "dGhlIHNhbXBsZSBub25jZQ", "dGhlIHNhbXBsZSBub25jZ===", "dGhlIHNhbXBsZSBub25j Q==",
    ] {
      #expect(ServerFrame.accept(key: key) == nil, "\(key)")
    }
  }

  @Test func `frame headers use the shortest length encoding`() {
    func head(_ count: Int) -> [UInt8] {
      Packer.bytes(ServerFrame.headBytesMax) { ServerFrame.writeHead(.text, count, to: &$0) }
    }
    #expect(head(125) == [0x81, 125])
    #expect(head(126) == [0x81, 126, 0, 126])
    #expect(head(65_536) == [0x81, 127, 0, 0, 0, 0, 0, 1, 0, 0])
    #expect(ServerFrame.closing(1008, String(repeating: "x", count: 200)).count == 125)
  }
}
