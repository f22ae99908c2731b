// WriterTableTests: the counts of the busiest accounts.

import Schema
import Testing

@testable import Market

@Suite struct WriterTableTests {
  private static let hour: Int64 = 3_600_000_000

  @Test func `the counts cover the current hour and the previous one`() {
    var table = WriterTable()
    table.add(5, of: AccountID(1_000), at: 10 * Self.hour + 7)
    table.add(4, of: AccountID(1_001), at: 10 * Self.hour + 8)
    #expect(table.busiest(5, at: 10 * Self.hour + 9).since == 10 * Self.hour + 7)
    table.add(2, of: AccountID(1_001), at: 11 * Self.hour)
    let counts = (11...13).map { table.busiest(5, at: $0 * Self.hour).accounts.map(\.events) }
    #expect(counts == [[6, 5], [2], []])
    table.add(1, of: AccountID(1_001), at: 13 * Self.hour)
    let last = table.busiest(5, at: 13 * Self.hour)
    #expect(last.accounts.map(\.events) == [1] && last.since == 12 * Self.hour)
  }

  @Test func `busy accounts keep their counts among ten times more than the table holds`() {
    var table = WriterTable()
    // These share one set.
    let busy = (1...3).map { AccountID(100_000 + 1_024 * $0) }
    for number in 0..<82_000 as Range<UInt64> {
      table.add(3, of: AccountID(1_000 + number), at: Self.hour)
      guard number >= 41_000, number % 100 == 0 else { continue }
      for (rank, account) in busy.enumerated() { table.add(30 - rank, of: account, at: Self.hour) }
    }
    let found = table.busiest(4, at: Self.hour).accounts
    #expect(found.map(\.events) == [30 * 410, 29 * 410, 28 * 410, 3])
    #expect(found.prefix(3).map(\.account) == busy)
  }
}
