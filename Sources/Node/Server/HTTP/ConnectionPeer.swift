// The other end of an HTTP connection, which may be a proxy.
//
// Not here: the rules for proxies (Gateway's TrustedProxies, ProxyWatch).

import Gateway
import NIOHTTP1
import Support

/// The addresses of one connection.
struct ConnectionPeer {
  /// The address of the socket's other end.
  var address = ClientAddress("")
  /// The source in the PROXY header.
  var announced: ClientAddress?
  var port = TrustedProxies.Port.client
  var hasTLS = false
  /// The port's options, because a reload changes the trusted proxies of open connections too.
  var options: HTTPServer.Options?

  /// Whether this is a connection to the admin port that others on the network can read.
  var isExposed: Bool {
    port == .admin && !hasTLS
      && address.ip.map { !NodeAddress(host: "\($0)", port: 0).isLoopback } ?? false
  }

  /// Returns the client of a request, or `nil` if the connection does not come from a trusted proxy.
  func client(_ headers: HTTPHeaders, path: String) -> ClientAddress? {
    guard let options, case let proxies = options.proxies(), proxies.contains(address) else {
      return nil
    }
    let origin = proxies.origin(
      on: port, peer: address, announced: announced, forwarded: headers["x-forwarded-for"])
    return options.proxyWatch.client(of: origin, on: port, path: path)
  }
}
