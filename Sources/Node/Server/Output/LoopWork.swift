// Divides an event loop's work into turns, between which the loop reads its sockets.
//
// Invariants: the jobs of a lane run in order; in a turn, each lane gets `turnTime` plus one step.
// Not here: the work itself (LoopState, Fanout), measuring the turns (EventLoopSteps).

import NIOCore

/// The jobs of one event loop whose size depends on the number of connections or messages.
final class LoopWork: @unchecked Sendable {  // loop-bound, except for `post`
  /// The queues, in the order in which they run.
  enum Lane: Int, CaseIterable {
    /// Closing connections, which frees memory for the others.
    case closings
    /// The outcomes of writes.
    case outcomes
    /// The results of queries and the stream messages, in the publisher's order.
    case published
    /// Sending stream messages to their subscribers.
    case streams
    /// Visits to all connections.
    case sweeps
  }

  enum Progress { case more, done }

  /// Does a short step of a job. The argument is the number of earlier steps.
  typealias Step = (Int) -> Progress

  /// An event loop reads its sockets only when no task is ready, so a busy one pauses briefly.
  static let pause: Int64 = 50

  /// The time of a lane in one turn, in microseconds.
  var turnTime: Int64 = 2000
  /// Called at the end of each turn.
  var endTurn: () -> Void = {}
  private let loop: any EventLoop
  private var lanes = Lane.allCases.map { _ in CircularBuffer<Step>() }
  /// The finished steps of each lane's first job.
  private var positions = Lane.allCases.map { _ in 0 }
  private var jobCount = 0
  /// Whether a turn is running or will run.
  private var isActive = false
  private var (busySince, lastEnd): (Int64, Int64) = (0, 0)

  init(_ loop: any EventLoop) { self.loop = loop }

  /// Adds a job from any thread.
  func post(_ lane: Lane, _ step: @escaping @Sendable (Int) -> Progress) {
    loop.execute { [self] in if enqueue(lane, step) { runTurn() } }
  }

  /// Adds a job, which starts after the caller has returned.
  func add(_ lane: Lane, _ step: @escaping Step) {
    if enqueue(lane, step) { loop.execute { [self] in runTurn() } }
  }

  /// Adds a job that visits one element in each step.
  func add<Element>(
    _ lane: Lane, each all: some Sequence<Element>, _ visit: @escaping (Element) -> Void
  ) {
    let all = Array(all)
    guard !all.isEmpty else { return }
    add(lane) { position in
      visit(all[position])
      return position + 1 < all.count ? .more : .done
    }
  }

  func isIdle(_ lane: Lane) -> Bool { lanes[lane.rawValue].isEmpty }

  /// Returns whether the caller must start a turn.
  private func enqueue(_ lane: Lane, _ step: @escaping Step) -> Bool {
    lanes[lane.rawValue].append(step)
    jobCount += 1
    return !exchange(&isActive, with: true)
  }

  private func runTurn() {
    var now = SystemClock.monotonic()
    if now - lastEnd >= Self.pause { busySince = now }
    for lane in lanes.indices where !lanes[lane].isEmpty {
      let end = now + turnTime
      repeat {
        runStep(lane)
        now = SystemClock.monotonic()
      } while now < end && !lanes[lane].isEmpty
    }
    endTurn()
    lastEnd = SystemClock.monotonic()
    if lastEnd - busySince >= turnTime {
      // The pause begins after the tasks that this turn has caused, which would otherwise use it up.
      loop.execute { [self] in
        loop.scheduleTask(in: .microseconds(Self.pause)) { [self] in resume() }
      }
    } else if jobCount > 0 {
      loop.execute { [self] in runTurn() }
    } else {
      isActive = false
    }
  }

  private func resume() {
    isActive = jobCount > 0
    if isActive { runTurn() }
  }

  private func runStep(_ lane: Int) {
    guard let step = lanes[lane].first else { return }
    guard step(positions[lane]) == .done else {
      positions[lane] += 1
      return
    }
    _ = lanes[lane].removeFirst()
    positions[lane] = 0
    jobCount -= 1
  }
}
