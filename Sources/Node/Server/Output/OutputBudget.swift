// The budget of a node's unsent output, and the choice of the connections to close when it is exceeded.
//
// Invariant: a client that keeps reading is closed only above `ceiling`, or to end a scarcity that lasts.
// Not here: measuring a connection (OutputMeter), the limits of stream backlogs (Fanout).

import Synchronization

/// A connection that holds unsent output.
protocol OutputHolder: AnyObject, Sendable {
  /// Closes the connection if it still holds output, and its client has not read for `timeout` microseconds.
  func close(ifStalledFor timeout: Int64)
}

/// Counts the output that waits in connections, in queues and in backlogs. Thread-safe.
final class OutputBudget: Sendable {
  /// The output of one connection.
  struct Holding {
    /// The memory in this process.
    var bytes = 0
    /// The bytes in the kernel's send buffer, if the client has stalled. Otherwise they are about to leave.
    var socketBytes = 0
    /// When the client last made progress, on the monotonic clock; `nil` if nothing waits for it.
    var progress: Int64?

    fileprivate func stallTime(at now: Int64) -> Int64 { max(0, now - (progress ?? now)) }
  }

  /// Above this, the connections of stalled clients are closed.
  static let bytesMax = 80 << 20
  /// Above this, large stream messages and replays wait.
  static let scarceBytes = 104 << 20
  /// The microseconds of scarcity after which the fullest connections are closed, even if their clients read.
  static let scarceTime: Int64 = 1_000_000
  /// Above this, any connection may be closed. The rest of 256 MiB is left for the allocator and for work in progress.
  static let ceiling = 128 << 20
  /// Above this in stream messages alone, the event loops have fallen behind the publisher, which then drops messages.
  static let messageBytesMax = 104 << 20
  /// The time without progress after which a client has stalled, in microseconds.
  static let stallTime: Int64 = 1_000_000
  /// The part of the budget that connections keep however much is queued, since closing them would not free a queue.
  private static let connectionsShare = 24 << 20
  /// A client that reads may always hold this much, so that any number of subscribers can take their turns in a burst.
  private static let readerShare = 2 * OutputMeter.stepBytes
  /// A search takes O(connections), so the next waits for this many microseconds, or at the ceiling for this growth.
  private static let searchGrowth = 4 << 20
  private static let searchInterval: Int64 = 100_000

  private typealias Entry = (holder: any OutputHolder, holding: Holding)

  private struct State {
    var holders: [ObjectIdentifier: Entry] = [:]
    var bytes = 0
    var socketBytes = 0
    var nextSearch = (time: Int64.min, bytes: 0)
    var scarceSince: Int64?
    /// The chosen connections that have not reported since. Their output may return, so it ends no scarcity yet.
    var undecided: Set<ObjectIdentifier> = []

    mutating func set(_ holding: Holding?, of holder: any OutputHolder) {
      let id = ObjectIdentifier(holder)
      let old = holders[id]?.holding
      holders[id] = holding.map { (holder, $0) }
      bytes += (holding?.bytes ?? 0) - (old?.bytes ?? 0)
      socketBytes += (holding?.socketBytes ?? 0) - (old?.socketBytes ?? 0)
    }

    /// Returns the fullest holders that add up to `excess`. One of size 0 is never included.
    func fullest(_ excess: Int, size: (Holding) -> Int) -> [Entry] {
      guard excess > 0 else { return [] }
      let sized = holders.values.map { (entry: $0, size: size($0.holding)) }.filter { $0.size > 0 }
      var (left, found) = (excess, [Entry]())
      for (entry, size) in sized.sorted(by: { $0.size > $1.size }) where left > 0 {
        left -= size
        found.append(entry)
      }
      return found
    }
  }

  /// The connections that were closed to keep the budget.
  let closed = Counter()
  private let state = Mutex(State())
  /// A copy of `State.bytes` that needs no lock.
  private let connections = Atomic(0)
  private let messages = Atomic(0)
  private let responses = Atomic(0)

  /// The memory of stream messages that some event loop has yet to send.
  var messageBytes: Int { messages.load(ordering: .relaxed) }

  private var queuedBytes: Int { messageBytes + responses.load(ordering: .relaxed) }

  /// All counted output.
  var usedBytes: Int { state.withLock { $0.bytes + $0.socketBytes } + queuedBytes }

  /// Whether output that can wait should do so.
  var isScarce: Bool { connections.load(ordering: .relaxed) > room(below: Self.scarceBytes) }

  func changeMessages(by bytes: Int) { messages.wrappingAdd(bytes, ordering: .relaxed) }

  /// Counts responses on their way to an event loop.
  func changeResponses(by bytes: Int) { responses.wrappingAdd(bytes, ordering: .relaxed) }

  /// The bytes that a limit leaves to the connections.
  private func room(below limit: Int) -> Int { max(limit - queuedBytes, Self.connectionsShare) }

  /// Records a connection's output, or with `nil` that it has none, and closes connections if a limit is exceeded.
  func report(_ holding: Holding?, of holder: any OutputHolder, at now: Int64) {
    let chosen = state.withLock { state in
      state.set(holding, of: holder)
      let isLast =
        state.undecided.remove(ObjectIdentifier(holder)) != nil && state.undecided.isEmpty
      // The last search counted on closing a client that reads.
      if isLast, holding != nil { state.nextSearch.time = now }
      let chosen = holding == nil ? [] : choose(&state, at: now)
      connections.store(state.bytes, ordering: .relaxed)
      if isScarce {
        state.scarceSince = state.scarceSince ?? now
      } else if state.undecided.isEmpty {
        state.scarceSince = nil
      }
      return chosen
    }
    for (holder, timeout) in chosen { holder.close(ifStalledFor: timeout) }
  }

  /// A chosen connection no longer counts. If its client turns out to be reading, it reports its output again.
  private func choose(_ state: inout State, at now: Int64) -> [(any OutputHolder, Int64)] {
    var chosen: [(any OutputHolder, Int64)] = []
    func take(_ entries: [Entry], timeout: Int64) {
      for (holder, holding) in entries where holding.stallTime(at: now) >= timeout {
        state.set(nil, of: holder)
        state.undecided.insert(ObjectIdentifier(holder))
        chosen.append((holder, timeout))
      }
    }
    let excess = state.bytes + state.socketBytes + queuedBytes - Self.bytesMax
    let most = room(below: Self.ceiling)
    guard excess > 0,
      now >= state.nextSearch.time || state.bytes > max(most, state.nextSearch.bytes)
    else { return [] }
    // A full connection that has not stalled is spared, but the smaller ones do not pay for it.
    take(state.fullest(excess) { $0.bytes + $0.socketBytes }, timeout: Self.stallTime)
    let scarce = room(below: Self.scarceBytes)
    if state.bytes > scarce, let since = state.scarceSince, now - since >= Self.scarceTime {
      let fullest = state.fullest(state.bytes - scarce / 4 * 3) {
        $0.bytes > Self.readerShare ? $0.bytes : 0
      }
      take(fullest, timeout: 0)
    }
    for timeout in [Self.stallTime, Self.stallTime / 4, 0] {
      let least = timeout == 0 ? Self.readerShare : 0
      let fullest = state.fullest(state.bytes - most) {
        $0.stallTime(at: now) >= timeout && $0.bytes > least ? $0.bytes : 0
      }
      take(fullest, timeout: timeout)
    }
    state.nextSearch = (now + Self.searchInterval, state.bytes + Self.searchGrowth)
    return chosen
  }
}
