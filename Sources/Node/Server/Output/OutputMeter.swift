// Measures the unsent output of one connection, and whether its client is reading.
//
// Invariant: less than `stepBytes` of flushed output is missing from the budget, and only until the next sweep.
// Not here: choosing the connections to close (OutputBudget).

import Glibc
import NIOCore
import NIOSSL

/// A connection whose output is measured. Confined to its event loop.
protocol MeteredConnection: AnyObject {
  /// Called when the socket has taken the output that blocked the connection.
  func outputDrained()
  /// Called just before the connection is reset to keep the budget.
  func willBeReset()
}

/// Reports a connection's output to the node's budget.
final class OutputMeter: OutputHolder, @unchecked Sendable {  // loop-bound, except for `close`
  /// The output after which a connection is measured, and that a client must read to make progress.
  static let stepBytes = 16 << 10
  /// The unsent bytes at which a socket takes no more. The kernel's default lets each grow to 4 MiB. Bytes in flight do
  /// not count, so this does not limit the rate.
  private static let socketBytesMax: CInt = 32 << 10

  private let budget: OutputBudget
  private let work: LoopWork
  private var attached: (channel: any Channel, owner: any MeteredConnection)?
  /// The bytes written since the last measurement, and before it.
  private var (unmeasured, written) = (0, 0)
  /// The sum and the largest of the writes since the channel's buffer was last empty.
  private var writes = (sum: 0, largest: 0)
  /// The bytes in the channel's buffer at the last measurement.
  private(set) var pendingBytes = 0
  private var retained = (current: 0, measured: 0)
  /// When the client last made progress, its position then, and the bytes that it must read next.
  private var mark: (time: Int64, sent: UInt32, needed: Int)?
  private var isReported = false
  /// Whether the socket may have unsent bytes.
  private var isSocketUsed = false
  /// Whether output waits for the socket. `outputDrained` is called once the socket has accepted it.
  private(set) var isBlocked = false

  init(_ loop: LoopState) {
    budget = loop.budget
    work = loop.work
  }

  /// Starts measuring. The owner must call `detach` later.
  func attach(_ channel: any Channel, owner: any MeteredConnection) {
    attached = (channel, owner)
    _ = (channel as? any SocketOptionProvider)?.unsafeSetSocketOption(
      level: .tcp, name: .init(rawValue: TCP_NOTSENT_LOWAT), value: Self.socketBytesMax)
  }

  func detach() {
    attached = nil
    report(nil)
  }

  /// Counts a write to the channel.
  func wrote(_ bytes: Int) {
    unmeasured += bytes
    writes.largest = max(writes.largest, bytes)
  }

  /// Must follow each flush.
  func flushed() {
    if unmeasured >= Self.stepBytes || pendingBytes > 0 && !isBlocked { measureAndWait() }
  }

  /// The output that the owner keeps outside the channel.
  var retainedBytes: Int {
    get { retained.current }
    set {
      retained.current = newValue
      if abs(newValue - retained.measured) >= Self.stepBytes { measure() }
    }
  }

  /// Measures a connection that may hold output. Called once a second.
  func sweep() {
    guard unmeasured > 0 || isSocketUsed || isReported || retained.current > 0 else { return }
    measureAndWait(includesSocket: true)
  }

  /// The microseconds for which output has waited without progress, as of the last measurement.
  func stallTime(at now: Int64) -> Int64 { now - (mark?.time ?? now) }

  private func measureAndWait(includesSocket: Bool = false) {
    measure(includesSocket: includesSocket)
    guard pendingBytes > 0, !isBlocked, let channel = attached?.channel else { return }
    isBlocked = true
    // An empty write completes after all earlier ones, possibly in the middle of a flush.
    channel.writeAndFlush(ByteBuffer()).whenSuccess { [self] in
      channel.eventLoop.execute { [self] in
        isBlocked = false
        measure()
        attached?.owner.outputDrained()
      }
    }
  }

