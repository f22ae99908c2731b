// PeerRouteTests: the addresses that a node dials, whatever the name service responds.

import Dispatch
import Glibc
import NIOCore
import NIOPosix
import Support
import Synchronization
import Testing

@testable import exnode

@Suite struct PeerRouteTests {
  /// A route on an event loop, with a name service that the test controls.
  private final class Subject: @unchecked Sendable {  // the route is used only on its loop
    let loop = MultiThreadedEventLoopGroup.singleton.next()
    private let reports = Mutex<[String?]>([])
    private var route: PeerRoute?

    init(_ host: String = "peer.test", _ resolver: @escaping PeerRoute.Resolver) throws {
      try loop.submit { [self] in
        route = PeerRoute(to: NodeAddress(host: host, port: 9), on: loop, resolver: resolver) {
          [self] report in reports.withLock { $0.append(report) }
        }
      }.wait()
    }

    func with<Value: Sendable>(_ body: @escaping @Sendable (PeerRoute) -> Value) throws -> Value {
      let value = try loop.submit { [self] in route.map(body) }.wait()
      return try #require(value)
    }

    /// Starts a lookup, and returns what the route reports about it.
    func lookUp() throws -> String? {
      reports.withLock { $0 = [] }
      try with { $0.refresh() }
      for _ in 0..<3_000 where reports.withLock({ $0.isEmpty }) { usleep(10_000) }
      let all = reports.withLock { $0 }
      try #require(!all.isEmpty)
      return all[0]
    }

    /// Returns the address of the next dial, which fails.
    func dial() throws -> String {
      try with { route in
        guard let address = route.next?.address else { return "none" }
        route.failed(at: address, inHandshake: false)
        return "\(address.ipAddress ?? ""):\(address.port ?? 0)"
      }
    }
  }

  private static func address(_ last: Int, port: Int = 9) -> [SocketAddress] {
    (try? [SocketAddress(ipAddress: "192.0.2.\(last)", port: port)]) ?? []
  }

  @Test func `an unanswered name times out, holds few threads and delays no other`() throws {
    let (release, lookups) = (DispatchSemaphore(value: 0), Counter())
    let silent = try Subject { _ in
      lookups.add()
      release.wait()
      release.signal()
      return .failure(PeerError("late"))
    }
    defer { release.signal() }
    #expect(try silent.lookUp() == "the name server does not respond")
    try silent.with { for _ in 0..<100 { $0.refresh() } }
    let other = try Subject { _ in .success(Self.address(1)) }
    #expect(try other.lookUp() == nil)
    #expect(try [other.dial(), silent.dial()] == ["192.0.2.1:9", "none"])
    #expect(lookups.current <= 3)
    try silent.with { $0.stop() }
  }

  @Test func `known addresses are tried whatever the name service responds`() throws {
    let lookups = Counter()
    let subject = try Subject { _ in
      lookups.add()
      return .success(Self.address(100 + Int(lookups.current)))
    }
    try subject.with {
      $0.connected(at: Self.address(1)[0])
      $0.accepted(from: Self.address(2, port: 40_000)[0])
    }
    #expect(try subject.with { $0.proven?.address.ipAddress ?? "" } == "192.0.2.1")
    var dialled: [String] = []
    for _ in 0..<9 {
      _ = try subject.lookUp()
      dialled.append(try subject.dial())
    }
    #expect(dialled.prefix(2) == ["192.0.2.2:9", "192.0.2.1:9"])
    #expect(dialled.suffix(3).contains("192.0.2.1:9"))
  }

  @Test func `a literal address is the only one, and is never looked up`() throws {
    let subject = try Subject("192.0.2.1") { _ in
      Issue.record("a literal address was looked up")
      return .success([])
    }
    try subject.with {
      $0.refresh()
      $0.accepted(from: Self.address(2)[0])
    }
    #expect(try [subject.dial(), subject.dial()] == ["192.0.2.1:9", "192.0.2.1:9"])
  }

  @Test func `the system's resolver finds localhost`() throws {
    let addresses = try PeerRoute.resolve(NodeAddress(host: "localhost", port: 9)).get()
    #expect(addresses.contains(try SocketAddress(ipAddress: "127.0.0.1", port: 9)))
  }
}
