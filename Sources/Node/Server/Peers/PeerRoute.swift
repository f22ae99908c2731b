// The socket addresses at which one peer may be reached.
//
// Invariants:
//   * a dial never waits for the name service, and one name never waits for another
//   * the address that last worked, and the one from which the peer connected, are tried whatever the name service
//     says; the handshake proves who answers
// Not here: connecting (PeerLink).

import Dispatch
import Glibc
import NIOCore
import Support

/// Resolves a peer's name in the background, and selects the address to dial. Confined to its event loop.
final class PeerRoute {
  /// An address to dial.
  struct Target {
    let address: SocketAddress
    /// The number of failed handshakes at this address, which selects the secret to try next.
    var failures = 0
  }

  /// Looks up a name. It may block for minutes.
  typealias Resolver = @Sendable (NodeAddress) -> Result<[SocketAddress], PeerError>

  /// The time after which a lookup counts as unanswered, and another may start.
  private static let lookupTimeout = TimeAmount.seconds(2)
  /// The pause before a name that failed is looked up again, if no dial does so earlier.
  private static let retryPause = TimeAmount.seconds(5)
  /// A lookup cannot be cancelled, so each unanswered one holds a thread.
  private static let lookupsMax = 3
  private static let addressesMax = 8

  private let name: NodeAddress
  private let isLiteral: Bool
  private let loop: any EventLoop
  private let resolver: Resolver
  /// Receives the reason why the name does not resolve, or `nil` once it does. Unset after `stop`.
  private var report: ((String?) -> Void)?
  /// The addresses in the order in which they are tried.
  private var targets: [Target] = []
  private var resolved: [SocketAddress] = []
  private var working: SocketAddress?
  private var source: SocketAddress?
  private var lookups = 0
  /// The numbers of the last lookup that started, and of the last one that has ended or timed out.
  private var started = 0
  private var ended = 0
  private var retry: Scheduled<Void>?

  init(
    to name: NodeAddress, on loop: any EventLoop, resolver: @escaping Resolver = PeerRoute.resolve,
    report: @escaping (String?) -> Void
  ) {
    (self.name, self.loop, self.resolver, self.report) = (name, loop, resolver, report)
    let literal = try? SocketAddress(ipAddress: name.host, port: name.port)
    isLiteral = literal != nil
    targets = literal.map { [Target(address: $0)] } ?? []
  }

  /// The address to dial next, or `nil` if none is known yet.
  var next: Target? { targets.first }

  /// The address at which the peer last proved its identity, or else the next one.
  var proven: Target? { targets.first { $0.address == working } ?? next }

  /// Also tries the address that worked under the peer's former name.
  func inherit(from former: PeerRoute) {
    guard !isLiteral, let target = former.proven else { return }
    (targets, working) = ([target], target.address)
  }

  /// Records that a dial failed, so that the next one tries another address.
  func failed(at address: SocketAddress, inHandshake: Bool) {
    guard let i = targets.firstIndex(where: { $0.address == address }) else { return }
    var target = targets.remove(at: i)
    if inHandshake { target.failures += 1 }
    targets.append(target)
  }

  /// Records that the peer has proved its identity at an address.
  func connected(at address: SocketAddress) {
    guard !isLiteral else { return }
    working = address
    update(preferring: address)
  }

  /// Records the address from which the peer has connected and proved its identity.
  func accepted(from address: SocketAddress) {
    var address = address
    address.port = name.port
    guard !isLiteral, address != source else { return }
    source = address
    update(preferring: address)
  }

  /// Matches the targets to the known addresses. New ones go last, so that changing answers cannot starve the others.
  private func update(preferring preferred: SocketAddress?) {
    let known = resolved + [working, source].compactMap { $0 }
    targets.removeAll { !known.contains($0.address) }
    for address in known where !targets.contains(where: { $0.address == address }) {
      targets.append(Target(address: address))
    }
    guard let i = targets.firstIndex(where: { $0.address == preferred }) else { return }
    targets.insert(targets.remove(at: i), at: 0)
  }

  // MARK: Lookups

  /// Starts a lookup, unless one is running and has not timed out.
  func refresh() {
    guard !isLiteral, report != nil, started == ended, lookups < Self.lookupsMax else { return }
    (started, lookups) = (started + 1, lookups + 1)
    let (bound, number) = (NIOLoopBound(self, eventLoop: loop), started)
    // NIO's resolver runs all lookups on one serial queue.
    DispatchQueue(label: "lookup").async { [name, loop, resolver] in
      let result = resolver(name)
      loop.execute {
        bound.value.lookups -= 1
        bound.value.finish(number, result)
      }
    }
    loop.scheduleTask(in: Self.lookupTimeout) {
      guard bound.value.ended < number else { return }
      bound.value.finish(number, .failure(PeerError("the name server does not respond")))
    }
  }

  private func finish(_ number: Int, _ result: Result<[SocketAddress], PeerError>) {
    let isLate = number <= ended
    ended = max(ended, number)
    retry?.cancel()
    switch result {
    case .success(let addresses):
      resolved = addresses
      update(preferring: nil)
      report?(nil)
    case .failure(let error):
      if !isLate { report?(error.description) }
      let bound = NIOLoopBound(self, eventLoop: loop)
      retry = loop.scheduleTask(in: Self.retryPause) { bound.value.refresh() }
    }
  }

  /// Starts no more lookups.
  func stop() {
    report?(nil)
    report = nil
  }

  @Sendable static func resolve(_ name: NodeAddress) -> Result<[SocketAddress], PeerError> {
    var hints = addrinfo()
    hints.ai_socktype = Int32(SOCK_STREAM.rawValue)
    var list: UnsafeMutablePointer<addrinfo>?
    let code = getaddrinfo(name.host, "\(name.port)", &hints, &list)
    guard code == 0 else { return .failure(PeerError(String(cString: gai_strerror(code)))) }
    defer { freeaddrinfo(list) }
    var addresses: [SocketAddress] = []
    var entry = list?.pointee
    while let info = entry, addresses.count < addressesMax {
      entry = info.ai_next?.pointee
      let bytes = UnsafeRawPointer(info.ai_addr)
      let address =
        switch info.ai_family {
        case AF_INET: bytes.map { SocketAddress($0.load(as: sockaddr_in.self)) }
        case AF_INET6: bytes.map { SocketAddress($0.load(as: sockaddr_in6.self)) }
        default: SocketAddress?.none
        }
      if let address, !addresses.contains(address) { addresses.append(address) }
    }
    return .success(addresses)
  }
}
