// Subscribers: up to thousands of WebSocket stream clients, all read by one thread.
//
// They stand in for remote clients but share the node's CPUs. Arrival times therefore come from the
// kernel (SO_TIMESTAMPNS), so a late read does not affect them.
// Invariant: every subscriber checks the update IDs of its diffs and records any gap.
// Not here: assigning clients to threads (SubscriberPool), changing the book and checking the
// results (StreamsCommand).

import Glibc
import Histogram
import Support
import Wire

/// The totals for one stream's subscribers.
struct StreamTally {
  let name: String
  /// The time from the end of an update interval to the arrival of its diff, in microseconds. Diffs
  /// that are read together all use the arrival time of the last one.
  var delays = Histogram<UInt32>(numberOfSignificantValueDigits: .three)
  var messages = 0
  /// The number of out-of-sequence diffs, and of connections closed by the node.
  var gaps = 0
  var closed = 0
}

/// One client.
private struct Subscriber {
  var stream: Int
  /// The bytes of an incomplete frame.
  var rest: [UInt8] = []
  var first: Int64 = 0
  var last: Int64 = 0
}

/// A set of clients of one node. Not thread-safe.
final class Subscribers {
  private(set) var tallies: [StreamTally] = []
  private var all: [Subscriber] = []
  /// The clients' sockets, in the same order. A closed socket has descriptor -1.
  private var sockets: [pollfd] = []
  private let address: NodeURL
  private var buffer = [UInt8](repeating: 0, count: 1 << 18)

  init(of address: NodeURL) { self.address = address }

  deinit {
    for socket in sockets where socket.fd >= 0 { close(socket.fd) }
  }

  var count: Int { all.count }

  /// Selects the stream for the clients opened after this call.
  func begin(_ stream: String) { tallies.append(StreamTally(name: stream)) }

  /// Connects one more client.
  func open() throws(BenchError) {
    let stream = tallies.count - 1
    let request = upgradeRequest("/ws/\(tallies[stream].name)?timeUnit=MICROSECOND")
    sockets.append(pollfd(fd: try connected(request), events: Int16(POLLIN), revents: 0))
    all.append(Subscriber(stream: stream))
  }

  private func connected(_ request: [UInt8]) throws(BenchError) -> Int32 {
    let socket = socket(AF_INET, Int32(SOCK_STREAM.rawValue), 0)
    guard socket >= 0 else { throw failure("socket") }
    var target = sockaddr_in()
    target.sin_family = sa_family_t(AF_INET)
    target.sin_port = UInt16(address.port).bigEndian
    target.sin_addr.s_addr = inet_addr(address.host)
    var (on, timeout) = (Int32(1), timeval(tv_sec: 5, tv_usec: 0))
    setsockopt(socket, SOL_SOCKET, SO_TIMESTAMPNS, &on, socklen_t(MemoryLayout<Int32>.size))
    setsockopt(socket, SOL_SOCKET, SO_RCVTIMEO, &timeout, socklen_t(MemoryLayout<timeval>.size))
    let connected = withUnsafePointer(to: &target) { pointer in
      pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { generic in
        connect(socket, generic, socklen_t(MemoryLayout<sockaddr_in>.size)) == 0
      }
    }
    guard connected, send(socket, request, request.count, 0) == request.count else {
      throw failure("connect")
    }
    let count = max(0, recv(socket, &buffer, buffer.count, 0))
    let response = String(decoding: buffer[..<count], as: UTF8.self)
    // No orders have been sent yet, so no frame follows the response head.
    guard response.hasPrefix("HTTP/1.1 101"), response.hasSuffix("\r\n\r\n") else {
      throw BenchError(
        "subscriber \(all.count + 1) could not open a WebSocket: '\(response.prefix(200))'")
    }
    return socket
  }

  /// The distinct first update IDs that the clients received.
  var firstUpdateIDs: Set<Int64> { Set(all.map(\.first)) }

  /// Returns whether all clients received every diff up to this update ID.
  func isComplete(upTo update: Int64) -> Bool {
    all.allSatisfy { $0.last == update } && tallies.allSatisfy { $0.gaps == 0 && $0.closed == 0 }
  }

  // MARK: Reading

