// ContractTests: checks the released routes, WebSocket API methods, parameters and streams listed in
// Tests/Releases/contract.txt. `CASTLE_CONTRACT=write` rewrites its routes and methods.
//
// Not here: programs, the admin port and metrics (Tests/Releases/contract.py).

import Foundation
import Testing

@testable import BinanceAPI
@testable import Gateway

@Suite struct ContractTests {
  private static let list = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
    .deletingLastPathComponent()
    .deletingLastPathComponent().appendingPathComponent("Releases/contract.txt")

  private static let rule =
    "A name may go only if CHANGELOG.md gives the upgrade step. Restore it, or write that step and"

  /// Returns the rest of each line of the list that starts with `kind`.
  private func released(_ kind: String) throws -> [String] {
    try String(contentsOf: Self.list, encoding: .utf8).split(separator: "\n")
      .filter { $0.hasPrefix(kind + " ") }.map { String($0.dropFirst(kind.count + 1)) }
  }

  /// Checks that every released operation still exists and accepts its parameters.
  private func check(_ kind: String, _ operations: [(String, BinanceAPI.Operation)]) throws {
    var now: Set<String> = []
    for (name, operation) in operations {
      now.insert(name)
      for parameter in operation.parameters { now.insert("\(name) \(parameter)") }
    }
    if ProcessInfo.processInfo.environment["CASTLE_CONTRACT"] == "write" {
      let old = try String(contentsOf: Self.list, encoding: .utf8).split(separator: "\n")
      let others = old.filter { !$0.hasPrefix(kind + " ") }.map(String.init)
      let all = others + now.map { "\(kind) \($0)" }
      let text = all.sorted { $0.utf8.lexicographicallyPrecedes($1.utf8) }
        .map { $0 + "\n" }.joined()
      try text.write(to: Self.list, atomically: true, encoding: .utf8)
    }
    let released = try released(kind)
    #expect(!released.isEmpty)
    let gone = released.filter { !now.contains($0) }
    #expect(gone.isEmpty, "missing: \(gone). \(Self.rule) run scripts/contract.sh.")
  }

  @Test func `every released route and WebSocket API method accepts its parameters`() throws {
    try check("route", RouteTable.all.map { ("\($0.method) \($0.path)", $0.operation) })
    let served = MethodTable.standard.operations.filter { $0.endpoint != .unsupported }
    try check("method", served.map { ($0.name, $0) })
  }

  @Test func `every released stream name is served`() throws {
    let released = try released("stream")
    #expect(!released.isEmpty)
    let gone = released.filter { StreamName($0) == nil }
    #expect(gone.isEmpty, "missing: \(gone). \(Self.rule) delete its line from contract.txt.")
  }
}
