// The queue of the core thread, which runs on the event loop that also owns the peer connections.
//
// Invariants: a full inbox rejects offers rather than blocking the sender; while events are queued,
// exactly one call of the receiver is scheduled; events arrive in order; a busy receiver still lets
// the loop read its sockets.
// Not here: the events (CoreEvents), the other threads' queues (Inbox).

import NIOCore
import Synchronization

/// A bounded queue whose receiver is a task on an event loop. Thread-safe.
final class CoreInbox: Sendable {
  private struct State {
    var events: [CoreEvent] = []
    var receiver: (loop: any EventLoop, task: @Sendable () -> Void)?
    /// Whether the receiver is running or will run.
    var isScheduled = false
    /// The number of events, counting each write of a batch.
    var weight = 0

    mutating func append(_ event: CoreEvent) {
      if case .submit(let writes) = event { weight += writes.count } else { weight += 1 }
      events.append(event)
    }
  }

  /// An event loop reads its sockets only when no task is ready, so a receiver that has been busy for
  /// `busyMax` pauses briefly.
  private static let busyMax = TimeAmount.milliseconds(1)
  private static let pause = TimeAmount.microseconds(50)

  private let state = Mutex(State())
  private let capacity: Int

  /// `capacity` limits `offer` but not `post`.
  init(capacity: Int) { self.capacity = capacity }

  /// Runs `task` on `loop` now and whenever events have arrived. The task must call `take`.
  func open(on loop: any EventLoop, _ task: @escaping @Sendable () -> Void) {
    add { $0.receiver = (loop, task) }
  }

  /// Stops calling the receiver.
  func close() { state.withLock { $0.receiver = nil } }

  /// Adds an event unless the queue is full. Use for work that a client or peer can retry.
  func offer(_ event: CoreEvent) -> Bool {
    add { state in
      guard state.weight < capacity else { return false }
      state.append(event)
      return true
    }
  }

  /// Adds as many events as fit, with one wake-up, and returns their number.
  func offer(contentsOf events: [CoreEvent]) -> Int {
    add { state in
      var taken = 0
      while taken < events.count, state.weight < capacity {
        state.append(events[taken])
        taken += 1
      }
      return taken
    }
  }

  /// Adds an event regardless of capacity. Use only where the number of events is bounded elsewhere.
  func post(_ event: CoreEvent) { add { $0.append(event) } }

  var count: Int { state.withLock { $0.weight } }

  /// Swaps all events into `batch`, which must be empty.
  func take(into batch: inout [CoreEvent]) {
    precondition(batch.isEmpty, "the last batch was not finished")
    var taken = batch
    batch = []
    state.withLock { state in
      state.weight = 0
      swap(&state.events, &taken)
    }
    batch = taken
  }

  private func add<Result: Sendable>(_ change: (inout State) -> Result) -> Result {
    let (result, receiver) = state.withLock { state in
      let result = change(&state)
      let receiver = state.isScheduled ? nil : state.receiver
      if receiver != nil { state.isScheduled = true }
      return (result, receiver)
    }
    if let receiver { receiver.loop.execute { self.run(receiver.task, busySince: .now()) } }
    return result
  }

  private func run(_ task: @escaping @Sendable () -> Void, busySince: NIODeadline) {
    task()
    let loop = state.withLock { state in
      state.isScheduled = !state.events.isEmpty && state.receiver != nil
      return state.isScheduled ? state.receiver?.loop : nil
    }
    guard let loop else { return }
    if .now() - busySince < Self.busyMax {
      loop.execute { self.run(task, busySince: busySince) }
    } else {
      loop.scheduleTask(in: Self.pause) { self.run(task, busySince: .now()) }
    }
  }
}
