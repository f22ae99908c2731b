// HistogramTests: Prometheus histograms and their 99th percentile.

import Testing

@testable import exnode

@Suite struct HistogramTests {
  @Test func `buckets are cumulative and include their upper bound`() {
    let histogram = Histogram(bounds: [1, 10])
    for amount: UInt64 in [0, 1, 10, 11] { histogram.add(amount) }
    let expected = """
      # HELP castle_size Help.
      # TYPE castle_size histogram
      castle_size_bucket{le="1"} 2
      castle_size_bucket{le="10"} 3
      castle_size_bucket{le="+Inf"} 4
      castle_size_sum 22
      castle_size_count 4

      """
    #expect(histogram.text("size", "Help.") == expected)
  }

  @Test func `times are exported in seconds with exact bounds`() {
    let histogram = Histogram.ofTimes()
    histogram.add(100_000)
    let text = histogram.text("time", "Help.")
    #expect(text.contains("{le=\"0.05\"} 0\n") && text.contains("{le=\"0.1\"} 1\n"))
    #expect(text.contains("castle_time_sum 0.1\n"))
  }

  @Test func `the 99th percentile is interpolated and covers only new observations`() {
    let histogram = Histogram(bounds: [100, 200])
    let start = histogram.counts
    histogram.add(5000)
    #expect(histogram.percentile99(since: start) == 200)
    let earlier = histogram.counts
    #expect(histogram.percentile99(since: earlier) == 0)
    for _ in 0..<98 { histogram.add(50) }
    for _ in 0..<2 { histogram.add(120) }
    #expect(histogram.percentile99(since: earlier) == 150)
  }
}
