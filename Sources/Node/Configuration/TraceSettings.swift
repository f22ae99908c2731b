// The validated settings for exporting traces.
//
// Invariant: errors never quote the headers file or the URL, because either may contain a secret.
// Not here: tracing itself (Node/Tracing).

import Support

/// The collector and the sample ratio.
struct TraceSettings: Sendable {
  /// Headers that the exporter sets itself.
  private static let reservedHeaders = [
    "content-type", "content-length", "content-encoding", "transfer-encoding",
  ]

  let collector: NodeURL
  let path: String
  /// The fraction of writes without a `traceparent` that are traced.
  let ratio: Double
  let headers: [(name: String, value: String)]
  let caFile: String?

  /// Parses the trace settings. Returns `nil` if `--trace-url` is not set.
  init?(_ sources: SettingSources) throws(SettingError) {
    guard let value = sources[.traceURL] else {
      try sources.reject([.traceRatio, .traceHeadersFile, .traceCAFile], without: .traceURL)
      return nil
    }
    guard let endpoint = Self.endpoint(PlainText.trimmed(value.text), defaultPath: "/v1/traces")
    else {
      throw value.invalid(
        "expected a URL such as http://host:4318, without credentials or a query string"
      )
    }
    (collector, path) = endpoint
    ratio = try Self.ratio(sources)
    headers = try Self.headers(in: sources[.traceHeadersFile], of: "trace")
    caFile = try sources[.traceCAFile]?.caFile(of: "trace").path
  }

  static func endpoint(_ text: String, defaultPath: String) -> (NodeURL, String)? {
    guard !text.contains("?"), let (url, path) = NodeURL.split(text) else { return nil }
    return (url, path == "/" ? defaultPath : path)
  }

  private static func ratio(_ sources: SettingSources) throws(SettingError) -> Double {
    guard let value = sources[.traceRatio] else { return 0.01 }
    guard let ratio = Double(PlainText.trimmed(value.text)), (0...1).contains(ratio) else {
      throw value.invalid(
        "'\(value.text)' is not a number from 0 to 1, such as 0.01")
    }
    return ratio
  }

  static func headers(
    in file: SettingValue?, of feature: String
  ) throws(SettingError) -> [(name: String, value: String)] {
    try file?.reading { path throws(SettingError) in try headers(at: path, of: feature) } ?? []
  }

  private static func headers(
    at path: String, of feature: String
  ) throws(SettingError) -> [(name: String, value: String)] {
    let lines = try SmallFile.readPrivateText(path, what: "\(feature) headers file").lines
    var headers: [(name: String, value: String)] = []
    for (index, line) in lines.map({ PlainText.trimmed($0) }).enumerated() {
      if line.isEmpty || line.hasPrefix("#") { continue }
      let location = "the \(feature) headers file \(path), line \(index + 1)"
      let parts = line.split(separator: ":", maxSplits: 1).map { PlainText.trimmed($0) }
      guard parts.count == 2, line.utf8.allSatisfy({ $0 < 0x7F }),
        parts[0].allSatisfy({ $0.isLetter || $0.isNumber || "-_.".contains($0) }),
        parts[1].utf8.allSatisfy({ $0 >= 0x20 })
      else { throw SettingError("\(location): expected 'Name: value' in printable ASCII") }
      guard !reservedHeaders.contains(parts[0].lowercased()) else {
        throw SettingError("\(location): the node controls this header; remove the line")
      }
      headers.append((parts[0], parts[1]))
    }
    return headers
  }
}
