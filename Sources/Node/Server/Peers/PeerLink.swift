// The outbound connection to one peer on one lane.
//
// Invariant: messages that cannot be sent are dropped, so buffers stay bounded.
// Not here: the set of peers (PeerNetwork), their socket addresses (PeerRoute), the handshake (PeerConnections).

import Glibc
import Logging
import NIOCore
import NIOPosix
import NIOSSL
import Raft
import Replica
import Support
import Wire

extension PeerMessage {
  /// The lane that carries this message.
  var lane: PeerLane { isBulk ? .bulk : .consensus }
}

/// An outbound connection to another node.
final class PeerLink {
  /// The send buffer limit, above which messages are dropped.
  private var bufferedBytesMax: Int { lane == .bulk ? 4 << 20 : 16 << 20 }
  private static let backoffMin = 20
  private static let backoffMax = 200

  private(set) var peer: PeerAddress
  /// Shared by both lanes. The bulk lane only follows the address that the consensus lane has found.
  private(set) var route: PeerRoute
  private let lane: PeerLane
  private let context: PeerContext
  private unowned let network: PeerNetwork
  private var channel: (any Channel)?
  private var attempt: (any Channel)?
  private var dropped = 0
  private var backoff = PeerLink.backoffMin
  private static let heldMax = 8
  private var held: [Outgoing] = []
  private var stopped = false
  private var isDialling = false
  /// The address of the current dial or connection, unless the peer has moved since.
  private var dialled: SocketAddress?
  /// The latest reasons for failure, which are not logged again. Each address can have its own.
  private var lastFailures: [String] = []

  init(
    _ peer: PeerAddress, by route: PeerRoute, lane: PeerLane, context: PeerContext,
    network: PeerNetwork
  ) {
    self.peer = peer
    self.route = route
    self.lane = lane
    self.context = context
    self.network = network
  }

  /// This node's handshake payload.
  var introduction: PeerIntroduction { network.introduction(lane) }

  /// Records the peers listed in a rejection.
  func learn(of others: [PeerAddress]) { network.learn(of: others) }

  /// Reconnects to the peer at a new address.
  func move(to address: NodeAddress, by route: PeerRoute) {
    (peer.address, self.route, dialled) = (address, route, nil)
    channel?.close(promise: nil)
    attempt?.close(promise: nil)
  }

  func dial() {
    guard !stopped else { return }
    if lane == .consensus { route.refresh() }
    guard let target = lane == .bulk ? route.proven : route.next else { return redial() }
    (isDialling, dialled) = (true, target.address)
    let bound = NIOLoopBound(self, eventLoop: network.loop)
    let peers = context
    let peer = peer
    let lane = lane
    let secret = peers.secrets[target.failures % peers.secrets.count]
    // TCP_USER_TIMEOUT (18) detects a dead connection in seconds instead of minutes.
    ClientBootstrap(group: network.loop)
      .channelOption(.tcpOption(.tcp_nodelay), value: 1)
      .channelOption(.tcpOption(.init(rawValue: 18)), value: 3000)
      .connectTimeout(.seconds(1))
      .channelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          let link = bound.value
          link.attempt = channel
          if lane == .consensus { channel.avoidBBR() }
          try channel.pipeline.syncOperations.addHandler(
            DialledPeer(peers, to: peer, lane: lane, secret: secret, link: link))
        }
      }
      .connect(to: target.address)
      .whenFailure { error in
        let reason = (error as? IOError).map { String(cString: strerror($0.errnoCode)) }
        bound.value.logFailure("cannot connect: \(reason ?? "\(error)")")
        bound.value.failed(inHandshake: false)
      }
  }

  private func failed(inHandshake: Bool) {
    if lane == .consensus, let dialled { route.failed(at: dialled, inHandshake: inHandshake) }
    redial()
  }

  private func redial() {
    isDialling = false
    held = []
    // Bulk connections are reopened on demand.
    guard !stopped, lane == .consensus else { return }
    let bound = NIOLoopBound(self, eventLoop: network.loop)
    network.loop.scheduleTask(in: .milliseconds(Int64(backoff))) { bound.value.dial() }
    backoff = min(backoff * 2, Self.backoffMax)
  }

  func ready(_ channel: any Channel, _ introduction: PeerIntroduction) {
    self.channel = channel
    backoff = Self.backoffMin
    lastFailures = []
    guard lane == .consensus else {
      let waiting = held
      held = []
      return send(waiting)
    }
    if let dialled { route.connected(at: dialled) }
    network.learn(PeerAddress(id: peer.id, address: introduction.address), book: introduction.book)
    network.connected.withLock { _ = $0.insert(peer.id) }
    let isEncrypted =
      (try? channel.pipeline.syncOperations.handler(type: NIOSSLClientHandler.self)) != nil
    let way = isEncrypted ? "by TLS" : "in plain text"
    context.log.info("connected to node \(peer.id) \(way) at \(peer.address)")
  }

  func closed() {
    attempt = nil
    guard channel != nil else { return failed(inHandshake: true) }
    (channel, isDialling) = (nil, false)
    guard lane == .consensus else { return }
    network.connected.withLock { _ = $0.remove(peer.id) }
    if !stopped { context.log.info("connection to node \(peer.id) closed") }
    redial()
  }

  func logFailure(_ reason: String) {
    guard !lastFailures.contains(reason) else { return }
    lastFailures = lastFailures.suffix(7) + [reason]
    context.log.warning("node \(peer.id) at \(peer.address): \(reason)")
  }

  /// Sends the messages addressed to this peer and lane.
  func send(_ messages: [Outgoing]) {
    let id = peer.id
    let own = messages.indices.lazy.filter { [lane] in
      messages[$0].to == id && messages[$0].message.lane == lane
    }
    guard !own.isEmpty else { return }
    guard let channel else {
      guard lane == .bulk else { return }
      // Hold a few messages until connected. The sender limits how many are in flight.
      held += own.prefix(Self.heldMax - min(held.count, Self.heldMax)).map { messages[$0] }
      if !isDialling { dial() }
      return
    }
    // A writable channel has buffered at most 64 KiB.
    let buffered =
      channel.isWritable ? 0 : (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    var writer = ByteWriter(capacity: 512)
    for position in own {
      guard buffered + writer.count <= bufferedBytesMax else {
        drop()
        continue
      }
      do {
        try PeerFrame.append(to: &writer) {
          PeerCodec.encode(messages[position].message, into: &$0)
        }
        context.metrics.peerMessages.sent.add()
      } catch {
        logFailure("dropped a message: \(error); report this as a bug")
      }
    }
    guard writer.count > 0 else { return }
    channel.pipeline.syncOperations.writeAndFlush(
      NIOAny(ByteBuffer(bytes: writer.bytes)), promise: nil)
  }

  private func drop() {
    dropped += 1
    // Bulk senders retry on their own.
    guard lane == .consensus else { return }
    if dropped == 1 || dropped.isMultiple(of: 10_000) {
      context.log.warning(
        "node \(peer.id) is reading too slowly; \(dropped) messages have been dropped")
    }
  }

  func stop() {
    stopped = true
    route.stop()
    channel?.close(promise: nil)
    attempt?.close(promise: nil)
  }
}
