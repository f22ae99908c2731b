// HTTPServer: a listening port and the pipelines of its connections.
//
//   bytes -> (ProxyGate, of a balancer) -> (TLS) -> ArrivalGate -> RequestDecoder -> HTTPConnection
//
// Where a request asks for a WebSocket, a WebSocketConnection takes the place of all behind TLS.
//
// Not here: requests (services), which requests become WebSockets (WebSocketUpgrade), certificates (CertificateWatch).

import Gateway
import Glibc
import NIOCore
import NIOHTTP1
import NIOPosix
import Wire

/// A port that speaks HTTP/1.1.
struct HTTPServer {
  private let channel: any Channel

  /// What a port answers with.
  struct Offer: Sendable {
    var service: any HTTPService
    var site: WebSite?
    /// `nil`: it speaks plain HTTP.
    var certificate: CertificateWatch?
    /// Returns the load balancers that may send a PROXY header. A reload can change them.
    var proxies: @Sendable () -> TrustedProxies

    fileprivate func isFromProxy(_ channel: any Channel) -> Bool {
      proxies().contains(ClientAddress(channel.remoteAddress?.ipAddress ?? ""))
    }
  }

  /// What a port for everybody has beside HTTP.
  struct Public: Sendable {
    var connections: AddressConnections
    var upgrade: WebSocketUpgrade
  }

  /// What a connection needs to become a WebSocket.
  struct Door {
    let upgrade: WebSocketUpgrade
    let encoder: HTTPResponseEncoder
    let decoder: ByteToMessageHandler<RequestDecoder>
  }

  /// Binds the port. Blocking.
  ///
  /// - Parameters:
  ///   - connectionsMax: how many connections of clients the system has files for, WebSockets included.
  ///   - open: `nil` for a port that only operators reach.
  ///   - isShared: whether other processes listen on the same port.
  static func bind(
    _ address: NodeAddress, group: any EventLoopGroup, loops: [LoopState], connectionsMax: Int,
    offer: Offer, open: Public? = nil, isShared: Bool = false
  ) throws -> HTTPServer {
    let byLoop = Dictionary(uniqueKeysWithValues: loops.map { (ObjectIdentifier($0.loop), $0) })
    // Operators have some of their own: who fills the port for everybody does not lock them out.
    let reserved = open == nil ? HTTPLimits.operatorConnections : 0
    let httpMax = (min(HTTPLimits.connections, connectionsMax) + reserved) / loops.count
    let allMax = (connectionsMax + reserved) / loops.count
    let crowd = CrowdedPort(connections: connectionsMax)
    let reusePort = NIOBSDSocket.Option(rawValue: SO_REUSEPORT)
    let bootstrap = ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.socketOption(reusePort), value: isShared ? 1 : 0)
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.maxMessagesPerRead, value: 4)
      // A client may say that it has nothing more to ask, and wait for its answers. Behind TLS none does.
      .childChannelOption(.allowRemoteHalfClosure, value: offer.certificate == nil)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          guard let loop = byLoop[ObjectIdentifier(channel.eventLoop)] else {
            throw ChannelError.eof
          }
          guard loop.openConnections < httpMax,
            loop.openConnections + loop.streams.count < allMax
          else { return try refuse(channel, crowd, offer) }
          guard let open else { return try configure(channel, loop, offer, nil, nil) }
          guard let permit = admit(open, channel, loop) else {
            return try refuse(channel, crowd, offer)
          }
          try configure(channel, loop, offer, permit, open.upgrade)
        }
      }
    return HTTPServer(channel: try bootstrap.bind(host: address.host, port: address.port).wait())
  }

  /// Counts the connection for its address; `nil` if the address has too many.
  private static func admit(
    _ open: Public, _ channel: any Channel, _ loop: LoopState
  ) -> ConnectionPermit? {
    guard
      let permit = open.connections.admit(
        ClientAddress(channel.remoteAddress?.ipAddress ?? ""))
    else {
      loop.metrics.connectionsRefused.add()
      return nil
    }
    channel.closeFuture.whenComplete { _ in permit.release() }
    return permit
  }

  /// Tells one client too many to come back later.
  private static func refuse(_ channel: any Channel, _ crowd: CrowdedPort, _ offer: Offer) throws {
    if let certificate = offer.certificate {
      let pipeline = channel.pipeline.syncOperations
      if offer.isFromProxy(channel) { try pipeline.addHandler(ProxyGate { _ in true }) }
      try pipeline.addHandler(TLSGate { certificate.context })
    }
    try crowd.refuse(channel)
  }

  private static func configure(
    _ channel: any Channel, _ loop: LoopState, _ offer: Offer, _ permit: ConnectionPermit?,
    _ upgrade: WebSocketUpgrade?
  ) throws {
    let connection = HTTPConnection(
      service: offer.service, site: offer.site, loop: loop, permit: permit)
    let gate = ArrivalGate(connection)
    connection.gate = gate
    let encoder = HTTPResponseEncoder()
    let decoder = ByteToMessageHandler(
      RequestDecoder { [weak connection] in connection?.takeStop() ?? false })
    let pipeline = channel.pipeline.syncOperations
    if permit?.isOfProxy ?? offer.isFromProxy(channel) {
      try pipeline.addHandler(
        ProxyGate { [unowned connection] client in
          connection.address = client
          if permit?.belong(to: client) ?? true { return true }
          loop.metrics.connectionsRefused.add()
          return false
        })
    }
    if let certificate = offer.certificate {
      try pipeline.addHandler(TLSGate { certificate.context })
    }
    if let upgrade {
      connection.door = Door(upgrade: upgrade, encoder: encoder, decoder: decoder)
    }
    try pipeline.addHandlers([gate, encoder, decoder, connection])
  }

  /// The bound address; its port is the chosen one if 0 was asked for.
  var localAddress: String { channel.localAddress?.description ?? "" }

  /// Stops accepting. Open connections go on. Blocking: once it returns, clients that look for another connection
  /// are refused at once, where one that was accepted too late would be reset.
  func stop() { try? channel.close().wait() }
}
