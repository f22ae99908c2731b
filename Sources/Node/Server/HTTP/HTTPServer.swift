// A listening HTTP port and the pipelines of its connections.
//
//   bytes -> (ProxyGate) -> (TLS) -> BackpressureGate -> RequestDecoder -> HTTPConnection
//
// After a WebSocket upgrade, a WebSocketConnection replaces all handlers after TLS.
//
// Not here: requests (services), upgrade checks (WebSocketUpgrade), certificates
// (CertificateReloader).

import Gateway
import Glibc
import NIOCore
import NIOPosix
import Support
import Wire

/// An HTTP/1.1 listener.
struct HTTPServer {
  private let channel: any Channel

  /// The service and options of a port.
  struct Options: Sendable {
    var service: any HTTPService
    var site: WebSite?
    /// The source of the port's TLS certificate; `nil` disables TLS.
    var certificate: CertificateReloader?
    /// Whether a port with a certificate also accepts connections without TLS.
    var allowsPlaintext = false
    /// Returns the trusted proxies. A reload can change them.
    var proxies: @Sendable () -> TrustedProxies
    var proxyWatch = ProxyWatch()
    /// Returns the error, if any, for a path that another machine requests without TLS.
    var refusal: (@Sendable (String) -> Response?)?

    fileprivate func isFromProxy(_ channel: any Channel) -> Bool {
      proxies().contains(ClientAddress(channel.remoteAddress?.ipAddress ?? ""))
    }
  }

  /// The features that only the client port has.
  struct ClientFeatures: Sendable {
    var connections: AddressConnections
    var upgrade: WebSocketUpgrade
  }

  /// The objects needed to upgrade a connection to a WebSocket.
  struct UpgradeContext {
    let upgrade: WebSocketUpgrade
    let decoder: ByteToMessageHandler<RequestDecoder>
  }

  /// Binds the port. Blocking.
  ///
  /// - Parameters:
  ///   - connectionsMax: the file descriptors available for clients, including WebSockets.
  ///   - features: the features of the client port; `nil` for the admin port.
  ///   - isShared: whether other processes listen on the same port.
  static func bind(
    _ address: NodeAddress, group: any EventLoopGroup, loops: [LoopState], connectionsMax: Int,
    options: Options, features: ClientFeatures? = nil, isShared: Bool = false
  ) throws -> HTTPServer {
    let byLoop = Dictionary(uniqueKeysWithValues: loops.map { (ObjectIdentifier($0.loop), $0) })
    // Reserve connections for operators, so that a flood on the client port cannot lock them out.
    let reserved = features == nil ? HTTPLimits.operatorConnections : 0
    let httpMax = (min(HTTPLimits.connections, connectionsMax) + reserved) / loops.count
    let allMax = (connectionsMax + reserved) / loops.count
    let overLimit = OverLimitResponder(connections: connectionsMax)
    let reusePort = NIOBSDSocket.Option(rawValue: SO_REUSEPORT)
    let bootstrap = ServerBootstrap(group: group)
      .serverChannelOption(.backlog, value: 1024)
      .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
      .serverChannelOption(.socketOption(reusePort), value: isShared ? 1 : 0)
      .serverChannelInitializer { AcceptGate.add(to: $0, connections: connectionsMax) }
      .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
      .childChannelOption(.maxMessagesPerRead, value: 4)
      // Without TLS, a client may half-close the connection and still wait for its responses.
      .childChannelOption(.allowRemoteHalfClosure, value: options.certificate == nil)
      .childChannelInitializer { channel in
        channel.eventLoop.makeCompletedFuture {
          guard let loop = byLoop[ObjectIdentifier(channel.eventLoop)] else {
            throw ChannelError.eof
          }
          guard loop.openConnections < httpMax, loop.clientConnections < allMax
          else { return try reject(channel, overLimit, options) }
          guard let features else { return try configure(channel, loop, options, nil, nil) }
          guard let permit = admit(features, channel, loop) else {
            return try reject(channel, overLimit, options)
          }
          try configure(channel, loop, options, permit, features.upgrade)
        }
      }
    return HTTPServer(channel: try bootstrap.bind(host: address.host, port: address.port).wait())
  }

  /// Counts the connection for its address; `nil` if the address has too many.
  private static func admit(
    _ features: ClientFeatures, _ channel: any Channel, _ loop: LoopState
  ) -> ConnectionPermit? {
    guard
      let permit = features.connections.admit(
        ClientAddress(channel.remoteAddress?.ipAddress ?? ""))
    else {
      loop.metrics.connectionsRefused.add()
      return nil
    }
    channel.closeFuture.whenComplete { _ in permit.release() }
    return permit
  }

  /// Rejects a connection over the limit with 429.
  private static func reject(
    _ channel: any Channel, _ overLimit: OverLimitResponder, _ options: Options
  )
    throws
  {
    if let certificate = options.certificate {
      let pipeline = channel.pipeline.syncOperations
      if options.isFromProxy(channel) { try pipeline.addHandler(ProxyGate { _ in true }) }
      try pipeline.addHandler(
        TLSGate(allowsPlaintext: options.allowsPlaintext) { certificate.context })
    }
    try overLimit.reject(channel)
  }

  /// Adds the handlers of an accepted connection to its pipeline.
  static func configure(
    _ channel: any Channel, _ loop: LoopState, _ options: Options, _ permit: ConnectionPermit?,
    _ upgrade: WebSocketUpgrade?
  ) throws {
    let connection = HTTPConnection(
      service: options.service, site: options.site, loop: loop, permit: permit)
    (connection.peer.port, connection.peer.options) = (permit == nil ? .admin : .client, options)
    let gate = BackpressureGate(connection)
    connection.gate = gate
    let decoder = ByteToMessageHandler(
      RequestDecoder { [weak connection] in connection?.consumeDecoderStop() ?? false })
    let pipeline = channel.pipeline.syncOperations
    if permit?.isFromProxy ?? options.isFromProxy(channel) {
      try pipeline.addHandler(
        ProxyGate { [unowned connection] client in
          connection.peer.announced = client
          if permit?.attribute(to: client) ?? true { return true }
          loop.metrics.connectionsRefused.add()
          return false
        })
    }
    if let certificate = options.certificate {
      let tls = TLSGate(allowsPlaintext: options.allowsPlaintext) { certificate.context }
      connection.peer.hasTLS = true
      tls.onPlaintext = { [unowned connection] in connection.peer.hasTLS = false }
      try pipeline.addHandler(tls)
    }
    if let upgrade {
      connection.upgradeContext = UpgradeContext(upgrade: upgrade, decoder: decoder)
    }
    try pipeline.addHandlers([gate, decoder, connection])
  }

  /// The bound address, with the actual port if 0 was requested.
  var localAddress: String { channel.localAddress?.description ?? "" }

  /// Stops accepting and leaves open connections alone. Blocks until the listener is closed, so
  /// that new connections are refused rather than accepted and then reset.
  func stop() { try? channel.close().wait() }
}
