// Connect: connects to a node, using TLS for https URLs.
//
// Not here: the protocols on the connection (Connection, WebSocketUpgrade).

import Glibc
import NIOCore
import NIOPosix
import NIOSSL
import Support
import Wire

/// The client TLS context. It trusts the PEM certificates in `$CASTLE_CA` if set, or else the
/// system's.
private let clientTLS = Result<NIOSSLContext, any Error> {
  var configuration = TLSConfiguration.makeClientConfiguration()
  if let file = getenv("CASTLE_CA") { configuration.trustRoots = .file(String(cString: file)) }
  return try NIOSSLContext(configuration: configuration)
}

/// Connects to a node. `initializer` adds the handlers after TLS.
func dial(
  _ address: NodeURL, on loop: any EventLoop,
  initializer: @escaping @Sendable (any Channel) throws -> Void
) -> EventLoopFuture<any Channel> {
  ClientBootstrap(group: loop)
    .channelOption(.tcpOption(.tcp_nodelay), value: 1)
    .connectTimeout(.seconds(2))
    .channelInitializer { channel in
      channel.eventLoop.makeCompletedFuture {
        if address.isSecure {
          // SNI accepts only host names. An IP address is matched against the certificate directly.
          let name = IPAddress(address.host) == nil ? address.host : nil
          try channel.pipeline.syncOperations.addHandler(
            NIOSSLClientHandler(context: clientTLS.get(), serverHostname: name))
        }
        try initializer(channel)
      }
    }
    .connect(host: address.host, port: address.port)
}
