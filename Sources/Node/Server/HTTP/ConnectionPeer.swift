// The other end of an HTTP connection, which may be a proxy.
//
// Not here: the rules for proxies (Gateway's TrustedProxies, ProxyWatch).

import Gateway
import NIOHTTP1

/// The addresses of one connection.
struct ConnectionPeer {
  /// The address of the socket's other end.
  var address = ClientAddress("")
  /// The source in the PROXY header.
  var announced: ClientAddress?
  var port = TrustedProxies.Port.client
  /// The port's options, because a reload changes the trusted proxies of open connections too.
  var options: HTTPServer.Options?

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
