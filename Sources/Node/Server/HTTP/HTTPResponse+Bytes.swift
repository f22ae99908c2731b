// Writes an HTTP/1.1 response into one buffer, at a fraction of the cost of NIO's encoder.
//
// Not here: the APIs' headers (Gateway's HTTPResponse), the order of responses (HTTPConnection).

import Gateway
import NIOCore
import NIOHTTP1
import Support
import Wire

extension HTTPResponse {
  /// Enough for the status line, `Date`, `Content-Length`, `Connection` and the empty line.
  private static var fixedBytesMax: Int { 192 }

  /// Returns the head and, unless `omitBody` is set, the body.
  func encoded(date: String, keepAlive: Bool, omitBody: Bool = false) -> ByteBuffer {
    let capacity = Self.fixedBytesMax + headerBytesMax + (omitBody ? 0 : content.bytesMax)
    var buffer = ByteBufferAllocator().buffer(capacity: capacity)
    buffer.pack(atMost: capacity) { packer in
      packer.literal("HTTP/1.1 ")
      packer.number(Int64(status))
      packer.literal(" ")
      packer.headerText(HTTPResponseStatus(statusCode: status).reasonPhrase)
      packer.literal("\r\nDate: ")
      packer.headerText(date)
      writeHeaders(to: &packer)
      guard status != 204, status != 304 else { return packer.endHead(keepAlive: keepAlive) }
      packer.literal("\r\nContent-Length: ")
      func endHead(_ length: Int, _ packer: inout Packer) {
        packer.number(Int64(length))
        packer.endHead(keepAlive: keepAlive)
      }
      guard !omitBody else { return endHead(content.bytes.count, &packer) }
      packer.prefixed(
        expectedBytes: content.expectedBytes, prefix: endHead, body: content.write)
    }
    return buffer
  }
}

extension Packer {
  fileprivate mutating func endHead(keepAlive: Bool) {
    if keepAlive {
      literal("\r\nConnection: keep-alive\r\n\r\n")
    } else {
      literal("\r\nConnection: close\r\n\r\n")
    }
  }
}

extension ByteBuffer {
  /// Calls `body` to append at most `capacity` bytes.
  @inline(__always) mutating func pack(atMost capacity: Int, _ body: (inout Packer) -> Void) {
    writeWithUnsafeMutableBytes(minimumWritableBytes: capacity) { space in
      guard let memory = space.baseAddress else { preconditionFailure("a buffer has an address") }
      var packer = Packer(memory: memory, capacity: space.count)
      body(&packer)
      return packer.count
    }
  }
}
