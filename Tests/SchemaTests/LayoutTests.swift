// LayoutTests: pins the stored and replicated binary layouts to Golden/layouts.txt.
//
// All nodes of a cluster must write the same bytes, and accept and reject the same input, whatever
// their binary version. `LAYOUTS_REWRITE=1` regenerates the file after adding a sample. An existing
// encoding must never change. Its counts and hash change only when a new kind or version makes a
// corrupted input valid.

import Foundation
import Schema
import Testing

@Suite struct LayoutTests {
  private static let file = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .appendingPathComponent("Golden/layouts.txt")

  @Test func `encodings and the handling of corrupted input match the golden file`() throws {
    let lines = Sample.all.map(\.goldenLine)
    if ProcessInfo.processInfo.environment["LAYOUTS_REWRITE"] == "1" {
      try (lines.joined(separator: "\n") + "\n").write(
        to: Self.file, atomically: true, encoding: .utf8)
    }
    let golden = try String(contentsOf: Self.file, encoding: .utf8).split(separator: "\n")
    #expect(lines.count == golden.count)
    for (line, expected) in zip(lines, golden) { #expect(line == expected) }
  }

  @Test func `every valid sample decodes to its value`() {
    for sample in Sample.all where sample.isValid {
      #expect(sample.matches(sample.bytes), "\(sample.name)")
    }
  }

  @Test func `a sample that exceeds a limit is encoded but rejected when decoded`() {
    let invalid = Sample.all.filter { !$0.isValid }
    #expect(!invalid.isEmpty)
    for sample in invalid { #expect(sample.reencode(sample.bytes) == nil, "\(sample.name)") }
  }

  @Test func `every command kind has a sample`() {
    // Order commands, which have kinds 1 to 9, are covered by EngineTests.
    let sampled = Set(Sample.commands.map { UInt16($0.bytes[0]) << 8 | UInt16($0.bytes[1]) })
    for kind in CommandKind.allCases where kind.rawValue > 9 {
      #expect(sampled.contains(kind.rawValue), "add a sample of \(kind) to CommandSamples.swift")
    }
  }
}
