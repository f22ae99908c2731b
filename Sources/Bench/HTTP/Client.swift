// Client: a blocking HTTP client for set-up, verification and replay. The load generator does not
// use it.
//
// Requests are pipelined over a small pool of keep-alive connections to one address.
// Not here: building requests (Signer), choosing a node (Cluster).

import NIOCore
import NIOPosix
import Support
import Wire

/// A blocking HTTP client for one address. Call it from the main thread; its connections run on one
/// event loop.
final class Client {
  let address: NodeURL
  private let loop: any EventLoop
  private var connections: [NIOLoopBound<Connection>] = []
  private let width: Int
  private var nextConnection = 0

  init(_ address: NodeURL, on loop: any EventLoop, width: Int = 1) {
    self.address = address
    self.loop = loop
    self.width = width
  }

  /// Spreads the requests over the connections and returns their results in order. Closed
  /// connections are reopened first; failed requests are not retried.
  func exchange(_ requests: [[UInt8]], timeout: TimeAmount = .seconds(12)) -> [Result<
    ClientResponse, HTTPFailure
  >] {
    guard connect() else { return requests.map { _ in .failure(.closed) } }
    var futures: [EventLoopFuture<Result<ClientResponse, HTTPFailure>>] = []
    for request in requests {
      let bound = connections[nextConnection % connections.count]
      nextConnection += 1
      let promise = loop.makePromise(of: Result<ClientResponse, HTTPFailure>.self)
      loop.execute {
        bound.value.send(request, timeout: timeout) { promise.succeed($0) }
      }
      futures.append(promise.futureResult)
    }
    let all = EventLoopFuture.whenAllSucceed(futures, on: loop)
    let bounds = connections
    let timer = loop.scheduleTask(in: timeout) { for bound in bounds { bound.value.close() } }
    defer { timer.cancel() }
    do { return try all.wait() } catch { return requests.map { _ in .failure(.closed) } }
  }

  /// Sends one request and waits for its response.
  func call(_ request: [UInt8], timeout: TimeAmount = .seconds(12)) -> Result<
    ClientResponse, HTTPFailure
  > {
    exchange([request], timeout: timeout)[0]
  }

  /// Closes the connections; the next call opens new ones.
  func disconnect() {
    let bounds = connections
    connections = []
    loop.execute { for bound in bounds { bound.value.close() } }
  }

  /// Reopens connections, for example after the node was killed, until `width` are open. Returns
  /// `false` if no connection is open.
  private func connect() -> Bool {
    let bounds = connections
    let open = try? loop.submit { bounds.map { $0.value.isOpen } }.wait()
    connections = zip(connections, open ?? []).filter { $0.1 }.map(\.0)
    while connections.count < width {
      guard
        let fresh = try? Connection.open(address, on: loop).wait()
      else { return !connections.isEmpty }
      connections.append(fresh)
    }
    return true
  }
}
