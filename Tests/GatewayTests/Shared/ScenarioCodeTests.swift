// ScenarioCodeTests: the error codes in the engine's scenarios match those that the Gateway
// returns.

import Foundation
import Schema
import Testing

@testable import Gateway

@Suite struct ScenarioCodeTests {
  @Test func `each rejection in a scenario has the code that a client would get`() throws {
    let folder = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
      .deletingLastPathComponent()
      .appending(path: "EngineTests/Scenarios")
    var seen = 0
    for name in try FileManager.default.contentsOfDirectory(atPath: folder.path).sorted() {
      let text = try String(contentsOf: folder.appending(path: name), encoding: .utf8)
      for line in text.split(separator: "\n") where line.hasPrefix("  refused ") {
        let words = line.split(separator: " ")
        let reason = Rejection.allCases.first { "\($0)" == words[2] }
        #expect(reason.map { ErrorCode.error($0).code } == Int(words[1]), "\(name): \(line)")
        seen += 1
      }
    }
    #expect(seen > 20)
  }
}
