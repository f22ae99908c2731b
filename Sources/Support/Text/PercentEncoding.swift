// PercentEncoding: escapes text for URLs and form bodies.
//
// Not here: decoding a request's parameters (Gateway's Parameters).

import Wire

/// Percent-encodes every byte that `isKept` rejects.
public func percentEncoded(_ bytes: some Sequence<UInt8>, keeping isKept: (UInt8) -> Bool) -> String
{
  bytes.map { isKept($0) ? String(UnicodeScalar($0)) : "%" + Hex.encode($0).uppercased() }.joined()
}

/// Percent-encodes everything except RFC 3986's unreserved characters and those in `kept`.
public func percentEncoded(component bytes: some Sequence<UInt8>, keeping kept: String = "")
  -> String
{
  percentEncoded(bytes) { byte in
    (0x30...0x39).contains(byte) || (0x61...0x7A).contains(byte | 0x20)
      || "-._~".utf8.contains(byte) || kept.utf8.contains(byte)
  }
}

/// Encodes the fields of a query or form body. The names must not need escaping.
public func formEncoded(_ fields: [(String, String)]) -> String {
  fields.map { "\($0)=\(percentEncoded(component: $1.utf8))" }.joined(separator: "&")
}
