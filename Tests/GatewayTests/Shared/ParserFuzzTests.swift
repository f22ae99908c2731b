// ParserFuzzTests: runs the ParserFuzz targets on mutated seeds and on inputs that libFuzzer found.
//
// The mutations are seeded, and a failure prints the input.

import TestSupport
import Testing
import Wire

@Suite struct ParserFuzzTests {
  /// Inputs that previously broke a parser.
  static let found: [[UInt8]] = []

  @Test func `the parsers pass on their seeds and on past findings`() {
    for input in ParserFuzz.seeds + Self.found {
      #expect(throws: Never.self, "\(input)") { try ParserFuzz.run(input) }
    }
  }

  @Test(arguments: [1, 2, 3, 4] as [UInt64])
  func `the parsers pass on mutated seeds`(seed: UInt64) {
    var random = SeededRandom(seed)
    let seeds = ParserFuzz.seeds
    for _ in 0..<rounds(20_000) {
      let input = Self.mutated(seeds, &random)
      do {
        try ParserFuzz.run(input)
      } catch {
        Issue.record("\(error): \(input)")
        return
      }
    }
  }

  /// Returns a seed with bytes changed, dropped, repeated or spliced in from another seed. The
  /// parser selector is preserved.
  private static func mutated(_ seeds: [[UInt8]], _ random: inout SeededRandom) -> [UInt8] {
    var input = seeds[Int.random(in: 0..<seeds.count, using: &random)]
    for _ in 0..<Int.random(in: 1...5, using: &random) {
      let start = Int.random(in: 1...input.count, using: &random)
      let end = min(input.count, start + Int.random(in: 0...8, using: &random))
      switch Int.random(in: 0...4, using: &random) {
      case 0: input.removeSubrange(start..<end)
      case 1: input.insert(contentsOf: input[start..<end], at: start)
      case 2:
        let other = seeds[Int.random(in: 0..<seeds.count, using: &random)]
        input.replaceSubrange(start..<end, with: other.suffix(start))
      case 3 where start < end: input[start] ^= 1 << UInt8.random(in: 0...7, using: &random)
      default: input.replaceSubrange(start..<end, with: random.bytes(end - start))
      }
    }
    return input
  }
}
