// The NIO handlers for both ends of a peer connection. The dialling end sends and the accepting end
// receives.
//
// Each direction has its own connection. A closed inbound connection then means that its sender is
// gone, which fast failover relies on, and simultaneous dials need no tie-break.
//
// Invariant: no message reaches the core thread before the handshake succeeds and the core accepts
// the peer.
// Not here: choosing whom to dial (PeerNetwork).

import Logging
import NIOCore
import NIOSSL
import NIOTLS
import Raft
import Replica
import Support
import Wire

/// Callbacks from the transport to the rest of the node, called on the peer event loop.
struct PeerHooks: Sendable {
  /// Returns this node's current encoded `HandshakeMessage`.
  var handshake: @Sendable () -> [UInt8]
  /// Reports an authenticated handshake. `connection` is `nil` on the dialling end. Call `verdict`
  /// from any thread, with `nil` to accept the peer or a reason to reject it.
  var authenticated:
    @Sendable (
      _ from: PeerAddress, _ handshake: [UInt8], _ connection: UInt64?,
      _ verdict: @escaping @Sendable (String?) -> Void
    ) -> Void
  /// Reports that a peer has rejected this node, with the peer's authenticated handshake.
  var rejected: @Sendable (_ by: NodeID, _ handshake: [UInt8]) -> Void
  var receive: @Sendable (_ from: NodeID, _ connection: UInt64, _ payload: [UInt8]) -> Void
  /// The other side closed an accepted connection.
  var lost: @Sendable (_ from: NodeID, _ connection: UInt64) -> Void
}

/// Values that all peer connections share.
struct PeerContext: Sendable {
  let id: NodeID
  /// The accepted cluster secrets; a peer must know one of them. Outbound connections try them in order.
  let secrets: [PeerSecret]
  /// `nil` without a cluster secret. With one, every connection uses TLS.
  let tls: PeerCertificate?
  let hooks: PeerHooks
  let metrics: Metrics
  let log: Logger
  static let handshakeTimeout = TimeAmount.seconds(3)
}

