// TidyTests: automated style checks for lengths, banned words, headers and stray files.

import Foundation
import Testing

@Suite struct TidyTests {
  static let linesMax = 600
  static let functionLinesMax = 70
  static let columnsMax = 120

  @Test func `no file is longer than 600 lines`() {
    let long = Source.files([".swift", ".py", ".sh", ".c", ".h"])
      .filter { $0.lines.count > Self.linesMax }
      .map { "\($0): \($0.lines.count) lines" }
    #expect(long.isEmpty, "\(long.joined(separator: "\n"))")
  }

  @Test func `the README has at most 160 lines`() {
    let readme = Source.files(["README.md"]).first { $0.path == "README.md" }
    #expect(readme != nil)
    #expect((readme?.lines.count ?? 0) <= 160)
  }

  @Test func `no line of code is longer than 120 columns`() {
    var violations: [String] = []
    for file in Source.files([".swift", ".py", ".sh"]) {
      for (number, line) in file.lines.enumerated()
      where line.count > Self.columnsMax && !line.contains("\"") && !line.contains("http") {
        violations.append("\(file):\(number + 1): \(line.count) columns")
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `no function is longer than 70 lines`() {
    var violations: [String] = []
    for file in Source.files([".swift"]) {
      for (start, length, name) in functions(of: file) where length > Self.functionLinesMax {
        violations.append("\(file):\(start + 1): \(name) has \(length) lines")
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `no type has more than 30 stored properties`() {
    var violations: [String] = []
    for file in Source.files([".swift"], under: "Sources") {
      var fields = 0
      for (number, line) in file.lines.enumerated() {
        if line == "}" { fields = 0 }
        guard line.prefix(while: { $0 == " " }).count == 2, !line.hasPrefix("  //") else {
          continue
        }
        let words = line.prefix { $0 != "=" }.split(separator: " ")
        guard words.contains("var") || words.contains("let"), !words.contains("static"),
          !words.contains("{")
        else { continue }
        fields += 1
        if fields == 31 {
          violations.append(
            "\(file):\(number + 1): more than 30 stored properties; move some to a new type")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `Swift files contain no banned words`() {
    // Each banned word with its alternative. The words are split so that this file passes.
    let banned: [(word: String, instead: String)] = [
      ("TO" + "DO", "implement it, or document the limitation"),
      ("FIX" + "ME", "fix it"),
      ("try" + "!", "handle the error"),
      ("as" + "! ", "use as? and handle nil"),
      ("-O" + "unchecked", "preconditions must stay enabled"),
      ("placeholder" + " file", "implement the file"),
    ]
    var violations: [String] = []
    for file in Source.files([".swift"]) {
      for (number, line) in file.lines.enumerated() {
        for (word, instead) in banned where line.contains(word) && !file.path.contains("TidyTests")
        {
          violations.append("\(file):\(number + 1): \(word): \(instead)")
        }
        let unchecked = line.contains("@unchecked Sendable") || line.contains("nonisolated(unsafe)")
        if unchecked && !line.contains("//") && !file.path.contains("TidyTests") {
          violations.append(
            "\(file):\(number + 1): justify unchecked concurrency in a comment on this line")
        }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `only command-line tools call print`() {
    var violations: [String] = []
    for file in Source.files([".swift"], under: "Sources")
    where !["ctl", "Bench"].contains(file.module) {
      for (number, line) in file.lines.enumerated() {
        let code = Source.code(line).trimmingPrefix { $0 == " " }
        if code.hasPrefix("print(") { violations.append("\(file):\(number + 1)") }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `every Swift file starts with a header comment`() {
    let violations = Source.files([".swift"]).filter { file in
      guard let first = file.lines.first else { return true }
      return !first.hasPrefix("// ") || first.lowercased().contains("placeholder")
    }
    #expect(violations.isEmpty, "\(violations.map(\.path).joined(separator: "\n"))")
  }

  @Test func `source directories contain no hidden files`() throws {
    var violations: [String] = []
    for folder in ["Sources", "Tests", "demo", "docs", "scripts", "web"] {
      let walk = try #require(FileManager.default.enumerator(atPath: Source.root + "/" + folder))
      for case let path as String in walk {
        let isHidden = path.split(separator: "/").contains { $0.hasPrefix(".") }
        // pytest leaves a cache in its working directory, which git ignores.
        if isHidden, !path.contains(".pytest_cache") { violations.append("\(folder)/\(path)") }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  @Test func `no file contains a path from a development machine`() {
    let words = ["/wo" + "rk/", "/ro" + "ot/"]
    var violations: [String] = []
    for file in Source.files([".swift", ".md", ".py", ".sh", "Makefile", ".ci/run", ".c", ".h"]) {
      for (number, line) in file.lines.enumerated() {
        for word in words where line.contains(word) { violations.append("\(file):\(number + 1)") }
      }
    }
    #expect(violations.isEmpty, "\(violations.joined(separator: "\n"))")
  }

  /// Returns the start line, length and name of each function. A function ends at the closing brace
  /// with the same indentation.
  private func functions(of file: Source) -> [(Int, Int, String)] {
    var found: [(Int, Int, String)] = []
    for (start, line) in file.lines.enumerated() {
      let code = Source.code(line)
      guard let range = code.firstRange(of: "func "), !code.hasPrefix("//"),
        code.hasSuffix("{") || code.hasSuffix("(")
      else { continue }
      let indent = line.prefix { $0 == " " }.count
      let closing = String(repeating: " ", count: indent) + "}"
      guard let end = file.lines[(start + 1)...].firstIndex(of: closing) else { continue }
      found.append((start, end - start + 1, String(code[range.upperBound...].prefix(40))))
    }
    return found
  }
}
