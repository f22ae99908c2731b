// ScenarioFile: a text file that demonstrates one rule in terms a trader can read. Each command is
// on its own line, with the expected output indented below it.
//
// Empty lines and `# ...` lines are ignored. `SCENARIO_REWRITE=1 make unit MODULE=Engine`
// overwrites the expected output. Review the diff before committing it.
// Not here: the commands (ScenarioVenue) and the output format (ScenarioReport).

import Foundation
import Schema
import Testing

@testable import EngineSupport

/// A command and its expected output.
struct ScenarioStep {
  var line: Int
  var text: String
  var expected: [String]
}

struct ScenarioFile: CustomTestStringConvertible, Sendable {
  static let folder = URL(filePath: #filePath).deletingLastPathComponent().appending(
    path: "Scenarios")

  let name: String
  var testDescription: String { name }

  /// Returns all scenario files, sorted by name.
  static func all() -> [ScenarioFile] {
    let names = (try? FileManager.default.contentsOfDirectory(atPath: folder.path)) ?? []
    return names.filter { $0.hasSuffix(".txt") }.sorted().map { ScenarioFile(name: $0) }
  }

  func read() throws -> [String] {
    let text = try String(contentsOf: Self.folder.appending(path: name), encoding: .utf8)
    return text.split(separator: "\n", omittingEmptySubsequences: false).map { String($0) }
  }

  /// Runs the file and returns its lines with the actual output in place of the expected output.
  func run(onEntry: ((Int64, [Request]) -> Void)? = nil) throws -> [String] {
    let lines = try read()
    var written: [String] = []
    var venue = ScenarioVenue()
    venue.world.onEntry = onEntry
    for (number, line) in lines.enumerated() {
      if line.hasPrefix("  ") { continue }
      written.append(line)
      if line.isEmpty || line.hasPrefix("#") { continue }
      for response in try venue.run(line, at: "\(name):\(number + 1)") {
        written.append("  \(response)")
      }
    }
    return written
  }

  func write(_ lines: [String]) throws {
    try lines.joined(separator: "\n").write(
      to: Self.folder.appending(path: name), atomically: true, encoding: .utf8)
  }
}

/// An error in a scenario's text.
struct ScenarioError: Error, CustomStringConvertible {
  var description: String
  init(_ description: String) { self.description = description }
}

@Suite struct ScenarioTests {
  @Test(arguments: ScenarioFile.all())
  func `a scenario produces its expected output`(file: ScenarioFile) throws {
    let lines = try file.read()
    let written = try file.run()
    if ProcessInfo.processInfo.environment["SCENARIO_REWRITE"] == "1" {
      try file.write(written)
      return
    }
    for i in 0..<max(lines.count, written.count) {
      let wanted = i < lines.count ? lines[i] : "(the end)"
      let got = i < written.count ? written[i] : "(the end)"
      #expect(got == wanted, "\(file.name):\(i + 1)")
      if got != wanted { return }
    }
  }

  @Test func `scenarios exist, and each asserts something`() throws {
    #expect(ScenarioFile.all().count >= 8)
    for file in ScenarioFile.all() {
      let lines = try file.read()
      #expect(lines.first?.hasPrefix("# ") == true, "\(file.name) does not say what it shows")
      #expect(lines.contains { $0.hasPrefix("  ") }, "\(file.name) asserts nothing")
    }
  }
}
