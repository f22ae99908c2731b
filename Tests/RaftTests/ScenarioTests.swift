// ScenarioTests: every transcript in Scenarios/ reproduces its recorded output, and every injected
// bug changes the output of at least one.
//
// SCENARIO_REWRITE=1 overwrites the recorded output. Review the diff before committing it.

import Foundation
import Raft
import Testing

@Suite struct ScenarioTests {
  static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("Scenarios")

  static let names: [String] = {
    let found = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
    return found.filter { $0.hasSuffix(".txt") }.sorted()
  }()

  static func text(_ name: String) throws -> String {
    try String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)
  }

  @Test(arguments: names) func `a scenario reproduces its transcript`(_ name: String) throws {
    let text = try Self.text(name)
    let result = Scenario.play(text)
    if ProcessInfo.processInfo.environment["SCENARIO_REWRITE"] == "1" {
      try result.text.write(
        to: Self.folder.appendingPathComponent(name), atomically: true, encoding: .utf8)
    } else {
      #expect(result.text == text, "\(name) plays as:\n\(result.text)")
    }
    #expect(result.violation == nil)
    #expect(!result.text.contains("UNKNOWN COMMAND"))
  }

  @Test func `each catalogued bug of other Raft implementations has a transcript`() {
    let rows = [("a", 13), ("b", 11), ("c", 10), ("d", 10), ("e", 10), ("f", 9), ("g", 3)]
    for (letter, count) in rows {
      for number in 1...count {
        let prefix = "\(letter)\(number < 10 ? "0" : "")\(number)-"
        #expect(Self.names.contains { $0.hasPrefix(prefix) }, "no transcript \(prefix)")
      }
    }
  }

  @Test(arguments: RaftBug.allCases)
  func `every injected bug changes a transcript`(_ bug: RaftBug) throws {
    var runs = 0
    for name in Self.names {
      let text = try Self.text(name)
      let result = Scenario.play(text, bug: bug)
      runs += result.injectedBugRuns
      guard result.injectedBugRuns > 0, result.text != text else { continue }
      return print(
        "raft:\(bug) caught by the transcript \(name), branch ran \(result.injectedBugRuns) times")
    }
    Issue.record("no transcript notices \(bug); its branch ran \(runs) times")
  }
}