/// The accepting end: challenges, verifies, then delivers every frame to the core.
final class AcceptedPeer: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum State {
    case challenged
    case awaitingAdmission
    case open(NodeID, PeerLane)
    case closed
  }

  private let peers: PeerContext
  private var frames = PeerFrameReader()
  private let connection: UInt64
  private weak var network: PeerNetwork?
  private let nonce: [UInt8]
  private var state = State.challenged
  private var timeout: Scheduled<Void>?

  init(_ peers: PeerContext, connection: UInt64, network: PeerNetwork) {
    self.peers = peers
    self.connection = connection
    self.network = network
    nonce = PeerHandshake.nonce(offersTLS: peers.tls != nil)
  }

  func channelActive(context: ChannelHandlerContext) {
    send(PeerHandshake.challenge(nonce: nonce), context)
    let channel = context.channel
    timeout = context.eventLoop.scheduleTask(in: PeerContext.handshakeTimeout) {
      channel.close(promise: nil)
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    if case .open(let node, .bulk) = state { network?.receivedBulk(from: node) }
    frames.append(Self.unwrapInboundIn(data))
    do {
      while let payload = try frames.next() { receive(payload, context) }
    } catch {
      fail(error, context)
    }
  }

  private func receive(_ payload: [UInt8], _ context: ChannelHandlerContext) {
    switch state {
    case .challenged: verify(payload, context)
    case .open(let node, .consensus): peers.hooks.receive(node, connection, payload)
    case .open(let node, .bulk):
      // Drop bulk messages once the peer's consensus connection is gone.
      if let connection = network?.connection(of: node) {
        peers.hooks.receive(node, connection, payload)
      }
    case .awaitingAdmission: fail(PeerError("it sent data before the handshake completed"), context)
    case .closed: break
    }
  }

  private func verify(_ payload: [UInt8], _ context: ChannelHandlerContext) {
    let call: PeerHandshake.Call
    let introduction: PeerIntroduction
    do {
      let fingerprint = fingerprint(context)
      call = try PeerHandshake.read(
        call: payload, nonce: nonce, fingerprint: fingerprint, secrets: peers.secrets)
      network?.forgetPending(context.channel)
      if peers.tls != nil, fingerprint.isEmpty {
        return reject("it connected without TLS: \(Advice.howToUpgrade)", call, context)
      }
      guard call.to == peers.id else {
        return reject(
          "this address belongs to node \(peers.id), not to node \(call.to)", call, context)
      }
      introduction = try PeerIntroduction(decoding: call.handshake)
    } catch {
      return fail(error, context)
    }
    state = .awaitingAdmission
    if introduction.lane == .bulk {
      let isAccepted = network?.connection(of: call.from) != nil
      return finish(
        call, introduction,
        isAccepted ? nil : "a bulk connection requires an open consensus connection",
        context)
    }
    let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
    let loop = context.eventLoop
    let from = PeerAddress(id: call.from, address: introduction.address)
    peers.hooks.authenticated(from, introduction.handshake, connection) { reason in
      loop.execute {
        let (handler, context) = bound.value
        handler.finish(call, introduction, reason, context)
      }
    }
  }

  /// Returns the certificate fingerprint that the caller's MAC must cover; empty without TLS.
  private func fingerprint(_ context: ChannelHandlerContext) -> [UInt8] {
    guard let tls = peers.tls,
      (try? context.pipeline.syncOperations.handler(type: NIOSSLServerHandler.self)) != nil
    else { return [] }
    return tls.fingerprint
  }

  private func finish(
    _ call: PeerHandshake.Call, _ introduction: PeerIntroduction, _ reason: String?,
    _ context: ChannelHandlerContext
  ) {
    guard case .awaitingAdmission = state, let network else {
      // The peer was accepted but has already disconnected.
      if reason == nil, introduction.lane == .consensus { peers.hooks.lost(call.from, connection) }
      return
    }
    if let reason { return reject(reason, call, context) }
    timeout?.cancel()
    frames.limit = PeerFrame.payloadBytesMax
    state = .open(call.from, introduction.lane)
    switch introduction.lane {
    case .consensus:
      network.accepted(call.from, context.channel, connection)
      network.learn(
        PeerAddress(id: call.from, address: introduction.address), book: introduction.book)
      network.learn(source: context.remoteAddress, of: call.from)
    case .bulk: network.acceptedBulk(call.from, context.channel)
    }
    let handshake = network.introduction(introduction.lane).encoded
    send(PeerHandshake.welcome(call, handshake: handshake), context)
  }

  private func reject(
    _ reason: String, _ call: PeerHandshake.Call, _ context: ChannelHandlerContext
  ) {
    network?.logRejection(of: call.from, reason)
    if let handshake = network?.introduction(.consensus).encoded {
      send(PeerHandshake.rejection(reason, call, handshake: handshake), context)
    }
    state = .closed
    context.close(promise: nil)
  }

  func channelInactive(context: ChannelHandlerContext) {
    timeout?.cancel()
    if case .open(let node, let lane) = state {
      if lane == .consensus { peers.hooks.lost(node, connection) }
      network?.closed(node, context.channel)
    }
    network?.forgetPending(context.channel)
    state = .closed
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(error, context) }

  private func fail(_ error: any Error, _ context: ChannelHandlerContext) {
    if case .closed = state { return }
    network?.logUnauthenticated(context.remoteAddress, error)
    context.close(promise: nil)
  }

  private func send(_ payload: [UInt8], _ context: ChannelHandlerContext) {
    context.writeAndFlush(Self.wrapOutboundOut(PeerFrame.around(payload)), promise: nil)
  }
}

/// The dialling end: starts TLS if offered, responds to the challenge, and then only sends.
final class DialledPeer: ChannelInboundHandler {
  typealias InboundIn = ByteBuffer
  typealias OutboundOut = ByteBuffer

  private enum State {
    case waiting
    case securing(challenge: [UInt8])
    case called(nonces: [UInt8])
    case awaitingAdmission
    case open
    case closed
  }

  private let peers: PeerContext
  private let to: PeerAddress
  private let lane: PeerLane
  private let secret: PeerSecret
  private weak var link: PeerLink?
  private var frames = PeerFrameReader()
  private var state = State.waiting
  private var timeout: Scheduled<Void>?

  init(
    _ peers: PeerContext, to: PeerAddress, lane: PeerLane, secret: PeerSecret, link: PeerLink
  ) {
    self.peers = peers
    self.to = to
    self.lane = lane
    self.secret = secret
    self.link = link
  }

