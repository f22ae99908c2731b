// FormEncoding: percent-encodes the queries and form bodies that a node sends.
//
// Not here: decoding a request's parameters (Parameters).

import Wire

/// Encodes the fields of a query or form body.
func formEncoded(_ fields: [(String, String)]) -> String {
  fields.map { "\($0.0)=\(formEncoded(bytes: $0.1.utf8))" }.joined(separator: "&")
}

/// Percent-encodes everything except RFC 3986's unreserved characters and those in `kept`.
package func formEncoded(bytes: some Sequence<UInt8>, keeping kept: String = "") -> String {
  bytes.map { byte -> String in
    let isPlain =
      (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
      || "-._~".utf8.contains(byte) || kept.utf8.contains(byte)
    return isPlain ? String(UnicodeScalar(byte)) : "%" + Hex.encode([byte]).uppercased()
  }.joined()
}
