// RuleTests: the list of login and funds abuse cases refers only to rules and tests that exist.
//
// Not here: checking that each test fails without its rule (scripts/rules.py, make rules).

import Foundation
import Testing

@Suite struct RuleTests {
  private static let list = "Tests/Abuse/rules.txt"

  private func text(_ path: String) -> String {
    (try? String(contentsOfFile: Source.root + "/" + path, encoding: .utf8)) ?? ""
  }

  @Test func `each listed rule occurs once in the code and has a test`() throws {
    var (violations, numbers, file, rule): ([String], [Int], String, [Substring]) = ([], [], "", [])
    let scenarios = "Tests/EngineTests/Scenarios/"
    let tests = Source.files([".swift"], under: "Tests").map { $0.lines.joined(separator: "\n") }
    for line in text(Self.list).split(separator: "\n") {
      let words = line.split(separator: " ", maxSplits: 1)
      let rest = words.count > 1 ? words[1] : ""
      func expect(_ condition: Bool) {
        if !condition { violations.append("\(numbers.last ?? 0): \(line)") }
      }
      if line.hasPrefix("+"), !rule.isEmpty {
        expect(text(file).components(separatedBy: rule.joined(separator: "\n")).count == 2)
        rule = []
      }
      switch words[0] {
      case "in": file = String(rest)
      case "-": rule.append(rest)
      case "test":
        let name = String(rest.split(separator: " ", maxSplits: 1).last ?? "")
        expect(!text(scenarios + name).isEmpty || tests.contains { $0.contains("`\(name)`") })
      case "also":
        let parts = rest.split(separator: " ")
        expect(text(String(parts[0])).contains("def \(parts.last ?? "?")("))
      default: if let number = Int(words[0]) { numbers.append(number) }
      }
    }
    #expect(numbers == Array(1...63))
    #expect(
      violations.isEmpty,
      "\(Self.list) differs from the code:\n\(violations.joined(separator: "\n"))")
  }
}