  /// Polls and reads every `pause` microseconds until `end`, a monotonic time in seconds.
  func read(until end: Double, pause: UInt32) {
    while monotonicSeconds() < end {
      usleep(pause)
      guard poll(&sockets, nfds_t(sockets.count), 0) > 0 else { continue }
      for at in sockets.indices where sockets[at].revents != 0 { read(at) }
    }
  }

  private func read(_ at: Int) {
    let socket = sockets[at].fd
    let (count, arrived) = receive(socket)
    guard count > 0 else {
      tallies[all[at].stream].closed += 1
      sockets[at].fd = -1
      close(socket)
      return
    }
    let bytes = all[at].rest + buffer[..<count]
    let used = consumeFrames(bytes, from: socket, &all[at], at: arrived)
    all[at].rest = Array(bytes[used...])
  }

  /// Reads the available bytes. Returns their count and the Unix time in microseconds at which the
  /// last of them arrived.
  private func receive(_ socket: Int32) -> (count: Int, arrived: Int64) {
    // The control message is a 16-byte header followed by the timestamp.
    var control: (cmsghdr, timespec) = (cmsghdr(), timespec())
    let count = buffer.withUnsafeMutableBytes { target in
      var part = iovec(iov_base: target.baseAddress, iov_len: target.count)
      return withUnsafeMutablePointer(to: &part) { part in
        withUnsafeMutableBytes(of: &control) { control in
          var message = msghdr()
          message.msg_iov = part
          message.msg_iovlen = 1
          message.msg_control = control.baseAddress
          message.msg_controllen = control.count
          return recvmsg(socket, &message, 0)
        }
      }
    }
    let time = control.1
    return (count, Int64(time.tv_sec) * 1_000_000 + Int64(time.tv_nsec) / 1000)
  }

  /// Processes all complete frames and returns the number of bytes consumed.
  private func consumeFrames(
    _ bytes: [UInt8], from socket: Int32, _ client: inout Subscriber, at arrived: Int64
  ) -> Int {
    var at = 0
    while bytes.count - at >= 2 {
      let short = Int(bytes[at + 1] & 0x7F)
      let start = at + (short < 126 ? 2 : short == 126 ? 4 : 10)
      guard bytes.count >= start else { break }
      let length = short < 126 ? short : bytes[at + 2..<start].reduce(0) { $0 << 8 | Int($1) }
      guard length >= 0, bytes.count - start >= length else { break }
      let payload = bytes[start..<start + length]
      switch bytes[at] {
      case 0x81: recordDiff(payload, &client, at: arrived)
      case 0x89 where short < 126:
        // An all-zero mask leaves the payload unchanged.
        let pong = [0x8A, 0x80 | UInt8(length), 0, 0, 0, 0] + payload
        _ = send(socket, pong, pong.count, 0)
      default: break
      }
      at = start + length
    }
    return at
  }

  private func recordDiff(_ diff: ArraySlice<UInt8>, _ client: inout Subscriber, at arrived: Int64)
  {
    var rest = diff
    guard let end = Self.number("E", &rest), let first = Self.number("U", &rest),
      let last = Self.number("u", &rest), client.last == 0 || first == client.last &+ 1
    else {
      tallies[client.stream].gaps += 1
      return
    }
    if client.last == 0 { client.first = first }
    client.last = last
    tallies[client.stream].messages += 1
    tallies[client.stream].delays.record(UInt64(max(0, arrived &- end)))
  }

  /// Parses the number after the next `"name":`. This is fast because a diff's numeric fields come
  /// first.
  private static func number(_ name: Unicode.Scalar, _ text: inout ArraySlice<UInt8>) -> Int64? {
    let quote = UInt8(ascii: "\"")
    while text.count > 4 {
      let at = text.startIndex
      if text[at + 1] == UInt8(ascii: name), text[at] == quote, text[at + 2] == quote {
        text = text[(at + 4)...]
        var value: Int64 = 0
        while let digit = text.first, (0x30...0x39).contains(digit) {
          value = value &* 10 &+ Int64(digit - 0x30)
          text.removeFirst()
        }
        return value
      }
      text.removeFirst()
    }
    return nil
  }

  // MARK: System

  private func failure(_ what: String) -> BenchError {
    BenchError("subscriber \(all.count + 1), \(what): \(String(cString: strerror(errno)))")
  }
}
