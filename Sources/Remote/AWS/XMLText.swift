// XMLText: what an object store says in its answers.
//
// Not here: attributes, and tags within tags of the same name.

/// What stands between the tags of an answer in XML. Enough for answers in which no tag of a name holds another one.
public enum XMLText {
  /// The texts of all tags of that name, in their order.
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
