// A listening FIX port and the pipelines of its connections.
//
//   bytes -> (ProxyGate) -> (TLS) -> FIXConnection
//
// Invariant: a connection counts as a WebSocket towards the limits of its address.
// Not here: sessions (FIXConnection), certificates (CertificateReloader).

import FIX
import Gateway
import NIOCore
import NIOPosix
import Support

/// A FIX listener.
struct FIXServer {
  private let channel: any Channel

  /// The parts of the node that every FIX connection uses.
  struct Options: Sendable {
    var client: ClientService
    var shared: NodeShared
    var addresses: AddressConnections
    var proxyWatch: ProxyWatch
    /// The source of the port's TLS certificate; `nil` disables TLS.
    var certificate: CertificateReloader?
    /// The file descriptors available for clients of all ports.
    var connectionsMax: Int
  }

  /// Binds the port. Blocking.
  static func bind(
    _ address: NodeAddress, _ port: FIXSession.Port, group: any EventLoopGroup, loops: [LoopState],
    options: Options
  ) throws -> FIXServer {
    let byLoop = Dictionary(uniqueKeysWithValues: loops.map { (ObjectIdentifier($0.loop), $0) })
    let connectionsMax = options.connectionsMax / loops.count
    let bootstrap = ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelInitializer { AcceptGate.add(to: $0, connections: options.connectionsMax) }
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.maxMessagesPerRead, value: 4)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          guard let loop = byLoop[ObjectIdentifier(channel.eventLoop)] else { return }
          guard loop.clientConnections < connectionsMax, try configure(channel, port, loop, options)
          else {
            loop.metrics.connectionsRefused.add()
            return channel.close(promise: nil)
          }
        }
      }
    return FIXServer(channel: try bootstrap.bind(host: address.host, port: address.port).wait())
  }

  /// Adds the handlers of an accepted connection. Returns `false` if its address is over a limit.
  private static func configure(
    _ channel: any Channel, _ port: FIXSession.Port, _ loop: LoopState, _ options: Options
  ) throws -> Bool {
    let address = ClientAddress(channel.remoteAddress?.ipAddress ?? "")
    guard let permit = options.addresses.admit(address) else { return false }
    channel.closeFuture.whenComplete { _ in permit.release() }
    func admit() -> Bool { options.client.admitSocket(of: permit.address) && permit.becomeStream() }
    guard permit.isFromProxy || admit() else { return false }
    let connection = FIXConnection(
      port, from: address, client: options.client, shared: options.shared, loop: loop)
    let pipeline = channel.pipeline.syncOperations
    if permit.isFromProxy {
      func name(_ announced: ClientAddress?, in session: FIXSession) -> Bool {
        let origin = options.addresses.proxies.origin(
          on: .fix, peer: address, announced: announced, forwarded: [])
        session.address = options.proxyWatch.client(of: origin, on: .fix, path: nil)
        if permit.attribute(to: session.address), admit() { return true }
        loop.metrics.connectionsRefused.add()
        return false
      }
      let session = connection.session
      // A header without a source leaves the proxy's own address.
      session.address.isConfirmed = false
      try pipeline.addHandler(
        ProxyGate({ name($0, in: session) }, onAbsent: { name(nil, in: session) }))
    }
    if let certificate = options.certificate {
      let refusal = { FIXOutput.logout("This port requires TLS.", at: SystemClock.wall()) }
      try pipeline.addHandler(TLSGate(refusal: refusal) { certificate.context })
    }
    try pipeline.addHandler(connection)
    return true
  }

  /// Stops accepting and leaves open connections alone. Blocks until the listener is closed.
  func stop() { try? channel.close().wait() }
}
