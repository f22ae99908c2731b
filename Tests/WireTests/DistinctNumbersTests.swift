// DistinctNumbersTests: compares the set with an array.

import Testing
import Wire

@Suite struct DistinctNumbersTests {
  @Test(arguments: [1, 10_000, -1 << 48] as [Int64])
  func `each number keeps the position of its first insertion until all are removed`(step: Int64) {
    var (random, set) = (SeededRandom(UInt64(bitPattern: step)), DistinctNumbers())
    for size in [3, 500, 20, 0, 900] {
      var expected: [Int64] = []
      for _ in 0..<2 * size {
        let number = Int64(random.next() % UInt64(size)) * step
        if !expected.contains(number) { expected.append(number) }
        #expect(set.insert(number) == expected.firstIndex(of: number))
      }
      #expect(set.numbers == expected)
      set.removeAll()
      #expect(set == DistinctNumbers())
    }
  }
}