  func channelActive(context: ChannelHandlerContext) {
    let channel = context.channel
    timeout = context.eventLoop.scheduleTask(in: PeerContext.handshakeTimeout) {
      channel.close(promise: nil)
    }
  }

  func channelRead(context: ChannelHandlerContext, data: NIOAny) {
    frames.append(Self.unwrapInboundIn(data))
    do {
      while let payload = try frames.next() { try advance(payload, context) }
    } catch {
      fail(error, context)
    }
  }

  private func advance(_ payload: [UInt8], _ context: ChannelHandlerContext) throws {
    switch state {
    case .waiting:
      guard let tls = peers.tls else { return try call(payload, [], context) }
      guard PeerHandshake.offersTLS(payload) else {
        throw PeerError(
          "it does not offer TLS: give it the cluster secret, or \(Advice.howToUpgrade)"
        )
      }
      try secure(payload, tls, context)
    case .securing: throw PeerError("it sent unencrypted data during the TLS handshake")
    case .called(let nonces):
      let handshake = try PeerHandshake.read(
        welcome: payload, nonces: nonces, from: peers.id, to: to.id, secret: secret)
      let introduction = try PeerIntroduction(decoding: handshake)
      state = .awaitingAdmission
      if lane == .bulk { return finish(introduction, nil, context) }
      let bound = NIOLoopBound((self, context), eventLoop: context.eventLoop)
      let loop = context.eventLoop
      peers.hooks.authenticated(
        PeerAddress(id: to.id, address: introduction.address), introduction.handshake, nil
      ) {
        reason in
        loop.execute {
          let (handler, context) = bound.value
          handler.finish(introduction, reason, context)
        }
      }
    case .awaitingAdmission, .open: throw PeerError("it sent data on a send-only connection")
    case .closed: break
    }
  }

  /// Starts TLS. The peer handshake continues once TLS is established.
  private func secure(
    _ challenge: [UInt8], _ tls: PeerCertificate, _ context: ChannelHandlerContext
  ) throws {
    state = .securing(challenge: challenge)
    let handler = try NIOSSLClientHandler(context: tls.dialling, serverHostname: nil)
    try context.pipeline.syncOperations.addHandlers(
      [handler, UncleanShutdownFilter()], position: .first)
  }

  func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
    if case .securing(let challenge) = state, case TLSUserEvent.handshakeCompleted = event {
      do {
        guard let seen = try context.pipeline.syncOperations.nioSSL_peerCertificate() else {
          throw PeerError("it presented no certificate")
        }
        try call(challenge, try PeerCertificate.fingerprint(of: seen), context)
      } catch {
        fail(error, context)
      }
    }
    context.fireUserInboundEventTriggered(event)
  }

  private func call(
    _ challenge: [UInt8], _ fingerprint: [UInt8], _ context: ChannelHandlerContext
  ) throws {
    guard let link else { throw PeerError("this node is shutting down") }
    let call = try PeerHandshake.call(
      responding: challenge, nonce: Random.bytes(PeerHandshake.nonceBytes),
      fingerprint: fingerprint, from: peers.id, to: to.id, handshake: link.introduction.encoded,
      secret: secret)
    state = .called(nonces: call.nonces)
    context.writeAndFlush(Self.wrapOutboundOut(PeerFrame.around(call.bytes)), promise: nil)
  }

  private func finish(
    _ introduction: PeerIntroduction, _ reason: String?, _ context: ChannelHandlerContext
  ) {
    guard case .awaitingAdmission = state else { return }
    if let reason { return fail(PeerError("this node rejected it: \(reason)"), context) }
    timeout?.cancel()
    state = .open
    link?.ready(context.channel, introduction)
  }

  func channelInactive(context: ChannelHandlerContext) {
    timeout?.cancel()
    state = .closed
    link?.closed()
    context.fireChannelInactive()
  }

  func errorCaught(context: ChannelHandlerContext, error: any Error) { fail(error, context) }

  private func fail(_ error: any Error, _ context: ChannelHandlerContext) {
    if error is PeerError || error is PeerRejection {
      link?.logFailure("\(error)")
      if let introduction = (error as? PeerRejection)?.introduction {
        link?.learn(of: introduction.book)
        peers.hooks.rejected(to.id, introduction.handshake)
      }
    } else if error is NIOSSLError {
      link?.logFailure("TLS failed: \(error)")
    }
    context.close(promise: nil)
  }
}
