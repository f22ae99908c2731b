// SettingLines: parses the values of the connector's configuration file.
//
// Invariant: every error in the file is reported at once, with its line.

import Disk
import Glibc
import Support

/// The lines of a configuration file, and the errors found in them so far.
struct SettingLines {
  let isEthereum: Bool
  private var lines: [String: SettingLine] = [:]
  private let folder: String?
  private let file: String
  private var errors: [String] = []

  /// Parses the contents of `file`. Relative paths start in that file's directory.
  init(_ text: PlainText, file: String) {
    (self.file, folder) = (file, DiskPath.parent(of: file))
    var malformed: [PlainText.Failure] = []
    isEthereum = SettingLine.all(in: text, wrong: &malformed) { _ in .text }
      .contains { $0.key == "chain" && $0.value.lowercased() == "ethereum" }
    malformed = []
    let known = Set(
      [CommonSettings.keys, BitcoinSettings.keys, EthereumSettings.keys].joined().map(\.key)
    ).sorted()
    for line in SettingLine.all(in: text, wrong: &malformed, syntax: syntax) {
      if !known.contains(line.key) {
        let hint = SpellingSuggestion.to(line.key, among: known).map { " (did you mean '\($0)'?)" }
        errors.append("line \(line.number): unknown setting '\(line.key)'\(hint ?? "")")
      } else if let first = lines[line.key] {
        errors.append("line \(line.number): \(line.key) is already set in line \(first.number)")
      } else if !line.value.isEmpty {
        lines[line.key] = line
      }
    }
    errors += malformed.map(\.description)
  }

  private func syntax(of key: String) -> SettingLine.Syntax {
    if key == "journal" || key.hasSuffix("-file") { return .literal }
    // A semicolon in a list separates items, and must not turn the rest into a comment.
    let lists =
      ["admin-urls"] + (isEthereum ? ["tokens", "collect-min", "hot-min", "hot-max"] : [])
    return lists.contains(key) ? .list : .text
  }

  /// Throws all errors, including the settings that are neither common nor among this chain's `keys`.
  mutating func finish(_ keys: KeyValuePairs<String, String>) throws {
    let chain = text("chain") ?? ""
    if !isEthereum,
      ["eth", "sepolia", "hoodi"].contains(chain.lowercased())
        || (lines["chain-id"] != nil && lines["mnemonic-file"] != nil)
    {
      throw CustodyError(
        "\(file): set 'chain = ethereum' instead of '\(chain)'; chain-id selects the network")
    }
    let own = [CommonSettings.keys, keys].joined().map(\.key)
    for line in lines.values.sorted(by: { $0.number < $1.number }) where !own.contains(line.key) {
      errors.append(
        "line \(line.number): \(line.key) does not apply to the chain '\(chain)'; remove it"
      )
    }
    guard errors.isEmpty else { throw CustodyError("\(file): \(errors.joined(separator: "; "))") }
  }

  mutating func check(_ holds: Bool, _ message: String) {
    if !holds { errors.append(message) }
  }

  mutating func require(_ keys: String...) {
    for key in keys { check(lines[key] != nil, "\(key) is required") }
  }

  func text(_ key: String) -> String? { lines[key]?.value }

  mutating func path(_ key: String) -> String? {
    guard let line = lines[key] else { return nil }
    let resolved = { [folder] (path: String) in
      path.hasPrefix("/") ? path : folder.map { DiskPath.join($0, path) } ?? path
    }
    if let problem = ShellPath.problem(line.value, exists: { access(resolved($0), F_OK) == 0 }) {
      errors.append("line \(line.number): \(key): \(problem)")
    }
    return resolved(line.value)
  }

  mutating func value<Value>(_ key: String, _ expected: String, _ parse: (String) -> Value?)
    -> Value?
  {
    guard let line = lines[key] else { return nil }
    let value = parse(line.value)
    // A URL may contain a password, or a provider's key in its path.
    let hasPath =
      key == "rpc-url" && line.value.replacing("://", with: "").contains { "/?".contains($0) }
    let shown = line.value.contains("@") || hasPath ? "a value with credentials" : "'\(line.value)'"
    check(value != nil, "line \(line.number): \(key) must be \(expected), got \(shown)")
    return value
  }

  mutating func amount(_ key: String) -> Units? {
    value(key, "an amount such as 0.5, with at most 8 decimals") { Amount.parse($0) }
  }

  mutating func number(_ key: String, _ range: ClosedRange<Int64>) -> Int64? {
    value(key, "a whole number from \(range.lowerBound) to \(range.upperBound)") {
      Int64($0).flatMap { range.contains($0) ? $0 : nil }
    }
  }
}
