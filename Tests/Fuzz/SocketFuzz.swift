// SocketFuzz: a libFuzzer target for HTTP request heads and the peer handshake.
//
// An accepted request must not change how the next one is parsed, however the bytes are split.
// Built by scripts/fuzz.sh together with the Node files that it tests; not part of the package.

import Gateway
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Raft
import Wire

/// A stub for the part of the node's log that the peer files use.
enum LogLine {
  static func escaped(_ text: String) -> String { text }
}

/// Finds request boundaries in the same way as HTTPConnection.
private final class Requests: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart

  /// The method, target and body length of each complete request.
  private(set) var complete: [String] = []
  private(set) var isClosed = false
  private var head: HTTPRequestHead?
  private var bytes = 0
  private var hasStopped = false

  func takeStop() -> Bool {
    defer { hasStopped = false }
    return hasStopped
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isClosed { return }
    switch Self.unwrapInboundIn(data) {
    case .head(var next):
      if !next.uri.hasPrefix("/") { next.uri = HTTPHeadCheck.originForm(of: next.uri) }
      isClosed = HTTPHeadCheck.rejection(of: next) != nil
      head = next
      bytes = 0
    case .body(let part): bytes += part.readableBytes
    case .end:
      guard let head else { return }
      complete.append("\(head.method) \(head.uri) \(bytes)")
      hasStopped = HTTPHeadCheck.stopsDecoder(head)
      isClosed = !head.isKeepAlive || (head.headers.contains(name: "upgrade") && !hasStopped)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { isClosed = true }
}

private func requests(_ bytes: [UInt8], size: Int) -> Requests {
  let requests = Requests()
  let decoder = ByteToMessageHandler(RequestDecoder { requests.takeStop() })
  let channel = EmbeddedChannel(handlers: [decoder, requests])
  for start in stride(from: 0, to: bytes.count, by: size) where !requests.isClosed {
    try? channel.writeInbound(ByteBuffer(bytes: bytes[start..<min(start + size, bytes.count)]))
  }
  _ = try? channel.finish(acceptAlreadyClosed: true)
  return requests
}

private func checkHeads(_ input: [UInt8]) {
  guard let size = input.first.map({ Int($0 % 32) + 1 }) else { return }
  let next = Array("GET /next HTTP/1.1\r\nHost: a\r\n\r\n".utf8)
  let bytes = Array(input.dropFirst())
  let first = requests(bytes, size: bytes.count + 1)
  let both = requests(bytes + next, size: bytes.count + next.count)
  precondition(
    requests(bytes + next, size: size).complete == both.complete,
    "splitting the input changed the requests")
  guard !first.isClosed, both.complete.count > first.complete.count else { return }
  precondition(
    both.complete.starts(with: first.complete), "a following request changed the earlier ones")
}

private func checkHandshake(_ input: [UInt8]) {
  if let decoded = try? PeerIntroduction(decoding: input) {
    guard let again = try? PeerIntroduction(decoding: decoded.encoded) else {
      preconditionFailure("a re-encoded introduction cannot be decoded")
    }
    precondition(again.encoded == decoded.encoded, "an introduction changed in a round trip")
  }
  let nonce = [UInt8](repeating: 1, count: PeerHandshake.nonceBytes)
  for secret in PeerSecret.all([]) {
    _ = try? PeerHandshake.read(call: input, nonce: nonce, fingerprint: [], secrets: [secret])
    _ = try? PeerHandshake.read(
      welcome: input, nonces: nonce + nonce, from: NodeID(1), to: NodeID(2), secret: secret)
  }
}

@_cdecl("LLVMFuzzerTestOneInput")
public func fuzz(_ start: UnsafePointer<UInt8>?, _ count: Int) -> CInt {
  guard let start, count > 0 else { return 0 }
  let input = Array(UnsafeBufferPointer(start: start + 1, count: count - 1))
  if start[0] % 4 == 0 { checkHandshake(input) } else { checkHeads(input) }
  return 0
}
