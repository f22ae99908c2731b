// HTTP compression: gzips large query responses if the Accept-Encoding header allows it.
//
// Invariants: compression runs on its own thread, so it never delays an order. The queue is short;
// when it is full, responses are sent uncompressed.
// Not here: response ordering (HTTPConnection).

import Gateway
import NIOCore
import NIOHTTP1
import NIOPosix
import Support
import Synchronization
import Wire

/// Response compression and its thread.
enum Compression {
  /// Smaller responses gain nothing from compression.
  private static let bytesMin = 8 << 10
  private static let pendingMax = 16
  private static let waiting = Atomic<Int>(0)
  private static let thread: NIOThreadPool = {
    let pool = NIOThreadPool(numberOfThreads: 1)
    pool.start()
    return pool
  }()

  /// Returns whether the client accepts gzip (RFC 9110, 12.5.3).
  static func acceptsGzip(_ headers: HTTPHeaders) -> Bool {
    headers[canonicalForm: "accept-encoding"].contains {
      let parts = $0.lowercased().split { $0 == ";" || $0.isWhitespace }
      return parts.first == "gzip"
        && !parts.contains {
          $0.hasPrefix("q=0") && $0.dropFirst(2).allSatisfy { "0.".contains($0) }
        }
    }
  }

  /// Compresses a response. Returns `nil` if it should be sent uncompressed.
  ///
  /// - Parameter headers: the request's headers.
  static func compress(
    _ response: HTTPResponse, for headers: HTTPHeaders, on loop: any EventLoop
  ) -> EventLoopFuture<HTTPResponse>? {
    guard response.content.expectedBytes >= bytesMin, acceptsGzip(headers) else { return nil }
    guard waiting.add(1, ordering: .relaxed).newValue <= pendingMax else {
      waiting.subtract(1, ordering: .relaxed)
      return nil
    }
    return thread.runIfActive(eventLoop: loop) {
      defer { waiting.subtract(1, ordering: .relaxed) }
      return compressed(response)
    }
  }

  /// Compresses at a level from 1 (fastest) to 9 (smallest). Returns no bytes if the result is not
  /// smaller.
  static func compress(_ plain: [UInt8], effort: Int32) -> [UInt8] {
    let made = Gzip.compress(plain, effort: effort)
    return made.count < plain.count ? made : []
  }

  private static func compressed(_ response: HTTPResponse) -> HTTPResponse {
    let body = compress(response.content.bytes, effort: 1)
    if body.isEmpty { return response }
    var compressed = response
    compressed.content = .bytes(body)
    compressed.headers += [("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding")]
    return compressed
  }
}
