// SubscriberPool: the stream subscribers of one node: a crowd that generates load, and a small
// sample whose latency is measured.
//
// One thread cannot read thousands of clients within one update interval, and its lag would be
// mistaken for the node's latency. The sample is therefore read by a separate, high-priority
// thread.
// Not here: the clients (Subscribers), checking the results (StreamsCommand).

import Glibc
import NIOPosix
import Support
import Wire

/// All stream clients of one node.
struct SubscriberPool {
  /// The maximum number of measured clients per stream.
  private static let sampleMax = 100

  private let subscribers: Subscribers
  private let sample: Subscribers

  init(of address: NodeURL) {
    subscribers = Subscribers(of: address)
    sample = Subscribers(of: address)
  }

  var count: Int { subscribers.count + sample.count }

  /// Connects `count` more clients to one stream. The measured ones are chosen at random, because a
  /// node serves some subscribers before others.
  func open(_ count: Int, of stream: String) throws(BenchError) {
    try raiseOpenFileLimit(self.count + count + 256)
    let measured = Set((0..<count).shuffled().prefix(Self.sampleMax))
    subscribers.begin(stream)
    sample.begin(stream)
    for client in 0..<count { try (measured.contains(client) ? sample : subscribers).open() }
  }

  /// Reads incoming messages for the given time.
  func read(seconds: Double) throws {
    let end = monotonicSeconds() + seconds
    let pool = NIOThreadPool(numberOfThreads: 1)
    pool.start()
    nonisolated(unsafe) let sample = sample  // used only by the pool until it shuts down
    pool.submit { _ in
      Self.changePriority(by: -5)
      sample.read(until: end, pause: 2000)
    }
    // Give the unmeasured clients a lower priority than the node and the orders, but not the lowest
    // possible.
    Self.changePriority(by: 7)
    subscribers.read(until: end, pause: 10_000)
    Self.changePriority(by: -7)
    try pool.syncShutdownGracefully()
  }

  /// Adjusts the calling thread's nice value, if permitted.
  private static func changePriority(by step: Int32) {
    let thread = __priority_which_t(PRIO_PROCESS.rawValue)
    setpriority(thread, 0, max(-20, min(19, getpriority(thread, 0) + step)))
  }

  /// Returns whether all clients received the same diffs, with no gaps, up to this update ID.
  func isComplete(upTo update: Int64) -> Bool {
    subscribers.firstUpdateIDs.union(sample.firstUpdateIDs).count == 1
      && subscribers.isComplete(upTo: update) && sample.isComplete(upTo: update)
  }

  /// The totals for each stream. The delays come only from the measured clients.
  var tallies: [StreamTally] {
    zip(subscribers.tallies, sample.tallies).map { others, measured in
      var all = measured
      all.messages += others.messages
      all.gaps += others.gaps
      all.closed += others.closed
      return all
    }
  }

  /// Raises the open file limit, because each client needs a descriptor.
  private func raiseOpenFileLimit(_ count: Int) throws(BenchError) {
    let files = __rlimit_resource_t(RLIMIT_NOFILE.rawValue)
    var limit = rlimit()
    getrlimit(files, &limit)
    limit.rlim_cur = max(limit.rlim_cur, min(limit.rlim_max, rlim_t(count)))
    setrlimit(files, &limit)
    guard limit.rlim_cur >= rlim_t(count) else {
      throw BenchError(
        "\(count) open files are needed, but the limit is \(limit.rlim_max); raise it with ulimit -n"
      )
    }
  }
}
