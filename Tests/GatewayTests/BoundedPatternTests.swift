// BoundedPatternTests: a network's patterns give the results of Swift's `Regex`, with bounded work and without traps.

import Schema
import TestSupport
import Testing
import Wire

@testable import Gateway

@Suite struct BoundedPatternTests {
  private func accepts(_ text: String, _ pattern: String, asTag: Bool = false) -> Bool {
    var network = Network(asset: AssetID(1), name: "BTC")
    if asTag { network.tagPattern = pattern } else { network.addressPattern = pattern }
    return (try? network.check(address: asTag ? "a" : text, tag: asTag ? text : "")) != nil
  }

  @Test(arguments: [
    "^([a-z0-9]+[-_.]?)+$", "(a|a)*", "(a*)*\\1", "((?=a+)a|a)+", ".*.*.*.*.*.*.*a",
  ])
  func `an ambiguous pattern gives its result for the longest text`(pattern: String) {
    let text = String(repeating: "a", count: 127)
    for asTag in [false, true] {
      #expect(accepts(text + "a", pattern, asTag: asTag))
      #expect(!accepts(text + "A", pattern, asTag: asTag))
    }
  }

  @Test func `a tag has the limits of an address`() {
    for tag in [129, 300_000].map({ String(repeating: "1", count: $0) }) + ["1 1", "é", "1\n"] {
      #expect(!accepts(tag, "(?s).*-?.+", asTag: true))
    }
  }

  @Test(arguments: [
    #"[\r\n-z"#, "a{3,1}", "a{99999999999}", "(?:(?:){60000}){60000}", "\\", "[]", "[a--]",
    String(repeating: "[", count: 160), "[a" + String(repeating: "~~[a", count: 30),
  ])
  func `a malformed or oversized pattern is rejected`(pattern: String) {
    #expect(!Network.isPattern(pattern) && !accepts("a", pattern))
  }

  @Test func `a pattern on which Regex traps has a result`() {
    #expect(accepts("a", #"[\r\n-z]"#) && !accepts("{", #"[\r\n-z]"#))
  }

  private static let members = #"""
    a z 0 a-z A-Z 0-9 - -- && ~~ [a0] [^a] ^ . : _ $ \- \] \d \w \W \Qa-\E \x41 \u{61} \u0030 \060 \p{L} \P{Lu}
    \p{Alnum} \p{isLower} \p{Decimal_Number} [:alpha:] [:upper:] [:^digit:] [:punct:] [:xdigit:] \N{DIGIT_ZERO}
    """#.split(whereSeparator: \.isWhitespace)
  private static let atoms =
    #"a A 0 - . \d \w \S \b \B ^ $ \z \y | (?i) (?D) \Qa0\E (?#[) { ] (a|0) (?:a0) (?!a0) (?=.0) (.)\1"#
    .split(separator: " ")
  private static let counts = ["", "", "", "*", "+", "?", "*?", "{2}", "{,2}", "{1,}", "{1,9000}"]

  @Test(arguments: seeds(UInt64(1)...2))
  func `a stored pattern keeps its results`(seed: UInt64) {
    var random = SeededRandom(seed)
    func any(_ list: [some StringProtocol]) -> String {
      String(list.randomElement(using: &random) ?? "")
    }
    let texts = "a A z 0 - _ $ ] : . { aa a0 0a aA a- 00 a.a 0.0 a.0 a0a0".split(separator: " ")
    var matches = 0
    for round in 0..<rounds(2000) {
      let pattern = (0...round % 3).map { _ in
        let set = (0...round % 4).map { _ in any(Self.members) }.joined()
        return any(["[\(set)]", any(Self.atoms)]) + any(Self.counts)
      }.joined()
      guard let reference = try? Regex(pattern) else { continue }
      let expected = texts.filter { String($0).wholeMatch(of: reference) != nil }
      #expect(texts.filter { accepts(String($0), pattern) } == expected, "\(pattern), seed \(seed)")
      matches += expected.count
    }
    #expect(matches > rounds(2000))
  }
}
