// Router: finds the row of a route table that matches a request's method and path.
//
// Not here: the tables themselves, authentication and error responses (each API).

/// A row of a route table.
public protocol RouteRow: Sendable {
  /// The HTTP method, in upper case. `*` matches any method.
  var method: String { get }
  /// The path below the API's prefix. A segment in braces, as in `accounts/{account}`, matches any one segment.
  var path: String { get }
}

/// Matches requests against a table of routes. The first matching row wins.
public struct Router<Row: RouteRow>: Sendable {
  /// The result of a lookup.
  public enum Match {
    /// The row, and the segments that matched its placeholders, in order and still percent-encoded.
    case found(Row, arguments: [String])
    /// The path exists, but only for these methods (405).
    case wrongMethod(allowed: [String])
    /// No row has this path (404).
    case notFound
  }

  /// The rows by literal path, excluding paths that a row with placeholders also matches.
  @usableFromInline let byPath: [String: [Row]]
  /// The remaining rows, in table order.
  private let patterns: [(row: Row, segments: [Substring])]

  public init(_ rows: [Row]) {
    let all = rows.map { (row: $0, segments: Self.segments($0.path[...])) }
    let wildcards = all.filter { $0.segments.contains(where: Self.isPlaceholder) }
    func needsScan(_ segments: [Substring]) -> Bool {
      wildcards.contains { Self.matches($0.segments, segments) }
    }
    patterns = all.filter { needsScan($0.segments) }
    byPath = Dictionary(grouping: all.filter { !needsScan($0.segments) }.map(\.row), by: \.path)
  }

  /// Looks up `path`, which excludes the API's prefix and the query.
  ///
  /// - Complexity: one hash lookup for a path without placeholders, and otherwise O(rows with
  ///   placeholders). Finding a row by hash allocates nothing if `path` spans a whole string.
  @inlinable
  public func match(_ method: String, _ path: Substring) -> Match {
    guard let rows = byPath[String(path)] else { return scan(method, path) }
    for row in rows where row.accepts(method) { return .found(row, arguments: []) }
    return .wrongMethod(allowed: rows.map { $0.method })
  }

  @usableFromInline
  func scan(_ method: String, _ path: Substring) -> Match {
    if patterns.isEmpty { return .notFound }
    let segments = Self.segments(path)
    var allowed: [String] = []
    for (row, pattern) in patterns where Self.matches(pattern, segments) {
      if row.accepts(method) {
        let arguments = zip(pattern, segments).filter { Self.isPlaceholder($0.0) }
        return .found(row, arguments: arguments.map { String($0.1) })
      }
      allowed.append(row.method)
    }
    return allowed.isEmpty ? .notFound : .wrongMethod(allowed: allowed)
  }

  private static func matches(_ pattern: [Substring], _ segments: [Substring]) -> Bool {
    pattern.count == segments.count
      && zip(pattern, segments).allSatisfy { isPlaceholder($0.0) || $0.0 == $0.1 }
  }

  private static func isPlaceholder(_ segment: Substring) -> Bool { segment.hasPrefix("{") }

  private static func segments(_ path: Substring) -> [Substring] {
    path.split(separator: "/", omittingEmptySubsequences: false)
  }
}

extension RouteRow {
  @inlinable
  func accepts(_ method: String) -> Bool { self.method == method || self.method == "*" }
}