  private func measure(includesSocket: Bool = false) {
    guard let channel = attached?.channel else { return }
    pendingBytes = (try? channel.syncOptions?.getOption(.bufferedWritableBytes)) ?? 0
    written += unmeasured
    writes = pendingBytes == 0 ? (0, 0) : (writes.sum + unmeasured, writes.largest)
    (unmeasured, retained.measured) = (0, retained.current)
    let socket = pendingBytes > 0 || includesSocket ? SocketProgress(channel) : nil
    isSocketUsed = socket.map { $0.bytes > 0 } ?? !includesSocket
    let now = SystemClock.monotonic()
    noteProgress(socket, at: now)
    // A write keeps all its memory until its last byte is sent.
    let buffered = max(pendingBytes, min(writes.sum, pendingBytes + writes.largest))
    let holding = OutputBudget.Holding(
      bytes: buffered + retained.current,
      socketBytes: stallTime(at: now) >= OutputBudget.stallTime ? socket?.bytes ?? 0 : 0,
      progress: mark?.time)
    report(holding.bytes + holding.socketBytes > 0 ? holding : nil)
  }

  private func noteProgress(_ socket: SocketProgress?, at now: Int64) {
    guard pendingBytes + (socket?.bytes ?? 0) > 0 else {
      mark = nil
      return
    }
    let sent = socket?.acknowledged ?? UInt32(truncatingIfNeeded: max(0, written - pendingBytes))
    if let mark, Int32(bitPattern: sent &- mark.sent) < mark.needed { return }
    mark = (now, sent, min(Self.stepBytes, max(1, pendingBytes + (socket?.unsent ?? 0))))
  }

  private func report(_ holding: OutputBudget.Holding?) {
    guard isReported || holding != nil else { return }
    isReported = holding != nil
    budget.report(holding, of: self, at: SystemClock.monotonic())
  }

  // MARK: Closing

  func close(ifStalledFor timeout: Int64) {
    work.post(.closings) { [self] _ in
      // The budget's figures may be a second old.
      measure(includesSocket: true)
      if isReported, stallTime(at: SystemClock.monotonic()) >= timeout { reset() }
      return .done
    }
  }

  /// Discards the output. An orderly close would keep it in TLS for seconds, and in the kernel for minutes.
  private func reset() {
    guard let (channel, owner) = attached else { return }
    budget.closed.add()
    detach()
    owner.willBeReset()
    _ = (channel as? any SocketOptionProvider)?.setSoLinger(linger(l_onoff: 1, l_linger: 0))
    let tls = try? channel.pipeline.syncOperations.context(handlerType: NIOSSLServerHandler.self)
    if let tls { tls.close(promise: nil) } else { channel.close(promise: nil) }
  }
}

/// The state of a socket's send buffer.
private struct SocketProgress {
  /// The low bits of the number of bytes that the peer has acknowledged.
  let acknowledged: UInt32
  let unsent: Int
  /// An upper bound that includes the bytes in flight.
  let bytes: Int

  /// Fails if the channel has no socket, or the system does not report these figures.
  init?(_ channel: any Channel) {
    // Linux's `struct tcp_info` in words of 32 bits. The C library's copy lacks the later fields.
    let result: EventLoopFuture<SIMD64<UInt32>>? = (channel as? any SocketOptionProvider)?
      .unsafeGetSocketOption(level: .tcp, name: .init(rawValue: TCP_INFO))
    var info = SIMD64<UInt32>()
    // On the event loop, the result is available at once.
    result?.assumeIsolated().whenSuccess { info = $0 }
    let (segmentBytes, segmentsInFlight) = (Int(info[4]), Int(info[6]))
    (acknowledged, unsent) = (info[30], Int(info[36]))
    guard acknowledged > 0 || unsent > 0 else { return nil }
    bytes = unsent + segmentsInFlight * segmentBytes
  }
}
