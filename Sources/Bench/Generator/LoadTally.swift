// LoadTally: the counters of a load, for one second or for the whole run.
//
// Not here: counting (LoadGenerator).

import Histogram
import Support

struct LoadTally {
  /// Orders and cancels that went through the log, including cancels of filled orders.
  var executed = 0
  var placed = 0
  /// The trades in the responses to new orders. FIX does not report them there.
  var fills = 0
  var cancelled = 0
  /// Cancels of orders that were already filled.
  var cancelledTooLate = 0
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

  mutating func add(_ other: LoadTally) {
    executed += other.executed
    placed += other.placed
    fills += other.fills
    cancelled += other.cancelled
    cancelledTooLate += other.cancelledTooLate
    reads += other.reads
    shed += other.shed
    failed += other.failed
    unanswered += other.unanswered
    streamMessages += other.streamMessages
    streamGaps += other.streamGaps
    userEvents += other.userEvents
    firstError = firstError ?? other.firstError
  }

  /// Throws if any request failed, was shed or had no response.
  func requireNoFailures() throws(BenchError) {
    guard failed + shed + unanswered > 0 else { return }
    throw BenchError(
      "\(failed) requests failed, \(shed) were shed and \(unanswered) had no response; "
        + "first error: \(firstError ?? "none")")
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

extension Histogram<UInt32> {
  /// Returns a percentile of microseconds in milliseconds.
  func milliseconds(_ percentile: Double) -> Double { Double(valueAtPercentile(percentile)) / 1000 }

  /// The percentiles and the maximum of microseconds, as members of a JSON object.
  var percentileFields: String {
    #""p50ms":\#(milliseconds(50)),"p99ms":\#(milliseconds(99)),"p999ms":\#(milliseconds(99.9)),"#
      + #""maxms":\#(Double(max) / 1000)"#
  }
}

extension JSONWriter {
  /// Writes the percentiles and the maximum of a histogram of microseconds.
  mutating func percentiles(of histogram: Histogram<UInt32>) {
    raw(Array(histogram.percentileFields.utf8))
  }
}
