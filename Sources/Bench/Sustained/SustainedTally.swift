// SustainedTally: the counters of a sustained run, for one second or for the whole run.
//
// Not here: counting (SustainedRun).

import Histogram
import Support

struct SustainedTally {
  /// Orders and cancels that went through the log, including cancels of filled orders.
  var executed = 0
  var placed = 0
  var reads = 0
  var shed = 0
  /// Requests with any other error.
  var failed = 0
  /// Requests whose connection closed before the response.
  var unanswered = 0
  var streamMessages = 0
  var streamGaps = 0
  var userEvents = 0
  var firstError: String?

  mutating func add(_ other: SustainedTally) {
    executed += other.executed
    placed += other.placed
    reads += other.reads
    shed += other.shed
    failed += other.failed
    unanswered += other.unanswered
    streamMessages += other.streamMessages
    streamGaps += other.streamGaps
    userEvents += other.userEvents
    firstError = firstError ?? other.firstError
  }

  func write(to json: inout JSONWriter) {
    json.field("executed", executed)
    json.field("placed", placed)
    json.field("reads", reads)
    json.field("shed", shed)
    json.field("failed", failed)
    json.field("unanswered", unanswered)
    json.field("streamMessages", streamMessages)
    json.field("streamGaps", streamGaps)
    json.field("userEvents", userEvents)
    json.field("firstError", firstError ?? "")
  }
}

extension JSONWriter {
  /// Writes the median, 99th percentile and maximum of a histogram of microseconds.
  mutating func percentiles(of histogram: Histogram<UInt32>) {
    let values: [(name: StaticString, microseconds: UInt64)] = [
      ("p50ms", histogram.valueAtPercentile(50)), ("p99ms", histogram.valueAtPercentile(99)),
      ("maxms", histogram.max),
    ]
    for (name, microseconds) in values {
      key(name)
      raw(Array("\(Double(microseconds) / 1000)".utf8))
    }
  }
}
