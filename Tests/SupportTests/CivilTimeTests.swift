// CivilTimeTests: parsing dates and periods in common notations.

import Support
import Testing

@Suite struct CivilTimeTests {
  @Test(
    arguments: [
      ("1970-01-01", "1970-01-02 00:00:00"), ("2024-02-29", "2024-03-01 00:00:00"),
      ("2030-12-31", "2031-01-01 00:00:00"), ("2000-02-29 23:59:58", "2000-02-29 23:59:58"),
      ("2030-12-31T18:00Z", "2030-12-31 18:00:00"), ("2100-03-01t00:00:01z", "2100-03-01 00:00:01"),
    ])
  func `a date ends at the end of its day, and a time is exact`(_ text: String, _ end: String) {
    #expect(CivilTime.parse(text).map { CivilTime.text($0.end) } == end)
  }

  @Test(
    arguments: [
      "", "2030", "2030-13-01", "2023-02-29", "2100-02-29", "2030-00-10", "2030-1-1", "1969-12-31",
      "2030-12-31T24:00", "2030-12-31T10:60", "2030-12-31T10", "31.12.2030",
      "2030-12-31 10:00 11:00",
      "2030-12", "+030-12-31",
    ])
  func `rejects invalid dates`(_ text: String) { #expect(CivilTime.parse(text) == nil) }

  @Test(
    arguments: [
      ("2030-12-31T18:00", "2030-12-31 18:00:00", 0),
      ("2030-12-31 18:00:01Z", "2030-12-31 18:00:01", 0),
      ("2030-12-31 18:00 UTC", "2030-12-31 18:00:00", 0),
      ("2030-12-31T19:00+01:00", "2030-12-31 18:00:00", 0),
      ("2030-12-31 12:30:05 -0530", "2030-12-31 18:00:05", 0),
      ("2030-12-31 13:00-5", "2030-12-31 18:00:00", 0),
      ("2030-12-31t18:00:00.120331z", "2030-12-31 18:00:00", 120_331),
      ("2030-12-31", "2031-01-01 00:00:00", 0),
      ("1924970400", "2030-12-31 18:00:00", 0), ("1924970400250", "2030-12-31 18:00:00", 250_000),
    ])
  func `parses timestamps as users and logs write them`(
    _ text: String, _ moment: String, _ rest: Int64
  ) {
    #expect(CivilTime.parse(text).map { CivilTime.text($0.end) } == moment)
    #expect(CivilTime.parse(text).map { $0.end % 1_000_000 } == rest)
  }

  @Test(
    arguments: [
      "", "now", "18:00", "2030-12-31 18:00 CET", "2030-12-31 18:00+15", "2030-12-31 18:00+1:5",
      "2030-12-31 18:00.5", "2030-12-31 18:00:00.", "2030-12-31+01:00:00", "12345",
      "2030-07-01-18:00",
    ])
  func `rejects invalid timestamps`(_ text: String) { #expect(CivilTime.parse(text) == nil) }

  @Test func `only a date alone has a start that differs from its end`() {
    #expect(
      CivilTime.parse(" 2030-12-31 ").map { CivilTime.text($0.start) } == "2030-12-31 00:00:00")
    #expect(CivilTime.parse("2030-12-31 00:00").map { $0.end - $0.start } == 0)
  }

  @Test(
    arguments: [
      ("90s", 90), ("6m", 360), ("10min", 600), ("10 Minutes", 600), ("1h30m", 5400),
      ("1H 30min", 5400),
      ("2D", 172_800), (" 2 weeks ", 1_209_600),
    ])
  func `parses periods`(_ text: String, _ seconds: Int) {
    #expect(CivilTime.seconds(inPeriod: text) == seconds)
  }

  @Test(
    arguments: [
      "", "6", "6M", "6mo", "6 months", "1y", "500ms", "0s", "-1h", "1.5h", "30m1h", "1h1h", "h",
      "1h30",
      "99999999999999999999w",
    ])
  func `rejects ambiguous periods`(_ text: String) {
    #expect(CivilTime.seconds(inPeriod: text) == nil)
  }
}
