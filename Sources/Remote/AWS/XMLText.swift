// XMLText: extracts element text from the XML responses of an object store.
//
// Not here: attributes, and nested elements of the same name.

/// A minimal XML reader for responses in which no element contains another of the same name.
public enum XMLText {
  /// Returns the text of every element named `tag`, in document order.
  public static func values(_ tag: String, in bytes: [UInt8]) -> [String] {
    var (values, rest) = ([String](), bytes[...])
    while let start = rest.firstRange(of: Array("<\(tag)>".utf8)) {
      rest = rest[start.upperBound...]
      guard let end = rest.firstRange(of: Array("</\(tag)>".utf8)) else { break }
      values.append(plain(String(decoding: rest[..<end.lowerBound], as: UTF8.self)))
      rest = rest[end.upperBound...]
    }
    return values
  }

  private static func plain(_ text: String) -> String {
    let names = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#34;", "\""), ("&apos;", "'")]
    return (names + [("&amp;", "&")]).reduce(text) { $0.replacing($1.0, with: $1.1) }
  }
}
