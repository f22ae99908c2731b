// Manages all peer connections on the core thread's event loop.
//
// Invariant: each peer that the address book selects has one outbound connection, redialled 20 to
// 200 ms after it closes, plus a bulk connection on demand.
// Not here: selecting peers (Replica's PeerDirectory), wire formats (PeerFrames, PeerHandshake),
// handling messages (Replica).

import Glibc
import Logging
import NIOCore
import NIOPosix
import Raft
import Replica
import Support
import Synchronization
import Wire

/// The peer transport. Confined to its event loop unless noted otherwise.
final class PeerNetwork: @unchecked Sendable {  // loop-bound, see above
  /// The limit on unauthenticated connections.
  private static let pendingMax = 256

  /// A group of its own, which lasts as long as the process.
  private let group = MultiThreadedEventLoopGroup(numberOfThreads: 1)
  let loop: any EventLoop
  private let context: PeerContext
  private let own: PeerAddress
  private var links: [NodeID: PeerLink] = [:]
  private var bulkLinks: [NodeID: PeerLink] = [:]
  /// Addresses from the settings, the cluster configuration and handshakes.
  private var book: PeerDirectory<NodeAddress>
  private var started = false
  private var inbound: [NodeID: (channel: any Channel, connection: UInt64)] = [:]
  private var inboundBulk: [NodeID: any Channel] = [:]
  /// Unauthenticated inbound connections, oldest first.
  private var pending: [any Channel] = []
  private var nextConnection: UInt64 = 1
  private var server: (any Channel)?
  private var lastRejection: [NodeID: String] = [:]
  private var unauthenticatedLog = UnauthenticatedPeerLog()
  /// The nodes that this node can send to; readable from any thread.
  let connected = Mutex<Set<NodeID>>([])
  /// The last known address of each node; readable from any thread.
  let addresses = Mutex<[NodeID: NodeAddress]>([:])
  /// A warning for each node whose name does not resolve; readable from any thread.
  let unresolved = Mutex<[NodeID: String]>([:])
  /// The nodes from which bulk data has arrived since the last tick.
  private var bulkSenders: [NodeID] = []

  init(context: PeerContext, own: NodeAddress, others: [PeerAddress]) {
    loop = group.next()
    self.context = context
    self.own = PeerAddress(id: context.id, address: own)
    book = PeerDirectory(own: context.id, configured: others)
    syncLinks()
  }

  /// Binds the listener. Blocks, so call it during start-up.
  func listen(_ address: NodeAddress) throws {
    let bootstrap = ServerBootstrap(group: loop)
      .serverChannelOption(.backlog, value: 64)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelInitializer { [self] channel in
        channel.eventLoop.makeCompletedFuture { try self.accept(channel) }
      }
    server = try bootstrap.bind(host: address.host, port: address.port).wait()
  }

  /// Accepts a connection, evicting the oldest unauthenticated one at the limit. Members
  /// authenticate immediately, so idle connections cannot lock them out.
  private func accept(_ channel: any Channel) throws {
    if pending.count >= Self.pendingMax { pending.removeFirst().close(promise: nil) }
    pending.append(channel)
    let handler = AcceptedPeer(context, connection: nextConnection, network: self)
    nextConnection += 1
    let pipeline = channel.pipeline.syncOperations
    if let tls = context.tls {
      // A peer without TLS gets as far as the rejection, which tells it why.
      try pipeline.addHandler(TLSGate(allowsPlaintext: true) { tls.accepting })
    }
    try pipeline.addHandler(handler)
  }

  /// Starts dialling. Thread-safe.
  func start() {
    loop.execute { [self] in
      self.started = true
      for link in self.links.values { link.dial() }
    }
  }

  // MARK: Addresses

  /// Returns this node's handshake payload.
  func introduction(_ lane: PeerLane) -> PeerIntroduction {
    PeerIntroduction(
      lane: lane, address: own.address, book: book.dialled, handshake: context.hooks.handshake())
  }

  /// Records an authenticated peer's address and the peers that it dials.
  func learn(_ speaker: PeerAddress, book others: [PeerAddress]) {
    change { $0.hear(from: speaker, of: others) }
    guard let link = links[speaker.id], link.peer.address != speaker.address else { return }
    context.log.notice("node \(speaker.id) moved from \(link.peer.address) to \(speaker.address)")
    link.route.stop()
    let route = route(to: speaker)
    route.inherit(from: link.route)
    link.move(to: speaker.address, by: route)
    bulkLinks[speaker.id]?.move(to: speaker.address, by: route)
  }

  /// Records the address from which an authenticated peer has connected.
  func learn(source: SocketAddress?, of node: NodeID) {
    if let source { links[node]?.route.accepted(from: source) }
  }

  private func route(to peer: PeerAddress) -> PeerRoute {
    PeerRoute(to: peer.address, on: loop) { [unowned self] problem in
      let warning = problem.map {
        "the name \(peer.address.host) of node \(peer.id) does not resolve (\($0)): check DNS"
      }
      let before = unresolved.withLock { exchange(&$0[peer.id], with: warning) }
      if let warning, before == nil { context.log.warning("\(warning)") }
    }
  }

