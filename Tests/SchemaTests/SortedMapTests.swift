// SortedMapTests: compares the map with a sorted dictionary.

import Schema
import Testing
import Wire

@Suite struct SortedMapTests {
  @Test(arguments: 1...3 as ClosedRange<UInt64>)
  func `stays sorted while it grows and empties`(seed: UInt64) throws {
    var (random, map, model) = (SeededRandom(seed), SortedMap<Int64, Int>(), [Int64: Int]())
    for step in 0..<9_000 {
      let key = step < 6_000 ? Int64.random(in: 0..<3_000, using: &random) : Int64(step - 6_000)
      if step < 6_000, Int64.random(in: 0..<4, using: &random) > 0 {
        map.set(key, step)
        model[key] = step
      } else {
        let removed = [map.remove(key), model.removeValue(forKey: key)]
        try #require(removed[0] == removed[1])
      }
      try #require(map[key] == model[key] && map.count == model.count)
      guard step % 300 == 0 else { continue }
      let (keys, skipped) = (model.keys.sorted(), Int.random(in: 0..<700, using: &random))
      #expect(map.descending.map(\.key) == keys.reversed())
      #expect(
        map.page(before: key, limit: 600).map(\.key)
          == keys.filter { $0 < key }.suffix(600).reversed())
      var visited: [Int64] = []
      map.each(from: key) {
        visited.append($0.key)
        return visited.count < 600
      }
      #expect(visited.elementsEqual(keys.filter { $0 >= key }.prefix(600)))
      #expect(
        map.page(after: key, skipping: skipped, limit: 600).map(\.key)
          == Array(keys.filter { $0 > key }.dropFirst(skipped).prefix(600)))
    }
    #expect(map.first == nil && map.page(after: 5, limit: 1).isEmpty)
  }
}
