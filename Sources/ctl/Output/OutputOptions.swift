// OutputOptions: prints results and errors as a table or as JSON.

import ArgumentParser
import Support

/// The output format.
enum OutputFormat: String, ExpressibleByArgument, CaseIterable {
  case table
  case json
}

/// The `--output` option and the functions that print results.
struct OutputOptions: ParsableArguments {
  @Option(name: .shortAndLong, help: "The output format.")
  var output: OutputFormat = .table

  /// Whether a result has been printed.
  nonisolated(unsafe) private static var hasShown = false  // exctl is single-threaded here

  /// With `-o json`, prints `{"error": ..., "code": ...}` as the admin API does, unless a result
  /// was already printed. Standard output therefore always holds one JSON value.
  static func showFailure(_ arguments: [String], _ reason: String, errorCode: String?) {
    guard wantsJSON(arguments), !hasShown else { return }
    let code = errorCode.map { [JSONValue.Field("code", .string($0))] } ?? []
    print(JSONValue.object([.init("error", .string(reason))] + code).indented())
  }

  /// Returns whether the arguments select JSON output. They need not be valid otherwise.
  static func wantsJSON(_ arguments: [String]) -> Bool {
    arguments.indices.contains { i in
      ["-o=json", "-ojson", "--output=json"].contains(arguments[i])
        || ["-o", "--output"].contains(arguments[i]) && arguments.dropFirst(i + 1).first == "json"
    }
  }

  /// Prints `value` as JSON or `table` as text, depending on the output format.
  func show(_ value: JSONValue, table: () -> String) {
    Self.hasShown = true
    print(output == .json ? value.indented() : table().printable)
  }

  /// Prints an object. The table format has one field per line.
  func show(_ value: JSONValue) {
    show(value) {
      guard case .object(let fields) = value else { return value.cell }
      let width = fields.map(\.name.count).max() ?? 0
      return fields.map { field in
        field.name + String(repeating: " ", count: width + 2 - field.name.count) + field.cell
      }.joined(separator: "\n")
    }
  }
}
