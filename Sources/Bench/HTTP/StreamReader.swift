// StreamReader: a WebSocket client for one node's market streams that tracks the latest ticker and
// a local order book.
//
// Invariant: the local book follows Binance's documented procedure (a snapshot, then diffs with U =
// previous u + 1); a gap is recorded as an error.
// Not here: fetching the snapshot (ReplayChecks, over REST).

import NIOCore
import NIOWebSocket
import Support
import Wire

/// One connection to `/ws`. Use it only on its event loop.
final class StreamReader: ChannelInboundHandler {
  typealias InboundIn = WebSocketFrame
  typealias OutboundOut = WebSocketFrame

  private(set) var top: Top?
  private(set) var isOpen = true
  private(set) var error: String?
  private(set) var messages = 0
  /// The diffs received before the snapshot, and the book built from it.
  private var buffered: [JSONValue] = []
  private(set) var book: NaiveBook?
  private(set) var bookUpdate: Int64 = 0
  private var barriers: [Int64: EventLoopPromise<Void>] = [:]
  private var nextID: Int64 = 1
  private var channel: (any Channel)?

  /// Connects and upgrades; the future succeeds when the node has switched protocols.
  static func open(
    _ address: NodeURL, path: String, on loop: any EventLoop
  ) -> EventLoopFuture<NIOLoopBound<StreamReader>> {
    openWebSocket(address, path: path, on: loop) { StreamReader() }
      .flatMapThrowing { channel in
        NIOLoopBound(
          try channel.pipeline.syncOperations.handler(type: StreamReader.self),
          eventLoop: channel.eventLoop)
      }
  }

  func handlerAdded(context: ChannelHandlerContext) { channel = context.channel }

  func channelInactive(context: ChannelHandlerContext) {
    isOpen = false
    for id in barriers.keys.sorted() { barriers[id]?.fail(HTTPFailure.closed) }
    barriers = [:]
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    let frame = unwrapInboundIn(data)
    switch frame.opcode {
    case .text: receive(Array(frame.unmaskedData.readableBytesView))
    case .ping:
      let pong = WebSocketFrame(
        fin: true, opcode: .pong, maskKey: .random(), data: frame.unmaskedData)
      context.writeAndFlush(wrapOutboundOut(pong), promise: nil)
    case .connectionClose: context.close(promise: nil)
    default: break
    }
  }

  func close() { channel?.close(promise: nil) }

  /// Returns a future that succeeds once every message that the node sent before this request has
  /// arrived.
  func barrier() -> EventLoopFuture<Void> {
    guard let channel, isOpen else {
      return channel?.eventLoop.makeFailedFuture(HTTPFailure.closed) ?? missingChannel()
    }
    let promise = channel.eventLoop.makePromise(of: Void.self)
    let id = nextID
    nextID += 1
    barriers[id] = promise
    let text = #"{"method":"LIST_SUBSCRIPTIONS","id":\#(id)}"#
    let frame = WebSocketFrame(
      fin: true, opcode: .text, maskKey: .random(), data: ByteBuffer(string: text))
    channel.writeAndFlush(frame, promise: nil)
    return promise.futureResult
  }

  private func missingChannel() -> EventLoopFuture<Void> {
    preconditionFailure("the stream reader has not been added to a channel")
  }

  // MARK: Messages

  private func receive(_ bytes: [UInt8]) {
    messages += 1
    guard let json = try? JSONValue.parse(bytes) else {
      return fail("received a message that is not JSON")
    }
    if let id = json["id"]?.integer {
      barriers.removeValue(forKey: id)?.succeed()
    } else if json["e"]?.text == "depthUpdate" {
      if book == nil {
        buffered.append(json)
      } else {
        apply(json)
      }
    } else if json["e"] == nil, let update = json["u"]?.integer {
      guard let bid = units(json["b"]), let bidQuantity = units(json["B"]),
        let ask = units(json["a"]), let askQuantity = units(json["A"])
      else { return fail("received a malformed bookTicker") }
      if let top, top.update >= update {
        fail("bookTicker went back from \(top.update) to \(update)")
      }
      top = Top(
        update: update, bid: DepthLevel(price: bid, quantity: bidQuantity),
        ask: DepthLevel(price: ask, quantity: askQuantity))
    }
  }

  /// Initialises the local book from a snapshot, then applies any buffered diffs that are newer.
  func start(bids: [DepthLevel], asks: [DepthLevel], lastUpdate: Int64) {
    var fresh = NaiveBook()
    for level in bids { fresh.set(buy: true, level) }
    for level in asks { fresh.set(buy: false, level) }
    book = fresh
    bookUpdate = lastUpdate
    for json in buffered { apply(json) }
    buffered = []
  }

  private func apply(_ json: JSONValue) {
    guard let first = json["U"]?.integer, let last = json["u"]?.integer,
      let bids = levels(json["b"]),
      let asks = levels(json["a"])
    else { return fail("received a malformed depthUpdate") }
    if last <= bookUpdate { return }
    guard first <= bookUpdate + 1 else {
      return fail("gap in the depth stream: update \(bookUpdate) is followed by U=\(first)")
    }
    for level in bids { book?.set(buy: true, level) }
    for level in asks { book?.set(buy: false, level) }
    bookUpdate = last
  }

  private func fail(_ reason: String) {
    if error == nil { error = reason }
  }
}
