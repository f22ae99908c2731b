// Writes an HTTP/1.1 response into one buffer, at a fraction of the cost of NIO's encoder.
//
// Invariant: no header value can end its line.
// Not here: the order of responses (HTTPConnection).

import Gateway
import NIOCore
import NIOHTTP1
import Wire

extension HTTPResponse {
  /// Enough for the status line, `Date`, `Content-Length`, `Connection` and the empty line.
  private static var fixedBytesMax: Int { 192 }

  /// Returns the head and, unless `omitBody` is set, the body.
  func encoded(date: String, keepAlive: Bool, omitBody: Bool = false) -> ByteBuffer {
    let hasContent = status != 204 && status != 304
    let content = hasContent && !omitBody ? body : []
    var capacity = Self.fixedBytesMax + content.count
    for (name, value) in headers { capacity += name.utf8.count + value.utf8.count + 4 }
    var buffer = ByteBufferAllocator().buffer(capacity: capacity)
    buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: capacity) { space in
      guard let memory = space.baseAddress else { preconditionFailure("a buffer has an address") }
      var packer = Packer(memory: memory, capacity: space.count)
      packer.literal("HTTP/1.1 ")
      packer.text(String(status))
      packer.literal(" ")
      packer.text(HTTPResponseStatus(statusCode: status).reasonPhrase)
      packer.header("Date", date)
      for (name, value) in headers { packer.header(name, value) }
      if hasContent { packer.header("Content-Length", String(body.count)) }
      packer.literal(
        keepAlive ? "\r\nConnection: keep-alive\r\n\r\n" : "\r\nConnection: close\r\n\r\n")
      content.withUnsafeBytes { packer.raw($0) }
      return packer.count
    }
    return buffer
  }
}

extension Packer {
  /// Ends the current line and writes a header.
  fileprivate mutating func header(_ name: String, _ value: String) {
    literal("\r\n")
    text(name)
    literal(": ")
    text(value)
  }

  fileprivate mutating func literal(_ text: StaticString) {
    raw(UnsafeRawBufferPointer(start: text.utf8Start, count: text.utf8CodeUnitCount))
  }

  /// Writes text, with a space in place of each control character.
  fileprivate mutating func text(_ text: String) {
    var text = text
    text.withUTF8 { bytes in
      block(atMost: bytes.count) { memory in
        for at in bytes.indices {
          memory.storeBytes(of: max(bytes[at], 0x20), toByteOffset: at, as: UInt8.self)
        }
        return bytes.count
      }
    }
  }
}