  /// The warnings about names that do not resolve. Thread-safe.
  var nameWarnings: [String] { unresolved.withLock { $0.values.sorted() } }

  /// Records the peers listed in a rejection.
  func learn(of others: [PeerAddress]) { change { $0.hear(of: others) } }

  /// Updates the address book from the cluster configuration. Thread-safe.
  func setContacts(_ contacts: Contacts) {
    loop.execute { [self] in
      self.change { book in book.follow(contacts) { NodeAddress($0.address) } }
    }
  }

  private func change(_ body: (inout PeerDirectory<NodeAddress>) -> Void) {
    let before = book
    body(&book)
    if book != before { syncLinks() }
  }

  /// Matches the links to the address book. A dropped peer's inbound connection is closed too, so
  /// that it reconnects and learns why it is rejected.
  private func syncLinks() {
    for (id, link) in links where !book.isDialled(id) {
      link.stop()
      links[id] = nil
      bulkLinks.removeValue(forKey: id)?.stop()
      connected.withLock { _ = $0.remove(id) }
      inbound[id]?.channel.close(promise: nil)
    }
    for peer in book.dialled where links[peer.id] == nil { addLink(peer) }
    let all = Dictionary(uniqueKeysWithValues: book.entries.map { ($0.id, $0.address) })
    addresses.withLock { $0 = all }
  }

  private func addLink(_ peer: PeerAddress) {
    let route = route(to: peer)
    let link = PeerLink(peer, by: route, lane: .consensus, context: context, network: self)
    links[peer.id] = link
    bulkLinks[peer.id] = PeerLink(peer, by: route, lane: .bulk, context: context, network: self)
    if started { link.dial() }
  }

  /// The last known address of each node, including this one. Thread-safe.
  var everyone: [NodeID: NodeAddress] {
    addresses.withLock { $0 }.merging([own.id: own.address]) { _, own in own }
  }

  // MARK: Sending

  /// Sends messages, in order per node; drops those for nodes that cannot be reached now. Thread-safe.
  func send(_ messages: [Outgoing]) {
    guard !messages.isEmpty else { return }
    guard loop.inEventLoop else { return loop.execute { [self] in send(messages) } }
    for link in links.values { link.send(messages) }
    guard messages.indices.contains(where: { messages[$0].message.isBulk }) else { return }
    for link in bulkLinks.values { link.send(messages) }
  }

  /// Closes everything. Thread-safe.
  func stop() {
    loop.execute { [self] in
      self.server?.close(promise: nil)
      for link in self.links.values { link.stop() }
      for link in self.bulkLinks.values { link.stop() }
      for (channel, _) in self.inbound.values { channel.close(promise: nil) }
      for channel in self.inboundBulk.values { channel.close(promise: nil) }
      for channel in self.pending { channel.close(promise: nil) }
    }
  }

  // MARK: Accepted connections

  /// Returns the inbound connection that carries a node's consensus messages.
  func connection(of node: NodeID) -> UInt64? { inbound[node]?.connection }

  func accepted(_ node: NodeID, _ channel: any Channel, _ connection: UInt64) {
    lastRejection[node] = nil
    if let old = inbound.updateValue((channel, connection), forKey: node) {
      old.channel.close(promise: nil)
    }
  }

  func acceptedBulk(_ node: NodeID, _ channel: any Channel) {
    if let old = inboundBulk.updateValue(channel, forKey: node) { old.close(promise: nil) }
  }

  func receivedBulk(from node: NodeID) {
    if !bulkSenders.contains(node) { bulkSenders.append(node) }
  }

  /// Returns the nodes from which bulk data has arrived since the last call.
  func takeBulkSenders() -> [NodeID] { exchange(&bulkSenders, with: []) }

  func closed(_ node: NodeID, _ channel: any Channel) {
    if let current = inbound[node], current.channel === channel { inbound[node] = nil }
    if let current = inboundBulk[node], current === channel { inboundBulk[node] = nil }
  }

  /// Stops tracking a connection that has authenticated or closed.
  func forgetPending(_ channel: any Channel) { pending.removeAll { $0 === channel } }

  /// Logs a rejection unless it repeats the previous reason.
  func logRejection(of node: NodeID, _ reason: String) {
    guard lastRejection.updateValue(reason, forKey: node) != reason else { return }
    context.log.warning("rejected node \(node): \(reason)")
  }

  /// Logs a protocol violation. Rate limited, because anyone can connect.
  func logUnauthenticated(_ address: SocketAddress?, _ error: any Error) {
    guard unauthenticatedLog.shouldLog(address?.ipAddress ?? "", SystemClock.monotonic()) else {
      return
    }
    let place = address?.description ?? "unknown"
    context.log.info("peer connection from \(place) closed: \(error)")
  }
}
