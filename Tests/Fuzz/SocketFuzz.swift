// SocketFuzz: a libFuzzer target over what stands before a connection is understood: heads of HTTP, frames of peers and
// their handshake.
//
// Whatever NIO's decoder takes and the node does not refuse has to leave the connection in step: the request behind it
// is read as that request, however the bytes are cut.
// Built by scripts/fuzz.sh together with the files of Node that it looks at; not part of the package.

import Gateway
import NIOCore
import NIOEmbedded
import NIOHTTP1
import Raft
import Wire

/// All that the peers' files need of the node's log.
enum StderrLog {
  static func escaped(_ text: String) -> String { text }
}

/// Takes requests as HTTPConnection does, as far as it has to know where they end.
private final class Requests: ChannelInboundHandler {
  typealias InboundIn = HTTPServerRequestPart

  /// Targets and lengths of the requests that were taken whole.
  private(set) var whole: [String] = []
  private(set) var isOver = false
  private var head: HTTPRequestHead?
  private var bytes = 0
  private var hasStopped = false

  func takeStop() -> Bool {
    defer { hasStopped = false }
    return hasStopped
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if isOver { return }
    switch Self.unwrapInboundIn(data) {
    case .head(var next):
      if !next.uri.hasPrefix("/") { next.uri = HTTPHeadCheck.originForm(of: next.uri) }
      isOver = HTTPHeadCheck.refusal(of: next) != nil
      head = next
      bytes = 0
    case .body(let part): bytes += part.readableBytes
    case .end:
      guard let head else { return }
      whole.append("\(head.method) \(head.uri) \(bytes)")
      hasStopped = HTTPHeadCheck.stopsDecoder(head)
      isOver = !head.isKeepAlive || (head.headers.contains(name: "upgrade") && !hasStopped)
    }
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { isOver = true }
}

private func requests(_ bytes: [UInt8], size: Int) -> Requests {
  let requests = Requests()
  let decoder = ByteToMessageHandler(RequestDecoder { requests.takeStop() })
  let channel = EmbeddedChannel(handlers: [decoder, requests])
  for start in stride(from: 0, to: bytes.count, by: size) where !requests.isOver {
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
  precondition(requests(bytes + next, size: size).whole == both.whole, "other requests in pieces")
  guard !first.isOver, both.whole.count > first.whole.count else { return }
  precondition(both.whole.starts(with: first.whole), "other requests when one follows")
}

private func checkHandshake(_ input: [UInt8]) {
  if let said = try? PeerIntroduction(decoding: input) {
    guard let again = try? PeerIntroduction(decoding: said.encoded) else {
      preconditionFailure("an introduction that cannot be read again")
    }
    precondition(again.encoded == said.encoded, "another introduction when written again")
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
