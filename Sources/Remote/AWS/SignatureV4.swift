// SignatureV4: signs requests with AWS Signature Version 4.

import Support
import Wire

/// The signer for one service in one region.
struct SignatureV4 {
  let service: String
  let region: String

  /// Returns `request` with the authentication headers added. Its target must already be in canonical form.
  ///
  /// - Parameter time: seconds since 1970.
  func sign(_ request: HTTPClientRequest, with credentials: AWSCredentials, at time: Int)
    -> HTTPClientRequest
  {
    let (timestamp, bodyHash) = (Self.timestamp(time), Hex.encode(SHA256.of(request.body)))
    var request = request
    request.headers += [
      ("host", request.url.authority), ("x-amz-date", timestamp),
      ("x-amz-content-sha256", bodyHash),
    ]
    if let token = credentials.sessionToken {
      request.headers.append(("x-amz-security-token", token))
    }
    let signed = request.headers.filter { $0.name == "host" || $0.name.hasPrefix("x-amz-") }
      .sorted { $0.name < $1.name }
    let names = signed.map(\.name).joined(separator: ";")
    let path = request.target.prefix { $0 != "?" }
    let canonical = [
      request.method, String(path), String(request.target.dropFirst(path.count + 1)),
      signed.map { "\($0.name):\($0.value)\n" }.joined(), names, bodyHash,
    ].joined(separator: "\n")
    let scope = [String(timestamp.prefix(8)), region, service, "aws4_request"]
    let scopeText = scope.joined(separator: "/")
    let text =
      "AWS4-HMAC-SHA256\n\(timestamp)\n\(scopeText)\n" + Hex.encode(SHA256.of(canonical.utf8))
    let signature = (scope + [text]).reduce(Array("AWS4\(credentials.secret)".utf8)) {
      HMACKey(secret: $0).sign(Array($1.utf8)[...])
    }
    let authorization =
      "AWS4-HMAC-SHA256 Credential=\(credentials.id)/\(scopeText), SignedHeaders=\(names), "
      + "Signature=\(Hex.encode(signature))"
    request.headers.append(("Authorization", authorization))
    return request
  }

  /// Returns the canonical form of a query or a form body.
  static func query(_ parameters: [(name: String, value: String)]) -> String {
    parameters.sorted { $0.name < $1.name }.map { "\(encode($0.name))=\(encode($0.value))" }
      .joined(separator: "&")
  }

  /// Percent-encodes a name, value or path as the canonical request requires.
  static func encode(_ text: String, keeping kept: String = "") -> String {
    percentEncoded(component: text.utf8, keeping: kept)
  }

  /// Formats seconds since 1970 as `20260131T235959Z`.
  static func timestamp(_ time: Int) -> String {
    let digits = CivilTime.text(Int64(time) * 1_000_000).filter(\.isNumber)
    return "\(digits.prefix(8))T\(digits.suffix(6))Z"
  }
}
