// Router: finds the row of a route table that matches a request's method and path.
//
// Not here: the tables themselves, authentication and error responses (each API).

/// A row of a route table.
public protocol RouteRow: Sendable {
  /// The HTTP method, in upper case.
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

  private let entries: [(row: Row, pattern: [Substring])]

  public init(_ rows: [Row]) { entries = rows.map { ($0, Self.segments($0.path[...])) } }

  /// Looks up `path`, which excludes the API's prefix and the query. O(rows).
  public func match(_ method: String, _ path: Substring) -> Match {
    let segments = Self.segments(path)
    var allowed: [String] = []
    for (row, pattern) in entries where pattern.count == segments.count {
      let pairs = zip(pattern, segments)
      guard pairs.allSatisfy({ $0.0.hasPrefix("{") || $0.0 == $0.1 }) else { continue }
      if row.method == method {
        return .found(row, arguments: pairs.filter { $0.0.hasPrefix("{") }.map { String($0.1) })
      }
      allowed.append(row.method)
    }
    return allowed.isEmpty ? .notFound : .wrongMethod(allowed: allowed)
  }

  private static func segments(_ path: Substring) -> [Substring] {
    path.split(separator: "/", omittingEmptySubsequences: false)
  }
}
