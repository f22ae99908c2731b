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
  /// The latest bodies and their results, because a shared response has the same storage for all its clients.
  private static let recent = Mutex<[(plain: [UInt8], result: EventLoopFuture<[UInt8]>)]>([])
  private static let recentMax = (count: 8, bytes: 2 << 20)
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
    let plain = response.content.bytes
    let known = recent.withLock { all in
      all.firstIndex { address(of: $0.plain) == address(of: plain) }.map {
        all.append(all.remove(at: $0))
        return all[all.count - 1].result
      }
    }
    return (known?.hop(to: loop) ?? start(plain, on: loop))?.map { compressed(response, $0) }
  }

  private static func address(of bytes: [UInt8]) -> Int {
    bytes.withUnsafeBytes { Int(bitPattern: $0.baseAddress) }
  }

  private static func start(_ plain: [UInt8], on loop: any EventLoop) -> EventLoopFuture<[UInt8]>? {
    guard waiting.add(1, ordering: .relaxed).newValue <= pendingMax else {
      waiting.subtract(1, ordering: .relaxed)
      return nil
    }
    let result = thread.runIfActive(eventLoop: loop) {
      defer { waiting.subtract(1, ordering: .relaxed) }
      return compress(plain, effort: 1)
    }
    if plain.count <= recentMax.bytes {
      recent.withLock { $0 = $0.suffix(recentMax.count - 1) + [(plain, result)] }
    }
    return result
  }

  /// Compresses at a level from 1 (fastest) to 9 (smallest). Returns no bytes if the result is not
  /// smaller.
  static func compress(_ plain: [UInt8], effort: Int32) -> [UInt8] {
    let made = Gzip.compress(plain, effort: effort)
    return made.count < plain.count ? made : []
  }

  private static func compressed(_ response: HTTPResponse, _ body: [UInt8]) -> HTTPResponse {
    if body.isEmpty { return response }
    var compressed = response
    compressed.content = .bytes(body)
    compressed.headers += [("Content-Encoding", "gzip"), ("Vary", "Accept-Encoding")]
    return compressed
  }
}
